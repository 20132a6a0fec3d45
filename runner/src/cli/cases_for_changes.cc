// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/cases_for_changes.h"

#include <algorithm>
#include <map>

namespace o2lab {

bool is_only_covered_by_dlm_stack(const std::string& path) {
  return path.starts_with("fs/dlm/") || path.starts_with("fs/gfs2/") || path == "fs/ocfs2/stack_user.c";
}

StackChoice cluster_stack_for_changed_files(const std::vector<std::string>& paths) {
  const auto changes = [&](const char* directory) {
    return std::ranges::any_of(paths, [&](const std::string& path) {
      return is_only_covered_by_dlm_stack(path) && path.starts_with(directory);
    });
  };
  if (std::ranges::none_of(paths, is_only_covered_by_dlm_stack)) return {};
  StackChoice choice{{"dlm"}, {}};
  if (changes("fs/dlm/") || changes("fs/gfs2/")) choice.file_systems.emplace_back("gfs2");
  if (changes("fs/dlm/") || changes("fs/ocfs2/")) choice.file_systems.emplace_back("ocfs2");
  return choice;
}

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

std::vector<std::string> selection_on_stack(CaseChoice choice, const StackChoice& stack) {
  choice.patterns.clear();
  choice.stacks = stack.stacks;
  choice.file_systems = stack.file_systems;
  select_cases_by_cluster_stack(choice, "");
  return choice.patterns;
}

size_t add_cases_on_stack(CaseChoice& choice, const StackChoice& stack) {
  for (const RegisteredCase* one : cases_selected_by(choice)) choice.patterns.push_back(one->full_name());
  std::vector<std::string> added = selection_on_stack(choice, stack);
  std::erase_if(added,
                [&](const std::string& name) { return std::ranges::count(choice.patterns, name) > 0; });
  choice.patterns.insert(choice.patterns.end(), added.begin(), added.end());
  return added.size();
}

}  // namespace o2lab
