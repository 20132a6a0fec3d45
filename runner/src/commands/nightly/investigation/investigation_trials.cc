// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/investigation/investigation_trials.h"

#include <algorithm>
#include <random>

#include "base/error.h"
#include "base/files/paths.h"
#include "base/text/option_words.h"
#include "base/text/strings.h"
#include "commands/nightly/investigation/retry_history.h"
#include "commands/nightly/schedule/night_builds.h"
#include "commands/nightly/schedule/night_cases.h"
#include "commands/nightly/table/night_items.h"
#include "commands/nightly/table/row_additions.h"
#include "kernel/kernel_ref.h"
#include "kernel/source_commit.h"
#include "stats/moved_finding.h"

namespace o2lab {

namespace {

constexpr uint64_t kBytesOfFirstBuild = 3ULL << 30;

/// Removes what differs between commits and trees: the kernel, the file, numbers, and the log.
std::string compile_error_id(std::string text) {
  text = text.substr(0, text.rfind(" (log "));
  text.erase(0, text.find(contains(text, "error: ") ? "error: " : ": "));
  std::erase_if(text, [](char c) { return c >= '0' && c <= '9'; });
  return text;
}

/// Returns the name of the good kernel if tonight's differs. The row would run tonight's kernel in its place.
std::string earlier_kernel_name(const Investigation& one, const std::string& end) {
  return end == kGoodEnd && one.search.good.flavour != one.search.bad.flavour ? one.search.good.flavour : "";
}

}  // namespace

InvestigationTrials::InvestigationTrials(Night& night, Investigation& investigation)
    : night_(night),
      investigation_(investigation),
      tree_(night, investigation.row),
      dir_(night.dir_of(investigation.row) / "bisect" /
           (investigation.item.empty() ? "build" : fs::path(case_dir_name(investigation.item)).filename())) {
  fs::create_directories(dir_);
}

InvestigationTrials::~InvestigationTrials() {
  if (!has_moved_tree_ || !tree_.is_fetched()) return;
  const std::optional<HostClock::time_point> deadline = std::exchange(night_.children.deadline, std::nullopt);
  try {
    hold_tree_at_commit_of_night(night_, investigation_.row);
  } catch (const std::exception&) {
    // Each build checks its commit out again.
  }
  night_.children.deadline = deadline;
}

ChildResult InvestigationTrials::build(const std::string& kernel, const fs::path& root) {
  const Investigation& one = investigation_;
  if (rows_.contains(kernel)) return {};
  const TaskLock lock = night_.children.lock(NightResource::builds);
  const std::string name = earlier_kernel_name(one, kernel);
  const std::string& commit = kernel == kGoodEnd  ? one.search.good.commit
                              : kernel == kBadEnd ? one.search.bad.commit
                                                  : kernel;
  const auto can_build = [&] {
    return !commit.empty() && !commit.ends_with(kDirtySuffix) && !tree_.resolve(commit).empty();
  };
  // The kernel of an earlier night may have other fixes, or other texts of them.
  const bool needs_tonights_fixes =
      kernel == kGoodEnd && night_.base().empty() && is_further_row_with_fixes(one.row) && can_build();
  if (!needs_tonights_fixes && one.saved_kernels.contains(kernel) &&
      restore_saved_kernels(night_, one.row, night_.options.dir / one.saved_kernels.at(kernel), root) &&
      (name.empty() || fs::exists(KernelRef(name).dir(root)))) {
    rows_[kernel] = one.row;
    if (!name.empty()) rows_[kernel].builds.at(0) = name;
    return {};
  }
  if (!can_build()) return {2, "the kernel is no longer in the cache"};
  has_moved_tree_ = true;
  tree_.check_out(commit);
  Configuration row = row_for_tree(one.row, tree_.dir());
  const std::string first = row.kernel();
  std::erase_if(row.builds, [&](const std::string& word) {
    return word != first &&
           (one.item.empty() ? !KernelRef(word).is_flavour() : word != KernelRef(one.flavour).base().name());
  });
  std::vector<std::string> cases;
  if (!one.item.empty()) cases.push_back(one.item);
  ChildResult result = build_in_root(night_, row, root, cases, dir_ / "build.log");
  if (result.code == 0) rows_[kernel] = row;
  return result;
}

char InvestigationTrials::judge(const CaseResult& result) const {
  const Investigation& one = investigation_;
  if (stands_for_retries(one.finding) && !result.retry_reasons.empty()) return kTrialBad;
  if (!result.has_verdict()) return kTrialInconclusive;
  const std::vector<StoredFinding> findings = findings_to_store(result);
  // A known bug counts although the run excuses it, because the commit that has lost its fix is wanted.
  if (shows_known_bug(result.known_bugs, one.bug) ||
      std::ranges::any_of(findings,
                          [&](const StoredFinding& found) { return is_same_finding(one.finding, found); }))
    return kTrialBad;
  // The findings of an expected failure may vary, and an unexpected pass is a pass.
  const bool has_only_older = (one.reruns.is_needed && !result.expected.empty()) ||
                              std::ranges::all_of(findings, [&](const StoredFinding& finding) {
                                return std::ranges::count(one.older_findings, finding.id) > 0;
                              });
  const bool was_discarded =
      std::ranges::count(findings_of_discarded_attempts(result), one.finding.id, id_of) > 0;
  return has_only_older && !was_discarded ? kTrialGood : kTrialInconclusive;
}

char InvestigationTrials::judge_run(const RunResult& run, const fs::path& root) const {
  char result = kTrialInconclusive;
  for (const CaseResult& found : run.cases)
    if (found.full_name() == investigation_.item) result = judge(found);
  fmt::print("== {}: {}: {}\n", root.filename().native(), investigation_.item,
             result == kTrialBad    ? "has the finding"
             : result == kTrialGood ? "does not have the finding"
                                    : "inconclusive");
  return result;
}

ChildCommand InvestigationTrials::trial_command(const std::string& kernel, const fs::path& root,
                                                const fs::path& results) const {
  const Investigation& one = investigation_;
  // The seed may be what makes a case fail. A flaky case gets new seeds, because its rate is compared.
  const std::map<std::string, std::string> options{
      {"--seed", std::to_string(one.search.usual_rate > 0 ? std::random_device()() : one.seed)},
      {"--jobs", "1"},
      {"--repeat", ""},
      {"--bundles", "0"},
      {"--shrink", "0"},
      {"--results", results}};
  const Configuration& row = rows_.at(kernel);
  ChildCommand command = night_.o2lab(
      row, root,
      concatenated({{"run"}, run_arguments_for(night_, row, {one.item}, options, one.accel_and_clock)}));
  command.log = dir_ / "trials.log";
  command.labs = LabUse::one;
  return command;
}

std::string InvestigationTrials::run(const std::string& kernel, int count) {
  const Investigation& one = investigation_;
  const std::string label = kernel.substr(0, 12);
  const fs::path root = night_.root_of(one.row, label);
  const ChildResult built = build(kernel, root);
  if (!night_.children.has_time()) return "";
  if (built.code != 0) {
    fmt::print("== {}: {}\n", root.filename().native(), built.error);
    if (!built.is_compile_error && free_bytes(cache_dir()) < kBytesOfFirstBuild)
      fail(ErrorKind::environment, "{}", built.error);
    return {one.search.is_for_build && compile_error_id(built.error) == compile_error_id(one.finding.summary)
                ? kTrialBad
                : kTrialUnbuildable};
  }
  if (one.search.is_for_build) return {kTrialGood};

  std::string out;
  std::optional<std::string> error;
  int started = 0;
  night_.children.run_jobs([&]() -> std::optional<ChildJob> {
    if (started == count || error) return std::nullopt;
    const fs::path results = dir_ / (++started == 1 ? label : fmt::format("{}.{}", label, started));
    const auto on_end = [&, results, earlier_runs = runs_in(results).size()](const ChildResult& ended) {
      if (!ended.is_result() && !night_.children.has_time()) return;
      if (const std::vector<NightRun> runs = runs_in(results); runs.size() > earlier_runs)
        out += judge_run(runs.back().run, root);
      else
        error = ended.error;
    };
    return ChildJob{trial_command(kernel, root, results), on_end};
  });
  if (error && out.empty()) fail(ErrorKind::environment, "cannot run the case again: {}", *error);
  return out;
}

bool InvestigationTrials::bisect_patches() {
  Investigation& one = investigation_;
  const fs::path root = night_.root_of(one.row, "patches"), results = dir_ / "patches";
  link_root_to_checkout(root);
  std::vector<std::string> arguments{"bisect",         one.item, "--kernel",
                                     one.row.kernel(), "--seed", std::to_string(one.seed)};
  const std::vector<std::string> of_run =
      run_arguments_for(night_, one.row, {one.item}, {}, one.accel_and_clock);
  for (const char* name : {"--topology", "--accel", "--clock"})
    replace_option(arguments, name, option_value(of_run, name).value_or(""));
  if (!one.patch_bisection.empty() && fs::exists(one.patch_bisection + "/bisect.json"))
    arguments = {"bisect", "--resume", one.patch_bisection};
  ChildCommand command = night_.o2lab(one.row, root, concatenated({arguments, {"--results", results}}));
  command.labs = LabUse::one;
  const auto tree = hold_tree_at_commit_of_night(night_, one.row);
  const ChildResult ended = night_.children.run(command);
  if (fs::exists(results / "latest")) one.patch_bisection = fs::canonical(results / "latest");
  if (ended.code != 0 && !night_.children.has_time()) return false;
  const std::vector<NightRun> runs = runs_in(results);
  one.remark +=
      "; o2lab bisect: " +
      (runs.empty() || runs.back().run.answers.empty() ? ended.error : runs.back().run.answers.front());
  return true;
}

}  // namespace o2lab
