// SPDX-License-Identifier: GPL-2.0-or-later
// Helpers that run corosync and Pacemaker on the nodes of a case.
#pragma once

#include "failover_case.h"
#include "stack/pacemaker.h"

namespace o2lab {

/// Corosync and Pacemaker on all nodes. The fence device is the only resource.
class PacemakerCase {
 public:
  /// The timeout for Pacemaker to complete a transition (a set of resource actions). The value is generous,
  /// because the cases do not test Pacemaker's speed.
  static constexpr Duration kTransitionTimeout = 400s;

  /// Uses the Pacemaker that Until(Ready::pacemaker) or Until(Ready::managed) has started, which fences
  /// through the lab's power switch.
  explicit PacemakerCase(Lab& lab)
      : lab_(lab), pacemaker_(lab.cluster(), lab.hub(), stack_config::power_switch(lab.cluster().size())) {
    pacemaker_.mark_as_started();
  }
  /// Starts Pacemaker in a case with Until(Ready::o2cb). `fencing` is the XML of a fence device from
  /// stack_config.
  PacemakerCase(Lab& lab, const std::string& fencing)
      : lab_(lab), pacemaker_(lab.cluster(), lab.hub(), fencing) {
    lab.step("start corosync and Pacemaker");
    pacemaker_.bring_up();
  }
  PacemakerCase(const PacemakerCase&) = delete;
  PacemakerCase& operator=(const PacemakerCase&) = delete;
  ~PacemakerCase() {
    try {
      pacemaker_.keep_logs();
    } catch (const Error&) {
      // Exceptions are ignored, because a failure to save Pacemaker's logs must not fail the case.
    }
  }
  Pacemaker& pacemaker() { return pacemaker_; }
  /// Returns whether the kernel of `node` has the first volume mounted, regardless of what Pacemaker reports.
  static bool mounted_on(Node& node) { return node.run("grep -q ' /mnt ocfs2 ' /proc/mounts").ok(); }

  /// Returns a dead node to the cluster as an operator would: powers it on, configures o2cb and starts
  /// Pacemaker.
  void bring_back(int number) {
    lab_.step(fmt::format("restart node {}", number));
    lab_.restart(lab_.node(number));
    start_pacemaker(number);
  }
  /// Configures o2cb and starts Pacemaker on a node that was fenced by a reboot.
  void configure_rebooted(int number) {
    lab_.step(fmt::format("configure node {} after its reboot", number));
    lab_.configure_rebooted(lab_.node(number));
    start_pacemaker(number);
  }
  /// Puts the cluster into maintenance mode, so that Pacemaker does not react when the lab tears the case
  /// down.
  void enter_maintenance_mode() { pacemaker_.set_property("maintenance-mode", "true"); }

  // Names in earlier releases, which existing cases may use.
  static constexpr Duration kMoved = kTransitionTimeout;
  void let_go() { enter_maintenance_mode(); }  ///< name in earlier releases

 protected:
  Lab& lab_;
  Pacemaker pacemaker_;

 private:
  void start_pacemaker(int number) {
    pacemaker_.start({&lab_.node(number)});
    pacemaker_.wait_online(numbers_of(lab_.survivors()), Pacemaker::kAllOnlineTimeout);
  }
};

/// Pacemaker with a clone of ocf:o2lab:o2member that mounts the first volume on all nodes.
class PacemakerStack : public PacemakerCase {
 public:
  /// The maximum time from the removal of the last membership link to the end of the recovery.
  static constexpr Duration kMaxRecoveryTime = 60s;
  static constexpr Duration kRecovery = kMaxRecoveryTime;  ///< name in earlier releases
  static constexpr const char* kVolume = Pacemaker::kVolumeResource;

  /// Uses the Pacemaker and the clone that Until(Ready::managed) has started.
  explicit PacemakerStack(Lab& lab) : PacemakerCase(lab), uses_power_switch_(true) { wait_mounted(); }
  /// Starts Pacemaker and the clone in a case with Until(Ready::o2cb). `fencing` is the XML of a fence
  /// device.
  PacemakerStack(Lab& lab, const std::string& fencing)
      : PacemakerCase(lab, fencing), uses_power_switch_(false) {
    lab.step("start the clone");
    pacemaker_.mount_everywhere();
    wait_mounted();
  }

  /// Waits until Pacemaker, o2dlm and the membership links all show exactly the nodes of `expected` as
  /// members.
  void wait_members(const NodeSet& expected) {
    lab_.o2cb().wait_domain(lab_.nodes(expected), expected, Deadline::in(kTransitionTimeout));
    pacemaker_.wait_started(kVolume, expected, kTransitionTimeout);
    // Pacemaker reports a clone as stopped before it notifies the other nodes.
    wait_for_membership_links(lab_, expected, kTransitionTimeout);
  }

  /// Expects the survivors to fence and recover the node `dead` within the time limits for Pacemaker, without
  /// losing an acknowledged record. `at` is the earliest time at which the failover could begin.
  void expect_recovered(int dead, size_t since, TimePoint at, const Writers& writers) {
    const int nodes = lab_.cluster().size();
    o2lab::expect_recovered(
        lab_, dead, since, at,
        {.fenced = uses_power_switch_ ? std::optional(within(Pacemaker::fenced_latest(nodes))) : std::nullopt,
         .stall = Pacemaker::unlinked_latest(nodes) + kMaxRecoveryTime,
         .moved = kTransitionTimeout,
         .recovery = kMaxRecoveryTime},
        writers, [this](const NodeSet& survivors) { wait_members(survivors); });
  }

  /// Sends a signal, such as "CONT", to the agent's resident process on each running node.
  void signal_residents(const std::string& signal) {
    for (Node* node : lab_.survivors())
      node->sh("for pid in $(grep -las 'o2member.r[e]sident' /proc/[0-9]*/cmdline | cut -d/ -f3); do kill -" +
               signal + " $pid; done");
  }
  /// Fences a node while the agent cannot notice it. The cluster stays in maintenance mode, and the resident
  /// processes stay stopped.
  void fence_unnoticed(int number) {
    enter_maintenance_mode();
    Node& other = lab_.node(number == 1 ? 2 : 1);
    other.sh("crm_resource --wait", Pacemaker::kNotifyTimeout);
    signal_residents("STOP");
    auto fence = lab_.expect_fence(lab_.node(number), Cause::host_power,
                                   within(Pacemaker::fenced_latest(lab_.cluster().size())));
    other.sh(fmt::format("stonith_admin --fence node{}", number), Pacemaker::kNotifyTimeout);
    fence.wait();
  }

 private:
  void wait_mounted() {
    wait_members(numbers_of(lab_.nodes()));
    lab_.step("the volume is mounted everywhere");
  }

  const bool uses_power_switch_;
};

// Names in earlier releases, which existing cases may use.
using Stack = PacemakerStack;

}  // namespace o2lab
