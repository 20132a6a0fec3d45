// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "caseapi/lab.h"
#include "stack/o2cb_script.h"

namespace o2lab {

/// sbd on the nodes of a case, each with a slot on the second volume, feeding the node's watchdog.
class Sbd {
 public:
  // Timeouts of sbd(8): the watchdog resets a node after kWatchdog without a sign of life, and a pill counts
  // as effective after kMessageWait. Both are longer than the delays of a busy host.
  static constexpr auto kWatchdog = 15s;
  static constexpr auto kMessageWait = 30s;
  /// An i6300esb counts milliseconds of 1,024 to the second at most (drivers/watchdog/i6300esb.c, QEMU's
  /// hw/watchdog/wdt_i6300esb.c); the rest is QEMU's timer on a busy host.
  static constexpr Duration kWatchdogLatest = kWatchdog + 3s;

  inline static const std::string kDevice = o2cb_script::device(1);

  explicit Sbd(Lab& lab) : lab_(lab) {
    on_each(lab.nodes(), [](Node& node) {
      node.sh("mkdir -p /etc/default && echo 'SBD_DEVICE=\"" + kDevice + "\"' > /etc/default/sbd");
    });
    lab.node(1).sh(fmt::format("{} -1 {} -4 {} create", kSbd, kWatchdog / 1s, kMessageWait / 1s), 60s);
    on_each(lab.nodes(), [](Node& node) { start(node); });
    lab.wait_until("sbd to have a slot for each node", 60s, [&] {
      const std::string slots = lab.node(1).run(kSbd + " list").out;
      bool all = true;
      for (Node* node : lab.nodes()) all = all && slots.find(node->name()) != std::string::npos;
      return Seen{all, slots};
    });
  }
  static void start(Node& node, const std::string& options = "") {
    // sbd stays in the background, so its output goes through a file.
    node.sh(
        "modprobe i6300esb && { " + kSbd + " " + options +
            " -W -w /dev/watchdog -p /run/sbd.pid watch </dev/null >/run/sbd.log 2>&1 || { cat /run/sbd.log >&2; false; }; }",
        60s);
  }
  void stop(Node& node) {
    node.sh("[ ! -e /run/sbd.pid ] || kill $(cat /run/sbd.pid)");
    wait_ended(lab_.hub(), node, "sbd", 60s);
    node.sh("rm -f /run/sbd.pid");
  }
  /// The command ends once the pill counts as effective.
  static std::string poison_command(const std::string& victim) {
    return kSbd + " message " + victim + " reset";
  }
  void poison(Node& sender, Node& victim) { sender.sh(poison_command(victim.name()), kMessageWait + 30s); }
  /// Stops sbd and formats its disk, as the lab checks every volume after the case.
  void end() {
    for (Node* node : lab_.survivors()) stop(*node);
    lab_.survivors().front()->sh(o2cb_script::mkfs(lab_.topology(), 1), 60s);
  }

 private:
  inline static const std::string kSbd = "sbd -d " + kDevice;
  Lab& lab_;
};

}  // namespace o2lab
