// SPDX-License-Identifier: GPL-2.0-or-later
// `o2lab fault`, `heal` and `faults` inject, remove and list faults in a running lab. These are the same
// faults that cases use.
#include <fmt/format.h>

#include "base/error.h"
#include "base/files/installed.h"
#include "base/shell_words.h"
#include "base/text/option_words.h"
#include "base/text/strings.h"
#include "cli/command.h"
#include "cli/duration_option.h"
#include "cluster/node_name.h"
#include "commands/manual/lab_state.h"
#include "fault/fault_check.h"
#include "net/corosync_links.h"
#include "worker/lab_control.h"
#include "worker/lab_record.h"
#include "worker/session_link.h"

namespace o2lab {

namespace {

struct FaultOptions {
  FaultRequest fault;
  std::vector<std::string> nodes;
  int fault_number = 0;  ///< the fault that `o2lab heal` removes; 0 for all faults
  std::string lab;
  std::vector<std::string> typed;  ///< the command line of `fault` or `heal`, for the script of the session
};

std::vector<std::string> send_fault_request_to_lab(const FaultOptions& options, nlohmann::json request) {
  request["program"] = invoked_program_name();
  request["lab"] = options.lab;
  const LabRecord lab = find_lab(options.lab, repository_root());
  if (options.typed.empty()) return send_lab_request(lab.runtime_dir(), request);
  std::vector<std::string> words = options.typed;
  replace_option(words, "--lab", "");
  SessionLink session(lab, shell_line(words), options.fault.duration.value_or(Duration::zero()));
  try {
    std::vector<std::string> reply = send_lab_request(lab.runtime_dir(), request);
    session.end(0);
    return reply;
  } catch (const Error& error) {
    error.kind() == ErrorKind::input ? session.withdraw() : session.end(exit_code(error.kind()));
    throw;
  }
}

int print_reply(const std::vector<std::string>& lines, const char* text_if_empty) {
  for (const std::string& line : lines) fmt::print("{}\n", line);
  if (lines.empty()) fmt::print("{}\n", text_if_empty);
  return 0;
}

std::string fault_kinds_help() {
  std::string out;
  for (const FaultKind& kind : fault_kinds()) {
    const std::string options =
        trimmed(kind.required + (kind.optional.empty() ? "" : " [" + kind.optional + "]"));
    out += fmt::format("  {:<18} {}{}\n", kind.name, kind.description,
                       options.empty() ? "" : ". Options: " + options);
  }
  return out;
}

void add_trigger_options(Args& args, FaultTrigger& trigger) {
  constexpr const char* kGroup = "Triggers, for kill, reset-connections, hold and park";
  const auto add_moment = [&](const char* name, FaultTrigger::Moment moment, const char* type,
                              const char* help) {
    const auto store = [&trigger, name, moment](const std::string& kind) {
      if (kind.empty() || !trigger.kind.empty())
        fail(ErrorKind::input, "{}: a fault takes exactly one message, class of writes or place", name);
      trigger.moment = moment;
      trigger.kind = kind;
    };
    args.add_callback<std::string>(name, store, help).shows_type(type).group(kGroup);
  };
  const auto add_node = [&](const char* name, int& number, const char* help) {
    const auto store = [&number, name](const std::string& node) {
      number = node_number(node);
      if (number < 1) fail(ErrorKind::input, "{} {}: name a node, for example node2", name, node);
    };
    args.add_callback<std::string>(name, store, help).shows_type("NODE").group(kGroup);
  };
  add_moment(
      "--before", FaultTrigger::Moment::before, "MESSAGE",
      "Act before this message of the lock manager arrives: BEGIN_RECO. NODE may then be sender or receiver");
  add_moment("--after", FaultTrigger::Moment::after, "MESSAGE", "Act just after this message was sent");
  add_moment(
      "--before-write", FaultTrigger::Moment::before_write, "CLASS",
      "Act before a disk write: journal, commit, slot-map, allocator, inode or data. NODE may then be writer");
  add_moment("--at", FaultTrigger::Moment::at_place, "PLACE",
             "For park: a call in the kernel, as `o2lab sweep --disturb park --list` prints it");
  args.add_flag("--rivals", trigger.holds_rivals,
                "For hold: also hold the requests of third nodes to the sender, and deliver them later")
      .group(kGroup);
  args.add_flag("--reply", trigger.is_reply, "Match the reply to the message").group(kGroup);
  args.add("--nth", trigger.occurrence, "Act at the Nth match").in_range(1, 1 << 30).group(kGroup);
  add_node("--from", trigger.sender, "Match only what this node sends or writes");
  add_node("--to", trigger.receiver, "Match only messages to this node");
  args.add("--with", trigger.conditions,
           "Match only messages or tasks with this field: stage=1, 'lock=M*', task=umount")
      .repeatable()
      .shows_type("FIELD")
      .group(kGroup);
  args.add_flag("--in-section", trigger.is_in_section, "Match only between sweep_begin and sweep_end")
      .group(kGroup);
  args.add_callback<std::string>(
          "--recovery-master",
          [&trigger](const std::string& name) { trigger.recovery_master = NodeRole::named(name); },
          "The node that notices the death first: node1, sender, receiver, or all. In user mode, this removes the victim's links")
      .shows_type("NODE")
      .group(kGroup);
}

int run_inject_fault(const FaultOptions& options) {
  const LabRecord lab = find_lab(options.lab, repository_root());
  FaultRequest request = options.fault;
  if (request.name == "kill" && request.has_trigger() && options.nodes.size() == 1)
    request.victim = NodeRole::named(options.nodes.front()).name();
  else
    for (const std::string& name : options.nodes) request.nodes.push_back(find_node(lab, name).number);
  for (const std::string& warning : check_fault_command(request).warnings)
    fmt::print(stderr, "o2lab: warning: {}\n", warning);
  return print_reply(send_fault_request_to_lab(options, {{"fault", request}}), "");
}

int run_remove_faults(const FaultOptions& options) {
  print_reply(send_fault_request_to_lab(options, {{"heal", options.fault_number}}), "no active faults");
  for (const auto& [node, line] :
       powered_off_node_messages(find_lab(options.lab, repository_root()), options.lab))
    fmt::print("{}\n", line);
  return 0;
}

int run_list_faults(const FaultOptions& options) {
  return print_reply(send_fault_request_to_lab(options, {{"faults", true}}), "no active faults");
}

}  // namespace

int fault_command(Args& args) {
  FaultOptions options;
  FaultRequest& request = options.fault;
  args.add("WHAT", request.name, "Kind of fault; see the list below").required();
  args.add(
      "NODE", options.nodes,
      "node1, node2, …. For a network fault: the node, followed by its peers (default: all other nodes)");
  add_duration_option(args, "--by", request.by, "Length of a delay, or size of a clock step: 50ms, -1h");
  add_duration_option(args, "--jitter", request.jitter, "Random variation of the delay, in both directions");
  add_duration_option(args, "--for", request.duration, "End the fault after this time: 10s");
  args.add(
      "--percent", request.percent,
      "Strength of the fault in percent. Depending on the fault, this is a percentage of Ethernet frames, CPU time, lost writes or clock speed");
  args.add("--rate", request.rate, "Bandwidth in bytes per second: 64K").accepts_size_suffix();
  args.add("--left", request.left_mib, "For a memory fault: MiB of memory that remain available to the node")
      .in_range(1, 1 << 20);
  args.add_flag("--one-way", request.one_way,
                "For a network fault: affect only the Ethernet frames that the node sends");
  args.add_flag("--both-ends", request.both_ends,
                "For reset-connections: also reset the sender of a segment, which otherwise stays connected");
  args.add("--link", request.corosync_link, "For cut, if corosync has two links: cut only link 0 or 1")
      .in_range(0, kMaxCorosyncLinks - 1);
  args.add_flag("--reads", request.reads, "Affect only reads");
  args.add_flag("--writes", request.writes, "Affect only writes, trims and zeroes");
  args.add_flag("--heartbeat", request.heartbeat, "Affect only the heartbeat region");
  args.add_flag("--data", request.data, "Affect everything except the heartbeat region");
  args.add("--volume", request.volume, "Index of the shared disk, starting at 0").in_range(0, 3);
  args.add("--path", request.path, "With the storage multipath: affect only this path, 1 or 2")
      .in_range(1, 2);
  args.add("--size", request.size, "For disk-grow, the new size of the disk: 1G").accepts_size_suffix();
  args.add("--cause", request.cause, "For expect-death, the expected cause: quorum, disk_timeout, panic, …");
  args.add_flag("--one-of", request.one_of,
                "For the fault kind expect-death: expect exactly one of the named nodes to die");
  args.add(
      "--audit", request.audit,
      "For the fault kind expect-audit, the name of the consistency check (audit) that is expected to fail: fsck_clean, same_content_on_every_node, …");
  args.add(
      "--text", request.text,
      "For the fault kinds expect-report and expect-audit: text that the expected kernel report or audit failure contains. For sequence: the steps, one per line");
  args.add_flag("--no-mount", request.no_mount,
                "For power-on and reset: boot the node and configure o2cb, but do not mount");
  args.add_flag("--before-fence", request.before_fence,
                "For power-on and reset: boot at once, even if the peers have not yet fenced the node");
  args.add_flag("--clock-jumps", request.clock_jumps,
                "For pause: the node's clocks jump ahead afterwards, as on a stalled hypervisor");
  args.add_flag("--may-miss", request.may_miss, "Give no warning if the fault affects nothing");
  add_lab_id_option(args, options.lab);
  add_trigger_options(args, request.trigger);
  args.set_help_footer("WHAT:\n" + fault_kinds_help() +
                       R"(
Each call prints the command that removes the fault.

  o2lab fault cut node3                         isolate node3 from all other nodes
  o2lab fault delay node1 node2 --by 200ms --one-way
  o2lab fault disk-hang node2 --writes --heartbeat --for 30s
  o2lab fault kill sender --before FINALIZE_RECO --nth 2
  o2lab heal                                    remove all faults)");
  if (!args.parse()) return 0;
  options.typed = args.arguments();
  return run_inject_fault(options);
}

int heal_command(Args& args) {
  FaultOptions options;
  args.add("NUMBER", options.fault_number,
           "Number of the fault to remove, as listed by `o2lab faults`. Default: all faults")
      .in_range(1, 1 << 30);
  add_lab_id_option(args, options.lab);
  if (!args.parse()) return 0;
  options.typed = args.arguments();
  return run_remove_faults(options);
}

int faults_command(Args& args) {
  FaultOptions options;
  add_lab_id_option(args, options.lab);
  if (!args.parse()) return 0;
  return run_list_faults(options);
}

}  // namespace o2lab
