// SPDX-License-Identifier: GPL-2.0-or-later
// The stack "dlm": corosync, dlm_controld and the kernel's fs/dlm, for GFS2 or OCFS2 (which calls this stack
// pcmk). dlm_controld fences lost nodes through the lab's power switch.
#include "stack/dlm_stack.h"

#include <algorithm>
#include <sstream>

#include "base/files/installed.h"
#include "base/text/strings.h"
#include "base/text/toml_reader.h"
#include "cluster/volume_disks.h"
#include "kernel/build_record.h"
#include "kernel/kernel_abilities.h"
#include "kernel/kernel_builder.h"
#include "net/dlm_packet.h"
#include "stack/corosync.h"
#include "stack/corosync_options.h"
#include "stack/dlm_line.h"
#include "stack/mkfs_command.h"
#include "stack/o2cb_script.h"

namespace o2lab {

namespace {

/// dlm_controld delays fencing for this long after a node has joined (post_join_delay in dlm.conf(5)).
constexpr Duration kPostJoinDelay = 3s;
/// The time allowed for a fence. dlm_controld polls once a second, and the fence agent takes several seconds
/// without KVM.
constexpr Duration kDlmFenceTimeout = 8s;
/// Starts dlm_controld exempt from the OOM killer, as Debian's dlm.service does.
constexpr const char* kStartDlmControldScript =
    "(echo -1000 >/proc/self/oom_score_adj && exec dlm_controld)\n";

bool is_gfs2(const Topology& topology) {
  return topology.file_system == "gfs2";
}

std::string dlm_mount_script(const Topology& topology, int volume) {
  if (!is_gfs2(topology)) return o2cb_script::mount_with_options(topology, volume);
  // GFS2 needs -o acl to match OCFS2, which enables ACLs by default.
  return fmt::format("mkdir -p {1} && mount -t gfs2 -o {2} {3}{0} {1}", o2cb_script::device(volume),
                     o2cb_script::mount_point(volume), topology.requirements.mount_options("acl"),
                     read_only_mount_option(topology));
}

/// The parsed output of `dlm_tool status`.
struct DlmControldStatus {
  bool quorate = false;
  bool starting = false;  ///< the daemon does not know yet whether a fence is in progress
  NodeSet members, to_fence;
};

/// Runs `dlm_tool status` on the node and parses the output. Returns nothing if dlm_controld does not
/// respond.
std::optional<DlmControldStatus> query_dlm_controld(Node& node) {
  if (!node.running() || node.suspended()) return std::nullopt;
  const CommandResult answer = node.run("timeout 20 dlm_tool status", Corosync::kCommandTimeout);
  if (!answer.ok() || !answer.out.starts_with("cluster ")) return std::nullopt;
  DlmControldStatus status;
  status.quorate = contains(answer.out, " quorate 1 ");
  status.starting = contains(answer.out, "fence_init");
  for (const std::string& line : split_lines(answer.out)) {
    std::istringstream words(line);
    std::string what, state;
    int number = 0;
    if (!(words >> what >> number >> state)) continue;
    const int peer = node.plan().numbers.node_of(number);
    if (what == "node" && state == "M") status.members.insert(peer);
    if (what == "fence") status.to_fence.insert(peer);
  }
  return status;
}

class DlmStack : public ClusterStack {
 public:
  DlmStack(const StackParts& parts, Duration fencing) : ClusterStack(parts), fencing_(fencing) {}

  void wait_may_boot(const Node& dead) override {
    parts_.hub.wait(
        fmt::format("the others to fence {} before it boots", dead.name()),
        Deadline::in(bounds().dead_latest + 60s),
        [&] {
          for (Node* node : parts_.cluster.running_nodes()) {
            const std::optional<DlmControldStatus> status = query_dlm_controld(*node);
            if (!status) continue;
            if (status->members.contains(dead.number()))
              return PredicateResult{false, node->name() + " has not missed it"};
            // A cluster without quorum cannot fence the dead node and needs it to regain quorum, so wait for
            // a pending fence only while there is quorum.
            if (status->quorate && status->to_fence.contains(dead.number()))
              return PredicateResult{false, node->name() + " waits for its fence"};
          }
          return PredicateResult{true, ""};
        },
        2s, WaitHub::Ask::polled);
  }

  std::string mount_script(int volume) const override {
    const StorageRow& storage = storage_of(topology());
    const std::string prepare = storage.managed_stack == topology().stack ? "" : storage.before_mount;
    return (prepare.empty() ? "" : "{ " + prepare + "; } && ") + dlm_mount_script(topology(), volume);
  }

  NodeSet members(Node& node, int volume) override {
    const std::string name =
        is_gfs2(topology()) ? gfs2_name_of(topology(), volume) : parts_.o2cb.uuid(volume);
    return parse_nodes(
        node.sh(
            fmt::format("cd /sys/kernel/config/dlm/cluster/spaces/{}/nodes 2>/dev/null && echo *; :", name)),
        topology());
  }

  std::optional<int> dropped_in(const Event& event) const override {
    return member_in(event, DlmLine::Kind::removed);
  }
  std::optional<int> joined_in(const Event& event) const override {
    return member_in(event, DlmLine::Kind::added);
  }

  StackBounds bounds() const override {
    const Duration token = topology().token;
    const Duration fenced = corosync_detection_latest(topology(), parts_.cluster.size()) + fencing_;
    return {.dead_earliest = token,
            .dead_latest = fenced,
            .cut_off_earliest = token,
            .cut_off_latest = fenced,
            .fences_itself = false,
            .harmless_pause = token / 4};
  }

 private:
  const Topology& topology() const { return parts_.cluster.topology(); }
  static std::optional<int> member_in(const Event& event, DlmLine::Kind wanted) {
    const std::optional<DlmLine> line = parse_dlm_line(event);
    if (!line || line->kind != wanted || line->lockspace.starts_with("lvm_")) return std::nullopt;
    return line->member;
  }

  const Duration fencing_;
};

/// Returns dlm.conf. Startup fencing is off, as with ocf:pacemaker:controld, because it would fence nodes
/// that boot more slowly than post_join_delay.
std::string dlm_conf(const ClusterPlan& plan) {
  std::string text = fmt::format(
      "enable_startup_fencing=0\npost_join_delay={}\nprotocol={}\n\ndevice power /usr/sbin/fence_o2lab action=off\n",
      kPostJoinDelay / 1s, plan.topology.dlm_protocol);
  for (int node = 1; node <= plan.nodes; ++node)
    text += fmt::format("connect power node={} port=node{}\n", plan.topology.numbers.number_of(node), node);
  return text;
}

/// Returns the numbers of `nodes` and of all other nodes on which `program` runs.
NodeSet nodes_running_program(const StackParts& parts, const std::vector<Node*>& nodes, const char* program) {
  NodeSet out = numbers_of(nodes);
  for (Node* node : parts.cluster.running_nodes())
    if (!out.contains(node->number()) && !node->suspended() &&
        node->run(fmt::format("pidof {}", program)).ok())
      out.insert(node->number());
  return out;
}

void wait_corosync(const StackParts& parts, const std::vector<Node*>& nodes) {
  Corosync(parts.cluster, parts.hub)
      .wait_members(nodes, nodes_running_program(parts, nodes, "corosync"), parts.cluster.topology().token);
}

/// Waits until dlm_controld sees all members. The daemon forks into the background before it is ready.
void wait_dlm_controld(const StackParts& parts, const std::vector<Node*>& nodes) {
  const NodeSet expected = nodes_running_program(parts, nodes, "dlm_controld");
  parts.hub.wait(
      fmt::format("dlm_controld to have the members {}", text_of(expected)),
      Deadline::in(Corosync::formed_latest(parts.cluster.size(), parts.cluster.topology().token)),
      [&] {
        for (Node* node : nodes) {
          const std::optional<DlmControldStatus> status = query_dlm_controld(*node);
          if (!status) return PredicateResult{false, "it does not answer on " + node->name()};
          if (status->members != expected || (status->quorate && status->starting))
            return PredicateResult{false, fmt::format("{} has {}", node->name(), text_of(status->members))};
        }
        return PredicateResult{true, ""};
      },
      1s, WaitHub::Ask::polled);
}

std::vector<StackStep> dlm_steps(const ClusterPlan& plan) {
  const Topology& topology = plan.topology;
  // The DLM tools look for their devices in /dev/misc, and sleep for a second if a device is missing. This
  // link saves waiting for init to link each device.
  std::string modules = "set -e\n[ -e /dev/misc ] || ln -s . /dev/misc\n";
  modules += is_gfs2(topology)
                 ? "modprobe -a dlm gfs2\n"
                 : "modprobe -a dlm ocfs2 ocfs2_stack_user\necho pcmk >/sys/fs/ocfs2/cluster_stack\n";
  if (topology.dlm_protocol == "sctp") modules += "modprobe sctp\n";
  std::vector<StackStep> steps{
      {.name = "start corosync",
       .scripts = on_nodes(1, plan.nodes,
                           modules + stack_config::start_corosync(topology, plan.nodes, topology.token)),
       .after_every_boot = true,
       .limit = Corosync::kCommandTimeout,
       .settle = wait_corosync},
      {.name = "start dlm_controld",
       .scripts = on_nodes(1, plan.nodes,
                           "set -e\nmkdir -p /etc/dlm\n" +
                               stack_config::write_file_command("/etc/dlm/dlm.conf", dlm_conf(plan)) +
                               kStartDlmControldScript),
       .after_every_boot = true,
       .limit = Corosync::kCommandTimeout,
       .settle = wait_dlm_controld}};
  for (StackStep& step : format_steps(plan)) steps.push_back(std::move(step));
  for (StackStep& step : mount_steps(plan, [&](int volume) { return dlm_mount_script(topology, volume); }))
    steps.push_back(std::move(step));
  return steps;
}

std::string dlm_requirements_error(const ClusterPlan& plan) {
  const Topology& topology = plan.topology;
  const ImageRecord image = image_record_of(*plan.image);
  for (const char* package : {"dlm-controld", is_gfs2(topology) ? "gfs2-utils" : "ocfs2-tools"})
    if (!image.packages.contains(package))
      return fmt::format("the image {} has no {}, which the stack dlm needs: {}", plan.image->flavour,
                         package,
                         plan.image->flavour == "stack" ? "make image IMAGE=stack"
                                                        : "use a topology with node.image = \"stack\"");
  if (!topology.host_power)
    return fmt::format(
        "topology {}: the stack dlm fences through the lab's power switch: set node.host_power = true",
        topology.name);
  for (int node = 1; node <= plan.nodes; ++node) {
    const KernelBuild& kernel = kernel_of(plan, node);
    if (is_gfs2(topology) && has_deferred_modules(kernel))
      return fmt::format("the kernel {} was built without gfs2.ko: make kernel",
                         kernel_name_for_users(kernel.flavour));
    const char* option = is_gfs2(topology) ? "GFS2_FS_LOCKING_DLM" : "OCFS2_FS_USERSPACE_CLUSTER";
    if (!KernelConfigFile(kernel.dir / "config").is_enabled(fmt::format("CONFIG_{}", option)))
      return fmt::format(
          "the kernel {} has no CONFIG_{}, which {} needs on the stack dlm: enable that option, or use --kernel patched",
          kernel_name_for_users(kernel.flavour), option, topology.file_system);
  }
  return "";
}

/// dlm_controld configures the kernel through configfs: comms/ lists corosync's members, and
/// spaces/NAME/nodes/ lists the members of a lockspace. The lockspaces of lvmlockd, lvm_*, belong to no
/// mount.
constexpr const char* kDlmMembershipViewScript =
    "while read -r d m t o r; do case $t,$o in ocfs2,*cluster_stack=*|gfs2,*) echo mounted $d; esac; "
    "done < /proc/mounts; "
    "cd /sys/kernel/config/dlm/cluster/comms 2>/dev/null || exit 0; echo live *; "
    "c=; for n in *; do read -r s 2>/dev/null < /sys/kernel/debug/dlm/comms/$n/state && "
    "[ $s = ESTABLISHED ] && c=\"$c $n\"; done; "
    "if [ -d /sys/kernel/debug/dlm/comms ]; then echo connected $c; else echo connections-unknown; fi; "
    "cd ../spaces; for d in *; do [ -e $d ] && [ $d = ${d#lvm_} ] && (cd $d/nodes && echo domain $d *); done; :";

}  // namespace

std::unique_ptr<ClusterStack> make_dlm_stack(const StackParts& parts, Duration fencing) {
  return std::make_unique<DlmStack>(parts, fencing);
}

StackRow dlm_stack() {
  return {
      .name = "dlm",
      .image = "stack",
      .file_systems = {"ocfs2", "gfs2"},
      .runs_any_case = true,
      .port = kDlmPort,
      .steps = dlm_steps,
      .make =
          [](const StackParts& parts) { return make_dlm_stack(parts, kPostJoinDelay + kDlmFenceTimeout); },
      .lacks = dlm_requirements_error,
      .settings =
          [](const Topology& topology) {
            return fmt::format("{} on {}, token {}, {}{}", topology.file_system, topology.stack,
                               format_toml_duration(topology.token), topology.dlm_protocol,
                               topology.corosync_links > 1 ? ", two links" : "");
          },
      .views_script = kDlmMembershipViewScript,
      .lockspaces_script =
          "cd /sys/kernel/dlm 2>/dev/null || exit 0; for d in *; do [ ! -e $d ] || [ $d != ${d#lvm_} ] || echo $d $(grep -c ^Resource /sys/kernel/debug/dlm/$d); done",
      .state_script =
          "ask dlm_tool status -v; ask dlm_tool ls -n; ask corosync-quorumtool -s; ask dlm_tool dump\n"
          "for d in /sys/kernel/dlm/*; do [ ! -e $d ] || ask dlm_tool plocks ${d##*/}; done\n"
          "files dlm/*_locks dlm/*_waiters dlm/comms/*/state ocfs2/*/locking_state gfs2/*/glocks /var/log/corosync/corosync.log"};
}

}  // namespace o2lab
