// SPDX-License-Identifier: GPL-2.0-or-later
#include "sbd.h"

#include <algorithm>
#include <utility>

#include "mounts.h"

namespace o2member {

namespace {

using std::chrono::seconds;

constexpr Milliseconds kBetweenReads{1000};
constexpr Milliseconds kWriting{20'000};  // sbd gives a disk 3 s for each access, and makes several
constexpr long kLongestWait = 24L * 3600;

/// Of what `sbd list` prints; a fourth is the sender.
enum Column { kNumber, kNode, kMessage, kColumns };

/// The slots of one node on all disks.
class Slots {
 public:
  Slots(Host& host, const std::vector<std::string>& disks, const std::string& node)
      : host_(host), node_(node) {
    for (const std::string& disk : disks) slots_.emplace_back().disk = disk;
  }

  /// The longest that any disk says.
  Milliseconds timeout(const std::string& name) {
    long longest = 0;
    for (Slot& slot : slots_) {
      const CommandResult header = host_.run({"sbd", "-d", slot.disk, "dump"});
      slot.said = trimmed(header.output);
      for (const std::string& line : lines_of(header.status == 0 ? header.output : ""))
        if (line.starts_with("Timeout (" + name + ")"))
          longest = std::max(longest, number_of(trimmed(line.substr(line.find(':') + 1)), kLongestWait));
    }
    return seconds(longest);
  }

  // In the background: sbd waits for msgwait itself, and says nothing that could be relied on.
  void send(const std::string& message) {
    std::vector<std::string> argv = {"sh", "-c", "sbd \"$@\" >/dev/null 2>&1 &", "sh"};
    for (const Slot& slot : slots_) argv.insert(argv.end(), {"-d", slot.disk});
    argv.insert(argv.end(), {"message", node_, message});
    host_.run(argv);
  }

  void look() {
    for (Slot& slot : slots_) {
      const CommandResult list = host_.run({"sbd", "-d", slot.disk, "list"});
      slot.said = trimmed(list.output);
      slot.read = list.status == 0;
      if (!slot.read) continue;
      std::string message;
      for (const auto& words : rows_of(list.output, kColumns))
        if (lowered(words[kNode]) == lowered(node_) &&
            (words[kMessage] == "reset" || words[kMessage] == "off"))
          message = joined(words);
      if (std::exchange(slot.message, message) != message) slot.since = host_.now();
    }
  }
  /// What they say now has been there for so long, as far as it was looked at.
  bool hold_message(Milliseconds time = Milliseconds(0)) const {
    return most([&](const Slot& slot) {
      return slot.read && !slot.message.empty() && host_.now() - slot.since >= time;
    });
  }
  bool are_clear() const {
    return most([](const Slot& slot) { return slot.read && slot.message.empty(); });
  }
  std::string text() const {
    std::vector<std::string> all;
    for (const Slot& slot : slots_)
      all.push_back(slot.disk + ": " + (slot.said.empty() ? "no slot" : slot.said));
    return joined(all, "; ");
  }

 private:
  struct Slot {
    std::string disk;
    std::string said;  ///< by sbd, the last time
    bool read;
    std::string message;
    Clock::time_point since;
  };

  /// A node outside the cluster reads more than half of the disks, or its watchdog resets it.
  bool most(const std::function<bool(const Slot&)>& is) const {
    return 2 * static_cast<size_t>(std::ranges::count_if(slots_, is)) > slots_.size();
  }

  Host& host_;
  const std::string& node_;
  std::vector<Slot> slots_;
};

// The words of a variable in sbd's configuration file, unless `value` has some.
std::vector<std::string> setting(Host& host, const std::string& name, std::string value = "") {
  for (const char* path : {"/etc/default/sbd", "/etc/sysconfig/sbd"}) {
    if (!value.empty()) break;
    for (const std::string& line : lines_of(host.text_of(path)))
      if (const std::string text = trimmed(line); text.starts_with(name + "="))
        value = text.substr(text.find('=') + 1);
  }
  return split(value, " \t\r\n\"';");
}

// The name that sbd takes at its next start.
std::string configured_name(Host& host) {
  std::string name = host.text_of("/proc/sys/kernel/hostname");
  const std::vector<std::string> options = setting(host, "SBD_OPTS");
  for (size_t i = 0; i < options.size(); ++i)
    if (options[i].starts_with("-n"))
      name = options[i] == "-n" && i + 1 < options.size() ? options[i + 1] : options[i].substr(2);
  return lowered(name);
}

// By disk, from the titles of sbd's processes: "sbd: watcher: DISK - slot: NUMBER - uuid: ...".
Environment slots_being_read(Host& host) {
  Environment slots;
  for (const Process& process : processes(host)) {
    if (process.name != "sbd") continue;
    const auto words = words_of(host.text_of(process.path() + "/cmdline"));
    if (words.size() > 6 && words[1] == "watcher:" && words[4] == "slot:") slots[words[2]] = words[5];
  }
  return slots;
}

}  // namespace

std::vector<std::string> sbd_disks(Host& host, const Environment& environment) {
  return setting(host, "SBD_DEVICE", value_of(environment, "SBD_DEVICE"));
}

void check_own_slot(Host& host, const std::string& own) {
  const std::vector<std::string> disks = sbd_disks(host, {});
  if (disks.empty()) return;
  const Environment read = slots_being_read(host);
  for (const std::string& disk : disks)
    for (const auto& words : rows_of(host.run({"sbd", "-d", disk, "list"}).output, kColumns)) {
      if (lowered(words[kNode]) != lowered(own)) continue;
      if (read.contains(disk) ? read.at(disk) != words[kNumber] : configured_name(host) != lowered(own))
        throw Failure(Ocf::args, "sbd here does not read the slot " + own + " of " + disk +
                                     ": set SBD_OPTS=\"-n " + own +
                                     "\" in /etc/default/sbd and restart corosync");
      if (read.empty())
        throw Failure(
            Ocf::installed,
            "no sbd runs here, so that a fence by " + disk +
                " would succeed and not reset this node: `systemctl enable sbd` and restart corosync, or remove SBD_DEVICE from /etc/default/sbd");
    }
}

bool trusts_sbd_message(const std::string& command) {
  const size_t sbd = command.find("sbd ");
  return sbd != std::string::npos && command.find(" message ", sbd) != std::string::npos;
}

Names nodes_of_sbd(Host& host, const std::vector<std::string>& disks) {
  Names nodes;
  for (const std::string& disk : disks) {
    const CommandResult list = host.run({"sbd", "-d", disk, "list"});
    for (const auto& words : rows_of(list.status == 0 ? list.output : "", kColumns))
      nodes.insert(words[kNode]);
  }
  if (nodes.empty()) fail("sbd has no slot of any node on its disks");
  return nodes;
}

void end_by_sbd(Host& host, const std::vector<std::string>& disks, const std::string& node,
                const std::string& message, Milliseconds limit, const std::string& member,
                const AskMembers& members) {
  if (disks.empty())
    throw Failure(Ocf::configured, "sbd has no disk: SBD_DEVICE is not set in /etc/default/sbd");
  const Clock::time_point begun = host.now();
  Slots slots(host, disks, node);
  const Milliseconds wait = slots.timeout("msgwait");
  if (wait.count() == 0) fail("sbd tells no msgwait: " + slots.text());
  if (wait + kWriting > limit)
    throw Failure(Ocf::configured, "sbd needs " + std::to_string((wait + kWriting).count()) +
                                       " ms to end a node, and has " + std::to_string(limit.count()));
  const Milliseconds watchdog = slots.timeout("watchdog");

  slots.send(message);
  bool stood = false;  // the message, which was sent last
  bool obeys = false;  // an sbd that was running when it was sent
  Clock::time_point sent = host.now();
  // An sbd that has lost its disks reads no message, and feeds the watchdog for as long as its node is in the
  // cluster (sbd(8), "Pacemaker integration").
  bool inside = host.read("/etc/corosync/corosync.conf").has_value();  // until corosync answers
  bool told = false;
  Clock::time_point last_inside = begun;
  for (;; host.pause(kBetweenReads)) {
    slots.look();
    if (const auto all = members()) inside = names_of(lowered(joined(*all))).contains(lowered(member));
    const Clock::time_point now = host.now();
    if (inside) last_inside = now;
    if (slots.hold_message(wait) && now - last_inside >= wait) return;
    if (slots.hold_message(wait) && inside && !std::exchange(told, true))
      host.say(
          node +
          " has not obeyed sbd's message and is still in corosync: can it read sbd's disks? Switch it off");
    if (!stood && now - sent >= kWriting)
      fail("the message to " + node + " is not on the disk: " + slots.text());
    if (now - begun >= limit) fail("no proof of the end of " + node);
    if (stood && slots.are_clear()) {
      // sbd clears its slot when it starts: after a reset, but also when it was just started again, and then
      // it has missed the message. What it is sent now it cannot miss, so that the next start is another
      // life's.
      if (obeys && now - sent >= watchdog) return;
      // A node that boots faster than its watchdog expires would be reset for ever.
      host.say(
          "sbd has started anew on " + node + " before msgwait was over: " +
          (obeys ? "it is switched off now; set SBD_DELAY_START=yes there" : "the message is sent again"));
      slots.send(obeys ? "off" : message);
      sent = now;
      obeys = true;
      stood = false;
      continue;
    }
    stood = stood || slots.hold_message();
  }
}

}  // namespace o2member
