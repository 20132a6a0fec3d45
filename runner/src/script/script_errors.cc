// SPDX-License-Identifier: GPL-2.0-or-later
#include "script/script_errors.h"

#include <algorithm>
#include <array>
#include <charconv>

#include "base/text/strings.h"
#include "base/text/valid_text.h"
#include "bash/script_files.h"
#include "script/script_failure.h"

namespace o2lab {

namespace {

constexpr std::string_view kBashLineNumberPrefix = ": line ";
constexpr size_t kMaxBashMessageBytes = 4096;

/// True for the last line of bash's message about an invalid number.
bool is_last_line_of_invalid_number_error(std::string_view line) {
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

BashArithmeticErrorScanner::BashArithmeticErrorScanner(fs::path script, std::string_view text,
                                                       const fs::path& run_as)
    : script_(std::move(script)), path_given_to_bash_(run_as) {
  for (const ScriptFile& file : files_used_by_script(script_, text))
    if (file.sourced) sourced_files_.push_back(script_.parent_path() / file.name);
}

/// Starts a new error message from a line of the form "FILE: line 3: MESSAGE". A message about a file that
/// the script does not use is ignored, because it comes from another shell, such as one on a node.
void BashArithmeticErrorScanner::begin_bash_error_message(std::string_view line, size_t mark) {
  current_bash_message_.reset();
  const std::string_view file = line.substr(0, mark), rest = line.substr(mark + kBashLineNumberPrefix.size());
  const auto sourced = std::ranges::find_if(
      sourced_files_, [&](const fs::path& path) { return fs::path(file).filename() == path.filename(); });
  const bool is_script = file.ends_with(path_given_to_bash_);
  const size_t end = rest.find(": ");
  if ((!is_script && sourced == sourced_files_.end()) || end == std::string_view::npos) return;
  current_bash_message_ =
      Finding{std::string(rest.substr(end + 2)), (is_script ? script_ : *sourced).native()};
  std::from_chars(rest.data(), rest.data() + end, current_bash_message_->line);
}

void BashArithmeticErrorScanner::add(std::string_view line) {
  if (const size_t mark = line.find(kBashLineNumberPrefix); mark != std::string_view::npos)
    begin_bash_error_message(line, mark);
  else if (current_bash_message_ && current_bash_message_->text.size() < kMaxBashMessageBytes)
    current_bash_message_->text.append(" / ").append(line);
  else
    return;
  if (!current_bash_message_) return;
  const std::string& text = current_bash_message_->text;
  const bool in_test =
      std::ranges::any_of(std::initializer_list<std::string_view>{"((: ", "[[: ", "[: ", "test: ", "let: "},
                          [&](std::string_view name) { return text.starts_with(name); });
  if (!is_last_line_of_invalid_number_error(line) && !(in_test && is_operand_error(line))) return;
  Finding finding = finding_at_line(current_bash_message_->file, current_bash_message_->line,
                                    (in_test ? "bash could not evaluate a condition and treated it as false: "
                                             : "bash skipped a command after an error: ") +
                                        to_truncated_line(text));
  if (in_test) {
    warnings_.emplace(finding.line, std::move(finding));
  } else if (!failure_) {
    finding.kind = FindingKind::check;
    finding.expected = "success";
    finding.seen = to_truncated_line(text);
    finding.legacy_text = finding.text;
    failure_ = std::move(finding);
  }
  current_bash_message_.reset();
}

}  // namespace o2lab
