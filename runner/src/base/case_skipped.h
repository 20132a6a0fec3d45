// SPDX-License-Identifier: GPL-2.0-or-later
// The exception that skips a case after its body has started.
#pragma once

#include <stdexcept>

namespace o2lab {

/// Thrown by the body of a case, with the reason. The audits still run, and any failure takes precedence.
class CaseSkipped : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};

}  // namespace o2lab
