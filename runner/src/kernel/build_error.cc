// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/build_error.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <span>
#include <vector>

#include "base/text/strings.h"
#include "base/text/valid_text.h"

namespace o2lab {

namespace {

using OutputLines = std::span<const std::string>;

constexpr std::string_view kImageLinePrefix = "images: ";

bool contains_any(const std::string& line, std::initializer_list<const char*> texts) {
  return std::ranges::any_of(texts, [&](const char* text) { return contains(line, text); });
}

bool names_exhausted_resource(const std::string& line) {
  return contains_any(line, {"No space left on device", "Disk quota exceeded", "Cannot allocate memory"});
}

/// Recognises the errors of apt, mmdebstrap, compilers, dpkg-deb, kmod and erofs-utils.
bool is_marked_as_error(const std::string& line) {
  return line.starts_with("E: ") || contains_any(line, {"error: ", "ERROR: ", "<E> ", "undefined reference"});
}

bool is_progress_of_script(const std::string& line) {
  return line.starts_with(kImageLinePrefix) || line.starts_with("kernel ") ||
         (line.starts_with("kernel: ") && !line.starts_with(kKernelErrorPrefix));
}

/// A report has about 1000 bytes for a line, of which the script's own text needs some.
std::string join_first_matches(OutputLines lines, bool (*matches)(const std::string&), size_t max_count) {
  constexpr size_t kMaxLineBytes = 300;
  std::vector<std::string> found;
  for (const std::string& line : lines)
    if (found.size() < max_count && matches(line)) found.push_back(to_truncated_line(line, kMaxLineBytes));
  return fmt::format("{}", fmt::join(found, "; "));
}

/// A full disk comes first, because the errors that follow from it mislead, such as apt's invalid signature.
std::string recognised_errors(OutputLines lines) {
  const std::string exhausted = join_first_matches(lines, names_exhausted_resource, 1);
  return exhausted.empty() ? join_first_matches(lines, is_marked_as_error, 2) : exhausted;
}

/// tar and make end with a line that reports only that they have failed, so the last two lines count.
std::string errors_or_last_lines(OutputLines lines) {
  if (std::string errors = recognised_errors(lines); !errors.empty()) return errors;
  return join_first_matches(
      lines.last(std::min<size_t>(lines.size(), 2)), [](const std::string&) { return true; }, 2);
}

std::vector<std::string> nonblank_lines(std::string_view output) {
  std::vector<std::string> lines = split_lines(output);
  std::erase_if(lines, [](const std::string& line) { return trimmed(line).empty(); });
  return lines;
}

/// Returns the lines that tools have printed since the script last reported progress.
OutputLines output_of_last_step(OutputLines lines) {
  const auto progress = std::find_if(lines.rbegin(), lines.rend(), is_progress_of_script);
  return {progress.base(), lines.end()};
}

std::string with_tool_errors(const std::string& text, OutputLines tool_lines, ErrorKind kind) {
  for (const std::string_view reference : {": see the error above", "; see its error above"}) {
    if (!text.ends_with(reference)) continue;
    const std::string errors = errors_or_last_lines(tool_lines);
    return fmt::format("{}: {}", text.substr(0, text.size() - reference.size()),
                       errors.empty() ? "no tool has printed an error" : errors);
  }
  // The text of a compile error identifies it in a bisection, and already quotes the compiler.
  if (kind != ErrorKind::environment) return text;
  const std::string errors = recognised_errors(tool_lines);
  return contains(text, errors) ? text : fmt::format("{}: {}", text, errors);
}

}  // namespace

Error error_of_build_script(std::string_view output, const ExitStatus& status) {
  const std::vector<std::string> lines = nonblank_lines(output);
  auto own = std::find_if(lines.rbegin(), lines.rend(),
                          [](const std::string& line) { return contains(line, kKernelErrorPrefix); });
  std::string text;
  if (own != lines.rend()) {
    text = own->substr(own->find(kKernelErrorPrefix) + kKernelErrorPrefix.size());
  } else if (status.signal == 0 && !lines.empty() && lines.back().starts_with(kImageLinePrefix)) {
    own = lines.rbegin();
    text = own->substr(kImageLinePrefix.size());
  } else {
    const std::string errors = errors_or_last_lines(output_of_last_step(lines));
    return {ErrorKind::environment, errors.empty() ? status.text() : status.text() + " after: " + errors};
  }
  const ErrorKind kind = status.code == 2   ? ErrorKind::input
                         : status.code == 4 ? ErrorKind::kernel
                                            : ErrorKind::environment;
  return {kind, with_tool_errors(text, output_of_last_step({lines.begin(), std::prev(own.base())}), kind)};
}

std::string tool_errors_in(std::string_view output) {
  return errors_or_last_lines(nonblank_lines(output));
}

}  // namespace o2lab
