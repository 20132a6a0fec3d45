// SPDX-License-Identifier: GPL-2.0-or-later
// Checks the grants of fs/dlm. A node holds a mode from the master's grant until it sends a conversion or an
// unlock. The locks of a master on its own resources cause no traffic, and are not checked.
#pragma once

#include <map>
#include <set>
#include <string>

#include "judge/dlm/dlm_violations.h"

namespace o2lab {

class DlmGrants {
 public:
  explicit DlmGrants(DlmViolations& violations) : violations_(violations) {}

  /// Takes a lock message or RCOM_LOCK.
  void on_packet(const DlmWireEvent& event);
  /// Forgets all modes, because a recovery releases the locks of the nodes that are gone.
  void on_recovery(uint32_t lockspace);
  /// Forgets the lock of a message that may be a duplicate.
  void forget(const DlmWireEvent& event);
  void forget_all() { lockspaces_.clear(); }

 private:
  using LockKey = std::pair<int, uint32_t>;  ///< the owner and its ID of the lock
  struct Lock {
    enum class State { unknown, waiting, granted };
    std::string resource;  ///< the name, or its hash for a lock that is older than the capture
    State state = State::unknown;
    int mode = dlm_mode::kNl;
    DlmWireEvent request = {}, grant = {};
  };
  struct Lockspace {
    std::map<LockKey, Lock> locks;
    std::map<std::string, std::set<LockKey>> holders;  ///< of modes above NL, by resource

    void set_mode(const LockKey& key, Lock& lock, int mode);
    void erase(const LockKey& key);
  };
  void on_owner_packet(Lockspace& space, const DlmWireEvent& event);
  void on_master_packet(Lockspace& space, const DlmWireEvent& event);
  void hold(Lockspace& space, const LockKey& key, const DlmWireEvent& grant);

  DlmViolations& violations_;
  std::map<uint32_t, Lockspace> lockspaces_;
};

}  // namespace o2lab
