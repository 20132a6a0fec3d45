// SPDX-License-Identifier: GPL-2.0-or-later
// Decides what happens to a disk request under the active rules.
#pragma once

#include <cstdint>
#include <map>
#include <random>

#include "base/clock.h"
#include "disk/disk_rule.h"

namespace o2lab {

/// The active rules of one disk path; decides what happens to each request. Has no clock and no lock: the
/// filter in runner/nbdkit/ provides both.
///
/// Rules combine: a request first waits for every rule that holds it, and only then can a rule fail it. To
/// lose hung requests instead of letting them arrive late, set an eio rule and then clear the hang.
class DiskRules {
 public:
  /// A request on its way through the path.
  struct Request {
    bool write = false;
    uint64_t offset = 0;
    uint64_t length = 0;
    std::map<int, TimePoint> due;  ///< by rule number: when that rule releases it; updated by evaluate()
    /// Set by evaluate(): for each action that changes the request, the number of its first rule.
    std::map<DiskRule::Action, int> changes = {};
  };
  struct Decision {
    enum class Kind {
      go,     ///< pass it to the file
      fail,   ///< EIO
      hang,   ///< evaluate again when the rules have changed
      delay,  ///< evaluate again at `until`, or when the rules have changed
    };
    Kind kind = Kind::go;
    TimePoint until;
  };

  /// Replaces the rule of that number, if there is one.
  void set(int number, const DiskRule& rule);
  /// Returns false when there is no such rule.
  bool clear(int number) { return rules_.erase(number) > 0; }
  void clear_all() { rules_.clear(); }
  size_t size() const { return rules_.size(); }

  /// Delay and rate rules count from the first call for a request.
  Decision evaluate(Request& request, TimePoint now);

 private:
  struct Entry {
    DiskRule rule;
    std::mt19937_64 random;
    TimePoint busy_until;  ///< for a rate rule: when the last request so far has been transferred
  };
  static TimePoint due(Entry& entry, const Request& request, TimePoint now);

  std::map<int, Entry> rules_;
};

}  // namespace o2lab
