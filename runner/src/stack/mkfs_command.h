// SPDX-License-Identifier: GPL-2.0-or-later
// Combines the user's mkfs options with the lab's defaults. A default applies only where the options neither
// set nor imply a value.
#pragma once

#include <string>
#include <vector>

#include "stack/stack.h"

namespace o2lab {

/// For `mkfs.gfs2 -o`: the on-disk format that every kernel can mount.
inline constexpr const char* kOldGfs2FormatOption = "format=1801";

std::string ocfs2_mkfs_command(const Topology& topology, int volume);
std::string gfs2_mkfs_command(const Topology& topology, int volume);

/// Returns the steps that format the volumes, except one that comes from an image.
std::vector<StackStep> format_steps(const ClusterPlan& plan);

/// Returns the line of mkfs's error output that has the cause, with a remedy if the disk is too small.
std::string mkfs_error_text(const std::string& output);

/// Returns the size of the topology's disks, or a larger one if the mkfs options do not fit.
uint64_t disk_bytes_for_format(const Topology& topology);
/// Returns the memory of the topology's nodes, or more if mkfs needs more for a very large volume.
uint64_t memory_for_format(const Topology& topology);

/// Returns the name of a GFS2 volume in its lock table, which is also the name of its lockspace.
std::string gfs2_name_of(const Topology& topology, int volume);

}  // namespace o2lab
