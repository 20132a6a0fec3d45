// SPDX-License-Identifier: GPL-2.0-or-later
#include "triage/blocked_tasks.h"

#include <algorithm>

#include "console/report_frames.h"
#include "console/report_rules.h"
#include "triage/kernel_message.h"

namespace o2lab {

namespace {

constexpr size_t kMaxTaskFrames = 48, kMaxTaskHeaderLines = 12, kMaxTaskNameBytes = 32;

/// Returns what a task in this function waits for, or an empty string.
std::string_view awaited_in(std::string_view function) {
  constexpr std::pair<std::string_view, std::string_view> kWaits[] = {
      {"ocfs2_cluster_lock", "a cluster lock"},
      {"ocfs2_wait_for_mask", "a cluster lock"},
      {"ocfs2_file_lock", "a file lock"},
      {"dlm_posix_lock", "a file lock"},
      {"ocfs2_wait_for_recovery", "a journal replay"},
      {"dlm_wait_for_recovery", "lock recovery"},
      {"dlm_wait_for_node_recovery", "lock recovery"},
      {"dlm_wait_for_node_death", "the death of a node"},
      {"dlm_wait_for_lock_mastery", "the master of a lock"},
      {"dlm_wait_on_lockres", "a busy lock resource"},
      {"dlm_remaster_locks", "the locks of other nodes"},
      {"dlm_wait_function", "other nodes during lock recovery"},
      {"o2net_send_message", "another node"},
      {"gfs2_glock_wait", "a glock"},
      {"gfs2_glock_holder_wait", "a glock"},
      {"glock_wait_internal", "a glock"},
      {"gfs2_gl_hash_clear", "the release of all glocks"},
      {"do_uevent", "dlm_controld"},
      {"dlm_new_lockspace", "the join of a lockspace"},
  };
  if (function.starts_with("__")) function.remove_prefix(2);
  for (const auto& [name, awaited] : kWaits)
    if (function.starts_with(name)) return awaited;
  return {};
}

bool is_cluster_function(const std::string& function) {
  return contains(function, "ocfs2") || contains(function, "gfs") || contains(function, "dlm") ||
         function.starts_with("o2");
}

/// Names the innermost function, and the innermost and outermost ones of the cluster's code.
std::string describe_wait(const std::vector<std::string>& functions) {
  if (functions.empty()) return " is blocked; the log has no reliable stack";
  auto inner =
      std::ranges::find_if(functions, [](const std::string& one) { return !awaited_in(one).empty(); });
  std::string text;
  if (inner != functions.end()) {
    text = " waits for " + std::string(awaited_in(*inner)) + " in " + *inner;
  } else {
    text = " waits in " + functions[0];
    inner = std::ranges::find_if(functions, is_cluster_function);
    if (inner == functions.end()) return text;
    if (inner != functions.begin()) text += ", called from " + *inner;
  }
  const auto outer = std::find_if(functions.rbegin(), std::reverse_iterator(inner + 1), is_cluster_function);
  return outer.base() == inner + 1 ? text : text + ", during " + *outer;
}

/// Reads "task:ls state:D …", and "ls D ffff88… 0 900 800 0x00000000" of kernels before Linux 5.9. Returns
/// the name and the state.
std::optional<std::pair<std::string, char>> task_state_in(std::string_view text) {
  if (text.starts_with("task:")) {
    const size_t state = text.find(" state:");
    if (state == std::string_view::npos || state + 7 == text.size()) return std::nullopt;
    return std::pair(trimmed(text.substr(5, state - 5)), text[state + 7]);
  }
  for (size_t at = 2; at <= 17 && at + 8 < text.size(); ++at)
    if ((text[at] == 'D' || text[at] == 'S') && text[at - 1] == ' ' && text[at + 1] == ' ' &&
        text.find_first_not_of("0123456789abcdefABCDEFx ", at + 1) == text.find('(', at) &&
        split_words(text.substr(at)).size() >= 5)
      return std::pair(trimmed(text.substr(0, at)), text[at]);
  return std::nullopt;
}

}  // namespace

bool BlockedTaskReader::read_header(const LogEntry& line) {
  constexpr std::string_view kHungTask = "INFO: task ";
  if (line.text.starts_with(kHungTask) && contains(line.text, " for more than ")) {
    finish();
    const std::string rest = line.text.substr(kHungTask.size());
    task_ = WaitingTask{line, rest.substr(0, rest.rfind(':', rest.find(" blocked "))), true, true};
    return true;
  }
  const std::optional<std::pair<std::string, char>> state = task_state_in(line.text);
  if (!state) return false;
  if (task_ && task_->expects_state_line && task_->stack.size() == 1) {
    task_->expects_state_line = false;
    return true;
  }
  finish();
  if (state->second != 'R') task_ = WaitingTask{line, state->first, state->second == 'D'};
  return true;
}

void BlockedTaskReader::feed(const LogEntry& line, bool is_from_proc) {
  const std::string& text = line.text;
  if (!is_stack_line(text)) {
    if (read_header(line) || !task_) return;
    // The registers of a page fault are printed in the middle of a stack.
    if (++task_->lines_without_frame > kMaxTaskHeaderLines || headline_kind(text) ||
        (task_->stack.size() > 1 &&
         (text == "Call Trace:" || !is_report_trailer_line(ReportKind::warning, text))))
      finish();
    return;
  }
  // An excerpt or a stack from /proc has no header.
  if (!task_ && (is_from_proc || text.starts_with(" schedule"))) task_ = WaitingTask{line};
  if (!task_) return;
  task_->lines_without_frame = 0;
  if (task_->stack.size() < kMaxTaskFrames && !text.starts_with(" ? "))
    task_->stack.push_back(text.substr(0, 128));
  if (text.starts_with(" entry_SYSCALL") || text.starts_with(" ret_from_fork") ||
      text.starts_with(" system_call"))
    finish();
}

void BlockedTaskReader::finish() {
  if (!task_) return;
  const std::vector<std::string> functions = significant_frames(task_->stack, 0, kMaxTaskFrames);
  // An idle thread of a file system has only its main function on the stack.
  if (task_->is_uninterruptible || std::ranges::count_if(functions, is_cluster_function) > 1 ||
      std::ranges::any_of(functions, [](const std::string& one) { return !awaited_in(one).empty(); })) {
    const std::string name = task_->name.starts_with("kworker/") ? "kworker" : task_->name;
    task_->place.text = name.substr(0, kMaxTaskNameBytes) + describe_wait(functions);
    on_task_(task_->place);
  }
  task_.reset();
}

}  // namespace o2lab
