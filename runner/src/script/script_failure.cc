// SPDX-License-Identifier: GPL-2.0-or-later
#include "script/script_failure.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <sstream>

#include "base/shell_words.h"
#include "base/text/strings.h"
#include "base/text/valid_text.h"
#include "bash/missing_programs.h"

namespace o2lab {

namespace {

std::string source_line(const ScriptSource& script, int number) {
  std::istringstream in(script.text);
  std::string line;
  for (int i = 0; i < number; ++i) std::getline(in, line);
  return to_truncated_line(trimmed(line));
}

/// Joins the non-blank lines of a text.
std::string joined_lines(const std::string& text, std::string_view separator) {
  std::string out;
  for (std::string line : split_lines(text))
    if (line = trimmed(line); !line.empty()) out += fmt::format("{}{}", out.empty() ? "" : separator, line);
  return out;
}

std::string abbreviate_command(const std::string& command, size_t max_length = kMaxStoredCommandLength) {
  return to_truncated_line(joined_lines(command, "\\n"), max_length);
}

/// Returns the non-blank lines. If the `nodes` command failed on some nodes, only the output of the first
/// of them is used, because the lines of different nodes arrive in random order.
std::vector<std::string> output_lines(const std::string& output, const std::vector<std::string>& nodes) {
  const std::string prefix = nodes.empty() ? "" : nodes.front() + ": ";
  std::vector<std::string> out;
  for (std::string line : split_lines(output)) {
    if (line.starts_with(prefix))
      line.erase(0, prefix.size());
    else if (line.starts_with("node") && line.find(": ") <= std::string_view("node16").size())
      continue;
    if (line = trimmed(line); !line.empty()) out.push_back(line);
  }
  return out;
}

/// Returns the text of a failed command that ran on the host. The text has the variables expanded if the `set
/// -x` trace contains the command, and is otherwise as written in the script.
std::string host_command_text(const ScriptSource& script, const ScriptFailure& failure,
                              const TracedCommand& last) {
  const std::vector<ScriptSyntax::Match> matches = script.syntax.find_command(failure.line, failure.command);
  if (matches.empty()) return source_line(script, failure.line);
  const ScriptPipeline& pipeline = *matches.front().pipeline;
  const std::string& name = pipeline.stages.front().name;
  std::string traced = last.text;
  if (traced.starts_with("'[' ") && traced.ends_with(" ']'"))
    traced = fmt::format("[ {} ]", traced.substr(4, traced.size() - 8));
  const bool is_traced = failure.ended_script && !pipeline.in_substitution && pipeline.stages.size() == 1 &&
                         last.line == failure.line && traced.starts_with(name + " ");
  return is_traced && pipeline.text.find('$') != std::string::npos ? traced : pipeline.text;
}

/// Describes how a command failed, without naming the command. `output` is the last line of its output.
std::string describe_command_outcome(const ScriptFailure::Details& details, const std::string& output) {
  const std::string where =
      details.nodes.empty() ? "" : fmt::format(" on {}", fmt::join(details.nodes, ", "));
  const std::string message = output.empty() ? "" : ": " + output;
  if (details.check == "wait_until")
    return fmt::format("did not succeed{} within {} s{}", where, details.argument, message);
  if (details.check == "refuse")
    return details.code == 0 ? fmt::format("succeeded{}, expected to fail", where)
                             : fmt::format("could not run (exit {}){}", details.code, message);
  if (details.check != "expect" || details.code != 0)
    return fmt::format("failed{} with exit {}{}", where, details.code, message);
  const std::string printed = to_truncated_line(joined_lines(details.head, " / "), 120);
  return fmt::format("printed {}{}, expected \"{}\"", printed.empty() ? "nothing" : '"' + printed + '"',
                     where, to_truncated_line(joined_lines(details.argument, " / "), 120));
}

bool is_missing_program(int exit_status, const std::string& output, const std::string& command) {
  return exit_status == kExitCodeNotFound && !is_missing_from_volume(output, command);
}

std::string output_line_or_placeholder(const std::string& line) {
  return line.empty() ? "it printed nothing" : line;
}

}  // namespace

Finding finding_at_line(const fs::path& file, int line, std::string_view text) {
  const std::string place =
      to_truncated_line(file.filename().native()) + (line > 0 ? fmt::format(":{}", line) : "");
  return {fmt::format("{}: {}", place, text), file.native(), line};
}

std::vector<std::string> last_output_lines(const ScriptFailure& failure) {
  constexpr ptrdiff_t kMaxLines = 5;
  const std::optional<ScriptFailure::Details>& details = failure.details;
  const std::vector<std::string> lines =
      details ? output_lines(details->check == "run" ? failure.output : details->tail, details->nodes)
              : output_lines(failure.output, {});
  return {lines.end() - std::min(std::ssize(lines), kMaxLines), lines.end()};
}

Finding describe_failure(const ScriptSource& script, const ScriptFailure& failure, const TracedCommand& last,
                         size_t max_command_length) {
  ScriptFailure::Details details;
  details.check = "run";
  details.code = failure.exit_status;
  if (failure.details) details = *failure.details;
  const std::string command =
      details.words.empty() ? host_command_text(script, failure, last) : shell_line(details.words);
  const std::vector<std::string> lines = last_output_lines(failure);
  const std::string output = lines.empty() ? "" : to_truncated_line(lines.back());
  const char* advice = failure.ended_script ? "" : "; if it may fail, add || true to it";
  Finding finding = finding_at_line(
      script.file, failure.line,
      fmt::format("{}{} {}{}", failure.in_exit_trap && failure.ended_script ? "EXIT trap: " : "",
                  abbreviate_command(command, max_command_length), describe_command_outcome(details, output),
                  advice));
  finding.kind = is_missing_program(details.code, output, command) ? FindingKind::setup : FindingKind::check;
  finding.at = failure.at;
  finding.expected = details.check == "expect"   ? details.argument
                     : details.check == "refuse" ? "failure"
                                                 : "success";
  finding.seen = output.empty() ? fmt::format("exit {}", details.code) : output;
  finding.legacy_text =
      fmt::format("`{}` ended with {}: {}{}", source_line(script, failure.line), failure.exit_status,
                  output_line_or_placeholder(failure.last_log_line), advice);
  return finding;
}

Finding describe_exit(const ScriptSource& script, const ExitStatus& status, const TracedCommand& last,
                      const ScriptEnd& end) {
  const std::string ended = "the script ended with " + status.text();
  // A script prints its reason before it calls `exit`, so the message then quotes the last line of the whole
  // output. After a syntax error or a signal, the last command need not be the cause.
  const bool by_exit = last.text == "exit" || last.text.starts_with("exit ");
  const bool by_last_command = !by_exit && status.signal == 0 && !last.text.empty();
  const bool in_function = by_exit && end.function_call_line != 0;
  const std::string& output = by_last_command ? end.last_output : end.last_log_line;
  const std::string where = in_function
                                ? fmt::format(" in {} (line {})", end.function_that_called_exit, last.line)
                            : by_last_command ? " after " + abbreviate_command(last.text)
                                              : "";
  Finding finding = finding_at_line(script.file, in_function ? end.function_call_line : last.line,
                                    ended + where + (output.empty() ? "" : ": " + output));
  finding.kind = is_missing_program(status.code, output, last.text) ? FindingKind::setup : FindingKind::check;
  finding.expected = "success";
  finding.seen = output.empty() ? status.text() : output;
  finding.legacy_text = fmt::format("{}: {}", ended, output_line_or_placeholder(end.last_log_line));
  return finding;
}

Finding describe_failure_without_output(const ScriptSource& script, const ScriptFailure& failure) {
  return finding_at_line(
      script.file, failure.line,
      abbreviate_command(host_command_text(script, failure, {})) +
          " ended with exit 1 in $(...), and bash went on; if it may fail, add || true to it");
}

Finding describe_expect_matching_only_some_nodes(const ScriptSource& script, int line,
                                                 const std::vector<std::string>& nodes) {
  return finding_at_line(
      script.file, line,
      fmt::format(
          "`expect` found its text only on {}, and not on all nodes, so it returned false; to check that no node prints the text, write `refuse expect ...`",
          fmt::join(nodes, ", ")));
}

Finding describe_unchecked_command_failure(const ScriptSource& script, const ScriptPipeline& failed) {
  return finding_at_line(
      script.file, failed.first_line,
      abbreviate_command(failed.text) +
          " failed before &&, so bash skipped the rest and went on; use if, or put the commands on separate lines");
}

}  // namespace o2lab
