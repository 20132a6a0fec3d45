// SPDX-License-Identifier: GPL-2.0-or-later
// Executes the fault requests of `o2lab fault` and of script cases.
#pragma once

#include <list>
#include <mutex>

#include "base/time/clock_deadline.h"
#include "caseapi/lab.h"
#include "caseapi/triggers.h"
#include "fault/fault_table.h"

namespace o2lab {

/// How the user invoked o2lab. Replies use it to suggest commands that can be pasted.
struct UserInvocation {
  std::string program = "o2lab";
  std::string lab = {};  ///< the lab ID that the user gave with --lab, if any
  /// Returns a command line such as "build/o2lab heal 1 --lab ID".
  std::string command(const std::string& arguments) const {
    return program + " " + arguments + (lab.empty() ? "" : " --lab " + lab);
  }
};

/// Faults that users and scripts inject into a running lab and remove later. All methods are thread-safe.
class ManualFaults {
 public:
  /// `lab` must outlive this object, whose destructor removes the remaining faults. With `remount`, a
  /// restarted node is brought back to the lab's Ready state, so it mounts its volumes again.
  ManualFaults(Lab& lab, bool remount) : lab_(lab), remount_after_restart_(remount) {}

  /// Injects a fault. Returns one line that describes the fault and how to end it. Throws ErrorKind::input if
  /// the node is off or does not exist.
  std::string inject_fault(const FaultRequest& given, const UserInvocation& caller);
  /// Returns a line for each active fault.
  std::vector<std::string> list_active(const UserInvocation& caller);
  /// Ends the fault with this number, or all (0); returns a line for each. Throws ErrorKind::input if no
  /// active fault has this number.
  std::vector<std::string> heal(int number, const UserInvocation& caller);
  /// Ends the faults whose time limit has passed.
  void end_expired_faults();

 private:
  struct ActiveFault {
    int number;
    FaultRequest request;
    Undo undo;
    std::optional<TimePoint> until = {};
    std::optional<TriggeredFault> triggered = {};
    std::unique_ptr<ClockDeadline> clock_deadline = {};  ///< keeps the clock from skipping past `until`
  };
  /// Executes a row of the table that is no fault itself.
  std::string run_command(const FaultRequest& request, const UserInvocation& caller);
  void check_state_of_nodes(const FaultKind& kind, const FaultRequest& request, const UserInvocation& caller);
  std::string inject_until_healed(const FaultRequest& request, const UserInvocation& caller);
  std::string inject_once(const FaultKind& kind, const FaultRequest& request, const UserInvocation& caller);
  std::string arm_trigger(const FaultRequest& request, const UserInvocation& caller);
  std::string wait_for_next_trigger(Duration limit);
  /// Brings a restarted node back to the lab's Ready state. Returns a note for the user about the outcome.
  std::string rejoin_cluster(Node& node, const UserInvocation& caller);
  static std::string status_line(const ActiveFault& one, const UserInvocation& caller);

  Lab& lab_;
  const bool remount_after_restart_;
  std::mutex mutex_;
  std::list<ActiveFault> active_faults_;
  std::list<TriggeredFault> unawaited_triggers_;
  int last_fault_number_ = 0;
};

}  // namespace o2lab
