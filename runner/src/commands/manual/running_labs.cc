// SPDX-License-Identifier: GPL-2.0-or-later
// `o2lab shell`, `exec` and `down` operate on labs that are already running.
#include <fmt/format.h>
#include <signal.h>
#include <termios.h>
#include <unistd.h>

#include "base/error.h"
#include "base/process/process.h"
#include "base/process/signals.h"
#include "base/time/every_second.h"
#include "base/wait.h"
#include "cli/command.h"
#include "commands/manual/lab_state.h"
#include "report/formats/json.h"
#include "worker/node_exec.h"
#include "worker/remote_command.h"
#include "worker/session_link.h"

namespace o2lab {

namespace {

struct RunningLabOptions : ExecOptions {
  std::string node;
  std::string lab;
  fs::path exit_codes;
};

/// Waits until this process is in the terminal's foreground. Call this before starting ssh. In the
/// background, the terminal keeps stopping ssh, so ssh could not run its SIGTERM handler and would not
/// terminate.
void wait_until_in_foreground() {
  const pid_t foreground = ::tcgetpgrp(STDIN_FILENO);
  if (foreground < 0 || foreground == ::getpgrp()) return;
  fmt::print(
      stderr,
      "o2lab: shell: this process is in the background and cannot use the terminal: run `fg`, or use `timeout --foreground` instead of `timeout`\n");
  ::tcdrain(STDIN_FILENO);  // raises SIGTTOU until this process is in the foreground
}

}  // namespace

static int run_shell(const RunningLabOptions& options) {
  const LabRecord lab = find_lab_to_inspect(options.lab, repository_root());
  const auto node = find_node(lab, options.node);
  if (report_if_node_powered_off(lab, node.number, options.lab)) return kExitCodeNoConnection;
  wait_while_stopped_by_gdb(lab);
  const fs::path ssh = find_program("ssh");
  if (ssh.empty()) fail(ErrorKind::environment, "ssh: not found: run `make deps`");
  const fs::path config = ssh_config(lab);
  const std::string name = fmt::format("node{}", node.number);
  const char* const argv[] = {"ssh", "-F", config.c_str(), name.c_str(), nullptr};
  wait_until_in_foreground();
  SessionLink(lab, fmt::format("# The commands of a shell on {} were not recorded.", name)).end(0);
  ::execv(ssh.c_str(), const_cast<char* const*>(argv));
  fail_errno("exec ssh");
}

static int run_exec(const RunningLabOptions& options) {
  const LabRecord lab = find_lab_to_inspect(options.lab, repository_root());
  if (!wait_while_stopped_by_gdb(lab, options.timeout)) return kExitCodeTimedOut;
  NodeCommand request;
  request.command = join_remote_command(options.command);
  request.limit = options.timeout;
  request.forwards_stdin = !options.no_stdin;
  const StopSignalHandler signals;
  const StopFd gone;
  std::optional<OncePerSecondThread> watch;
  // The check for powered-off nodes reads the whole event log. It is skipped while a script case is running,
  // because the script calls `o2lab exec` many times while the log grows.
  std::map<int, std::string> off;
  if (lab.is_interactive()) off = powered_off_node_messages(lab, options.lab);
  std::map<int, int> codes;
  for (const auto& node : options.node == "all" ? lab.nodes : std::vector{find_node(lab, options.node)}) {
    if (off.count(node.number) == 0) {
      request.nodes.push_back(ssh_target(lab, node));
    } else {
      fmt::print(stderr, "o2lab: {}\n", off.at(node.number));
      codes[node.number] = kExitCodeNoConnection;
    }
  }
  request.always_prefix_node_name = options.node == "all" && lab.nodes.size() > 1;
  if (options.node != "all" && !request.nodes.empty()) {
    // The event log is polled every second to notice that the node has died. The SSH connection would take
    // minutes to time out.
    watch.emplace([&gone, events = lab.timeline_file, node = request.nodes.front().number] {
      const std::map<int, NodeState> states = node_states_from_events(events);
      const auto state = states.find(node);
      if (state != states.end() && state->second.status == NodeState::Status::off) gone.raise();
    });
  }
  SessionLink session(
      lab, script_line_of(
               options.node == "all" ? "nodes" : fmt::format("node{}", find_node(lab, options.node).number),
               request));
  session.observe(request);
  if (!request.nodes.empty()) codes.merge(exec_on_nodes(request, gone));
  int highest = 0;
  std::string lines;
  for (const auto& [node, code] : codes) {
    if (code == kExitCodeNoConnection && off.count(node) == 0 && lab.is_interactive())
      report_if_node_powered_off(lab, node, options.lab);
    highest = std::max(highest, code);
    lines += fmt::format("node{} {}\n", node, code);
  }
  // After Ctrl-C, the command goes on running on the node.
  if (signals.first_signal_received() == 0) session.end(highest);
  if (!options.exit_codes.empty()) write_output(options.exit_codes, lines);
  return signals.first_signal_received() != 0 ? 128 + signals.first_signal_received() : highest;
}

static int run_down(const RunningLabOptions& options) {
  const LabRecord lab = find_lab(options.lab, repository_root());
  if (!lab.manual)
    fail(ErrorKind::input,
         "lab {} is in use by a test run ({}), so `o2lab down` cannot stop it: stop that run with Ctrl-C",
         lab.id, lab.activity);
  const std::vector<std::string> reports = kernel_report_lines(node_states_from_events(lab.timeline_file));
  ::kill(lab.pid, SIGTERM);
  WaitHub hub;
  hub.wait(fmt::format("lab {} to end", lab.id), Deadline::in(60s), [&] {
    const bool runs = process_is_running(lab.pid, lab.start_time) ||
                      process_is_running(lab.supervisor, lab.supervisor_start_time);
    return PredicateResult{!runs, fmt::format("process {} or {} still runs", lab.pid, lab.supervisor)};
  });
  fmt::print("o2lab: lab {} ended\n", lab.id);
  for (const std::string& line : reports) fmt::print("o2lab: {}\n", line);
  if (const fs::path script = lab.log_dir / kSessionScriptName; fs::exists(script))
    fmt::print("o2lab: the session as a script case: {}\n", script.native());
  if (const fs::path report = lab.run_dir / "index.html"; fs::exists(report))
    fmt::print("o2lab: report: {}\n", report.native());
  else
    fmt::print(stderr, "o2lab: warning: the lab has written no report; its raw logs are in {}\n",
               lab.log_dir.native());
  return 0;
}

int shell_command(Args& args) {
  RunningLabOptions options;
  args.add("NODE", options.node, "node1, node2, … or 1, 2, …").required();
  add_lab_id_option(args, options.lab);
  if (!args.parse()) return 0;
  return run_shell(options);
}

int exec_command(Args& args) {
  RunningLabOptions options;
  args.add("NODE", options.node, "node1, node2, … or all").required();
  args.add("CMD", options.command, "Command and arguments").required();
  add_exec_options(args, options);
  args.add("--exit-codes", options.exit_codes,
           "Write the exit code of each node to this file, as lines such as `node2 1`");
  add_lab_id_option(args, options.lab);
  args.set_help_footer(
      R"(Stdin is forwarded to CMD, and its output is not buffered. With `all`, the nodes run CMD in parallel, each
node gets the same stdin, and each output line is prefixed with the node's name.

Exit code: that of CMD (with `all`, the highest); 255 if a node is unreachable or dies, or if a signal killed
CMD; 124 if --timeout expired.

  o2lab exec node1 -- 'cat >/root/test.sh' <test.sh
  o2lab exec all --timeout 60 -- sh /root/test.sh)");
  if (!args.parse()) return 0;
  return run_exec(options);
}

int down_command(Args& args) {
  RunningLabOptions options;
  add_lab_id_option(args, options.lab);
  if (!args.parse()) return 0;
  return run_down(options);
}

}  // namespace o2lab
