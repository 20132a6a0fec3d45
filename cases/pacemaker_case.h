// SPDX-License-Identifier: GPL-2.0-or-later
// Pacemaker on the nodes of a case.
#pragma once

#include "failover_case.h"
#include "stack/pacemaker.h"

namespace o2lab {

/// Corosync and Pacemaker on all nodes, with no resource but fencing.
class PacemakerCase {
 public:
  /// A generous deadline, not a tested limit: see Pacemaker::kFormed.
  static constexpr Duration kMoved = 400s;

  /// Takes over from Until(Ready::pacemaker) or Until(Ready::managed), with fencing by the lab's power
  /// switch.
  explicit PacemakerCase(Lab& lab)
      : lab_(lab), pacemaker_(lab.cluster(), lab.hub(), stack_config::power_switch(lab.cluster().size())) {
    pacemaker_.take_over();
  }
  /// Starts Pacemaker after Until(Ready::o2cb), with another fencing of stack_config.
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
      // The logs are optional.
    }
  }
  Pacemaker& pacemaker() { return pacemaker_; }
  /// Whether the kernel has the first volume mounted there, whatever Pacemaker says.
  static bool mounted_on(Node& node) { return node.run("grep -q ' /mnt ocfs2 ' /proc/mounts").ok(); }

  /// Brings a dead node back as an operator does: power, o2cb, Pacemaker.
  void bring_back(int number) {
    lab_.step(fmt::format("restart node {}", number));
    lab_.restart(lab_.node(number));
    start_again(number);
  }
  /// The same for a node that its fence has already rebooted.
  void configure_rebooted(int number) {
    lab_.step(fmt::format("configure node {} after its reboot", number));
    lab_.configure_rebooted(lab_.node(number));
    start_again(number);
  }
  /// Makes Pacemaker ignore how the lab ends the case.
  void let_go() { pacemaker_.set_property("maintenance-mode", "true"); }

 protected:
  Lab& lab_;
  Pacemaker pacemaker_;

 private:
  void start_again(int number) {
    pacemaker_.start({&lab_.node(number)});
    pacemaker_.wait_online(numbers_of(lab_.survivors()), Pacemaker::kFormed);
  }
};

/// The same with a clone of ocf:o2lab:o2member that mounts the first volume on all nodes.
class Stack : public PacemakerCase {
 public:
  /// From the last link's removal to the end of the recovery.
  static constexpr Duration kRecovery = 60s;
  static constexpr const char* kVolume = Pacemaker::kVolume;

  /// Takes over from Until(Ready::managed).
  explicit Stack(Lab& lab) : PacemakerCase(lab), by_switch_(true) { wait_mounted(); }
  /// Starts Pacemaker and the clone after Until(Ready::o2cb), with another fencing.
  Stack(Lab& lab, const std::string& fencing) : PacemakerCase(lab, fencing), by_switch_(false) {
    lab.step("start the clone");
    pacemaker_.mount_everywhere();
    wait_mounted();
  }

  /// Waits until Pacemaker, o2dlm and the links all show exactly these nodes as members.
  void wait_members(const NodeSet& expected) {
    lab_.o2cb().wait_domain(lab_.nodes(expected), expected, Deadline::in(kMoved));
    pacemaker_.wait_started(kVolume, expected, kMoved);
    // Pacemaker reports a clone as stopped before it notifies the other nodes.
    wait_links(lab_, expected, kMoved);
  }

  void expect_recovered(int dead, size_t since, TimePoint at, const Writers& writers) {
    const int nodes = lab_.cluster().size();
    o2lab::expect_recovered(
        lab_, dead, since, at,
        {.fenced = by_switch_ ? std::optional(within(Pacemaker::fenced_latest(nodes))) : std::nullopt,
         .stall = Pacemaker::unlinked_latest(nodes) + kRecovery,
         .moved = kMoved,
         .recovery = kRecovery},
        writers, [this](const NodeSet& left) { wait_members(left); });
  }

 private:
  void wait_mounted() {
    wait_members(numbers_of(lab_.nodes()));
    lab_.step("the volume is mounted everywhere");
  }

  const bool by_switch_;
};

}  // namespace o2lab
