// SPDX-License-Identifier: GPL-2.0-or-later
#include "script/script_errors.h"

#include <algorithm>
#include <array>
#include <charconv>

#include "base/strings.h"
#include "base/valid_text.h"
#include "bash/script_files.h"
#include "script/script_failure.h"

namespace o2lab {

namespace {

constexpr std::string_view kLineMark = ": line ";
constexpr size_t kMaxBashMessage = 4096;

/// True for the last line of bash's message about an invalid number.
bool ends_number_error(std::string_view line) {
  return contains(line, "(error token is") || line.ends_with("substring expression < 0") ||
         line.ends_with("integer expression expected") || line.ends_with("integer expected");
}

/// Returns true for an error message of the test command `[` about its operands. The caller must check that
/// the message comes from a test, because other commands use some of the same phrases.
bool is_operand_error(std::string_view line) {
  static constexpr std::array kEndings{"operator expected", "argument expected", "too many arguments",
                                       "' unexpected"};
  return std::ranges::any_of(kEndings, [&](const char* ending) { return line.ends_with(ending); });
}

}  // namespace

ArithmeticErrors::ArithmeticErrors(fs::path script, std::string_view text, const fs::path& run_as)
    : script_(std::move(script)), run_as_(run_as) {
  for (const ScriptFile& file : files_beside(script_, text))
    if (file.sourced) sourced_.push_back(script_.parent_path() / file.name);
}

/// Starts a new error message from a line of the form "FILE: line 3: MESSAGE". A message about a file that
/// the script does not use is ignored, because it comes from another shell, such as one on a node.
void ArithmeticErrors::start_message(std::string_view line, size_t mark) {
  message_.reset();
  const std::string_view file = line.substr(0, mark), rest = line.substr(mark + kLineMark.size());
  const auto sourced = std::ranges::find_if(
      sourced_, [&](const fs::path& path) { return fs::path(file).filename() == path.filename(); });
  const bool is_script = file.ends_with(run_as_);
  const size_t end = rest.find(": ");
  if ((!is_script && sourced == sourced_.end()) || end == std::string_view::npos) return;
  message_ = Finding{std::string(rest.substr(end + 2)), (is_script ? script_ : *sourced).native()};
  std::from_chars(rest.data(), rest.data() + end, message_->line);
}

void ArithmeticErrors::add(std::string_view line) {
  if (const size_t mark = line.find(kLineMark); mark != std::string_view::npos)
    start_message(line, mark);
  else if (message_ && message_->text.size() < kMaxBashMessage)
    message_->text.append(" / ").append(line);
  else
    return;
  if (!message_) return;
  const std::string& text = message_->text;
  const bool in_test =
      std::ranges::any_of(std::initializer_list<std::string_view>{"((: ", "[[: ", "[: ", "test: ", "let: "},
                          [&](std::string_view name) { return text.starts_with(name); });
  if (!ends_number_error(line) && !(in_test && is_operand_error(line))) return;
  Finding finding = finding_at_line(message_->file, message_->line,
                                    (in_test ? "bash could not evaluate a condition and treated it as false: "
                                             : "bash skipped a command after an error: ") +
                                        one_line(text));
  if (in_test) {
    warnings_.emplace(finding.line, std::move(finding));
  } else if (!failure_) {
    finding.kind = FindingKind::check;
    finding.expected = "success";
    finding.seen = one_line(text);
    finding.legacy_text = finding.text;
    failure_ = std::move(finding);
  }
  message_.reset();
}

}  // namespace o2lab
