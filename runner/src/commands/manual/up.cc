// SPDX-License-Identifier: GPL-2.0-or-later
// `o2lab up` starts a lab for interactive use. The lab runs in a background process until `o2lab down`, or
// for the duration of one command.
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
#include "base/files/installed.h"
#include "base/files/paths.h"
#include "base/leftovers.h"
#include "base/process/signals.h"
#include "base/process/supervisor.h"
#include "base/text/valid_text.h"
#include "caseapi/case_stacks.h"
#include "caseapi/case_storage.h"
#include "caseapi/settings.h"
#include "caseapi/topology_file.h"
#include "cli/builds/case_requirements.h"
#include "cli/builds/inputs.h"
#include "cli/builds/prepare_run.h"
#include "cli/command.h"
#include "cli/setting_options.h"
#include "cluster/node_requirements.h"
#include "commands/manual/lab_state.h"
#include "kernel/kernel_request.h"
#include "kernel/node_builds.h"
#include "run/activity_line.h"
#include "run/kernel_choice.h"
#include "run/run_trials.h"
#include "stack/file_systems.h"
#include "stack/stack.h"
#include "storage/storage.h"
#include "worker/manual_lab.h"
#include "worker/node_exec.h"
#include "worker/remote_command.h"
#include "worker/session_link.h"

namespace o2lab {

namespace {

struct UpOptions : ExecOptions {
  RunOptions run = default_run_options();
  std::vector<std::string> stacks, file_systems, storages;  ///< --stack, --fs, --storage
  std::vector<SettingValue> settings;
  std::string ready = "mounted";
  std::string mode = "disk";
};

/// Returns the description of the cluster to start, built from the options of `o2lab up`.
CaseSpec case_spec_from_options(const UpOptions& options) {
  const Topology topology = find_topology(options.run.topology);
  CaseSpec spec;
  spec.suite = "up";
  spec.manual = true;
  spec.name = options.run.topology;
  spec.topology = options.run.topology;
  spec.nodes = topology.nodes;
  spec.volumes = topology.volumes;
  for (const SettingValue& value : options.settings) apply_setting(value, spec);
  if (spec.nodes > topology.nodes && topology.converted_toml.empty())
    fail(ErrorKind::input,
         "--nodes {}: topology {} has only {} nodes: choose a larger one from lab/docs/topologies.md",
         spec.nodes, topology.name, topology.nodes);
  spec.fence_method = topology.fence_method;
  spec.ready = ready_named(options.ready).value_or(Ready::mounted);
  // Pacemaker always implies the "user" heartbeat mode, in which user space controls cluster membership.
  const bool user = options.mode == "user" || has_pacemaker(spec.ready);
  spec.heartbeat_mode = user ? HeartbeatMode::user : HeartbeatMode::disk;
  if (options.stacks.size() > 1 || options.file_systems.size() > 1)
    fail(ErrorKind::input, "--stack, --fs: `o2lab up` accepts only one stack and one file system");
  const std::string file_system =
      options.file_systems.empty() ? topology.file_system : options.file_systems[0];
  const std::string& default_stack = file_system_named(file_system).default_stack;
  const std::string stack = !options.stacks.empty()    ? options.stacks[0]
                            : topology.stack != "o2cb" ? topology.stack
                            : !default_stack.empty()   ? default_stack
                                                       : effective_stack(spec);
  set_case_stack(spec, stack, file_system);
  spec.storage = options.storages.empty() ? topology.storage : options.storages[0];
  if (const std::string error =
          case_storage_error(spec, spec.storage, spec.format.empty() ? topology.format : spec.format);
      !error.empty())
    fail(ErrorKind::input, "{}", error);
  if (options.mode == "user" && spec.heartbeat_mode != HeartbeatMode::user)
    fail(ErrorKind::input,
         "--mode user: the cluster stack {} does not support setting o2cb membership from user space", stack);
  if (has_pacemaker(spec.ready) && topology_with_stack_of(spec, spec.topology).image != "stack")
    fail(ErrorKind::input,
         "--ready {}: the guest image of topology {} has no Pacemaker: use the topology stack-three-node",
         options.ready, spec.topology);
  return spec;
}

UpOptions with_resolved_topology(UpOptions options) {
  if (options.storages.size() > 1)
    fail(ErrorKind::input, "--storage: `o2lab up` accepts only one storage set-up");
  if (!options.storages.empty() && options.stacks.empty())
    if (const std::string& stack = storage_named(options.storages[0]).stack; !stack.empty())
      options.stacks = {stack};
  const bool needs_stack_image =
      (!options.stacks.empty() && std::string_view(stack_named(options.stacks[0]).image) == "stack") ||
      (!options.file_systems.empty() && options.file_systems[0] != kDefaultFileSystem);
  if (options.run.topology.empty() || options.run.topology == kAutoTopology)
    options.run.topology = "three-node";
  if (needs_stack_image && has_topology("stack-" + options.run.topology))
    options.run.topology.insert(0, "stack-");
  return options;
}

/// Also replaces the kernel of `run` if it lacks a required option.
void build_missing_image_and_kernels(RunOptions& run, const CaseSpec& spec, const StopFd& stop) {
  kernel_request().reject_unused_config({run.flavour});
  run.flavour = kernel_for_case(run, spec, run.flavour, stop);
  prepare_run(run, stop, topology_with_stack_of(spec, run.topology).image);
  for (const std::string& kernel : kernel_flavours_for_case(run, spec)) {
    update_kernel(run.repository, kernel, {.needs_all_modules = may_load_gfs2(run, spec)}, stop, stderr);
    if (const std::string reason = unmet_requirement_reason(run, spec, kernel); !reason.empty())
      fail(ErrorKind::input, "{}", reason);
  }
  build_layers_for_case(run, spec, stop);
}

Cluster& start_lab_and_print_warnings(ManualLab& lab, const CaseSpec& spec) {
  Cluster& cluster = lab.restore(spec);
  for (const std::string& warning : requirement_warnings(cluster))
    fmt::print(stderr, "o2lab: warning: {:.400}\n", warning);
  return cluster;
}

/// The background lab process reports the result of its startup through a pipe, in a line that begins with
/// this marker. All other lines in the pipe are its stderr, which is shown to the user.
constexpr char kStartupReplyPrefix = '\1';
struct StartupReply {
  int code = 0;
  std::string text;
};

/// This byte replaces each newline in the text of a StartupReply, which must cross the pipe as a single line.
constexpr char kEscapedNewline = '\2';

void send_startup_reply(int fd, const StartupReply& reply) {
  std::string line = fmt::format("{}{} {}", kStartupReplyPrefix, reply.code, reply.text);
  std::replace(line.begin(), line.end(), '\n', kEscapedNewline);
  line += '\n';
  [[maybe_unused]] const auto n = ::write(fd, line.data(), line.size());
}

/// Waits for the line in which the background lab process reports the result of its startup. Waiting for EOF
/// would not work, because the lab's supervisor process keeps the pipe open. Forwards Ctrl-C to the lab
/// process, which has its own session and gets no signals from the terminal.
StartupReply wait_for_startup_reply(int fd, pid_t lab, const StopFd& stop, const std::string& topology) {
  const TimePoint start = Clock::now();
  ActivityLine line;
  std::string text;
  bool stop_sent = false;
  std::optional<StartupReply> reply;
  while (!reply) {
    pollfd ready[2] = {{fd, POLLIN, 0}, {stop_sent ? -1 : stop.get(), POLLIN, 0}};
    const int count = ::poll(ready, 2, 1000);
    if (count == 0)
      line.show(fmt::format("starting {}: {:.0f} s", topology, to_seconds(Clock::now() - start)));
    if (count <= 0) continue;
    if (ready[1].revents != 0) {
      stop_sent = true;
      ::kill(lab, SIGTERM);
    }
    if (ready[0].revents == 0) continue;
    char buffer[4096];
    const ssize_t n = ::read(fd, buffer, sizeof buffer);
    if (n <= 0) reply = {3, "the lab process exited during startup"};
    text.append(buffer, static_cast<size_t>(std::max<ssize_t>(n, 0)));
    for (size_t end = text.find('\n'); end != std::string::npos && !reply; end = text.find('\n')) {
      std::string received = text.substr(0, end);
      text.erase(0, end + 1);
      const size_t space = received.find(' ');
      line.clear();
      std::replace(received.begin(), received.end(), kEscapedNewline, '\n');
      if (received.starts_with(kStartupReplyPrefix) && space != std::string::npos)
        reply = {std::atoi(received.c_str() + 1), received.substr(space + 1)};
      else if (!stop_sent)
        fmt::print(stderr, "{}\n", received);
    }
  }
  if (stop_sent) return {kInterrupted, "interrupted: the lab has been stopped"};
  return *reply;
}

/// Main function of the background lab process: starts the lab, makes it available to other commands, and
/// keeps it running until SIGTERM. Closes `reply` once the reply is sent.
int lab_process_main(const UpOptions& options, UniqueFd reply) {
  ::dup2(reply.get(), STDERR_FILENO);
  try {
    const StopSignalHandler signals;
    ManualLab lab(options.run, signals.stop());
    const CaseSpec spec = case_spec_from_options(options);
    Cluster& cluster = start_lab_and_print_warnings(lab, spec);
    lab.accept_requests(spec);
    lab.record_session();
    send_startup_reply(reply.get(),
                       {0, fmt::format("{} {}", lab.context().id(), lab.context().run_dir().native())});
    ::dup2(STDIN_FILENO, STDERR_FILENO);  // /dev/null
    reply.reset();
    // This loop uses poll() instead of the WaitHub. The WaitHub would shut the lab down when a node fences or
    // oopses, but the user wants to inspect such a node. flush_reports() runs every second, because the end
    // of a kernel report can only be recognized by a pause in the console output.
    pollfd stopped{signals.stop().get(), POLLIN, 0};
    while (::poll(&stopped, 1, 1000) <= 0)
      for (Node* node : cluster.running_nodes()) node->flush_reports();
    lab.end_and_write_reports(spec);
    return 0;
  } catch (const Error& error) {
    if (!reply) return exit_code(error.kind());  // the reply was already sent
    send_startup_reply(reply.get(), {exit_code(error.kind()), error.what()});
    return exit_code(error.kind());
  }
}

}  // namespace

static int start_background_lab(const UpOptions& given) {
  UpOptions options = with_resolved_topology(given);
  const CaseSpec spec = case_spec_from_options(options);  // report input errors before anything starts
  build_missing_image_and_kernels(options.run, spec, StopSignalHandler().stop());
  for (const std::string& leftover : sweep_leftovers()) fmt::print(stderr, "o2lab: {}\n", leftover);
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
    std::_Exit(run_under_supervisor([&] { return lab_process_main(options, std::move(writing)); }));
  }
  writing.reset();
  const StopSignalHandler signals;
  const StartupReply reply =
      wait_for_startup_reply(reading.get(), child, signals.stop(), options.run.topology);
  if (reply.code != 0) {
    ::waitpid(child, nullptr, 0);
    fmt::print(stderr, "o2lab: {}\n", reply.text);
    return reply.code;
  }
  const std::string id = reply.text.substr(0, reply.text.find(' '));
  fmt::print("o2lab: lab {} is up\n", reply.text);
  const std::vector<LabRecord> labs = running_labs();
  if (const auto lab = std::ranges::find(labs, id, &LabRecord::id); lab != labs.end())
    fmt::print("{}", describe_lab_setup(*lab));
  UserInvocation caller{invoked_program_name()};
  for (const LabRecord& other : labs) {
    if (other.id == id || !belongs_to_checkout(other, options.run.repository) || !other.is_interactive())
      continue;
    fmt::print(
        "o2lab: the earlier lab {} ({}, since {}) is still running, so further commands must select a lab with --lab{}\n",
        other.id, other.activity, other.started_wall_time,
        other.manual ? "; to end it: " + UserInvocation{caller.program, other.id}.command("down") : "");
    caller.lab = id;
  }
  fmt::print("next: {} status\n      {}\n      {} -- COMMAND\n      {}\n", caller.program,
             caller.command("shell node1"), caller.command("exec all"), caller.command("down"));
  return 0;
}

static int run_command_in_temporary_lab(const UpOptions& given, const StopFd& stop) {
  UpOptions options = with_resolved_topology(given);
  const CaseSpec spec = case_spec_from_options(options);
  build_missing_image_and_kernels(options.run, spec, stop);
  try {
    ManualLab lab(options.run, stop);
    Cluster& cluster = start_lab_and_print_warnings(lab, spec);
    const LabRecord record = find_lab(lab.context().id(), options.run.repository);
    fmt::print(stderr, "o2lab: kernel {}, {}\n", to_truncated_line(record.kernel, 1000),
               record.cluster_description);
    NodeCommand request{{ssh_target(record, record.nodes.front())},
                        join_remote_command(options.command),
                        options.timeout,
                        !options.no_stdin};
    lab.record_session();
    SessionLink session(record, script_line_of("node1", request));
    session.observe(request);
    const int code = exec_on_nodes(request, cluster.node(1).gone()).begin()->second;
    session.end(code);
    try {
      lab.end_and_write_reports(spec, code);
    } catch (const Error& error) {
      fmt::print(stderr, "o2lab: warning: {}\n", error.what());
    }
    return stop.raised() ? kInterrupted : code;
  } catch (const Error&) {
    if (stop.raised()) return kInterrupted;
    throw;
  }
}

int up_command(Args& args) {
  UpOptions options;
  args.add("TOPOLOGY", options.run.topology, "Name of a topology in lab/topologies/, or a path")
      .shows_default("three-node");
  args.add("--topology", options.run.topology, "The same as the argument TOPOLOGY")
      .excludes(args.declared_option("TOPOLOGY"));
  args.add(
      "CMD", options.command,
      "Run this command on node1, then stop the lab and exit with the command's status: o2lab up one-node --ready booted -- uname -r");
  args.add(
          "--ready", options.ready,
          "State to bring the nodes to: booted, configured (or o2cb), heartbeat or mounted. The stack-* topologies also have pacemaker, and managed (Pacemaker has mounted the volume)")
      .one_of({"booted", "configured", "o2cb", "heartbeat", "mounted", "pacemaker", "managed"})
      .shows_default();
  args.add("--mode", options.mode,
           "Source of cluster membership: disk (disk heartbeat) or user (configfs links set from user space)")
      .one_of({"disk", "user"})
      .shows_default();
  add_stack_options(args, options.stacks, options.file_systems);
  add_storage_option(args, options.storages);
  args.add_flag("--fresh", options.run.without_checkpoints,
                "Boot the nodes instead of restoring them from a checkpoint");
  add_kernel_option(args, options.run.flavour);
  add_host_options(args, options.run);
  add_setting_options(args, options.settings, "--timeout");  // that option limits CMD
  add_exec_options(args, options);
  // The parser would take the first word after -- for the topology, if that is omitted.
  std::vector<std::string>& words = args.arguments();
  const auto dashes = std::ranges::find(words, "--");
  const std::vector<std::string> command(dashes == words.end() ? dashes : dashes + 1, words.end());
  words.erase(dashes, words.end());
  if (!args.parse()) return 0;
  options.command.insert(options.command.end(), command.begin(), command.end());
  normalize_run_options(options.run, args.command_line());
  options.run.warnings = warn_of_unused_variables({options.run.flavour});
  if (options.command.empty()) return start_background_lab(options);
  return run_supervised([&](const StopFd& stop) { return run_command_in_temporary_lab(options, stop); });
}

}  // namespace o2lab
