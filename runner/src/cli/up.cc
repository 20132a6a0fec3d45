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
#include "caseapi/case_stacks.h"
#include "cli/commands.h"
#include "cli/lab_state.h"
#include "cli/make_ready.h"
#include "cli/options.h"
#include "cluster/stack.h"
#include "run/activity_line.h"
#include "run/manual_lab.h"
#include "run/node_exec.h"
#include "run/remote_command.h"

namespace o2lab {

namespace {

/// Returns the cluster that the user asked for.
CaseSpec spec_of(const Options& options) {
  const Topology topology = find_topology(options.run.topology);
  CaseSpec spec;
  spec.suite = "up";
  spec.name = options.run.topology;
  spec.topology = options.run.topology;
  if (options.up_nodes > topology.nodes)
    fail(ErrorKind::input, "--nodes {}: topology {} has {}", options.up_nodes, topology.name, topology.nodes);
  spec.nodes = options.up_nodes > 0 ? options.up_nodes : topology.nodes;
  if (const std::string wrong = format_error(options.up_format); !wrong.empty())
    fail(ErrorKind::input, "--format \"{}\": {}", options.up_format, wrong);
  spec.format = options.up_format;
  spec.volumes = topology.volumes;
  spec.fence_method = topology.fence_method;
  spec.ready = ready_named(options.up_ready).value_or(Ready::mounted);
  // With Pacemaker, the cluster manager controls membership.
  const bool user = options.up_mode == "user" || has_pacemaker(spec.ready);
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
  if (options.up_mode == "user" && spec.heartbeat_mode != HeartbeatMode::user)
    fail(ErrorKind::input, "--mode user: the stack {} has no user mode", stack);
  if (has_pacemaker(spec.ready) && topology.image != "stack")
    fail(ErrorKind::input, "--ready {}: {} has no Pacemaker in its image: use stack-three-node",
         options.up_ready, spec.topology);
  return spec;
}

Options with_topology(Options options) {
  const bool of_stack =
      (!options.stacks.empty() && std::string_view(stack_named(options.stacks[0]).image) == "stack") ||
      (!options.file_systems.empty() && options.file_systems[0] != "ocfs2");
  if (options.run.topology.empty()) options.run.topology = "three-node";
  if (of_stack && has_topology("stack-" + options.run.topology)) options.run.topology.insert(0, "stack-");
  return options;
}

/// Answer of the lab process to the process that the user started, in a line that begins with kAnswer. All
/// other lines are for the user: stderr of the lab while it comes up.
constexpr char kAnswer = '\1';
struct Answer {
  int code = 0;
  std::string text;
};

/// Replaces line breaks in an answer, which must be a single line.
constexpr char kLineEnd = '\2';

void tell(int fd, const Answer& answer) {
  std::string line = fmt::format("{}{} {}", kAnswer, answer.code, answer.text);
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
      if (said.starts_with(kAnswer) && blank != std::string::npos)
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
int hold_lab(const Options& options, UniqueFd answer) {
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

static int run_up(const Options& given) {
  const Options options = with_topology(given);
  spec_of(options);  // report input errors before anything starts
  make_ready(options, SignalStop().stop(), find_topology(options.run.topology).image);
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
  Caller caller{typed_program()};
  for (const LabRecord& other : running_labs()) {
    if (other.id == id || !is_of(other, options.run.repository) || !(other.by_hand || other.kept)) continue;
    fmt::print("o2lab: lab {} ({}, since {}) still runs, so commands need --lab{}\n", other.id, other.what,
               other.started,
               other.by_hand ? "; to end it: " + Caller{caller.program, other.id}.command("down") : "");
    caller.lab = id;
  }
  fmt::print("next: {} status\n      {}\n      {} -- COMMAND\n      {}\n", caller.program,
             caller.command("shell node1"), caller.command("exec all"), caller.command("down"));
  return 0;
}

static int run_up_once(const Options& given, const StopFd& stop) {
  const Options options = with_topology(given);
  const CaseSpec spec = spec_of(options);
  make_ready(options, stop, find_topology(options.run.topology).image);
  try {
    ManualLab lab(options.run, stop);
    Cluster& cluster = lab.restore(spec);
    const LabRecord record = find_lab(lab.context().id(), options.run.repository);
    const NodeCommand wanted{{ssh_target(record, record.nodes.front())},
                             remote_command(options.command),
                             options.limit,
                             !options.no_input};
    const int code = exec_on_nodes(wanted, cluster.node(1).gone());
    return stop.raised() ? kInterrupted : code;
  } catch (const Error&) {
    if (stop.raised()) return kInterrupted;
    throw;
  }
}

void declare_up(CLI::App& app, Options& options, Chosen& chosen) {
  CLI::App* up = app.add_subcommand(
      "up", "Boot a lab and leave it running, `o2lab down` ends it; or run one command in it and end it");
  up->add_option("TOPOLOGY", options.run.topology, "Topology file of lab/ or a path")
      ->default_str("three-node");
  up->add_option("CMD", options.command,
                 "Command for node1; the lab ends with it, and `o2lab up` with its exit status: o2lab up "
                 "one-node --ready booted -- uname -r");
  up->add_option(
        "--ready", options.up_ready,
        "How far: booted, configured (or o2cb), heartbeat, mounted; on topologies stack-* also pacemaker, or "
        "managed (it has mounted the volume)")
      ->check(CLI::IsMember({"booted", "configured", "o2cb", "heartbeat", "mounted", "pacemaker", "managed"}))
      ->capture_default_str();
  up->add_option("--mode", options.up_mode, "Where membership comes from: disk (heartbeat) or user (links)")
      ->check(CLI::IsMember({"disk", "user"}))
      ->capture_default_str();
  add_stack_options(*up, options);
  up->add_flag("--fresh", options.run.fresh,
               "Boot the nodes instead of letting them go on from a checkpoint");
  up->add_option("--kernel", options.run.flavour, "Kernel flavour")->capture_default_str();
  up->add_option("--accel", options.accel, "auto, kvm or tcg")->capture_default_str();
  add_clock_option(*up, options);
  up->add_option("--connect", options.run.connect, "libvirt URI; default: embedded driver");
  up->add_option("--results", options.run.results, "Folder for run directories")->capture_default_str();
  up->add_option("--nodes", options.up_nodes, "Fewer nodes than the topology has")->check(CLI::Range(1, 16));
  up->add_option("--format", options.up_format,
                 "Further options of mkfs: '-b 1024 -C 65536 --fs-features=usrquota'");
  add_command_options(*up, options);
  up->callback([&options, &chosen] {
    if (options.command.empty())
      chosen.plain = run_up;
    else
      chosen.supervised = run_up_once;
  });
}

}  // namespace o2lab
