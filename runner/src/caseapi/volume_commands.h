// SPDX-License-Identifier: GPL-2.0-or-later
// Helpers for the cases that format and mount a volume by themselves, on any file system.
#pragma once

#include <string>

#include "caseapi/lab.h"

namespace o2lab {

/// Translates a comma-separated list of OCFS2's mount options for the file system of the case.
std::string equivalent_mount_options(const Lab& lab, const std::string& options);

/// Returns the command that formats the first volume again, with small journals, but without its size. GFS2
/// ignores `cluster_bytes` and `features`.
std::string reformat_command(Lab& lab, int block_bytes, int cluster_bytes, const std::string& features);

/// Returns the command that adds `options` to those of a mounted volume.
std::string remount_command(const std::string& options, int volume = 0);

}  // namespace o2lab
