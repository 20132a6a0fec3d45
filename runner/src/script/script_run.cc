// SPDX-License-Identifier: GPL-2.0-or-later
#include "script/script_run.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <charconv>

#include "base/files/paths.h"
#include "base/text/pattern.h"
#include "base/text/strings.h"
#include "base/text/user_text.h"
#include "base/text/valid_text.h"
#include "worker/node_exec.h"
#include "worker/script_link.h"

namespace o2lab {

namespace {

constexpr const char* kScriptLog = "steps.log";
constexpr const char* kScriptTrace = "steps.trace";
constexpr const char* kFailureRecordsFileName = "steps.failed";

ScriptSource load_source(const fs::path& file) {
  std::string text = read_user_text_file(file);
  ScriptSyntax syntax = parse_script(text);
  return {file, std::move(text), std::move(syntax)};
}

bool is_command_of_lab(const std::string& traced) {
  static const Pattern name(
      "node[0-9]+|nodes|copy|fault|heal|expect|refuse|wait_until|wait_fault|wait_for_death");
  return name.match_whole(traced.substr(0, traced.find(' '))).has_value();
}

/// Formats line numbers as " 3 4 9 ", which bash can search with a pattern.
std::string space_separated_line_numbers(const std::set<int>& lines) {
  return fmt::format(" {} ", fmt::join(lines, " "));
}

}  // namespace

ScriptRun::ScriptRun(Options options)
    : options_(std::move(options)),
      source_(load_source(options_.script)),
      scratch_(options_.log_dir),
      path_given_to_bash_(prepare_script_file_to_run()),
      log_(options_.log_dir / kScriptLog),
      trace_(options_.log_dir / kScriptTrace),
      failure_records_file_(options_.log_dir / kFailureRecordsFileName),
      errors_(source_.file, source_.text, path_given_to_bash_),
      process_(start()),
      failure_records_(source_.syntax, log_, process_.pid()) {}

ScriptRun::~ScriptRun() {
  process_.stop_group(5s);
  for (CappedFile* file : {&log_, &trace_, &failure_records_file_}) file->shrink_to_head_and_tail();
}

/// Returns the file that bash runs. Normally this is the user's file, so that `$0` and BASH_SOURCE name it. A
/// file that needs conversion, such as one with CR LF, runs as a copy in a directory of links to its sibling
/// files.
fs::path ScriptRun::prepare_script_file_to_run() const {
  if (read_file(source_.file) == source_.text) return source_.file;
  const fs::path dir = scratch_.path() / "converted";
  fs::create_directory(dir);
  std::error_code unreadable;
  for (const fs::directory_entry& entry : fs::directory_iterator(source_.file.parent_path(), unreadable))
    if (entry.path().filename() != source_.file.filename())
      fs::create_symlink(entry.path(), dir / entry.path().filename());
  write_file(dir / source_.file.filename(), source_.text);
  return dir / source_.file.filename();
}

Process ScriptRun::start() const {
  const fs::path& dir = options_.log_dir;
  write_file(dir / kScriptName, source_.text);
  std::set<int> and_lines;
  for (const ScriptPipeline& pipeline : source_.syntax.pipelines)
    for (int line = pipeline.first_line; pipeline.unchecked_and_list && line <= pipeline.last_line; ++line)
      and_lines.insert(line);
  return Process::start({.argv = {"bash", path_given_to_bash_.native()},
                         .env = {{"BASH_ENV", (repository_root() / "lab/steps.bash").native()},
                                 {"LANGUAGE", "C"},  // BashArithmeticErrorScanner reads the messages of bash
                                 {"O2LAB", options_.program.native()},
                                 {"O2LAB_ROOT", repository_root().native()},
                                 {"O2LAB_LAB", options_.lab_id},
                                 {"O2LAB_NODES", std::to_string(options_.nodes)},
                                 {kScriptSocketVariable, options_.monitor_socket.native()},
                                 {"O2LAB_SCRIPT_CLOCK", options_.uses_lab_clock ? "auto" : "real"},
                                 {"O2LAB_TMP", scratch_.path().native()},
                                 {"O2LAB_TRACE", (dir / kScriptTrace).native()},
                                 {"O2LAB_NOTES", (dir / kFailureRecordsFileName).native()},
                                 {"O2LAB_AND_LINES", space_separated_line_numbers(and_lines)},
                                 {"O2LAB_NON_LOOP_READ_LINES",
                                  space_separated_line_numbers(source_.syntax.lines_with_read_outside_loop)}},
                         .out = dir / kScriptLog});
}

bool ScriptRun::poll() {
  const TimePoint began = Clock::now();
  status_ = process_.poll();
  // The size of the output log is taken before the failure records are read. The records refer to the log, so
  // only output whose records have been read may be discarded.
  const uint64_t printed = log_.size();
  failure_records_file_.punch_hole_between_head_and_tail(
      failure_records_file_.read_new_lines([this](std::string_view line) { failure_records_.add(line); }));
  // The output log is read as late as possible, because a redirection to `/dev/stderr` in the script
  // truncates the log.
  if (status_ || printed > CappedFile::kBytesKeptAtEachEnd)
    log_.read_new_lines([this](std::string_view line) { errors_.add(line); });
  log_.punch_hole_between_head_and_tail(printed);
  trace_.punch_hole_between_head_and_tail(
      trace_.read_new_lines([&](std::string_view line) { add_trace_line(line, began); }));
  return status_.has_value();
}

/// A command of the script is traced as "+ NAME.sh:12: node1 sync", with a further + for each substitution
/// around it. The trace is read after the failure records, so a step is dated at the start of the poll.
void ScriptRun::add_trace_line(std::string_view line, TimePoint read_since) {
  const bool is_nested = line.starts_with("++");
  while (line.starts_with("++")) line.remove_prefix(1);
  const std::string mark = "+ " + source_.file.filename().native() + ":";
  if (line == "+ end of the script") in_exit_trap_ = true;
  if (!line.starts_with(mark)) return;
  const std::string step = to_truncated_line(line.substr(mark.size()));
  TracedCommand traced{.text = step.substr(step.find(' ') + 1)};
  std::from_chars(step.data(), step.data() + step.size(), traced.line);
  if (is_nested && !is_command_of_lab(traced.text)) return;
  if (!in_exit_trap_ && !is_nested) last_traced_command_ = traced;
  options_.on_step({"line " + step, traced.line, in_exit_trap_ ? Clock::now() : read_since, is_nested});
}

std::optional<Finding> ScriptRun::failure(const std::set<int>& dead_nodes, size_t max_command_length) const {
  if (errors_.failure()) return errors_.failure();
  const std::optional<ScriptFailure> failed = failure_records_.failure(status_->ok(), dead_nodes);
  if (!failed && status_->ok()) return {};
  ScriptEnd whole;
  whole.last_output = whole.last_log_line = last_log_line(log_, log_.size());
  Finding with_exit_trap = failed
                               ? describe_failure(source_, *failed, last_traced_command_, max_command_length)
                               : describe_exit(source_, *status_, last_traced_command_, whole);
  const std::optional<ScriptEnd>& end = failure_records_.end();
  if (!end || end->exit_status == 0 || status_->ok() || status_->signal != 0) return with_exit_trap;
  // The script may have failed before its EXIT trap ran. The patterns of known failures in bug.toml and
  // expected.toml match Finding::legacy_text, which also covers the trap.
  const std::optional<ScriptFailure> earlier = failure_records_.failure(false, dead_nodes, false);
  Finding out = earlier ? describe_failure(source_, *earlier, last_traced_command_, max_command_length)
                        : describe_exit(source_, {.code = end->exit_status}, last_traced_command_, *end);
  out.legacy_text = with_exit_trap.legacy_text;
  return out;
}

std::vector<std::string> ScriptRun::output_of_failure(const std::set<int>& dead_nodes) const {
  const std::optional<Finding> finding = failure(dead_nodes);
  for (const bool with_exit_trap : {false, true})
    if (const auto failed = failure_records_.failure(status_->ok(), dead_nodes, with_exit_trap);
        failed && finding && failed->at == finding->at)
      return last_output_lines(*failed);
  return {};
}

std::optional<Finding> ScriptRun::ignored_missing_program() const {
  const std::optional<ScriptFailure>& skipped = failure_records_.ignored_missing_program();
  return skipped ? std::optional(describe_failure(source_, *skipped, last_traced_command_)) : std::nullopt;
}

std::optional<int> ScriptRun::expired_time_limit() const {
  const std::optional<ScriptFailure> failed = failure_records_.failure(status_->ok(), {}, false);
  if (!failed || !failed->details) return {};
  if (failed->details->check == "wait_until") return parse_number<int>(failed->details->argument).value_or(0);
  return failed->details->code == kExitCodeTimedOut ? std::optional(0) : std::nullopt;
}

std::vector<Finding> ScriptRun::warnings() const {
  std::vector<Finding> out;
  // The line whose failure ended the script gets no additional warning. For `a && (b)`, the warning would
  // even be wrong, because the exit status of the subshell would be attributed to `a`.
  const std::optional<ScriptFailure> failed = failure_records_.failure(status_->ok(), {}, false);
  const int failed_line = failed && failed->ended_script ? failed->line : 0;
  for (const ScriptPipeline* pipeline : failure_records_.unchecked_failures())
    if (pipeline->last_line != failed_line)
      out.push_back(describe_unchecked_command_failure(source_, *pipeline));
  for (const ScriptFailure& silent : failure_records_.warnings())
    if (silent.line != failed_line) out.push_back(describe_failure_without_output(source_, silent));
  for (const auto& [line, nodes] : failure_records_.partly_met_expects_by_line())
    if (line != failed_line) out.push_back(describe_expect_matching_only_some_nodes(source_, line, nodes));
  for (const auto& [line, warning] : errors_.warnings())
    if (line != failed_line) out.push_back(warning);
  if (normalize_user_text(read_file_or_empty(source_.file)) != source_.text)
    out.push_back(
        finding_at_line(source_.file, 0, "the file changed while bash was reading it: run it again"));
  return out;
}

}  // namespace o2lab
