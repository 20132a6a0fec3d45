// SPDX-License-Identifier: GPL-2.0-or-later
#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <optional>

#include "base/error.h"
#include "base/installed.h"
#include "base/leftovers.h"
#include "base/paths.h"
#include "base/signals.h"
#include "base/supervisor.h"
#include "base/valid_text.h"
#include "caseapi/case_stacks.h"
#include "cli/command.h"
#include "cli/inputs.h"
#include "cli/make_ready.h"
#include "commands/manual/lab_state.h"
#include "run/activity_line.h"
#include "run/kernel_choice.h"
#include "run/run_trials.h"
#include "stack/stack.h"
#include "stack/topology_file.h"
#include "worker/manual_lab.h"
#include "worker/node_exec.h"
#include "worker/remote_command.h"

namespace o2lab {

namespace {

struct UpOptions : ExecOptions {
  RunOptions run = default_run_options();
  std::vector<std::string> stacks, file_systems;  ///< --stack, --fs
  std::string ready = "mounted";
  std::string mode = "disk";
  std::string format;  ///< further options of mkfs
  int nodes = 0;       ///< 0: all of the topology
};

/// Returns the cluster that the user asked for.
CaseSpec spec_of(const UpOptions& options) {
  const Topology topology = find_topology(options.run.topology);
  CaseSpec spec;
  spec.suite = "up";
  spec.name = options.run.topology;
  spec.topology = options.run.topology;
  if (options.nodes > topology.nodes)
    fail(ErrorKind::input, "--nodes {}: topology {} has {}", options.nodes, topology.name, topology.nodes);
  spec.nodes = options.nodes > 0 ? options.nodes : topology.nodes;
  if (const std::string wrong = format_error(options.format); !wrong.empty())
    fail(ErrorKind::input, "--format \"{}\": {}", options.format, wrong);
  spec.format = options.format;
  spec.volumes = topology.volumes;
  spec.fence_method = topology.fence_method;
  spec.ready = ready_named(options.ready).value_or(Ready::mounted);
  // With Pacemaker, the cluster manager controls membership.
  const bool user = options.mode == "user" || has_pacemaker(spec.ready);
  spec.heartbeat_mode = user ? HeartbeatMode::user : HeartbeatMode::disk;
  if (options.stacks.size() > 1 || options.file_systems.size() > 1)
    fail(ErrorKind::input, "--stack, --fs: a lab has one of each");
  const std::string file_system =
      options.file_systems.empty() ? topology.file_system : options.file_systems[0];
  const std::string stack = !options.stacks.empty()    ? options.stacks[0]
                            : topology.stack != "o2cb" ? topology.stack
                            : file_system == "gfs2"    ? "dlm"
                                                       : stack_in(spec);
  put_on_stack(spec, stack, file_system);
  if (options.mode == "user" && spec.heartbeat_mode != HeartbeatMode::user)
    fail(ErrorKind::input, "--mode user: the stack {} has no user mode", stack);
  if (has_pacemaker(spec.ready) && topology.image != "stack")
    fail(ErrorKind::input, "--ready {}: {} has no Pacemaker in its image: use stack-three-node",
         options.ready, spec.topology);
  return spec;
}

UpOptions with_topology(UpOptions options) {
  const bool of_stack =
      (!options.stacks.empty() && std::string_view(stack_named(options.stacks[0]).image) == "stack") ||
      (!options.file_systems.empty() && options.file_systems[0] != "ocfs2");
  if (options.run.topology.empty()) options.run.topology = "three-node";
  if (of_stack && has_topology("stack-" + options.run.topology)) options.run.topology.insert(0, "stack-");
  return options;
}

void build_for_lab(const RunOptions& run, const CaseSpec& spec, const StopFd& stop) {
  make_ready(run, stop, find_topology(run.topology).image);
  for (const std::string& kernel : flavours_of(run, spec))
    ensure_kernel_built(run.repository, kernel, stop, stderr);
}

/// Answer of the lab process to the process that the user started, in a line that begins with kReplyMarker.
/// All other lines are for the user: stderr of the lab while it comes up.
constexpr char kReplyMarker = '\1';
struct Answer {
  int code = 0;
  std::string text;
};

/// Replaces line breaks in an answer, which must be a single line.
constexpr char kLineEnd = '\2';

void tell(int fd, const Answer& answer) {
  std::string line = fmt::format("{}{} {}", kReplyMarker, answer.code, answer.text);
  std::replace(line.begin(), line.end(), '\n', kLineEnd);
  line += '\n';
  [[maybe_unused]] const auto n = ::write(fd, line.data(), line.size());
}

/// Waits for the answer, not for the end of the pipe, which the lab's supervisor keeps open as long as it
/// lives. Forwards Ctrl-C, because the lab has its own session, which the terminal does not reach.
Answer hear(int fd, pid_t lab, const StopFd& stop, const std::string& topology) {
  const TimePoint begun = Clock::now();
  ActivityLine line;
  std::string text;
  bool told_to_stop = false;
  std::optional<Answer> answer;
  while (!answer) {
    pollfd ready[2] = {{fd, POLLIN, 0}, {told_to_stop ? -1 : stop.get(), POLLIN, 0}};
    const int count = ::poll(ready, 2, 1000);
    if (count == 0)
      line.show(fmt::format("{} comes up: {:.0f} s", topology, to_seconds(Clock::now() - begun)));
    if (count <= 0) continue;
    if (ready[1].revents != 0) {
      told_to_stop = true;
      ::kill(lab, SIGTERM);
    }
    if (ready[0].revents == 0) continue;
    char buffer[4096];
    const ssize_t n = ::read(fd, buffer, sizeof buffer);
    if (n <= 0) answer = {3, "the lab ended before it was up"};
    text.append(buffer, static_cast<size_t>(std::max<ssize_t>(n, 0)));
    for (size_t end = text.find('\n'); end != std::string::npos && !answer; end = text.find('\n')) {
      std::string said = text.substr(0, end);
      text.erase(0, end + 1);
      const size_t blank = said.find(' ');
      line.clear();
      std::replace(said.begin(), said.end(), kLineEnd, '\n');
      if (said.starts_with(kReplyMarker) && blank != std::string::npos)
        answer = {std::atoi(said.c_str() + 1), said.substr(blank + 1)};
      else if (!told_to_stop)
        fmt::print(stderr, "{}\n", said);
    }
  }
  if (told_to_stop) return {kInterrupted, "interrupted: the lab is ended"};
  return *answer;
}

/// Main function of the lab process: brings the lab up, publishes it, and keeps it until SIGTERM. Closes
/// `answer` once the answer is sent.
int hold_lab(const UpOptions& options, UniqueFd answer) {
  ::dup2(answer.get(), STDERR_FILENO);
  try {
    const SignalStop signals;
    ManualLab lab(options.run, signals.stop());
    const CaseSpec spec = spec_of(options);
    Cluster& cluster = lab.restore(spec);
    lab.open_to_requests(spec);
    tell(answer.get(), {0, fmt::format("{} {}", lab.context().id(), lab.context().run_dir().native())});
    ::dup2(STDIN_FILENO, STDERR_FILENO);  // /dev/null
    answer.reset();
    // Do not wait on the hub: whatever a node does now, even a fence or an oops, is for the user to look at.
    // flush_reports() is needed, as a kernel report ends only when no more lines come.
    pollfd stopped{signals.stop().get(), POLLIN, 0};
    while (::poll(&stopped, 1, 1000) <= 0)
      for (Node* node : cluster.running_nodes()) node->flush_reports();
    return 0;
  } catch (const Error& error) {
    if (!answer) return exit_code(error.kind());  // already answered
    tell(answer.get(), {exit_code(error.kind()), error.what()});
    return exit_code(error.kind());
  }
}

}  // namespace

static int run_up(const UpOptions& given) {
  const UpOptions options = with_topology(given);
  const CaseSpec spec = spec_of(options);  // report input errors before anything starts
  build_for_lab(options.run, spec, SignalStop().stop());
  for (const std::string& ended : sweep_leftovers()) fmt::print(stderr, "o2lab: {}\n", ended);
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) fail_errno("pipe");
  UniqueFd reading(ends[0]);
  UniqueFd writing(ends[1]);
  std::fflush(nullptr);
  const pid_t child = ::fork();
  if (child < 0) fail_errno("fork");
  if (child == 0) {
    reading.reset();
    ::setsid();
    const UniqueFd null(::open("/dev/null", O_RDWR));
    for (int fd = 0; fd <= 2; ++fd) ::dup2(null.get(), fd);
    std::_Exit(run_under_supervisor([&] { return hold_lab(options, std::move(writing)); }));
  }
  writing.reset();
  const SignalStop signals;
  const Answer answer = hear(reading.get(), child, signals.stop(), options.run.topology);
  if (answer.code != 0) {
    ::waitpid(child, nullptr, 0);
    fmt::print(stderr, "o2lab: {}\n", answer.text);
    return answer.code;
  }
  const std::string id = answer.text.substr(0, answer.text.find(' '));
  fmt::print("o2lab: lab {} is up\n", answer.text);
  const std::vector<LabRecord> labs = running_labs();
  if (const auto lab = std::ranges::find(labs, id, &LabRecord::id); lab != labs.end())
    fmt::print("{}", setup_of_lab(*lab));
  Caller caller{typed_program()};
  for (const LabRecord& other : labs) {
    if (other.id == id || !is_of(other, options.run.repository) || !(other.by_hand || other.kept)) continue;
    fmt::print("o2lab: the earlier lab {} ({}, since {}) still runs, so commands need --lab{}\n", other.id,
               other.what, other.started,
               other.by_hand ? "; to end it: " + Caller{caller.program, other.id}.command("down") : "");
    caller.lab = id;
  }
  fmt::print("next: {} status\n      {}\n      {} -- COMMAND\n      {}\n", caller.program,
             caller.command("shell node1"), caller.command("exec all"), caller.command("down"));
  return 0;
}

static int run_up_once(const UpOptions& given, const StopFd& stop) {
  const UpOptions options = with_topology(given);
  const CaseSpec spec = spec_of(options);
  build_for_lab(options.run, spec, stop);
  try {
    ManualLab lab(options.run, stop);
    Cluster& cluster = lab.restore(spec);
    const LabRecord record = find_lab(lab.context().id(), options.run.repository);
    fmt::print(stderr, "o2lab: kernel {}, {}\n", one_line(record.kernel, 1000), record.cluster);
    const NodeCommand wanted{{ssh_target(record, record.nodes.front())},
                             remote_command(options.command),
                             options.limit,
                             !options.no_input};
    const int code = exec_on_nodes(wanted, cluster.node(1).gone()).begin()->second;
    return stop.raised() ? kInterrupted : code;
  } catch (const Error&) {
    if (stop.raised()) return kInterrupted;
    throw;
  }
}

int up_command(Args& args) {
  UpOptions options;
  args.add("TOPOLOGY", options.run.topology, "Topology file of lab/ or a path").shows_default("three-node");
  args.add(
      "CMD", options.command,
      "Command for node1; the lab ends with it, and `o2lab up` with its exit status: o2lab up one-node --ready booted -- uname -r");
  args.add(
          "--ready", options.ready,
          "How far: booted, configured (or o2cb), heartbeat, mounted; on topologies stack-* also pacemaker, or managed (it has mounted the volume)")
      .one_of({"booted", "configured", "o2cb", "heartbeat", "mounted", "pacemaker", "managed"})
      .shows_default();
  args.add("--mode", options.mode, "Where membership comes from: disk (heartbeat) or user (links)")
      .one_of({"disk", "user"})
      .shows_default();
  add_stack_options(args, options.stacks, options.file_systems);
  args.flag("--fresh", options.run.fresh, "Boot the nodes instead of letting them go on from a checkpoint");
  args.add("--kernel", options.run.flavour, kKernelHelp).shows_default();
  add_host_options(args, options.run);
  args.add("--nodes", options.nodes, "Fewer nodes than the topology has").from(1, 16);
  args.add("--format", options.format, "Further options of mkfs: '-b 1024 -C 65536 --fs-features=usrquota'");
  add_exec_options(args, options);
  if (!args.parse()) return 0;
  settle(options.run, args.line());
  if (options.command.empty()) return run_up(options);
  return supervised([&](const StopFd& stop) { return run_up_once(options, stop); });
}

}  // namespace o2lab
