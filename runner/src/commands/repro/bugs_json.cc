// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/repro/bugs_json.h"

#include "bugs/bug.h"

namespace o2lab {

namespace {

nlohmann::json bug_kernel_json(const BugKernel& kernel, const fs::path& dir) {
  std::vector<std::string> patches;
  for (const fs::path& patch : kernel.patches) patches.push_back(patch.lexically_relative(dir));
  return {{"series_end", kernel.last_series_part},
          {"without", kernel.omitted_fix_numbers},
          {"patches", patches},
          {"linux", kernel.linux_version}};
}

nlohmann::json bug_json(const Bug& bug) {
  const fs::path dir = fs::absolute(bug.toml_file).parent_path();
  return {{"id", bug.id},
          {"dir", dir.native()},
          {"title", bug.title},
          {"source", bug.report_references},
          {"case", bug.case_name},
          {"kernels", bug.reproducing_flavours},
          {"linux", bug.linux_version},
          {"symptom",
           {{"verdict", bug.symptom.finding_regex},
            {"console", bug.symptom.console_regex},
            {"fsck", bug.symptom.fsck_codes}}},
          {"bad", bug_kernel_json(bug.bad_kernel, dir)},
          {"good", bug.has_good_kernel ? bug_kernel_json(bug.good_kernel, dir) : nlohmann::json()},
          {"expect", {{"rate", bug.reproduction_rate}, {"one_run_s", to_seconds(bug.trial_duration)}}},
          {"affects",
           {{"unfixed", bug.is_unfixed},
            {"fixed_by", bug.fix_number},
            {"since", bug.condition.since},
            {"before", bug.condition.before},
            {"config", bug.condition.config},
            {"package", bug.package.name.empty() ? "" : bug.package.name + " < " + bug.package.before}}},
          {"status", {{"seen_on", bug.seen_on}, {"not_seen_on", bug.not_seen_on}, {"fix", bug.fix_note}}}};
}

}  // namespace

nlohmann::json bugs_as_json(const fs::path& repository, const std::vector<std::string>& ids) {
  nlohmann::json out = nlohmann::json::array();
  for (const std::string& id : ids.empty() ? bug_ids(repository) : ids)
    out.push_back(bug_json(load_bug(repository, id, BugReferences::unchecked)));
  return out;
}

}  // namespace o2lab
