// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/cases/cases_for_changes.h"

#include <algorithm>
#include <array>
#include <map>

#include "base/files/paths.h"
#include "base/text/strings.h"
#include "cli/cases/fix_reproducers.h"
#include "kernel/changed_files.h"
#include "sweep/scenarios.h"

namespace o2lab {

namespace {

bool changes_code_of_o2cb_cases(const std::vector<std::string>& paths) {
  return std::ranges::any_of(paths, [](const std::string& path) {
    return is_cluster_code(path) && !is_only_covered_by_dlm_stack(path);
  });
}

/// Registers and returns each variant that exists. The empty suffix stands for the case itself.
std::vector<std::string> register_existing_variants(const std::vector<std::string>& cases,
                                                    const std::vector<std::string>& suffixes) {
  std::vector<std::string> out;
  for (const std::string& suffix : suffixes)
    for (const std::string& name : cases) {
      if (const std::optional<RegisteredCase> variant = find_case_variant(name + suffix))
        register_case_if_new(*variant);
      if (find_case(name + suffix) != nullptr) out.push_back(name + suffix);
    }
  return out;
}

}  // namespace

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

bool is_locking_code(const std::string& path) {
  constexpr std::array kPrefixes{"fs/dlm/",           "fs/ocfs2/dlm/",   "fs/ocfs2/cluster/",
                                 "fs/ocfs2/dlmglue.", "fs/ocfs2/locks.", "fs/ocfs2/stack_",
                                 "fs/gfs2/glock.",    "fs/gfs2/glops.",  "fs/gfs2/lock_dlm."};
  return std::ranges::any_of(kPrefixes, [&](const char* prefix) { return path.starts_with(prefix); });
}

std::vector<std::string> race_variants_for_changed_files(const std::vector<std::string>& paths) {
  static const std::map<std::string, std::vector<std::string>> prefixes_by_variant{
      {"/dlm", {"fs/dlm/", "fs/ocfs2/dlmglue.", "fs/ocfs2/locks.", "fs/ocfs2/stack_user."}},
      {"/dlm_gfs2", {"fs/dlm/", "fs/gfs2/"}}};
  const auto is_changed = [&](const std::string& prefix) {
    return std::ranges::any_of(paths, [&](const std::string& path) { return path.starts_with(prefix); });
  };
  std::vector<std::string> out;
  if (changes_code_of_o2cb_cases(paths)) out.emplace_back();
  for (const auto& [variant, prefixes] : prefixes_by_variant)
    if (std::ranges::any_of(prefixes, is_changed)) out.push_back(variant);
  return out;
}

std::vector<std::string> regression_cases_for_changed_files(const std::vector<std::string>& paths) {
  if (std::ranges::none_of(paths, is_cluster_code)) return {};
  std::vector<FixReproducer> reproducers = reproducers_of_fixes(repository_root());
  // One reproducer is not worth the image of another stack.
  if (cluster_stack_for_changed_files(paths).stacks.empty())
    std::erase_if(reproducers, [](const FixReproducer& one) {
      return effective_stack(find_case(one.case_name)->spec) != "o2cb";
    });
  std::vector<std::string> out = choose_cheap_reproducers(reproducers, paths), races;
  for (const RegisteredCase& one : all_cases())
    if (one.spec.suite == kRacesSuite && !contains(one.spec.name, "/")) races.push_back(one.full_name());
  for (const std::string& name : register_existing_variants(races, race_variants_for_changed_files(paths)))
    out.push_back(name);
  return out;
}

std::vector<std::string> scenarios_for_changed_files(const std::vector<std::string>& paths) {
  const std::vector<std::string> on_dlm = cluster_stack_for_changed_files(paths).file_systems;
  // Only heartbeat and membership differ in user mode, and the busy scenarios have all their events.
  const bool changes_user_mode = std::ranges::any_of(
      paths, [](const std::string& path) { return path.starts_with("fs/ocfs2/cluster/"); });
  std::vector<std::string> out;
  for (const RegisteredCase& one : all_cases()) {
    if (one.spec.suite != kScenarioSuite || contains(one.spec.name, "/")) continue;
    const std::string stack = effective_stack(one.spec);
    if (stack == "o2cb"        ? changes_code_of_o2cb_cases(paths)
        : stack == "o2cb-user" ? changes_user_mode && one.spec.name.starts_with(kBusyScenarioPrefix)
                               : std::ranges::count(on_dlm, one.spec.file_system) > 0)
      out.push_back(one.full_name());
  }
  return out;
}

std::vector<std::string> selection_on_stack(CaseChoice choice, const StackChoice& stack) {
  choice.patterns.clear();
  choice.stacks = stack.stacks;
  choice.file_systems = stack.file_systems;
  select_cases_by_cluster_stack(choice, "");
  return choice.patterns;
}

size_t add_cases_to_choice(CaseChoice& choice, const std::vector<std::string>& names) {
  if (names.empty()) return 0;
  if (choice.patterns.empty())
    for (const RegisteredCase* one : cases_selected_by(choice))
      // The caller has registered the variants among `names`.
      if (!contains(one->spec.name, "/")) choice.patterns.push_back(one->full_name());
  const size_t before = choice.patterns.size();
  for (const std::string& name : names)
    if (std::ranges::count(choice.patterns, name) == 0) choice.patterns.push_back(name);
  return choice.patterns.size() - before;
}

}  // namespace o2lab
