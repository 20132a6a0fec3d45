// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/night_accelerators.h"

#include <algorithm>

#include "base/strings.h"
#include "commands/nightly/night_cases.h"
#include "commands/nightly/night_items.h"
#include "stats/stored_case.h"
#include "vm/accel.h"
#include "vm/kvm_approval.h"

namespace o2lab {

namespace {

constexpr const char* kAcceleratorLogName = "accelerators.log";
constexpr const char* kTcgRerunsDirName = "tcg";

bool leaves_accelerator_to_the_lab(const Night& night, const Configuration& row) {
  return std::ranges::none_of(
      concatenated({row.options, night.options.run_arguments}), [](const std::string& word) {
        return word.starts_with("--accel") || word.starts_with("--clock") || word.starts_with("--connect");
      });
}

/// The comparison would take most of a night that tests one change or a few cases, or has little time.
bool is_full_night(const Night& night) {
  return night.base().empty() && night.options.patterns.empty() && !night.options.sample &&
         (!night.children.deadline || *night.children.deadline - HostClock::now() > 1h);
}

std::map<std::string, CaseResult> tcg_reruns_in(const fs::path& shard_dir) {
  std::map<std::string, CaseResult> out;
  for (const NightRun& rerun : runs_in(shard_dir / kTcgRerunsDirName))
    for (const CaseResult& one : rerun.run.cases)
      if (one.has_verdict() && !out[one.full_name()].failed()) out[one.full_name()] = one;
  return out;
}

}  // namespace

void compare_accelerators_if_untested(Night& night, const Configuration& row) {
  if (!row.is_main || row.is_planned || !is_full_night(night) || !leaves_accelerator_to_the_lab(night, row))
    return;
  const fs::path dir = night.shard_dir_of(row), log = dir / kAcceleratorLogName;
  // A night that continues keeps its accelerator.
  if (fs::exists(log) || kvm_approval_of_this_host().state != KvmApproval::State::untested ||
      !runs_in(dir).empty() || !probe_kvm().usable)
    return;
  fmt::print("== comparing KVM and TCG on this host: {}\n", log.native());
  ChildCommand command = night.o2lab(
      row, night.root_of(row),
      {"doctor", "--compare", "--kernel", row.kernel(), "--jobs", night.options.jobs, "--results", dir});
  command.log = log;
  // A bisection beside the comparison would distort its times. The cases keep two thirds of the night.
  const TaskLock lock = night.children.lock(NightResource::investigations);
  const ShortenedDeadline deadline(night.children, 3);
  night.children.run(command);
  fmt::print("== {}\n", last_line(read_file_or_empty(log)));
}

std::vector<std::string> accelerator_remarks(const Night& night, const Configuration& row) {
  std::vector<std::string> out;
  for (const fs::path& dir : entries_matching(night.dir_of(row), "shard-*"))
    if (const fs::path log = dir / kAcceleratorLogName; fs::exists(log))
      out.push_back(fmt::format("{} (see {})", last_line(read_file_or_empty(log)),
                                log.lexically_relative(night.options.dir).native()));
  return out;
}

void rerun_kvm_failures_under_tcg(Night& night, const Configuration& row) {
  // A broken kernel fails most cases, and emulating them all would take the rest of the night.
  constexpr size_t kMaxCases = 20;
  if (row.is_planned) return;
  const fs::path dir = night.shard_dir_of(row);
  std::map<std::string, CaseResult> chosen = tcg_reruns_in(dir);
  std::map<uint64_t, std::vector<std::string>> cases_by_seed;
  for (const NightRun& earlier : runs_in(dir))
    for (const CaseResult& one : earlier.run.cases)
      if (one.failed() && one.has_verdict() && one.facts.contains(kUsedKvmMetric) &&
          chosen.size() < kMaxCases && chosen.emplace(one.full_name(), one).second)
        cases_by_seed[one.seed].push_back(one.full_name());
  for (const auto& [seed, cases] : cases_by_seed) {
    fmt::print("== {}: running the failed cases under TCG\n", row.name);
    const std::vector<std::string> arguments = run_arguments_for(night, row, cases,
                                                                 {{"--accel", "tcg"},
                                                                  {"--seed", std::to_string(seed)},
                                                                  {"--bundles", "0"},
                                                                  {"--shrink", "0"},
                                                                  {"--results", dir / kTcgRerunsDirName}});
    night.children.run(night.o2lab_with_budget(row, night.root_of(row), concatenated({{"run"}, arguments})));
  }
}

std::string tcg_rerun_suffix(const Night& night, const Configuration& row, const std::string& case_name,
                             const FindingId& finding) {
  for (const fs::path& dir : entries_matching(night.dir_of(row), "shard-*")) {
    const std::map<std::string, CaseResult> reruns = tcg_reruns_in(dir);
    const auto found = reruns.find(case_name);
    if (found == reruns.end()) continue;
    if (!found->second.counts_as_failure()) return "; under KVM only: a rerun under TCG has passed";
    return std::ranges::count(findings_to_store(found->second), finding, &StoredFinding::id) > 0
               ? "; the case also fails under TCG"
               : "; the case fails differently under TCG";
  }
  return "";
}

}  // namespace o2lab
