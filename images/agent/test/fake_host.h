// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "mounts.h"
#include "testing.h"

namespace o2member {

inline constexpr const char* kRoot = "/sys/kernel/config/cluster";
inline constexpr const char* kUuid = "0123456789ABCDEF0123456789ABCDEF";

using Argv = std::vector<std::string>;

/// First 512 bytes of block 2 of a volume of 4 KiB blocks.
struct Superblock {
  std::string uuid = kUuid;
  uint32_t incompat = 0x4000;  ///< cluster info is there
  std::string stack = "o2cb";
  uint8_t stack_flags = 0;
  std::string cluster = "lab";
  int block_bits = 12;
  std::string bytes() const;
};

/// A machine in memory with the kernel's rules for regions and links (Documentation/filesystems/
/// ocfs2-heartbeat.rst), commands that do as asked unless told otherwise, and a clock of its own.
class FakeHost : public Host {
 public:
  /// Cluster "lab" of `nodes`, this machine being `own`; /dev/shared0 is 8:0 with a volume on it.
  explicit FakeHost(const Names& nodes = {"node1", "node2", "node3", "node10"},
                    const std::string& own = "node1");

  // What the test sets.
  std::map<std::string, int> unreadable;       ///< errno by path: there, and cannot be looked at
  std::map<std::string, int> injected_errors;  ///< errno by call, e.g. "link node2", "mkdir UUID"
  std::map<std::string, CommandResult>
      command_results;                       ///< result by program or whole command line, instead of doing it
  std::map<std::string, std::string> files;  ///< regular files, attributes included
  std::map<std::string, dev_t> devices;      ///< block devices
  std::map<std::string, std::string> superblocks;  ///< by device
  bool disk_hangs = false;                         ///< what goes to a disk does not come back
  std::vector<Mount> mounts;
  std::set<std::string> busy;         ///< mount points that umount refuses
  std::set<std::string> domains;      ///< regions that a DLM domain uses
  Names blocking_nodes;               ///< whom a mount or umount waits for, until their links are gone
  std::time_t clock_set_to = 0;       ///< the date when now() began
  bool umount_does_nothing = false;   ///< umount says 0 and does nothing
  bool mount_does_nothing = false;    ///< mount says 0 and does nothing
  bool all_locks_taken = false;       ///< somebody else has every lock
  std::set<std::string> locks_taken;  ///< those that somebody else has
  std::string slots;                  ///< lines of the slot map: slot, node number
  std::map<int, bool>
      heartbeat_slots;  ///< node numbers in the heartbeat area, and whether they still write there
  std::function<void()> on_pause;
  /// Asked first; nothing: the rest decides.
  using MaybeResult = std::optional<CommandResult>;
  std::function<MaybeResult(const Argv&)> on_run;
  /// Asked before what is there.
  void intercept(const std::function<MaybeResult(const Argv&)>& first) {
    on_run = [first, rest = on_run](const Argv& argv) {
      const MaybeResult answer = first(argv);
      return answer || !rest ? answer : rest(argv);
    };
  }

  // What the test looks at.
  std::vector<std::string> calls;  ///< what was changed, in order: "link node2", "mount", "umount /mnt", …
  std::vector<std::string> unexpected_changes;  ///< changes outside the places where the agent has business
  std::vector<std::string> logged;
  std::multiset<std::string> held_locks;  ///< locks that the program has now
  bool fenced = false;                    ///< the own link went while the region was in use
  Names members(const std::string& uuid = kUuid) const;
  bool region_exists(const std::string& uuid = kUuid) const;
  std::string calls_text() const { return joined(calls, ", "); }
  std::string log_text() const { return joined(logged, "\n"); }
  bool mounted(const std::string& point) const;

  /// Makes links as if an agent had, in this order.
  void add_links(const std::vector<std::string>& nodes, const std::string& uuid = kUuid);
  void add_mount(const std::string& point, const std::string& device = "/dev/shared0");
  /// A device with a volume on it.
  void add_disk(const std::string& path, dev_t number, const Superblock& block = {}) {
    devices[path] = number;
    superblocks[path] = block.bytes();
  }
  void add_directory(const std::string& path) { directories_.insert(path); }
  void add_link(const std::string& path, const std::string& target) { links_[path] = target; }
  /// o2net's connections: by node number, how many segments are not acknowledged.
  void set_connections(const std::map<int, int>& unanswered);
  void add_process(int pid, const std::string& name);
  void add_cluster(const std::string& name, const Names& nodes, const std::string& own);
  void forget_cluster(const std::string& name);
  void forget_directory(const std::string& path) { directories_.erase(path); }

  int make_directory(const std::string& path) override;
  int remove_directory(const std::string& path) override;
  int make_link(const std::string& target, const std::string& path) override;
  int remove_file(const std::string& path) override;
  std::optional<std::string> link_target(const std::string& path) override;
  int write(const std::string& path, const std::string& text) override;
  int replace(const std::string& path, const std::string& text) override { return write(path, text); }
  std::optional<std::string> read(const std::string& path) override;
  std::optional<std::string> read_at(const std::string& path, long offset, size_t size,
                                     ReadFrom from) override;
  bool disk_responds(const std::string& /*path*/, Milliseconds timeout) override {
    if (disk_hangs) now_ += timeout;
    return !disk_hangs;
  }
  void signal(pid_t pid, int number) override {
    calls.push_back("kill -" + std::to_string(number) + " " + std::to_string(pid));
  }
  std::string real_path(const std::string& path) override { return path; }
  bool is_directory(const std::string& path) override {
    throw_if_unreadable(path);
    return directories_.contains(path);
  }
  std::optional<Names> list(const std::string& path) override;
  std::optional<dev_t> block_device(const std::string& path) override;
  using Host::run;
  CommandResult run(const Argv& argv, const std::function<void()>& while_waiting) override;
  Lock lock(const std::string& name, Milliseconds timeout) override;
  Clock::time_point now() override { return now_; }
  std::time_t wall_time() override {
    return clock_set_to + std::chrono::duration_cast<std::chrono::seconds>(now_.time_since_epoch()).count();
  }
  void pause(Milliseconds time) override {
    now_ += time;
    if (on_pause) on_pause();
  }
  void log(const std::string& text) override { logged.push_back(text); }
  void log_exit_reason(const std::string& text) override { logged.push_back(text); }

 private:
  void throw_if_unreadable(const std::string& path) const;
  bool is_node(const std::string& path) const;
  int make_config(const std::string& path);
  int set_attribute(const std::string& path, const std::string& text);
  int record_call(const std::string& call);
  bool in_use(const std::string& uuid) const;
  std::string region_of(const std::string& link) const;
  /// False when `holders` are still linked after `limit`.
  bool wait_for_blocking_nodes(Milliseconds timeout, const std::function<void()>& while_waiting);
  CommandResult mount(const Argv& argv, const std::function<void()>& while_waiting);
  CommandResult umount(const std::string& point, const std::function<void()>& while_waiting);

  std::string own_;
  std::set<std::string> directories_;
  std::map<std::string, std::string> links_;
  Clock::time_point now_{};
};

}  // namespace o2member
