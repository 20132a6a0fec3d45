// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/cases_for_changes.h"

#include <algorithm>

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

size_t add_cases_on_stack(CaseChoice& choice, const StackChoice& stack) {
  CaseChoice added = choice;
  added.stacks = stack.stacks;
  added.file_systems = stack.file_systems;
  for (const RegisteredCase* one : cases_selected_by(choice)) choice.patterns.push_back(one->full_name());
  select_cases_by_cluster_stack(added, "");
  std::erase_if(added.patterns,
                [&](const std::string& name) { return std::ranges::count(choice.patterns, name) > 0; });
  choice.patterns.insert(choice.patterns.end(), added.patterns.begin(), added.patterns.end());
  return added.patterns.size();
}

}  // namespace o2lab
