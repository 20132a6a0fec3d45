// SPDX-License-Identifier: GPL-2.0-or-later
#include "script/script_notes.h"

#include <algorithm>
#include <charconv>

#include "base/text/strings.h"
#include "base/text/valid_text.h"
#include "bash/missing_programs.h"
#include "worker/node_exec.h"

namespace o2lab {

namespace {

/// The maximum number of failures of background jobs and `$(…)` substitutions that are stored. Only the first
/// failure that affects the verdict is reported.
constexpr size_t kMaxStoredFailures = 1000;
constexpr uint64_t kMaxOutputTailBytes = 4096;

/// Splits a record into its fields at each `separator`. An empty last field is dropped.
std::vector<std::string> split_record_fields(std::string_view text, char separator) {
  std::vector<std::string> out;
  while (!text.empty()) {
    const size_t end = std::min(text.find(separator), text.size());
    std::string& field = out.emplace_back(text.substr(0, end));
    std::ranges::replace(field, '\x1e', '\n');
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return out;
}

template <class Number = int>
Number parse_number_or_zero(const std::string& text) {
  Number out = 0;
  std::from_chars(text.data(), text.data() + text.size(), out);
  return out;
}

/// True for commands whose exit status 1 means "no" or "not found".
bool is_test_command(const ScriptCommand& command) {
  static const std::set<std::string> names{"[",    "[[",    "((",      "test", "let",   "expr", "cmp",
                                           "diff", "pidof", "command", "type", "which", "read", "rg"};
  const std::string name = command.name.substr(command.name.rfind('/') + 1);
  return names.contains(name) || name.ends_with("grep");
}

bool is_connection_to_dead_node(const std::set<int>& dead_nodes, const ScriptFailure& failure) {
  if (failure.exit_status != kExitCodeNoConnection || dead_nodes.empty()) return false;
  return failure.helper_function_name == "nodes" || std::ranges::any_of(dead_nodes, [&](int node) {
           return failure.helper_function_name == "node" + std::to_string(node);
         });
}

}  // namespace

std::string last_log_line(const CappedFile& log, uint64_t to, uint64_t from) {
  for (const uint64_t max : {kMaxOutputTailBytes, CappedFile::kBytesKeptAtEachEnd}) {
    std::string text = log.read(from, to, max);
    text.erase(text.find_last_not_of(" \t\n\v\f\r") + 1);
    const size_t newline = text.rfind('\n');
    if (newline != std::string::npos || max != kMaxOutputTailBytes || to <= max)
      return to_truncated_line(std::string_view(text).substr(newline + 1, kMaxOutputTailBytes));
  }
  return {};
}

void ScriptFailureRecords::add(std::string_view line) {
  const std::vector<std::string> fields = split_record_fields(line, '\t');
  if (fields.size() >= 9 && fields[0] == "failed") parse_command_failed_record(fields);
  if (fields.size() >= 6 && fields[0] == "ended") parse_command_ended_record(fields);
  if (fields.size() >= 4 && fields[0] == "ending" && !end_) parse_script_exit_record(fields);
  if (fields.size() >= 5 && fields[0] == "missing")
    note_ignored_missing_program(parse_number_or_zero(fields[1]), fields[2],
                                 last_log_line(log_, parse_number_or_zero<uint64_t>(fields[4]),
                                               parse_number_or_zero<uint64_t>(fields[3])));
  if (fields.size() >= 3 && fields[0] == "exit") {
    exit_call_line_ = parse_number_or_zero(fields[1]);
    function_that_called_exit_ = fields[2];
  }
  if (fields.size() >= 3 && fields[0] == "partial") {
    // The `expect` on this line has now matched on all nodes. Its earlier partial match needs no warning,
    // because the script was only polling.
    partly_met_expects_by_line_.erase(parse_number_or_zero(fields[1]));
    if (!fields[2].empty())
      partly_met_expects_by_line_[parse_number_or_zero(fields[1])] = split_record_fields(fields[2], ' ');
  }
  if (fields.size() >= 4 && fields[0] == "waited")
    std::erase_if(failures_,
                  [&](const ScriptFailure& job) { return job.process == parse_number_or_zero(fields[3]); });
}

void ScriptFailureRecords::note_ignored_missing_program(int line, const std::string& command,
                                                        std::string output) {
  const auto is_tested = [](const ScriptSyntax::Match& match) {
    // `wait` uses the same status for a job that no longer exists.
    return match.pipeline->exit_status_is_read || match.pipeline->stages[match.stage].name == "wait";
  };
  if (ignored_missing_program_ || end_ || std::ranges::any_of(syntax_.find_command(line, command), is_tested))
    return;
  ScriptFailure& failure = ignored_missing_program_.emplace();
  failure.line = line;
  failure.exit_status = kExitCodeNotFound;
  failure.command = command;
  failure.output = std::move(output);
}

/// Parses a record of type "ending", which lab/steps.bash writes when the script exits. Its fields are the
/// exit status, and the start and end offsets of the last command's output in the log.
void ScriptFailureRecords::parse_script_exit_record(const std::vector<std::string>& fields) {
  const auto to = parse_number_or_zero<uint64_t>(fields[3]);
  end_ = {parse_number_or_zero(fields[1]), last_log_line(log_, to, parse_number_or_zero<uint64_t>(fields[2])),
          last_log_line(log_, to), function_that_called_exit_, exit_call_line_};
}

/// Parses a record of type "failed", which lab/steps.bash writes for a failed command. Its fields are: line,
/// exit status, process ID, command, start and end offsets of the output, helper function, PIPESTATUS (only
/// if the status may be the result of a test), and ScriptFailure::Details.
void ScriptFailureRecords::parse_command_failed_record(const std::vector<std::string>& fields) {
  ScriptFailure failure;
  failure.line = parse_number_or_zero(fields[1]);
  failure.exit_status = parse_number_or_zero(fields[2]);
  failure.process = parse_number_or_zero(fields[3]);
  if (failure.exit_status == 0) {
    // A record with exit status 0 is written after `set +e`. For a failed argument of a multi-line command,
    // the record has a later line number than the argument.
    if (failure.process == script_pid_)
      std::erase_if(failures_, [&](const ScriptFailure& earlier) {
        return earlier.process != script_pid_ && earlier.line >= failure.line;
      });
    return;
  }
  failure.in_exit_trap = end_.has_value();
  if (failures_.size() >= kMaxStoredFailures) {
    if (failure.process != script_pid_) return;
    failures_.pop_back();
  }
  failure.command = fields[4];
  const auto to = parse_number_or_zero<uint64_t>(fields[6]);
  failure.output = log_.read(parse_number_or_zero<uint64_t>(fields[5]), to, kMaxOutputTailBytes);
  failure.helper_function_name = fields[7];
  const Severity severity =
      fields[8].empty() ? Severity::error
                        : severity_in_command_substitution(failure, split_record_fields(fields[8], ' '));
  failure.is_warning = severity == Severity::warning;
  const auto on_same_line = [&](const ScriptFailure& earlier) { return earlier.line == failure.line; };
  if (severity == Severity::none || (failure.is_warning && std::ranges::any_of(failures_, on_same_line)))
    return;
  failure.last_log_line = last_log_line(log_, to);
  if (fields.size() >= 16)
    failure.details = {fields[9],
                       fields[10],
                       split_record_fields(fields[11], ' '),
                       fields[12],
                       fields[13],
                       parse_number_or_zero(fields[14]),
                       split_record_fields(fields[15], '\x1f')};
  failures_.push_back(std::move(failure));
}

/// Decides whether the exit status 1 of a host command in `$(…)` is an error, a warning or harmless. The
/// status is harmless if the command reports a result that way (such as grep), or if the script expects it by
/// hiding stderr or reading `$?`. Commands in a function or a group are classified individually. Any other
/// command is an error if it printed a message. Without a message it is a warning, because the command may be
/// a test.
ScriptFailureRecords::Severity ScriptFailureRecords::severity_in_command_substitution(
    const ScriptFailure& failure, const std::vector<std::string>& statuses) const {
  const bool printed = !failure.output.empty();
  std::vector<Severity> severities;
  for (const ScriptSyntax::Match& match : syntax_.find_command(failure.line, failure.command)) {
    if (match.pipeline->stages.size() != statuses.size()) continue;
    Severity& severity = severities.emplace_back(Severity::none);
    for (size_t i = 0; i < statuses.size() && !match.pipeline->exit_status_is_read; ++i) {
      const ScriptCommand& stage = match.pipeline->stages[i];
      if (statuses[i] == "0" || stage.name.empty() || syntax_.functions.contains(stage.name) ||
          is_test_command(stage) || stage.hides_stderr)
        continue;
      // The error message may come from an earlier stage of the pipeline, such as a command on a node.
      const bool is_its_message = i == 0 || failure.output.find(stage.name + ": ") != std::string::npos;
      severity = std::max(severity, printed && is_its_message ? Severity::error : Severity::warning);
    }
  }
  if (severities.empty()) return Severity::none;
  return printed ? std::ranges::max(severities) : std::ranges::min(severities);
}

/// Parses a record of type "ended", which lab/steps.bash writes after a command. Its fields are: line, `$?`
/// before the next command, process ID, command, the line of the next command, and the offsets of the output.
/// If that line is 0, the command recorded its own exit status, before any `!` was applied.
void ScriptFailureRecords::parse_command_ended_record(const std::vector<std::string>& fields) {
  const std::vector<ScriptSyntax::Match> matches =
      syntax_.find_command(parse_number_or_zero(fields[1]), fields[4]);
  const auto has_failed = [&](const ScriptSyntax::Match& match) {
    const ScriptPipeline& pipeline = *match.pipeline;
    // Only the last stage of a pipeline is used, because after an earlier stage `$?` still has the exit
    // status of the previous pipeline.
    const bool ends_pipeline =
        std::all_of(pipeline.stages.begin() + static_cast<ptrdiff_t>(match.stage) + 1, pipeline.stages.end(),
                    [](const ScriptCommand& stage) { return stage.words.empty(); });
    if (!pipeline.unchecked_and_list || !ends_pipeline || (pipeline.negated && fields[5] == "0"))
      return false;
    // In a list `a && b`, a function definition or a subshell may have reset `$?` after `a` failed. The
    // failure then shows in the fact that `b` was skipped.
    const int next_last_line = pipeline.unchecked_and_list->next_last_line;
    return parse_number_or_zero(fields[2]) != 0 ||
           (next_last_line != 0 && parse_number_or_zero(fields[5]) > next_last_line);
  };
  if (matches.empty() || !std::ranges::all_of(matches, has_failed)) return;
  // In dash, the tests `command -v` and `type` have this status too.
  if (parse_number_or_zero(fields[2]) == kExitCodeNotFound && fields.size() >= 8 &&
      !contains(fields[4], "command -v") && !contains(fields[4], "type "))
    note_ignored_missing_program(parse_number_or_zero(fields[1]), fields[4],
                                 last_log_line(log_, parse_number_or_zero<uint64_t>(fields[7]),
                                               parse_number_or_zero<uint64_t>(fields[6])));
  unchecked_failures_by_position_.emplace(matches.front().pipeline->unchecked_and_list->start,
                                          matches.front().pipeline);
}

std::optional<ScriptFailure> ScriptFailureRecords::failure(bool script_succeeded,
                                                           const std::set<int>& dead_nodes,
                                                           bool with_exit_trap) const {
  const auto counts = [&](const ScriptFailure& one) {
    return !one.is_warning && (with_exit_trap || !one.in_exit_trap);
  };
  int last_line = 0;
  for (const ScriptFailure& one : failures_)
    if (!script_succeeded && one.process == script_pid_ && counts(one)) last_line = one.line;
  for (const ScriptFailure& one : failures_) {
    if (!counts(one)) continue;
    if (last_line != 0 && one.line != last_line) continue;
    if (one.process != script_pid_ && is_connection_to_dead_node(dead_nodes, one)) continue;
    ScriptFailure out = one;
    out.ended_script = last_line != 0;
    return out;
  }
  return {};
}

std::vector<ScriptFailure> ScriptFailureRecords::warnings() const {
  std::vector<ScriptFailure> out = failures_;
  std::erase_if(out, [](const ScriptFailure& one) { return !one.is_warning; });
  return out;
}

std::vector<const ScriptPipeline*> ScriptFailureRecords::unchecked_failures() const {
  std::vector<const ScriptPipeline*> out;
  for (const auto& [start, pipeline] : unchecked_failures_by_position_) out.push_back(pipeline);
  return out;
}

}  // namespace o2lab
