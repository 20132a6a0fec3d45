// SPDX-License-Identifier: GPL-2.0-or-later
// Reserves a local TCP port for QEMU's SSH port forwarding.
#pragma once

#include <cstdint>

#include "base/fd.h"

namespace o2lab {

/// A TCP port on 127.0.0.1, chosen by the kernel and reserved while this object exists. The socket is bound
/// but does not listen, and gets SO_REUSEADDR only after the bind. Other programs therefore do not get the
/// port, but QEMU, which sets the same option, can listen on it after every restart.
class TcpPort {
 public:
  /// Throws ErrorKind::environment if no port is available.
  TcpPort();
  uint16_t number() const { return number_; }

 private:
  UniqueFd fd_;
  uint16_t number_ = 0;
};

}  // namespace o2lab
