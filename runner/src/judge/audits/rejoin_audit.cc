// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/audits/rejoin_audit.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "base/text/pattern.h"
#include "base/text/strings.h"
#include "base/time/lab_clock.h"
#include "cluster/volume_disks.h"
#include "judge/failure/blocked_tasks.h"
#include "judge/volume/gfs2_check.h"
#include "stack/mkfs_command.h"
#include "stack/o2cb_script.h"
#include "stack/stack.h"

namespace o2lab {

namespace {

constexpr const char* kPrintMounts = "cat /proc/mounts";

/// The running nodes that have a volume mounted for writing, by volume.
using WritersByVolume = std::map<int, std::vector<Node*>>;

WritersByVolume writers_of_volumes(Cluster& cluster) {
  WritersByVolume out;
  for (Node* node : cluster.running_nodes()) {
    const std::string mounts = node->sh(kPrintMounts);
    for (int volume = 0; volume < cluster.plan().volumes; ++volume)
      if (contains(mounts, fmt::format(" {} {} rw,", o2cb_script::mount_point(volume),
                                       cluster.topology().file_system)))
        out[volume].push_back(node);
  }
  return out;
}

/// Returns the dirty journals and the orphans of the slots that no running node owns.
VolumeCheckResult read_unowned_slots(Cluster& cluster, int volume, const std::vector<Node*>& writers) {
  const BusyScope busy;
  const VolumeImage image = volume_image(cluster, volume);
  VolumeCheckResult out;
  if (is_gfs2_volume(image.path())) {
    out.dirty_journals = check_gfs2_volume(image.path()).dirty_journals;
    const std::string query =
        fmt::format("cat /sys/fs/gfs2/*:{}/lock_module/jid", gfs2_name_of(cluster.topology(), volume));
    for (Node* node : writers)
      for (const int journal : parse_nodes(node->run(query).out)) out.dirty_journals.erase(journal);
  } else {
    // The audit journals_replayed has shown that only the journals of mounted nodes are dirty.
    out.orphans = list_orphan_inodes(image.path(), dirty_journals(image.path()));
  }
  return out;
}

/// Gives the survivors time to finish the recovery, and returns what they have left undone.
VolumeCheckResult wait_for_unowned_slots(AuditContext& context, int volume,
                                         const std::vector<Node*>& writers) {
  const Deadline end = Deadline::in(15s);
  VolumeCheckResult out;
  context.wait_hub->wait(
      "the slots of the dead nodes to be recovered", Deadline::at(end.when() + 5min),
      [&] {
        const bool is_last_check = end.passed();
        // The host does not see the changes that are only in the journal of a survivor.
        on_each(writers, [](Node& node) { node.sh("sync"); });
        try {
          out = read_unowned_slots(*context.cluster, volume, writers);
        } catch (const Error& error) {
          // A node may have been writing the block.
          if (is_last_check || error.kind() != ErrorKind::check) throw;
          return PredicateResult{false, error.what()};
        }
        return PredicateResult{is_last_check || (out.orphans.empty() && out.dirty_journals.empty()),
                               out.orphans};
      },
      5s, WaitHub::Ask::polled);
  return out;
}

/// Returns why the state in which the case has left the cluster allows no rejoin, or an empty string.
std::string rejoin_skip_reason(Cluster& cluster, const WritersByVolume& writers) {
  constexpr int64_t kMinFreeBlocks = 4096;
  if (writers.empty()) return "no survivor has a volume mounted for writing";
  for (const auto& [volume, nodes] : writers) {
    const std::string dir = o2cb_script::mount_point(volume);
    if (parse_number<int64_t>(first_line(nodes.front()->sh("stat -f -c %a " + dir))) < kMinFreeBlocks)
      return dir + " is full";
  }
  for (Node* node : cluster.running_nodes())
    if (!node->run("[ -d /sys/kernel/config/cluster/*/node ] || pidof dlm_controld").ok())
      return "the case has stopped the cluster stack of " + node->name();
  return "";
}

std::vector<Node*> dead_nodes_in_order_of_death(const AuditContext& context) {
  std::map<int, TimePoint> deaths;
  for (const Event& death :
       context.timeline([](const Event& event) { return event.is(event_type::kNodeDied); }))
    deaths[death.node] = death.at;
  std::vector<Node*> out = context.cluster->nodes();
  std::erase_if(out, [](const Node* node) { return node->running(); });
  std::ranges::sort(out, {}, [&](const Node* node) { return deaths[node->number()]; });
  return out;
}

/// Throws ErrorKind::check if `command` fails or hangs. The first line of the error names the cause.
void run_rejoin_step(AuditContext& context, Node& node, const std::string& action,
                     const std::string& command) {
  const Duration limit = context.topology.dead_latest() + 60s;
  CommandResult result;
  try {
    result = node.run(command, limit);
  } catch (const Error& error) {
    if (error.kind() != ErrorKind::timeout) throw;
    context.record.tolerate_reports("hung task: ");
    fail(ErrorKind::check, "{} cannot {}: it made no progress for {}: {}", node.name(), action, human(limit),
         describe_hang(*context.cluster));
  }
  if (result.ok()) return;
  // mount.ocfs2 only refers to dmesg.
  static const Pattern kernel_error(R"(\(mount[^)]*\):\w+:\d+ ERROR: (?!status = )(.*))");
  const auto logged = kernel_error.find_first(node.run("dmesg | tail -n 30").out);
  fail(ErrorKind::check, "{} cannot {}: {}{}{}", node.name(), action, logged ? logged->groups[1] + "\n" : "",
       result.err, result.status_text());
}

void mount_and_write(AuditContext& context, const ClusterStack& stack, int volume, Node& node, Node& reader) {
  const std::string dir = o2cb_script::mount_point(volume), file = dir + "/o2lab-rejoin-" + node.name();
  run_rejoin_step(context, node, "mount", stack.mount_script(volume));
  // The listing takes the inode locks that the node may have held. The data does not fit into an inode.
  run_rejoin_step(
      context, node, "write",
      fmt::format(R"(ls -ln {0} >/dev/null && printf 'back\n%9000s' >{1} && sync {1})", dir, file));
  run_rejoin_step(context, reader, "read the file of " + node.name(),
                  fmt::format(R"(read line <{} && [ "$line" = back ])", file));
}

}  // namespace

bool expects_rejoin(const AuditContext& context) {
  const StackRow& stack = stack_of(context.topology);
  const auto asks_for_rejoin = [](const Event& event) {
    return event.is(event_type::kTriggerFired) && event.fields.value("rejoins", false);
  };
  // On the other stacks, a cluster manager decides when a node mounts.
  return (stack.runs_any_case || context.topology.stack == o2cb_user_stack().name) &&
         !context.topology.local_volumes && !context.timeline(asks_for_rejoin).empty();
}

void audit_rejoin(AuditContext& context, AuditResult& result) {
  const auto skip = [&](const std::string& reason) {
    result.outcome = AuditResult::Outcome::skip;
    result.looked_at = reason;
  };
  if (context.record.failed()) return skip("the survivors have failed an audit");
  Cluster& cluster = *context.cluster;
  const WritersByVolume writers = writers_of_volumes(cluster);
  result.missing_evidence = rejoin_skip_reason(cluster, writers);
  if (!result.missing_evidence.empty()) return skip(result.missing_evidence);
  for (const auto& [volume, nodes] : writers) {
    context.unrecovered_before_rejoin[volume] = wait_for_unowned_slots(context, volume, nodes);
    if (!context.unrecovered_before_rejoin[volume].dirty_journals.empty())
      return skip("a mount would replay an old journal over the changes of the survivors");
  }

  O2cb o2cb(cluster, *context.wait_hub);
  const std::unique_ptr<ClusterStack> stack =
      stack_of(context.topology).make({cluster, *context.wait_hub, o2cb});
  const std::vector<Node*> dead = dead_nodes_in_order_of_death(context), survivors = cluster.running_nodes();
  result.looked_at = "restarted nodes: " + text_of(numbers_of(dead));
  for (const Node* node : dead) stack->wait_may_boot(*node);
  cluster.boot(dead);
  stack->configure(dead);
  for (const auto& [volume, readers] : writers) {
    link_all_nodes(cluster, o2cb, volume);
    // The mount of a later victim would finish the recovery that its death has interrupted.
    for (Node* node : dead) mount_and_write(context, *stack, volume, *node, *readers.front());
    // A node takes any free slot, so the slots of the dead nodes are certainly used only if all nodes mount.
    for (Node* node : survivors)
      if (!contains(node->sh(kPrintMounts), " " + o2cb_script::mount_point(volume) + " "))
        mount_and_write(context, *stack, volume, *node, *readers.front());
  }
}

void link_all_nodes(Cluster& cluster, O2cb& o2cb, int volume) {
  if (stack_of(cluster.topology()).o2cb != HeartbeatMode::user) return;
  // A node's own link comes last.
  constexpr const char* kScript = R"(set -e; cd /sys/kernel/config/cluster/*/; region=heartbeat/{}
[ -d $region ] || mkdir $region
for n in {} {}; do [ -L $region/node$n ] || ln -s $PWD/node/node$n $region/node$n; done)";
  const std::string uuid = o2cb.uuid(volume);
  on_each(cluster.nodes(), [&](Node& node) {
    NodeSet peers = numbers_of(cluster.nodes());
    peers.erase(node.number());
    node.sh(fmt::format(kScript, uuid, fmt::join(peers, " "), node.number()));
  });
}

std::string describe_hang(Cluster& cluster) {
  // The recovery threads and the blocked tasks, for parse_task_stacks().
  constexpr const char* kStacksScript = R"(for p in /proc/[0-9]*/task/*; do
  read -r pid name state _ <$p/stat || continue
  case $name$state in
    '(dlm_reco'* | *D | *mount* | *flock*) echo "== task $pid $name"; cat $p/stack ;;
  esac
done)";
  std::string stacks;
  for (Node* node : cluster.running_nodes()) stacks += node->run(kStacksScript).out;
  const std::set<std::string> functions = functions_of_hang(parse_task_stacks(stacks, 0));
  return functions.empty() ? "" : fmt::format("hang in {}", fmt::join(functions, ", "));
}

}  // namespace o2lab
