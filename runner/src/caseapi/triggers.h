// SPDX-License-Identifier: GPL-2.0-or-later
// The faults that wait for a trigger, such as Lab::kill_at() and Lab::hold_at(); see lab/docs/case-steps.md.
#pragma once

#include "caseapi/lab.h"
#include "fault/trigger.h"

namespace o2lab {

/// Refers to a fault that waits for its trigger. The fault lasts until release() or the end of the case.
class TriggeredFault {
 public:
  TriggeredFault(TriggerEngine& engine, size_t index) : engine_(&engine), index_(index) {}
  /// Waits until the victim is off, the connection is reset, or the message or task waits. Returns the number
  /// of the victim, the sender or the node of the task. Throws ErrorKind::timeout after `limit`.
  int wait(Duration limit) const;
  bool has_fired() const;
  /// Whether the victim is off, the connection is reset, or the fault was released.
  bool is_over() const;
  /// Returns the fault, and how many messages or writes have matched.
  std::string status() const;
  /// Disarms the trigger, and delivers the held messages or lets the parked task continue.
  void release() const;
  bool operator==(const TriggeredFault&) const = default;

 private:
  TriggerEngine* engine_;
  size_t index_;
};

/// Breaks the connection of the message at both ends, so that the message is lost.
TriggeredFault reset_at(Lab& lab, const FaultTrigger& trigger);
/// Makes a task wait at the place of at_place() until it is released. The case needs the module o2sleep.
TriggeredFault park_at(Lab& lab, const FaultTrigger& trigger);

/// Cuts the power of `victim`, and lets `master` notice that before the other nodes, so that it leads o2dlm's
/// recovery. In user mode, this removes the links of the victim.
void kill_with_recovery_master(Lab& lab, Node& victim, const NodeRole& master);

}  // namespace o2lab
