// SPDX-License-Identifier: GPL-2.0-or-later
#include "sbd.h"

#include <algorithm>
#include <utility>

#include "mounts.h"

namespace o2member {

namespace {

using std::chrono::seconds;

constexpr Milliseconds kPollInterval{1000};
constexpr Milliseconds kWriteTimeout{20'000};  // sbd gives a disk 3 s for each access, and makes several
constexpr long kMaxTimeoutSeconds = 24L * 3600;

/// The columns of `sbd list`. A fourth column, the sender, is optional.
enum Column { kNumber, kNode, kMessage, kColumns };

/// The sbd message slots of one node, one slot on each sbd disk.
class SbdSlots {
 public:
  SbdSlots(Host& host, const std::vector<std::string>& disks, const std::string& node)
      : host_(host), node_(node) {
    for (const std::string& disk : disks) slots_.emplace_back().disk = disk;
  }

  /// Returns the largest value of the named timeout in any disk's header.
  Milliseconds timeout(const std::string& name) {
    long longest = 0;
    for (Slot& slot : slots_) {
      const CommandResult header = host_.run({"sbd", "-d", slot.disk, "dump"});
      slot.output = trimmed(header.output);
      for (const std::string& line : split_lines(header.status == 0 ? header.output : ""))
        if (line.starts_with("Timeout (" + name + ")"))
          longest =
              std::max(longest, parse_number(trimmed(line.substr(line.find(':') + 1)), kMaxTimeoutSeconds));
    }
    return seconds(longest);
  }

  // Starts `sbd message` in the background and ignores its result. The command blocks for sbd's msgwait
  // timeout, and its exit status is unreliable.
  void send(const std::string& message) {
    std::vector<std::string> argv = {"sh", "-c", "sbd \"$@\" >/dev/null 2>&1 &", "sh"};
    for (const Slot& slot : slots_) argv.insert(argv.end(), {"-d", slot.disk});
    argv.insert(argv.end(), {"message", node_, message});
    host_.run(argv);
  }

  void refresh() {
    for (Slot& slot : slots_) {
      const CommandResult list = host_.run({"sbd", "-d", slot.disk, "list"});
      slot.output = trimmed(list.output);
      slot.read = list.status == 0;
      if (!slot.read) continue;
      std::string message;
      for (const auto& words : split_rows(list.output, kColumns))
        if (to_lower(words[kNode]) == to_lower(node_) &&
            (words[kMessage] == "reset" || words[kMessage] == "off"))
          message = joined(words);
      if (std::exchange(slot.message, message) != message) slot.since = host_.now();
    }
  }
  /// Returns whether a majority of the disks has held an unchanged fence message for at least `time`.
  bool majority_holds_message(Milliseconds time = Milliseconds(0)) const {
    return is_majority([&](const Slot& slot) {
      return slot.read && !slot.message.empty() && host_.now() - slot.since >= time;
    });
  }
  bool majority_is_clear() const {
    return is_majority([](const Slot& slot) { return slot.read && slot.message.empty(); });
  }
  std::string text() const {
    std::vector<std::string> all;
    for (const Slot& slot : slots_)
      all.push_back(slot.disk + ": " + (slot.output.empty() ? "no slot" : slot.output));
    return joined(all, "; ");
  }

 private:
  struct Slot {
    std::string disk;
    std::string output;  ///< the output of the last sbd command
    bool read;
    std::string message;
    Clock::time_point since;
  };

  /// Returns whether `predicate` holds on a majority of the disks. A majority is enough for fencing: a node
  /// outside the cluster that cannot read a majority of the disks is reset by its watchdog.
  bool is_majority(const std::function<bool(const Slot&)>& predicate) const {
    return 2 * static_cast<size_t>(std::ranges::count_if(slots_, predicate)) > slots_.size();
  }

  Host& host_;
  const std::string& node_;
  std::vector<Slot> slots_;
};

// Returns the words of the sbd setting `name`. They come from `value` if that is not empty, and otherwise
// from sbd's configuration file.
std::vector<std::string> sbd_setting(Host& host, const std::string& name, std::string value = "") {
  for (const char* path : {"/etc/default/sbd", "/etc/sysconfig/sbd"}) {
    if (!value.empty()) break;
    for (const std::string& line : split_lines(host.read_trimmed(path)))
      if (const std::string text = trimmed(line); text.starts_with(name + "="))
        value = text.substr(text.find('=') + 1);
  }
  return split(value, " \t\r\n\"';");
}

// Returns the node name that sbd will use at its next start.
std::string configured_sbd_node_name(Host& host) {
  std::string name = host.read_trimmed("/proc/sys/kernel/hostname");
  const std::vector<std::string> options = sbd_setting(host, "SBD_OPTS");
  for (size_t i = 0; i < options.size(); ++i)
    if (options[i].starts_with("-n"))
      name = options[i] == "-n" && i + 1 < options.size() ? options[i + 1] : options[i].substr(2);
  return to_lower(name);
}

// Maps each disk to the slot that the local sbd reads, from the process titles: "sbd: watcher: DISK - slot:
// NUMBER - uuid: ...".
Environment slots_read_by_local_sbd(Host& host) {
  Environment slots;
  for (const Process& process : processes(host)) {
    if (process.name != "sbd") continue;
    const auto words = split_words(host.read_trimmed(process.path() + "/cmdline"));
    if (words.size() > 6 && words[1] == "watcher:" && words[4] == "slot:") slots[words[2]] = words[5];
  }
  return slots;
}

}  // namespace

std::vector<std::string> sbd_disks(Host& host, const Environment& environment) {
  return sbd_setting(host, "SBD_DEVICE", value_of(environment, "SBD_DEVICE"));
}

void check_sbd_reads_own_slot(Host& host, const std::string& local_node) {
  const std::vector<std::string> disks = sbd_disks(host, {});
  if (disks.empty()) return;
  const Environment read = slots_read_by_local_sbd(host);
  for (const std::string& disk : disks)
    for (const auto& words : split_rows(host.run({"sbd", "-d", disk, "list"}).output, kColumns)) {
      if (to_lower(words[kNode]) != to_lower(local_node)) continue;
      if (read.contains(disk) ? read.at(disk) != words[kNumber]
                              : configured_sbd_node_name(host) != to_lower(local_node))
        throw Failure(Ocf::args, "sbd here does not read the slot " + local_node + " of " + disk +
                                     ": set SBD_OPTS=\"-n " + local_node +
                                     "\" in /etc/default/sbd and restart corosync");
      if (read.empty())
        throw Failure(
            Ocf::installed,
            "no sbd runs here, so fencing through " + disk +
                " would report success without resetting this node: `systemctl enable sbd` and restart corosync, or remove SBD_DEVICE from /etc/default/sbd");
    }
}

bool runs_unverified_sbd_message(const std::string& command) {
  const size_t sbd = command.find("sbd ");
  return sbd != std::string::npos && command.find(" message ", sbd) != std::string::npos;
}

Names nodes_with_sbd_slot(Host& host, const std::vector<std::string>& disks) {
  Names nodes;
  for (const std::string& disk : disks) {
    const CommandResult list = host.run({"sbd", "-d", disk, "list"});
    for (const auto& words : split_rows(list.status == 0 ? list.output : "", kColumns))
      nodes.insert(words[kNode]);
  }
  if (nodes.empty())
    fail("no node has a message slot on the sbd disks: check SBD_DEVICE, and that sbd runs on the nodes");
  return nodes;
}

void fence_by_sbd(Host& host, const std::vector<std::string>& disks, const std::string& node,
                  const std::string& message, Milliseconds timeout, const std::string& corosync_name,
                  const GetMembers& members) {
  if (disks.empty())
    throw Failure(Ocf::configured, "sbd has no disk: SBD_DEVICE is not set in /etc/default/sbd");
  const Clock::time_point start_time = host.now();
  SbdSlots slots(host, disks, node);
  const Milliseconds msgwait = slots.timeout("msgwait");
  if (msgwait.count() == 0) fail("cannot read msgwait from the header of the sbd disks: " + slots.text());
  if (msgwait + kWriteTimeout > timeout)
    throw Failure(Ocf::configured, "sbd needs " + std::to_string((msgwait + kWriteTimeout).count()) +
                                       " ms to fence a node, but the timeout is " +
                                       std::to_string(timeout.count()) + " ms");
  const Milliseconds watchdog = slots.timeout("watchdog");

  slots.send(message);
  bool message_seen = false;     // the latest message has been read back
  bool sbd_was_running = false;  // sbd was running on the target when the latest message was sent
  Clock::time_point sent_at = host.now();
  // An sbd daemon that has lost its disks reads no fence message, and keeps feeding the watchdog while its
  // node is in the cluster (sbd(8), "Pacemaker integration"). If corosync is configured, the target therefore
  // counts as a cluster member until corosync reports otherwise.
  bool in_cluster = host.read("/etc/corosync/corosync.conf").has_value();
  bool warned = false;
  Clock::time_point last_in_cluster = start_time;
  for (;; host.pause(kPollInterval)) {
    slots.refresh();
    if (const auto all = members())
      in_cluster = split_names(to_lower(joined(*all))).contains(to_lower(corosync_name));
    const Clock::time_point now = host.now();
    if (in_cluster) last_in_cluster = now;
    if (slots.majority_holds_message(msgwait) && now - last_in_cluster >= msgwait) return;
    if (slots.majority_holds_message(msgwait) && in_cluster && !std::exchange(warned, true))
      host.log(
          node +
          " has not reacted to the sbd message and is still in corosync: it may be unable to read sbd's disks; power it off");
    if (!message_seen && now - sent_at >= kWriteTimeout)
      fail("the message to " + node + " is not on the disk: " + slots.text());
    if (now - start_time >= timeout) fail("timed out without confirmation that sbd has fenced " + node);
    if (message_seen && slots.majority_is_clear()) {
      // sbd clears its slot when it starts. That happens after a reset, but also after a mere restart of sbd,
      // which then misses the message. The restarted sbd cannot miss a second message, so when the slot is
      // cleared again, the node has rebooted.
      if (sbd_was_running && now - sent_at >= watchdog) return;
      // A node that boots faster than its watchdog timeout would be reset again and again without a
      // confirmation, so the second retry powers the node off.
      host.log(
          "sbd has restarted on " + node + " before msgwait was over: " +
          (sbd_was_running
               ? "powering the node off, because its reset cannot be confirmed; set SBD_DELAY_START=yes in /etc/default/sbd on that node"
               : "sending the message again"));
      slots.send(sbd_was_running ? "off" : message);
      sent_at = now;
      sbd_was_running = true;
      message_seen = false;
      continue;
    }
    message_seen = message_seen || slots.majority_holds_message();
  }
}

}  // namespace o2member
