// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/cases/fix_reproducers.h"

#include <algorithm>
#include <map>

#include "base/text/strings.h"
#include "bugs/bug.h"
#include "caseapi/case_spec.h"
#include "run/case_times.h"

namespace o2lab {

namespace {

std::map<std::string, std::set<std::string>> files_by_fix_number(const fs::path& repository) {
  constexpr std::string_view kNewFile = "+++ b/";
  std::map<std::string, std::set<std::string>> out;
  std::error_code missing;
  for (const fs::directory_entry& entry :
       fs::recursive_directory_iterator((repository / kFixSeriesFile).parent_path(), missing)) {
    if (entry.path().extension() != ".patch") continue;
    const std::string name = entry.path().filename();
    for (const std::string& line : split_lines(read_file_or_empty(entry.path())))
      if (line.starts_with(kNewFile))
        out[name.substr(0, name.find('-'))].insert(
            line.substr(kNewFile.size(), line.find('\t') - kNewFile.size()));
  }
  return out;
}

bool runs_on_any_kernel(const CaseSpec& spec) {
  return !spec.repro_only && spec.flavour.empty() && spec.kernels.empty() &&
         spec.requirements.config.empty() && spec.requirements.packages.empty() &&
         spec.heartbeat_mode == HeartbeatMode::disk;
}

}  // namespace

std::vector<FixReproducer> reproducers_of_fixes(const fs::path& repository) {
  const CaseTimesByName times = read_case_times(repository);
  const auto files = files_by_fix_number(repository);
  std::vector<FixReproducer> out;
  for (const Bug& bug : load_valid_bugs(repository)) {
    const RegisteredCase* one = find_case(bug.case_name);
    if (one != nullptr && one->spec.reproduces_bug() && runs_on_any_kernel(one->spec) &&
        bug.reproduction_rate == 1 && bug.condition.config.empty() && bug.bad_kernel.patches.empty() &&
        files.contains(bug.fix_number) && times.contains(bug.case_name))
      out.push_back({bug.case_name, files.at(bug.fix_number), times.at(bug.case_name).cpu_seconds});
  }
  return out;
}

std::vector<std::string> choose_cheap_reproducers(std::vector<FixReproducer> reproducers,
                                                  const std::vector<std::string>& paths) {
  constexpr double kMaxSecondsOfCase = 15, kMaxSecondsOfAll = 90;
  const std::set<fs::path> files(paths.begin(), paths.end());
  std::set<fs::path> directories;
  for (const fs::path& file : files) directories.insert(file.parent_path());
  std::ranges::stable_sort(reproducers, {}, [&](const FixReproducer& one) {
    return std::pair(
        std::ranges::none_of(one.fixed_files, [&](const fs::path& file) { return files.contains(file); }),
        one.cpu_seconds);
  });
  std::vector<std::string> out;
  double seconds = 0;
  for (const FixReproducer& one : reproducers) {
    if (one.cpu_seconds > kMaxSecondsOfCase || seconds + one.cpu_seconds > kMaxSecondsOfAll ||
        std::ranges::count(out, one.case_name) > 0 ||
        std::ranges::none_of(one.fixed_files,
                             [&](const fs::path& file) { return directories.contains(file.parent_path()); }))
      continue;
    seconds += one.cpu_seconds;
    out.push_back(one.case_name);
  }
  return out;
}

}  // namespace o2lab
