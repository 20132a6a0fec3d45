// SPDX-License-Identifier: GPL-2.0-or-later
// Chooses where the runtime directory of a lab, which holds its unix sockets, is created.
#pragma once

#include <sys/types.h>

#include <string>
#include <vector>

#include "base/fd.h"

namespace o2lab {

/// The properties of the host that determine where a lab's sockets can be.
struct RuntimeEnvironment {
  std::string xdg_runtime_dir;  ///< $XDG_RUNTIME_DIR
  uid_t user = 0;
  /// systemd-logind removes this user's files when the last session ends: /run/user/UID (pam_systemd(8)) and,
  /// for regular users, everything in /dev/shm (RemoveIPC in logind.conf(5)).
  bool cleaned_at_logout = false;
};
RuntimeEnvironment runtime_environment();

/// Returns the candidate parents of a lab's runtime directory, best first. Each survives a logout and leaves
/// room for the socket paths, which are limited to 107 bytes (unix(7)). RAM file systems come first.
std::vector<fs::path> runtime_dir_parent_candidates(const RuntimeEnvironment& here);

}  // namespace o2lab
