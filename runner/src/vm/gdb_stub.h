// SPDX-License-Identifier: GPL-2.0-or-later
// QEMU's gdb stub, an optional capability of a Domain.
#pragma once

#include "base/fd.h"

namespace o2lab {

/// A Domain that can be debugged also implements this interface. Methods throw like those of Domain.
class GdbStub {
 public:
  virtual ~GdbStub() = default;

  /// Makes the stub listen on a unix socket until the domain ends; further calls do nothing. The guest stops
  /// when a client connects.
  virtual void start_gdb_stub(const fs::path& socket) = 0;
  /// Lets the guest run if the stub has left it stopped.
  virtual void leave_debug_stop() = 0;

 protected:
  GdbStub() = default;
  GdbStub(const GdbStub&) = default;
  GdbStub& operator=(const GdbStub&) = default;
};

}  // namespace o2lab
