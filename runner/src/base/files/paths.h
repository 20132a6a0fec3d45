// SPDX-License-Identifier: GPL-2.0-or-later
// The directories and files in which o2lab keeps its state, caches and sockets.
#pragma once

#include <string>

#include "base/fd.h"

namespace o2lab {

/// `$XDG_STATE_HOME/o2lab` (default ~/.local/state/o2lab): records of running labs, created on demand.
fs::path state_dir();
/// `$XDG_CACHE_HOME/o2lab` (default ~/.cache/o2lab): kernels, images, libvirt's capability cache.
fs::path cache_dir();
/// Returns the path of the file through which other processes find the running lab `id`.
fs::path lab_discovery_file(const std::string& id);
/// Creates a directory for the sockets of one lab, mode 0700, with a random name, in one of
/// runtime_dir_parent_candidates().
fs::path make_runtime_dir();
/// Points the symbolic link RESULTS/latest to this run; ignores errors.
void update_latest_run_link(const fs::path& results, const std::string& run);
/// Free bytes for this user on the file system of `path`, which need not exist yet.
uint64_t free_bytes(fs::path path);
/// Returns the root of the repository. The first of these applies: $O2LAB_ROOT; installed_root() for an
/// installed program; the nearest directory with lab/ and kernel-config/ above the program; the same above
/// the working directory.
fs::path repository_root();

}  // namespace o2lab
