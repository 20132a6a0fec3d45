// SPDX-License-Identifier: GPL-2.0-or-later
// What a case needs for Lab::kill_at() and Lab::hold_at(); see lab/docs/triggers.md.
#pragma once

#include "caseapi/lab.h"
#include "fault/trigger.h"

namespace o2lab {

/// Refers to a fault that waits for its trigger. The fault lasts until release() or the end of the case.
class TriggeredFault {
 public:
  TriggeredFault(TriggerEngine& engine, size_t index) : engine_(&engine), index_(index) {}
  /// Waits until the victim is off or the message is held. Returns the number of the victim, or of the sender
  /// of the held message. Throws ErrorKind::timeout after `limit`.
  int wait(Duration limit) const;
  bool has_fired() const;
  /// Whether the victim is off, or the fault was released.
  bool is_over() const;
  /// Returns the fault, and how many messages or writes have matched.
  std::string status() const;
  /// Disarms the trigger, and delivers the held messages.
  void release() const;
  bool operator==(const TriggeredFault&) const = default;

 private:
  TriggerEngine* engine_;
  size_t index_;
};

/// Cuts the power of `victim`, and lets `master` notice that before the other nodes, so that it leads o2dlm's
/// recovery. In user mode, this removes the links of the victim.
void kill_with_recovery_master(Lab& lab, Node& victim, const NodeRole& master);

}  // namespace o2lab
