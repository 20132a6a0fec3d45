// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/race_cases.h"

#include <algorithm>
#include <map>

namespace o2lab {

std::vector<std::string> race_cases_for_changed_files(const std::vector<std::string>& paths) {
  static const std::map<std::string, std::vector<std::string>> prefixes_by_variant{
      {"", {"fs/ocfs2/dlm/", "fs/ocfs2/dlmglue.", "fs/ocfs2/locks.", "fs/ocfs2/stack_o2cb."}},
      {"/dlm", {"fs/dlm/", "fs/ocfs2/dlmglue.", "fs/ocfs2/locks.", "fs/ocfs2/stack_user."}},
      {"/dlm_gfs2", {"fs/dlm/", "fs/gfs2/glock.", "fs/gfs2/glops.", "fs/gfs2/lock_dlm."}}};
  const auto is_changed = [&](const std::string& prefix) {
    return std::ranges::any_of(paths, [&](const std::string& path) { return path.starts_with(prefix); });
  };
  std::vector<std::string> out;
  for (const auto& [variant, prefixes] : prefixes_by_variant)
    if (std::ranges::any_of(prefixes, is_changed))
      out.push_back("Races.ContendersSurviveSleepsAfterUnlocks" + variant);
  return out;
}

}  // namespace o2lab
