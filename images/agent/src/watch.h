// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "job_runner.h"
#include "node_source.h"
#include "parameters.h"
#include "process_group.h"
#include "region.h"

namespace o2member {

inline constexpr Milliseconds kFenceLimit{120'000};

/// The fencing command for all volumes of a watch. One for a node is enough: its success is the proof for
/// each volume that had missed the node before the command began. After it is made nothing here allocates
/// memory.
class SharedFences {
 public:
  struct Result {
    uint32_t node;
    Clock::time_point began;  ///< the command
    bool success;
  };

  /// `command` is run by /bin/sh with the node's name as its last argument, and its exit status 0 is the
  /// proof that the node is dead. One that runs longer than `limit` is killed and has failed. Throws Failure.
  explicit SharedFences(const std::string& command, Milliseconds limit = kFenceLimit)
      : helper_(shell_command(command), limit) {}

  int descriptor() const { return helper_.descriptor(); }
  /// Runs the command, unless one runs for this node that began since it was missed; what an earlier one
  /// brings is told to nobody then. False when it cannot be run.
  bool ask(uint32_t node, const char* name, Clock::time_point missed, Clock::time_point now);
  /// False when there is none.
  bool next(Result& result);

 private:
  Helper helper_;
  uint32_t last_ = 0;
  std::array<uint32_t, kMaxNodes> running_{};  ///< the newest command of each node, 0: none
  std::array<Clock::time_point, kMaxNodes> began_{};
};

/// What one volume waits for of them.
class AwaitedFences {
 public:
  /// The core wants `node` fenced, which it has missed since then.
  void ask(uint32_t node, uint32_t ticket, Clock::time_point missed);
  void forget(uint32_t node) { asked_.reset(node); }
  /// Gives the core its answer, if it waits for one of this node. A command that began before the node was
  /// missed proves nothing: it counts as failed, and is asked for again.
  void answer(const SharedFences::Result& result, WatchCore& core, Clock::time_point now);

 private:
  NodeSet asked_;
  std::array<uint32_t, kMaxNodes> tickets_{};
  std::array<Clock::time_point, kMaxNodes> missed_{};
};

/// Who is configured, whether configfs has them or not: one of them that is not made there may use the volume
/// all the same. Throws Failure where the list cannot be right: a number that OCFS2 does not have, or this
/// machine not in it.
NodeSet numbers_of(const ClusterNodes& nodes);

/// One volume under watch: its links in configfs and its process group in corosync.
class VolumeWatch : public WatchActions, public ProcessGroup {
 public:
  /// Whether any volume has a link that may be of an earlier life of this node.
  using Unconfirmed = std::function<bool(uint32_t node)>;
  VolumeWatch(Host& host, SharedFences& fences, WatchGroup& watches, const ClusterTree& tree,
              const std::string& uuid, const WatchCore::Patience& patience, Unconfirmed unconfirmed = {});

  const std::string& uuid() const { return region_.uuid(); }
  WatchCore& core() { return core_; }

  /// Joins the volume's group with what configfs has now; `nodes` is who is configured in corosync. Throws
  /// Failure.
  void connect(uint64_t session, const ClusterNodes& nodes);
  /// Whether a node has asked to come in that was not configured when this last looked.
  bool needs_names() const { return needs_names_; }
  /// Makes everything that the removal of a link needs, so that it allocates nothing. Throws Failure.
  void prepare_names(const ClusterNodes& nodes);
  /// Takes the membership back and says good-bye; false, and said why, while the volume is in use.
  bool leave();

  /// A fencing has ended, whoever of the volumes asked for it.
  void fence_ended(const SharedFences::Result& result) { awaited_.answer(result, core_, host_.now()); }

  bool link(uint32_t node) override;
  bool unlink(uint32_t node) override;
  bool in_recovery(uint32_t node) override;
  void inquire(uint64_t number) override;
  bool send(const Message& message) override;
  bool fence(uint32_t node, uint32_t ticket, Clock::time_point missed) override;

 private:
  uint32_t own_number() const { return static_cast<uint32_t>(tree_.nodes().at(tree_.own())); }
  NodeSet linked_now();
  void message(uint32_t from, const void* data, size_t size) override;
  void changed(const NodeSet& members, const NodeSet& joined, const NodeSet& left,
               const NodeSet& lost) override;

  Host& host_;
  SharedFences& fences_;
  WatchGroup& watches_;
  ClusterTree tree_;
  Region region_;
  WatchCore core_;
  const Unconfirmed unconfirmed_;
  AwaitedFences awaited_;
  NodeSet configured_;
  std::array<std::string, kMaxNodes> names_;        ///< of those that configfs has
  std::array<std::string, kMaxNodes> fence_names_;  ///< of all
  std::array<std::string, kMaxNodes> paths_;        ///< of the links
  bool needs_names_ = false;
  int last_error_ = 0;
  bool blind_ = false;  ///< it cannot tell whether a recovery is under way, and has said so
};

struct WatchOptions : SyncOptions {
  std::vector<std::string> devices;  ///< or UUIDs of 32 hexadecimal digits, of the volumes to keep members of
  std::string fence;                 ///< command that proves a node dead
  Milliseconds fence_limit{120'000};  ///< of one run of it
  WatchCore::Patience patience;
  bool patience_given = false;
  bool by_sbd = false;                               ///< `fence` uses `o2member sbd`
  Milliseconds stall_timeout{kStallSeconds * 1000};  ///< of disks, connections (Health) and the watch itself

  /// Where corosync's token timeout is this: a corosync that is restarted needs a part of it to join.
  WatchCore::Patience patience_with(Milliseconds token) const {
    return {.lost = patience_given ? patience.lost : std::max(patience.lost, token),
            .startup = patience.startup,
            .answer = fence_limit};
  }
};

/// Keeps the membership of volumes with corosync alone, until SIGTERM; then leaves those that are not mounted
/// any more. Returns the exit code.
int watch(const WatchOptions& options);

}  // namespace o2member
