// SPDX-License-Identifier: GPL-2.0-or-later
// A helper that runs sbd (storage-based death), which fences a node by a "poison pill" message on a shared
// disk.
#pragma once

#include "caseapi/lab.h"
#include "stack/o2cb_script.h"

namespace o2lab {

/// Runs sbd on all nodes of a case. Each node has a message slot on the second volume, and sbd feeds the
/// node's watchdog.
class Sbd {
 public:
  // The timeouts of sbd(8). The watchdog resets a node that has not fed it for kWatchdog. The sender of a
  // poison pill assumes after kMessageWait that the target is dead. Both are longer than the delays of a busy
  // host.
  static constexpr auto kWatchdog = 15s;
  static constexpr auto kMessageWait = 30s;
  /// The latest time at which the watchdog fires. The i6300esb counts slightly slower than real time
  /// (drivers/watchdog/i6300esb.c, QEMU's hw/watchdog/wdt_i6300esb.c), and QEMU's timer can be late on a busy
  /// host.
  static constexpr Duration kMaxTimeToWatchdogReset = kWatchdog + 3s;
  static constexpr Duration kWatchdogLatest = kMaxTimeToWatchdogReset;  ///< name in earlier releases

  inline static const std::string kDevice = o2cb_script::device(1);

  explicit Sbd(Lab& lab) : lab_(lab) {
    on_each(lab.nodes(), [](Node& node) {
      node.sh("mkdir -p /etc/default && echo 'SBD_DEVICE=\"" + kDevice + "\"' > /etc/default/sbd");
    });
    lab.node(1).sh(fmt::format("{} -1 {} -4 {} create", kSbdCommandPrefix, kWatchdog / 1s, kMessageWait / 1s),
                   60s);
    on_each(lab.nodes(), [](Node& node) { start(node); });
    lab.wait_until("sbd to have a slot for each node", 60s, [&] {
      const std::string slots = lab.node(1).run(kSbdCommandPrefix + " list").out;
      bool all = true;
      for (Node* node : lab.nodes()) all = all && slots.find(node->name()) != std::string::npos;
      return PredicateResult{all, slots};
    });
  }
  static void start(Node& node, const std::string& options = "") {
    // The output of sbd is redirected to a file, because the daemon keeps running and would otherwise keep
    // the SSH session open.
    node.sh(
        "modprobe i6300esb && { " + kSbdCommandPrefix + " " + options +
            " -W -w /dev/watchdog -p /run/sbd.pid watch </dev/null >/run/sbd.log 2>&1 || { cat /run/sbd.log >&2; false; }; }",
        60s);
  }
  void stop(Node& node) {
    node.sh("[ ! -e /run/sbd.pid ] || kill $(cat /run/sbd.pid)");
    wait_ended(lab_.hub(), node, "sbd", 60s);
    node.sh("rm -f /run/sbd.pid");
  }
  /// Returns the command that sends a poison pill to `victim`. The command exits after kMessageWait.
  static std::string poison_command(const std::string& victim) {
    return kSbdCommandPrefix + " message " + victim + " reset";
  }
  void poison(Node& sender, Node& victim) { sender.sh(poison_command(victim.name()), kMessageWait + 30s); }
  /// Stops sbd and formats its disk again, because the lab checks every volume after the case.
  void stop_all_and_reformat_disk() {
    for (Node* node : lab_.survivors()) stop(*node);
    lab_.survivors().front()->sh(o2cb_script::mkfs(lab_.topology(), 1), 60s);
  }
  void end() { stop_all_and_reformat_disk(); }  ///< name in earlier releases

 private:
  inline static const std::string kSbdCommandPrefix = "sbd -d " + kDevice;
  Lab& lab_;
};

}  // namespace o2lab
