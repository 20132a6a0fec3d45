// SPDX-License-Identifier: GPL-2.0-or-later
// The names on which QEMU and the NBD server of a shared disk must agree.
#pragma once

#include <string>

#include "base/fd.h"

namespace o2lab {

/// Returns the ID that libvirt gives to the QEMU device for entry `unit` of NodeSpec::disks.
inline std::string scsi_device_id(size_t unit) {
  return "scsi0-0-0-" + std::to_string(unit);
}

/// Returns the socket on which an NBD server accepts a QMP monitor from QEMU; see nbdkit/nudger.h.
inline fs::path monitor_socket_of(fs::path nbd_socket) {
  return nbd_socket.replace_extension(".qmp");
}

}  // namespace o2lab
