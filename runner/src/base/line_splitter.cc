// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/line_splitter.h"

#include <algorithm>
#include <utility>

namespace o2lab {

void LineSplitter::feed(std::string_view bytes, TimePoint at) {
  while (!bytes.empty()) {
    const size_t end = bytes.find('\n');
    append(bytes.substr(0, end), at);
    if (end == std::string_view::npos) return;
    bytes.remove_prefix(end + 1);
    emit_line(false);
  }
}

void LineSplitter::finish() {
  if (line_in_progress_) emit_line(true);
}

void LineSplitter::append(std::string_view part, TimePoint at) {
  if (!line_in_progress_) {
    line_ = StampedLine{};
    line_.at = at;
    line_in_progress_ = true;
  }
  // Allow two bytes more than the limit. Trailing carriage returns are stripped later, and must not make a
  // line of exactly the maximum length count as truncated.
  const size_t room = max_line_bytes_ + 2 - std::min(line_.text.size(), max_line_bytes_ + 2);
  if (part.size() > room) line_.cut = true;
  line_.text.append(part.substr(0, room));
}

void LineSplitter::emit_line(bool partial) {
  line_in_progress_ = false;
  while (!line_.text.empty() && line_.text.back() == '\r') line_.text.pop_back();
  if (line_.text.size() > max_line_bytes_) {
    line_.text.resize(max_line_bytes_);
    line_.cut = true;
  }
  line_.partial = partial;
  on_line_(line_);
}

}  // namespace o2lab
