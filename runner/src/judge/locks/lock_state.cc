// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/locks/lock_state.h"

#include <fmt/format.h>

#include <mutex>

#include "base/error.h"
#include "base/text/strings.h"

namespace o2lab {

namespace {

// The timeout is short, because even a stuck node answers quickly or not at all, and because the injected
// faults stay active during the wait.
constexpr Duration kLockStateTimeout = 15s;
constexpr const char* kReadTimedOutMessage = "no answer within 5 s";

// The script's background readers must not inherit any file descriptor of the caller, because a reader that
// is stuck in the kernel cannot be killed.
constexpr const char* kLockStateScript = R"sh(
at=$(mktemp -d "${TMPDIR:-/run}/state.XXXXXX") && cd "$debugfs" || exit
n=0
ask_as() {
  n=$((n + 1))
  echo "$1" >"$at/$n.name"
  shift
  { "$@" >"$at/$n" 2>&1; : >"$at/$n.end"; } </dev/null >/dev/null 2>&1 &
}
ask() { ask_as "$*" "$@"; }
files() { for f; do [ ! -e "$f" ] || ask_as "$f" cat "$f"; done; }
of_stack
for p in /proc/[0-9]*/task/*; do
  read -r _ _ state _ 2>/dev/null <"$p/stat" && [ "$state" = D ] && ask_as "task ${p##*/} $(cat "$p/comm")" cat "$p/stack"
done
tries=0
while [ "$(find "$at" -name '*.end' | wc -l)" -lt $n ] && [ $tries -lt 50 ]; do
  tries=$((tries + 1))
  sleep 0.1
done
i=0
while [ $i -lt $n ]; do
  i=$((i + 1))
  if [ -e "$at/$i.end" ]; then
    echo "== $(cat "$at/$i.name")"
    cat "$at/$i"
  else
    echo "== $(cat "$at/$i.name"): $no_answer"
  fi
done
rm -r "$at")sh";

/// Saves the logs that exist, also if the case itself has started the daemons.
void save_cluster_manager_logs(Node& node, const fs::path& dir) try {
  for (const char* daemon : {"pacemaker", "corosync"})
    if (const std::string text =
            node.run(fmt::format("tail -c 4000000 /var/log/{0}/{0}.log", daemon), kLockStateTimeout).out;
        !text.empty())
      write_file(dir / fmt::format("{}.{}.log", node.name(), daemon), text);
} catch (const Error&) {
  // The state of the locks has already shown whether the node answers.
}

}  // namespace

std::string lock_state_script(const std::string& debugfs, const StackRow& stack) {
  return fmt::format("debugfs='{}' no_answer='{}'\nof_stack() {{\n{}\n}}{}", debugfs, kReadTimedOutMessage,
                     stack.state_script, kLockStateScript);
}

std::map<std::string, std::string> blocked_reads(const std::string& output) {
  std::map<std::string, std::string> out;
  const std::string end = std::string(": ") + kReadTimedOutMessage;
  for (const std::string& line : split_lines(output))
    if (line.starts_with("== ") && line.ends_with(end))
      out[line.substr(3, line.size() - 3 - end.size())] = kReadTimedOutMessage;
  return out;
}

std::string lock_state_file_name(int node) {
  return fmt::format("node{}.locks", node);
}

std::map<std::string, std::string> save_lock_state(Cluster& cluster, const fs::path& dir) noexcept {
  std::map<std::string, std::string> missing;
  std::mutex mutex;
  const auto save_node = [&](Node& node) {
    const std::string name = lock_state_file_name(node.number());
    std::map<std::string, std::string> unanswered;
    std::string error_text;
    try {
      if (!node.running()) fail(ErrorKind::node_gone, "the node was off when the case failed");
      if (node.suspended()) fail(ErrorKind::infra, "the case had paused the node: see its memory dump");
      const std::string text =
          node.run(lock_state_script("/sys/kernel/debug", stack_of(cluster.topology())), kLockStateTimeout)
              .out;
      write_file(dir / name, text);
      unanswered = blocked_reads(text);
    } catch (const std::exception& error) {
      error_text = error.what();
    }
    if (cluster.topology().image != Topology().image && node.running() && !node.suspended())
      save_cluster_manager_logs(node, dir);
    const std::lock_guard lock(mutex);
    if (!error_text.empty()) missing[name] = error_text;
    for (const auto& [source, reason] : unanswered) missing[fmt::format("{}: {}", name, source)] = reason;
  };
  try {
    on_each(cluster.nodes(), save_node);
  } catch (const std::exception&) {
    // Exceptions are ignored, because only std::bad_alloc can reach this point.
  }
  return missing;
}

}  // namespace o2lab
