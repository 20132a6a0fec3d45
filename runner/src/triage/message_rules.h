// SPDX-License-Identifier: GPL-2.0-or-later
// The tables that give a meaning to the messages of cluster stacks.
#pragma once

#include <span>

#include "triage/log_event.h"

namespace o2lab {

/// The first rule that matches counts. In the texts, &1 is what the first "*" has matched, $1 its first word,
/// #1 that word up to a dot, and ^1 its last word. The text after the pattern counts as a further "*". ^0 is
/// the word before the pattern, and &0 the message from the start of the pattern.
struct MessageRule {
  const char* pattern;  ///< see PhraseSet
  LogTopic topic;
  const char* text;  ///< empty if the message is to be ignored
  const char* subject = "";
  SubjectEffect effect = SubjectEffect::none;
  const char* also_ends = "";
  std::optional<FailoverEvent::Kind> step =
      {};  ///< about NODE if the subject is "fence NODE", or else about $1
};

/// The subject of the messages with which a node fences itself.
inline constexpr const char* kOwnFenceSubject = "own fence";

/// o2cb, fs/dlm, GFS2 and drivers, except for what parse_recovery_message() reads.
std::span<const MessageRule> kernel_message_rules();
/// corosync, cman and the resource managers.
std::span<const MessageRule> membership_message_rules();
/// Pacemaker's fencer, dlm_controld, fenced, sbd and watchdogs.
std::span<const MessageRule> fence_message_rules();

}  // namespace o2lab
