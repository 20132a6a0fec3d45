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

/// The records that were acknowledged to a writer. This outlives the Appender, so that the final audit can
/// check them.
struct AckedFile {
  int node = 0;      ///< node that wrote it
  std::string file;  ///< path on every node that has the volume mounted
  std::atomic<int64_t> acknowledged = 0;
};

/// A writer on a node (o2work append). It appends numbered, checksummed records, and acknowledges each one
/// after syncing it. The host records an acknowledgement as soon as its output line arrives.
class Appender {
 public:
  Appender(Node& node, WaitHub& hub, const std::string& file, Duration pause);
  ~Appender() { hub_.letting_go(); }
  Appender(const Appender&) = delete;
  Appender& operator=(const Appender&) = delete;

  int node() const { return node_.number(); }
  const std::string& file() const { return file_; }
  /// Number of the last acknowledged record; records count from 1, so 0 before the first.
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
  /// Waits for `more` further acknowledgements.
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
  fcntl,  ///< cluster-wide on the dlm stack, node-local with o2cb
};

/// An exclusive lock on a file of the volume, requested and held by a node until the object is destroyed.
class FileLock {
 public:
  FileLock(Node& node, WaitHub& hub, const std::string& file, LockKind kind = LockKind::flock);
  ~FileLock() { hub_.letting_go(); }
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
  std::optional<TimePoint> granted_;
  std::unique_ptr<RemoteProcess> process_;  // declared last, as its thread uses the members above
};

/// Result of o2work check for a file of an Appender.
struct RecordCheck {
  bool clean = false;  ///< no record torn, zero, repeated or missing
  int64_t last = 0;    ///< number of the last record, 0 when there is none
  std::string text;    ///< output of the check
};
/// Verifies the records of the file on `reader`. `writer` is the number of the node that wrote them. Throws a
/// timeout error after `limit`.
RecordCheck check_records(Node& reader, const std::string& file, int writer, Duration limit = 60s);

}  // namespace o2lab
