// SPDX-License-Identifier: GPL-2.0-or-later
// The file system under test, and the class that runs and judges programs on it.
#pragma once

#include <map>
#include <utility>
#include <vector>

#include "fuzz/calls.h"

namespace o2lab {

/// LabFuzzTarget implements this interface with nodes. Each method returns the failures that only the target
/// can see: hangs, kernel reports and fsck's findings.
class FuzzTarget {
 public:
  virtual ~FuzzTarget() = default;
  /// Formats and mounts a volume on a disk that is filled with kStaleByte. It is mounted if there is no
  /// finding.
  virtual std::vector<FuzzFinding> start_volume(const FuzzVolume& volume) = 0;
  /// `results` is shorter than `calls` if a node has failed.
  virtual std::vector<FuzzFinding> run(std::span<const FuzzCall> calls,
                                       std::vector<FuzzCallResult>& results) = 0;
  /// Unmounts the volume. With `check`, also runs fsck and checks the quotas.
  virtual std::vector<FuzzFinding> finish_volume(bool check) = 0;
  /// Returns false once a node has hung, died or reported a kernel bug. No other method may be called then.
  virtual bool is_usable() const = 0;
  /// Returns whether the calls run on another file system than the volume names, which may refuse more calls.
  virtual bool is_stand_in() const { return false; }
};

/// Returns a line of a trace, with its newline. `result` is null if the call has not returned.
std::string trace_line(const FuzzOperation& call, const FuzzCallResult* result);

class FuzzRunner {
 public:
  explicit FuzzRunner(FuzzTarget& target) : target_(target) {}

  /// Runs the program on a new volume and unmounts that.
  std::vector<FuzzFinding> run_on_new_volume(const FuzzProgram& program, bool check);
  /// Runs the program in a new directory of the current volume. Starts a new volume unless can_reuse().
  std::vector<FuzzFinding> run(const FuzzProgram& program);
  /// Returns whether the current volume has this format, has enough free space and shows no damage.
  bool can_reuse(const FuzzVolume& volume) const;
  /// Returns whether finish_volume() can run fsck.
  bool can_check() const { return is_mounted_ && is_usable() && !may_be_damaged_; }
  /// Does nothing if no volume is mounted.
  std::vector<FuzzFinding> finish_volume(bool check);

  /// Returns all that has run on the latest volume.
  const FuzzProgram& history() const { return history_; }
  /// Returns the calls of the last program part with their results, one per line.
  std::string last_trace() const;
  bool is_usable() const { return target_.is_usable(); }
  bool is_mounted() const { return is_mounted_; }
  int64_t volume_count() const { return volume_count_; }
  int64_t call_count() const { return call_count_; }
  /// Returns how often each call has succeeded since the previous use of this method. The entry of
  /// Op::count_waiters is the number of calls that were still waiting during a replay.
  std::map<std::string, int64_t> take_successes() { return std::exchange(successes_, {}); }

 private:
  void count_success(const FuzzCall& call, const FuzzCallResult& result);

  FuzzTarget& target_;
  FuzzProgram history_;
  bool is_mounted_ = false;
  bool is_used_up_ = false;
  bool may_be_damaged_ = false;  ///< fsck would only show the consequences of a kernel report or a disk error
  int64_t volume_count_ = 0, directory_count_ = 0, call_count_ = 0;
  std::map<std::string, int64_t> successes_;
  std::vector<FuzzCall> calls_;
  std::vector<FuzzCallResult> results_;
};

}  // namespace o2lab
