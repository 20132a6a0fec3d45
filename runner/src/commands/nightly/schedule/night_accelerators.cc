// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/schedule/night_accelerators.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/files/paths.h"
#include "base/files/temporary_dir.h"
#include "base/text/option_words.h"
#include "base/text/strings.h"
#include "commands/nightly/schedule/night_builds.h"
#include "commands/nightly/schedule/night_cases.h"
#include "commands/nightly/table/night_items.h"
#include "stats/stored_case.h"
#include "vm/accel.h"
#include "vm/kvm_approval.h"

namespace o2lab {

namespace {

constexpr const char* kAcceleratorLogName = "accelerators.log";
constexpr const char* kUnapprovedHostFileName = "unapproved-host";
constexpr const char* kTcgRerunsDirName = "tcg";

std::optional<std::string> option_of_row(const Night& night, const Configuration& row, const char* name) {
  return option_value(concatenated({row.options, night.options.run_arguments}), name);
}

/// The probe takes a second on a host whose KVM is too slow.
bool had_usable_kvm_at_start() {
  static const bool is_usable = probe_kvm().usable;
  return is_usable;
}

/// The main configuration speaks for the whole night.
bool depends_on_approval(const Night& night, const Configuration& row) {
  return row.is_main && !row.is_planned && option_of_row(night, row, "--accel").value_or("auto") == "auto" &&
         !option_of_row(night, row, "--clock") && !option_of_row(night, row, "--connect");
}

/// Returns the files of this name that the build and the shards have written.
std::vector<fs::path> files_of_all_hosts(const Night& night, const Configuration& row, const char* name) {
  std::vector<fs::path> out{night.dir_of(row) / name};
  for (const fs::path& dir : entries_matching(night.dir_of(row), "shard-*")) out.push_back(dir / name);
  std::erase_if(out, [](const fs::path& file) { return !fs::exists(file); });
  return out;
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

void compare_accelerators_if_needed(Night& night, const Configuration& row, const fs::path& dir) {
  if (!is_full_night(night) || !depends_on_approval(night, row)) return;
  const fs::path log = dir / kAcceleratorLogName;
  // A night that continues keeps its accelerator.
  if (fs::exists(log) || !kvm_approval_of_this_host().needs_comparison || !runs_in(dir).empty() ||
      !had_usable_kvm_at_start())
    return;
  fmt::print("== comparing KVM and TCG on this host: {}\n", log.native());
  // The kernel of the comparison must not join the builds of the row, which CI passes from job to job.
  const TemporaryDir root(cache_dir() / "nightly");
  link_root_to_checkout(root.path());
  ChildCommand command =
      night.o2lab(row, root.path(), {"doctor", "--compare", "--jobs", night.options.jobs, "--results", dir});
  command.log = log;
  // A bisection beside the comparison would distort its times. The cases keep two thirds of the night.
  const TaskLock lock = night.children.lock(NightResource::investigations);
  const ShortenedDeadline deadline(night.children, 3);
  // A build has no budget, but its CI job has a time limit.
  if (night.options.action == "build") night.children.deadline = HostClock::now() + 1h;
  night.children.run(command);
  fmt::print("== {}\n", last_line(read_file_or_empty(log)));
}

void record_unapproved_host(const Night& night, const Configuration& row) {
  if (!depends_on_approval(night, row)) return;
  if (const KvmApproval approval = kvm_approval_of_this_host();
      approval.state != KvmApproval::State::approved && had_usable_kvm_at_start())
    write_lines(night.shard_dir_of(row) / kUnapprovedHostFileName, {approval.text()});
}

std::vector<fs::path> accelerator_logs(const Night& night, const Configuration& row) {
  return files_of_all_hosts(night, row, kAcceleratorLogName);
}

std::vector<std::string> accelerator_remarks(const Night& night, const Configuration& row) {
  std::vector<std::string> out;
  std::set<std::string> conclusions;
  for (const fs::path& log : accelerator_logs(night, row))
    if (const auto [text, is_new] = conclusions.insert(last_line(read_file_or_empty(log))); is_new)
      out.push_back(fmt::format("{} (see {})", *text, log.lexically_relative(night.options.dir).native()));
  for (const fs::path& file : files_of_all_hosts(night, row, kUnapprovedHostFileName))
    if (const auto [text, is_new] = conclusions.insert(first_line(read_file_or_empty(file))); is_new)
      out.push_back(*text);
  return out;
}

std::string obstacle_to_rerun(const Night& night, const Configuration& row, const AccelAndClock& used) {
  const auto obstacle = [&](const std::string& reason) {
    return fmt::format("it cannot be repeated here with{}: {}", used.command_suffix(), reason);
  };
  if (const std::string chosen = option_of_row(night, row, "--accel").value_or("auto");
      !used.accel.empty() && chosen != "auto" && chosen != used.accel)
    return obstacle("the configuration has --accel " + chosen);
  // A remote host reports what it lacks by itself.
  if (used.accel != name_of(Accel::kvm) || option_of_row(night, row, "--connect")) return "";
  if (const KvmProbe kvm = probe_kvm(); !kvm.usable) return obstacle(kvm.reason);
  const KvmApproval approval = kvm_approval_of_this_host();
  const bool is_refused =
      approval.state == KvmApproval::State::refused && !option_of_row(night, row, "--clock");
  return used.clock == "skip" && (is_refused || approval.state == KvmApproval::State::unsupported)
             ? obstacle((is_refused ? "this host is refused: " : "") + approval.reason)
             : "";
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
