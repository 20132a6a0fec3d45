// SPDX-License-Identifier: GPL-2.0-or-later
#include "bash/missing_programs.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "base/text/pattern.h"
#include "base/text/strings.h"

namespace o2lab {

namespace {

constexpr size_t kMaxShellMessageBytes = 400;
constexpr size_t kMaxMissingPrograms = 100;
constexpr int kMaxNestedShells = 3;

std::string without_shell_quotes(const std::string& word) {
  const bool is_quoted = word.size() > 1 && word.front() == word.back() && contains("'\"", word.substr(0, 1));
  return is_quoted ? word.substr(1, word.size() - 2) : word;
}

/// Returns "rsync" for `A=1 setsid timeout -s KILL 5 rsync -a`.
std::string program_called_by(const ScriptCommand& command) {
  static const std::set<std::string> wrappers{"env", "exec", "nice", "nohup", "setsid", "timeout"};
  static const std::set<std::string> options_with_word{"-s", "--signal", "-u", "--unset", "-C", "--chdir"};
  bool is_argument = false;
  for (const std::string& word : command.words)
    if (!std::exchange(is_argument, options_with_word.contains(word)) && !is_assignment(word) &&
        !wrappers.contains(word) && !contains("-0123456789", word.substr(0, 1)))
      return without_shell_quotes(word);
  return "";
}

/// Returns whether a program that is missing before `command` starts is still missing when it is called.
bool can_be_checked_in_advance(const std::string& name, const std::string& command) {
  if (name.empty() ||
      lower_case(name).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_.+-/") != std::string::npos)
    return false;
  if (!contains(name, "/")) return !contains(command, "/" + name);
  // Any other mention may create the file. A lookup on a volume would take cluster locks.
  const std::string file = name.substr(name.rfind('/'));
  return (name.starts_with("/usr/") || name.starts_with("/root/") || name.starts_with("/tmp/") ||
          name.starts_with("/run/")) &&
         command.find(file) == command.rfind(file);
}

bool only_looks_for_program(const ScriptCommand& command) {
  return command.name == "type" || command.name == "which" || command.name == "hash" ||
         contains(command.text, "command -v");
}

struct ProgramCall {
  ScriptCommand command;
  bool is_handled;
};

/// Adds the simple commands of `text`, and those of each `sh -c '…'` in it.
void collect_program_calls(const std::string& text, bool is_handled, int depth,
                           std::vector<ProgramCall>& out) {
  const std::vector<ScriptPipeline> pipelines = parse_script(text).pipelines;
  for (size_t i = 0; i < pipelines.size(); ++i) {
    // In `a=$(b) || c`, the assignment passes the status on.
    const ScriptPipeline& pipeline = pipelines[i];
    const bool is_tested_outside = pipeline.in_substitution && i + 1 < pipelines.size() &&
                                   !pipelines[i + 1].in_substitution && pipelines[i + 1].is_condition;
    const bool is_tested =
        is_handled || pipeline.is_condition || pipeline.exit_status_is_read || is_tested_outside;
    for (const ScriptCommand& stage : pipeline.stages) {
      out.push_back({stage, is_tested || only_looks_for_program(stage)});
      for (size_t word = 1; word < stage.words.size() && depth < kMaxNestedShells; ++word)
        if (stage.words[word - 1].starts_with('-') && stage.words[word - 1].ends_with('c'))
          collect_program_calls(without_shell_quotes(stage.words[word]), is_tested, depth + 1, out);
    }
  }
}

bool has_word(const ScriptCommand& command, const std::string& wanted) {
  return std::ranges::any_of(command.words,
                             [&](const std::string& word) { return without_shell_quotes(word) == wanted; });
}

}  // namespace

std::string missing_program_text(const std::string& name) {
  return name + (contains(name, "/") ? ": not found" : ": not found: add its package with `# Packages:`");
}

bool is_missing_from_volume(const std::string& message, const std::string& command) {
  return contains(message, ": /mnt") || (contains(command, "cd /mnt") && !contains(message, ": /") &&
                                         (contains(message, "/") || contains(message, ".sh: ")));
}

bool script_line_calls(const ScriptPipeline& line, const std::string& program) {
  std::vector<ProgramCall> calls;
  for (const ScriptCommand& stage : line.stages) {
    std::string command;
    for (size_t i = 1; i < stage.words.size(); ++i) command += without_shell_quotes(stage.words[i]) + " ";
    collect_program_calls(command, false, 0, calls);
  }
  return std::ranges::any_of(
      calls, [&](const ProgramCall& call) { return program_called_by(call.command) == program; });
}

std::string missing_program_check(const std::string& command) {
  if (!contains(command, "2>") && !contains(command, "&")) return "";
  // Such a command may provide a program before it calls it.
  for (const char* text : {"PATH", "alias "})
    if (contains(command, text)) return "";
  const ScriptSyntax syntax = parse_script(command);
  std::set<std::string> programs;
  bool is_certain = true, may_have_new_files = false;
  for (const ScriptPipeline& pipeline : syntax.pipelines)
    for (const ScriptCommand& stage : pipeline.stages) {
      static const std::set<std::string> changes_what_follows{".",     "eval",     "exit",
                                                              "break", "continue", "dpkg"};
      static const std::set<std::string> creates_programs{"cc", "chmod", "cp", "gcc", "make", "mount", "tar"};
      if (creates_programs.contains(stage.name)) may_have_new_files = true;
      if (changes_what_follows.contains(stage.name) || only_looks_for_program(stage)) is_certain = false;
      const std::string name = program_called_by(stage);
      const bool is_plain =
          can_be_checked_in_advance(name, command) && !(may_have_new_files && contains(name, "/"));
      if (is_certain && is_plain && !pipeline.is_conditional && !pipeline.is_condition &&
          !pipeline.exit_status_is_read && !syntax.functions.contains(name))
        programs.insert(name);
    }
  std::string check;
  for (const std::string& name : programs)
    check += fmt::format("command -v {0} >/dev/null || echo 'sh: 0: {0}: not found' >&2; ", name);
  return check;
}

void MissingProgramScanner::add_output(std::string_view bytes, bool is_error) {
  std::string& line = partial_lines_.at(is_error ? 1 : 0);
  while (!bytes.empty()) {
    const size_t end = bytes.find('\n');
    line += bytes.substr(0, end);
    if (line.size() > kMaxShellMessageBytes) line.erase(0, line.size() - kMaxShellMessageBytes);
    if (end == std::string_view::npos) return;
    add_line(line, is_error);
    line.clear();
    bytes.remove_prefix(end + 1);
  }
}

void MissingProgramScanner::add_line(const std::string& line, bool is_error) {
  if (!line.ends_with(" not found") && !contains(line, ": No such file")) return;
  static const Pattern dash(R"(([^\s:]+): [0-9]+: (?:eval: |exec: )?([^\s:]+): not found$)");
  static const Pattern bash(R"(([^\s:]+): (?:line [0-9]+: )?([^\s:]+): command not found$)");
  static const Pattern wrapper(
      R"(^([^\s:]+): (?:failed to run command|failed to execute|can't execute|0: cannot open) '?([^\s:']+)'?: No such)");
  static const Pattern terse_wrapper(R"(^(?:/usr/bin/)?(env|nice|xargs): '?([^\s:']+)'?: No such)");
  static const Pattern script_or_tracee(R"(^(bash|strace): (?:Can't stat ')?([^\s:']+)'?: No such)");
  for (const Pattern* pattern : {&script_or_tracee, &dash, &bash, &wrapper, &terse_wrapper})
    if (const auto match = pattern->find_first(line);
        match && messages_by_program_.size() < kMaxMissingPrograms)
      if (Message& message = messages_by_program_[match->groups[2]]; !message.is_error)
        message = {match->groups[1], is_error};
}

std::vector<MissingProgramScanner::Program> MissingProgramScanner::missing_programs(
    const std::string& command, const std::string& input) const {
  if (messages_by_program_.empty()) return {};
  std::vector<ProgramCall> calls;
  for (const std::string* text : {&command, &input}) collect_program_calls(*text, false, 0, calls);
  const auto calls_with = [&](const auto& predicate) {
    std::vector<ProgramCall> found = calls;
    std::erase_if(found, [&](const ProgramCall& call) { return !predicate(call.command); });
    return found;
  };
  std::vector<Program> out;
  for (const auto& entry : messages_by_program_) {
    const std::string &name = entry.first, &caller = entry.second.caller;
    std::vector<ProgramCall> causes =
        calls_with([&](const ScriptCommand& one) { return program_called_by(one) == name; });
    if (causes.empty())
      causes = calls_with([&](const ScriptCommand& one) {
        return has_word(one, caller) || program_called_by(one).starts_with('$');
      });
    // A message on stdout may be a line of an old log. Scripts of the system call optional programs.
    const bool is_unrelated =
        (causes.empty() && !entry.second.is_error) ||
        (!caller.ends_with("sh") &&
         (caller.starts_with("/etc/") || caller.starts_with("/usr/") || caller.starts_with("/sbin/")));
    out.push_back(
        {name, is_unrelated || (!causes.empty() && std::ranges::all_of(causes, &ProgramCall::is_handled))});
  }
  return out;
}

}  // namespace o2lab
