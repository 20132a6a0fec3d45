// SPDX-License-Identifier: GPL-2.0-or-later
// Checkpoints are saved clusters that a case restores instead of booting nodes. This header has their on-disk
// cache.
#pragma once

#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "base/event_log.h"
#include "base/fd.h"
#include "cluster/node.h"

namespace o2lab {

/// A saved cluster: the memory and device state of each node and all shared disks, taken at the same moment.
/// A base checkpoint has a single node that has booted without modules and shared disks. Other checkpoints
/// store how the memory of each node differs from a base, and have a hard link to the memory of that base. So
/// any checkpoint can be removed without affecting the others.
struct Checkpoint {
  fs::path dir;
  /// The contents of checkpoint.json: "made", "inputs", "seconds" (the time that the cluster took to start),
  /// "events", "regions" by volume, and the keys of its "bases".
  nlohmann::json info;

  /// Returns the files of a node. The memory was written by GuestMemory::save_changes().
  SavedNode node(int number) const;
  /// Returns the files of a node's base. A checkpoint has none for a node that booted.
  SavedNode base(int number) const;
  fs::path disk(int volume) const;
  /// Returns the file name of a volume's disk image in a checkpoint.
  static std::string disk_name(int volume);
};

/// Returns the trace events to store in checkpoint.json. The audits and reports of runs that restore the
/// checkpoint need them.
nlohmann::json events_to_replay(const std::vector<Event>& timeline);
/// Adds the checkpoint's stored events to the timeline, stamped with the current time.
void replay_events(const Checkpoint& from, EventLog& log);

/// The user's checkpoint cache in `dir`. Each checkpoint is named by the hash of its inputs. Several
/// processes may use the directory concurrently. Errors name the file.
class CheckpointStore {
 public:
  explicit CheckpointStore(fs::path dir) : dir_(std::move(dir)) {}

  /// A checkpoint with a shared lock, which prevents its removal while this object exists.
  struct Found {
    UniqueFd lock;
    Checkpoint checkpoint;
  };
  std::optional<Found> find(const std::string& key);

  /// A checkpoint that is being written, with an exclusive lock on its key. The destructor releases the lock
  /// and removes the files unless complete() was called.
  class Writer {
   public:
    Writer(UniqueFd lock, fs::path partial, fs::path target);
    Writer(Writer&&) noexcept = default;
    Writer& operator=(Writer&&) = delete;
    ~Writer();
    /// Returns the directory for the checkpoint's files. The directory starts empty, and only this user can
    /// access it.
    const fs::path& dir() const { return partial_; }
    /// Publishes the finished checkpoint: find() returns it from now on.
    void complete(const nlohmann::json& info);

   private:
    UniqueFd lock_;
    fs::path partial_, target_;
  };
  using Making = Writer;  ///< name in earlier releases
  /// Starts to write the checkpoint `key`. Returns nothing while another process writes or uses that
  /// checkpoint.
  std::optional<Writer> begin(const std::string& key);

  /// Removes a damaged checkpoint, so that the next user rebuilds it. Does nothing while the checkpoint is in
  /// use.
  void remove(const std::string& key);
  /// Removes the least recently used checkpoints until the rest occupy at most `max_bytes` on disk.
  /// Checkpoints in use are kept. Also removes partial checkpoints of crashed processes, and the sibling
  /// directories of other hosts that were not used for two weeks, because each container gets a new host
  /// name.
  void prune(uint64_t max_bytes);

 private:
  /// Removes the whole directory, unless a checkpoint in it is locked or was used within `since`.
  void remove_unused(std::chrono::hours since) const;
  fs::path lock_file(const std::string& key) const { return dir_ / (key + ".lock"); }
  /// Locks the checkpoint `key` with flock(2); `kind` is LOCK_SH or LOCK_EX. Returns a closed descriptor if
  /// another process holds a conflicting lock.
  UniqueFd try_lock_checkpoint(const std::string& key, int kind) const;

  fs::path dir_;
};

/// Returns whether the file `mark` records a recent failure to create a checkpoint. The marker expires after
/// half an hour, because the host may only have been busy. It also expires when one of `builds` is newer,
/// because a rebuild may have fixed the problem.
bool has_recent_failure_marker(const fs::path& mark, const std::vector<fs::path>& builds);
/// The name of has_recent_failure_marker() in earlier releases.
inline bool failed_lately(const fs::path& mark, const std::vector<fs::path>& builds) {
  return has_recent_failure_marker(mark, builds);
}

}  // namespace o2lab
