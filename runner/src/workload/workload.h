// SPDX-License-Identifier: GPL-2.0-or-later
// Simple workloads for cases: a writer of acknowledged records, and a file lock held by a node.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "base/wait.h"
#include "cluster/node.h"

namespace o2lab {

/// A file that an Appender has written, with the number of records that were synced and acknowledged. The
/// object outlives the Appender, so that the audit at the end of the case can check the records.
struct AckedFile {
  int node = 0;      ///< number of the node that wrote the file
  std::string file;  ///< path on every node that has the volume mounted
  std::atomic<int64_t> acknowledged = 0;
};

/// A writer on a node (o2work append). It appends numbered, checksummed records, and acknowledges each one
/// after syncing it. The host records an acknowledgement as soon as its output line arrives.
class Appender {
 public:
  Appender(Node& node, WaitHub& hub, const std::string& file, Duration pause);
  ~Appender() { hub_.before_release(); }
  Appender(const Appender&) = delete;
  Appender& operator=(const Appender&) = delete;

  int node() const { return node_.number(); }
  const std::string& file() const { return file_; }
  /// Returns the number of the last acknowledged record. Records are numbered from 1, so the result is 0
  /// before the first acknowledgement.
  int64_t acknowledged() const;
  /// The acknowledged records, for use after this object is destroyed.
  std::shared_ptr<const AckedFile> acked() const { return acked_; }
  /// Host time of the first acknowledgement.
  TimePoint first_ack() const;
  /// Host time of the last acknowledgement.
  TimePoint last_ack() const;
  /// Longest time between two acknowledgements that arrived after `since`, including the wait since the last
  /// one.
  Duration longest_stall(TimePoint since) const;
  /// Waits until the writer has acknowledged `more` additional records, for at most `limit`.
  void wait_for(int64_t more, Duration limit);
  /// Stops the writer and waits for its end; does nothing when the node is gone.
  void stop();

 private:
  struct Ack {
    int64_t record;
    TimePoint at;
  };
  Node& node_;
  WaitHub& hub_;
  std::string file_;
  mutable std::mutex mutex_;
  std::vector<Ack> acks_;
  std::shared_ptr<AckedFile> acked_ = std::make_shared<AckedFile>();
  std::unique_ptr<RemoteProcess> process_;  // declared last, as its thread uses the members above
};

enum class LockKind {
  flock,
  fcntl,  ///< a POSIX lock, which is cluster-wide on the dlm stack and local to a node with o2cb
};

/// An exclusive lock on a file of the volume, requested and held by a node until the object is destroyed.
class FileLock {
 public:
  FileLock(Node& node, WaitHub& hub, const std::string& file, LockKind kind = LockKind::flock);
  ~FileLock() { hub_.before_release(); }
  FileLock(const FileLock&) = delete;
  FileLock& operator=(const FileLock&) = delete;

  bool granted() const;
  /// Host time when the guest reported that it has the lock.
  TimePoint granted_at() const;
  void wait_granted(Duration limit);

 private:
  Node& node_;
  WaitHub& hub_;
  std::string file_;
  mutable std::mutex mutex_;
  std::optional<TimePoint> granted_at_;
  std::unique_ptr<RemoteProcess> process_;  // declared last, as its thread uses the members above
};

/// The result of verifying, with `o2work check`, the records in a file that an Appender has written.
struct RecordCheck {
  bool clean = false;  ///< true if no record is partly written, zeroed, duplicated or missing
  int64_t last = 0;    ///< number of the last record, 0 when there is none
  std::string text;    ///< output of the check
};
/// Verifies the records of the file on the node `reader`. `writer` is the number of the node that wrote the
/// records. Throws ErrorKind::timeout after `limit`.
RecordCheck check_records(Node& reader, const std::string& file, int writer, Duration limit = 60s);

}  // namespace o2lab
