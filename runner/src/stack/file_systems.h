// SPDX-License-Identifier: GPL-2.0-or-later
// The table of the file systems that the lab can test. Generic code reads a property from this table instead
// of comparing the file system's name.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "cluster/topology.h"

namespace o2lab {

/// The file system of cases and topologies that name none.
inline constexpr const char* kDefaultFileSystem = "ocfs2";

/// The properties of one file system. StackRow::file_systems lists the stacks that can mount it.
struct FileSystemTraits {
  std::string name{};
  /// The stack that `o2lab up --fs` selects without --stack. Empty: the other options imply the stack.
  std::string default_stack{};
  /// Whether the kernel's message about a journal replay names the dead node.
  bool replay_message_names_node = false;
  /// A shell script that prints a 1 while the node still waits for a journal replay. The script is empty if
  /// the file system does not export that state.
  std::string replay_pending_script{};
  /// Whether a read-only fsck is reliable only after the journals have been replayed.
  bool fsck_needs_replay = false;
  /// Whether the last close of a deleted file only queues the work that frees the inode.
  bool defers_deletes = false;
  /// Whether the deleted files of a dead node keep their space until another node needs it.
  bool keeps_orphans_of_dead_nodes = false;
  /// What fsck inspects to find deleted files that still occupy space, for audit reports.
  std::string orphan_location{};
  /// How often a node adds its changes to the quota file of the volume, by default.
  Duration quota_sync_period{};
  /// What cases may use or expect on this file system, but not on every other (cases/fs/calls/README.md).
  std::set<std::string> abilities{};
  /// Cases name features and mount options as OCFS2 does. These are the mount options that replace them. An
  /// empty one means that there is no such choice.
  std::map<std::string, std::string> equivalent_options{};

  /// Returns whether `ability` is one of the abilities, or the name. Throws ErrorKind::input if that is true
  /// for no file system, so that a typing error cannot disable a check.
  bool has(const std::string& ability) const;
  /// Returns the mount options for a volume that a case describes with these features and options.
  std::vector<std::string> mount_options_for(const std::vector<std::string>& features,
                                             const std::vector<std::string>& options) const;
};

const std::vector<FileSystemTraits>& all_file_systems();
/// Returns an error message that lists the valid names, or an empty string if `name` is in the table.
std::string file_system_name_error(const std::string& name);
/// Returns the properties of the file system `name`. Throws ErrorKind::input if the name is unknown.
const FileSystemTraits& file_system_named(const std::string& name);
inline const FileSystemTraits& file_system_of(const Topology& topology) {
  return file_system_named(topology.file_system);
}

}  // namespace o2lab
