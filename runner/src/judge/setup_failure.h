// SPDX-License-Identifier: GPL-2.0-or-later
// Failures of a case's set-up, such as options that mkfs refuses or a program that the nodes lack. The case
// has then tested nothing, so its verdict is `error`.
#pragma once

#include <string>

#include "base/error.h"
#include "judge/result.h"

namespace o2lab {

/// Record the result with FailureClass::infra.
inline Finding setup_finding(const Error& error) {
  return {.text = error.what(), .kind = FindingKind::setup, .seen = name_of(error.kind())};
}

inline bool is_setup_failure(const CaseResult& result) {
  return result.failure == FailureClass::infra && !result.messages.empty() &&
         result.messages.front().kind == FindingKind::setup;
}

/// Returns whether the set-up would fail again, so that neither a retry nor a bundle helps. A timeout may be
/// caused by a slow host or by a kernel that hangs.
inline bool is_refused_setup(const CaseResult& result) {
  return is_setup_failure(result) && result.messages.front().seen != name_of(ErrorKind::timeout);
}

}  // namespace o2lab
