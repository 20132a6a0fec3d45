// SPDX-License-Identifier: GPL-2.0-or-later
#include "stack/file_systems.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "base/error.h"

namespace o2lab {

const std::vector<FileSystemTraits>& all_file_systems() {
  static const std::vector<FileSystemTraits> rows{
      {.name = "ocfs2",
       .replay_message_names_node = true,
       .orphan_location = "orphan directories",
       .quota_sync_period = 10s,
       .abilities = {"reflink", "quotaon", "unwritten-extents", "inode-quota", "earlier-atime",
                     "mkfs-features"}},
      {.name = "gfs2",
       .default_stack = "dlm",
       .replay_pending_script = "cat /sys/fs/gfs2/*/lock_module/block 2>/dev/null; :",
       .fsck_needs_replay = true,
       .defers_deletes = true,
       .keeps_orphans_of_dead_nodes = true,
       .orphan_location = "unlinked inodes",
       .quota_sync_period = 60s,
       .abilities = {"counts-metadata", "exchange", "fsck-finds-leaks"},
       // Barriers are the default, and asking for them meets gfs2-barrier-option-inverted.
       .equivalent_options = {{"barrier=1", ""},
                              {"coherency=buffered", ""},
                              {"grpquota", "quota=on"},
                              {"journal_async_commit", ""},
                              {"local", "lockproto=lock_nolock"},
                              {"nointr", ""},
                              {"usrquota", "quota=on"}}},
  };
  return rows;
}

bool FileSystemTraits::has(const std::string& ability) const {
  const auto has_it = [&](const FileSystemTraits& row) {
    return row.name == ability || row.abilities.contains(ability);
  };
  if (std::ranges::none_of(all_file_systems(), has_it))
    fail(ErrorKind::input, "no file system has the ability \"{}\": see cases/fs/calls/README.md", ability);
  return has_it(*this);
}

std::vector<std::string> FileSystemTraits::mount_options_for(const std::vector<std::string>& features,
                                                             const std::vector<std::string>& options) const {
  std::vector<std::string> out;
  const auto add = [&](const std::string& word, const std::string& fallback) {
    const auto equivalent = equivalent_options.find(word);
    const std::string& option = equivalent == equivalent_options.end() ? fallback : equivalent->second;
    if (!option.empty() && std::ranges::count(out, option) == 0) out.push_back(option);
  };
  for (const std::string& feature : features) add(feature, "");
  for (const std::string& option : options) add(option, option);
  return out;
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
