// SPDX-License-Identifier: GPL-2.0-or-later
#include "stack/file_systems.h"

#include <fmt/ranges.h>

#include <set>

#include "base/error.h"

namespace o2lab {

const std::vector<FileSystemTraits>& all_file_systems() {
  static const std::vector<FileSystemTraits> rows{
      {.name = "ocfs2", .replay_message_names_node = true, .orphan_location = "orphan directories"},
      {.name = "gfs2",
       .default_stack = "dlm",
       .replay_pending_script = "cat /sys/fs/gfs2/*/lock_module/block 2>/dev/null; :",
       .fsck_needs_replay = true,
       .defers_deletes = true,
       .keeps_orphans_of_dead_nodes = true,
       .orphan_location = "unlinked inodes"},
  };
  return rows;
}

std::string file_system_name_error(const std::string& name) {
  std::set<std::string> names;
  for (const FileSystemTraits& row : all_file_systems()) names.insert(row.name);
  if (names.contains(name)) return "";
  return fmt::format("\"{}\" is not a supported file system: use {}", name, fmt::join(names, ", "));
}

const FileSystemTraits& file_system_named(const std::string& name) {
  for (const FileSystemTraits& row : all_file_systems())
    if (row.name == name) return row;
  fail(ErrorKind::input, "{}", file_system_name_error(name));
}

}  // namespace o2lab
