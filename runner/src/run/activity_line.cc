// SPDX-License-Identifier: GPL-2.0-or-later
#include "run/activity_line.h"

#include <fmt/format.h>

#include "report/formats/terminal_text.h"
#include "ssh/remote_shell.h"

namespace o2lab {

namespace {

constexpr Duration kPrintIntervalWithoutTerminal = 60s;

/// Drops the words that do not fit.
std::string shorten_at_word(const std::string& text, size_t limit) {
  const std::string line = shorten(text, std::string::npos);
  const size_t space = line.rfind(' ', limit);
  return line.size() <= limit || space == std::string::npos ? shorten(line, limit)
                                                            : line.substr(0, space) + " …";
}

}  // namespace

ActivityLine::ActivityLine()
    : ActivityLine(terminal_of(stderr).columns,
                   [](const std::string& text) { fmt::print(stderr, "{}", text); }) {}

ActivityLine::ActivityLine(size_t columns, std::function<void(const std::string&)> print)
    : columns_(columns), print_(std::move(print)) {}

void ActivityLine::show(const std::string& text, TimePoint now) {
  const std::lock_guard lock(mutex_);
  if (columns_ > 0) {
    // A line that reaches the last column would wrap and could not be overwritten.
    print_(fmt::format("\r{}\x1b[K", shorten_at_word("o2lab: " + text, columns_ > 3 ? columns_ - 3 : 1)));
    is_line_visible_ = true;
  } else if (now - last_printed_at_ >= kPrintIntervalWithoutTerminal) {
    print_(fmt::format("o2lab: {}\n", shorten_at_word(text, 300)));
    last_printed_at_ = now;
  }
}

void ActivityLine::clear() {
  const std::lock_guard lock(mutex_);
  if (is_line_visible_) print_("\r\x1b[K");
  is_line_visible_ = false;
}

void ActivityLine::restart_interval(TimePoint now) {
  const std::lock_guard lock(mutex_);
  last_printed_at_ = now;
}

}  // namespace o2lab
