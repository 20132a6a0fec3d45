// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/investigation/investigations.h"

#include <algorithm>

#include "base/error.h"
#include "base/files/installed.h"
#include "base/shell_words.h"
#include "base/text/option_words.h"
#include "base/text/parse_json.h"
#include "base/text/strings.h"
#include "commands/nightly/investigation/investigation_trials.h"
#include "commands/nightly/investigation/retry_history.h"
#include "commands/nightly/schedule/night_accelerators.h"
#include "commands/nightly/schedule/night_builds.h"
#include "commands/nightly/schedule/night_cases.h"
#include "commands/nightly/table/night_matrix.h"
#include "commands/nightly/table/row_additions.h"
#include "commands/nightly/tested_tree.h"
#include "kernel/source_commit.h"
#include "report/formats/json.h"
#include "stats/moved_finding.h"

namespace o2lab {

namespace {

using ArgumentsForRow = std::function<std::vector<std::string>(const Configuration&)>;

/// Returns a command that uses tonight's source even after its tree has moved on, or Debian has a newer
/// package.
std::string command_for_source(const Night& night, Configuration row, const std::string& commit,
                               const ArgumentsForRow& arguments_for) {
  std::string out;
  const std::string package = text_in_source_record(night, row, "package_version");
  if (!commit.empty() && !commit.ends_with(kDirtySuffix)) {
    const std::string copy = fmt::format("linux-{:.12}", commit);
    out = fmt::format("git -C {} archive --prefix={}/ {:.12} | tar x && ",
                      shell_line({contains(row.kernel(), "/") ? row.kernel() : row.source()}), copy, commit);
    row = row_for_tree(row, "./" + copy);
  } else if (std::string& name = row.variables["KERNEL_SRC"]; name.ends_with("@latest") && !package.empty()) {
    name = name.substr(0, name.rfind('@') + 1) + package;
  }
  std::vector<std::string> arguments = arguments_for(row);
  if (const auto option = std::ranges::find(arguments, "--kernel"); arguments.end() - option > 1)
    option[1] = kernel_name_for_users(option[1]);
  for (const auto& [name, value] : night.command(row, {}, {}).env)
    if (row.variables.contains(name) && !value.empty())
      out += fmt::format("{}={} ", name, shell_line({value}));
  return out + invoked_program_name() + " " + shell_line(arguments);
}

bool have_added_fixes_changed(const Night& night, const Configuration& row) {
  if (!is_further_row_with_fixes(row) || !night.base().empty()) return false;
  const std::string before =
      NightMatrix(night.options.dir).previous_source(night, row).value("patches_hash", "");
  return !before.empty() && before != text_in_source_record(night, row, "patches_hash");
}

}  // namespace

Investigation investigation_of(const Night& night, const Configuration& row,
                               const NightComparison& comparison, const NightlyCase& failed,
                               const FindingStanding& standing) {
  Investigation out;
  out.night = night.name();
  out.row = row_without_fixes(row, text_in_source_record(night, row, "left_out_fixes"));
  if (!failed.linked_result.shape.empty())
    replace_option(out.row.options, "--shape", failed.linked_result.shape);
  // A new seed explains a finding of the fuzzer as well as a new fix does.
  out.may_be_caused_by_fixes = have_added_fixes_changed(night, row) && !failed.key.name.starts_with("Fuzz.");
  out.item = failed.key.name;
  out.flavour = failed.key.flavour;
  out.seed = standing.seed;
  out.accel_and_clock = standing.accel_and_clock;
  out.finding = standing.finding;
  out.bug = standing.bug;
  std::map<std::string, std::string> options{
      {"--seed", std::to_string(out.seed)}, {"--jobs", ""}, {"--selection", ""}};
  if (standing.is_excused && !stands_for_retries(standing.finding)) options["--known-bugs"] = "strict";
  out.search.bad = comparison.kernels.at(failed.linked_result.run_id);
  out.command = command_for_source(night, out.row, out.search.bad.commit, [&](const Configuration& pinned) {
    return concatenated(
        {{"run"}, run_arguments_for(night, pinned, {out.item}, options, out.accel_and_clock)});
  });
  if (const auto run = std::ranges::find(comparison.runs, failed.linked_result.run_id, &StoredRun::id);
      run != comparison.runs.end())
    out.case_dir = fs::path(run->dir) / failed.linked_result.case_dir;
  out.search.trials[kBadEnd] = kTrialBad;
  out.saved_kernels[kBadEnd] = fs::path(night.name()) / row.name / "kernels";
  const auto good_run = std::ranges::find(comparison.runs, standing.last_good_run_id, &StoredRun::id);
  if (good_run == comparison.runs.end()) {
    out.ended_in = out.night;
    out.remark = "no earlier kernel is known to be good";
    return out;
  }
  out.search.good = comparison.kernels.at(good_run->id);
  out.search.good.flavour = good_run->flavour;
  out.search.usual_rate = standing.usual_rate.fraction();
  // A run is in NIGHT/CONFIGURATION/SHARD/RUN.
  const fs::path good_night = fs::path(good_run->dir).parent_path().parent_path().parent_path().filename();
  out.saved_kernels[kGoodEnd] = night.base().empty() ? good_night / row.name / "kernels"
                                                     : fs::path(night.name()) / row.name / "base-kernels";
  for (const StoredCase& earlier : comparison.earlier)
    if (earlier.run_id == good_run->id && key_of(earlier) == failed.key)
      for (const StoredFinding& finding : earlier.findings) {
        const auto now = std::ranges::find_if(failed.findings, [&](const FindingStanding& one) {
          return is_same_finding(finding, one.finding);
        });
        out.older_findings.push_back(now == failed.findings.end() ? finding.id : now->finding.id);
      }
  return out;
}

Investigations::Investigations(Night& night)
    : night_(night), file_((night.base().empty() ? night.options.dir : night.dir) / "investigations.json") {
  try {
    if (fs::exists(file_)) parse_json(read_file(file_)).at("investigations").get_to(all_);
  } catch (const nlohmann::json::exception& error) {
    fmt::print(stderr, "o2lab: warning: {}: the earlier bisections are lost: {}\n", file_.native(),
               error.what());
  }
  // An old result stays for some time, so that the report can name the culprit of a continuing failure.
  const auto days_ago = [](int days) { return compact_utc_time(Clock::now() - std::chrono::days(days)); };
  std::erase_if(all_, [&](const Investigation& one) {
    return one.night != night.name() && std::max(one.night, one.reruns.seen_in) < days_ago(60);
  });
  for (Investigation& one : all_)
    if (one.ended_in.empty() && one.night < days_ago(14)) {
      one.ended_in = night.name();
      one.remark = "two weeks of nights have not finished the search: " +
                   (one.remark.empty() ? "raise --budget" : one.remark);
    }
}

void Investigations::save() const {
  write_file(file_, pretty_json({{"schema", 1}, {"investigations", all_}}));
}

void Investigations::add_compile_error(const Configuration& row) {
  const std::vector<std::string> error = lines_of_file(night_.dir_of(row) / "compile-error");
  const std::string good =
      night_.base().empty() ? NightMatrix(night_.options.dir).previous_source(night_, row).value("commit", "")
                            : night_.base();
  if (error.size() < 2 || good.empty() || good == error[1] ||
      std::ranges::any_of(all_, [&](const Investigation& one) {
        return one.item.empty() && (one.search.good.commit == good || one.search.bad.commit == error[1] ||
                                    one.night == night_.name());
      }))
    return;
  Investigation& one = all_.emplace_back();
  one.night = night_.name();
  one.row = row;
  one.finding.summary = error[0];
  one.command = command_for_source(night_, row, error[1], [](const Configuration& pinned) {
    return std::vector<std::string>{"build", kernel_name_for_users(pinned.kernel())};
  });
  one.search.is_for_build = true;
  one.search.good.commit = good;
  one.search.bad.commit = error[1];
  one.search.trials[kBadEnd] = kTrialBad;
}

void Investigations::add_new_failures(const Configuration& row, const NightComparison& comparison) {
  add_compile_error(row);
  std::vector<const NightlyCase*> failures;
  if (row.kind == kCasesKind) failures = comparison.report.cases_with_status(CaseStatus::new_failure);
  std::erase_if(failures, [](const NightlyCase* one) { return one->findings.front().needs_comparison; });
  const auto is_of_tonight = [&](const Investigation& one) {
    return one.night == night_.name() && one.row.name == row.name && !one.item.empty();
  };
  // A rerun may have shown since that the case is flaky.
  std::erase_if(all_, [&](const Investigation& one) {
    return is_of_tonight(one) && !one.reruns.is_needed &&
           std::ranges::none_of(failures,
                                [&](const NightlyCase* failed) { return failed->key.name == one.item; });
  });
  std::ranges::stable_sort(failures, {}, [](const NightlyCase* one) {
    const StoredFinding& finding = one->findings.front().finding;
    return std::tuple(!finding.of_data, !may_be_lost_data(finding), one->linked_result.duration);
  });
  for (const NightlyCase* failed : failures)
    if (std::ranges::none_of(all_, [&](const Investigation& one) {
          return is_of_tonight(one) && one.item == failed->key.name;
        }))
      all_.push_back(investigation_of(night_, row, comparison, *failed, failed->findings.front()));
  if (row.kind == kCasesKind) add_rerun_comparisons(row, comparison);
  save();
}

void Investigations::investigate(Investigation& one) {
  // The search stays open, because the next night may have a better host.
  if (const std::string obstacle = obstacle_to_rerun(night_, one.row, one.accel_and_clock); !obstacle.empty())
    fail(ErrorKind::environment, "{}", obstacle);
  InvestigationTrials trials(night_, one);
  std::vector<std::string> suspects;
  for (const Investigation& other : all_)
    for (const auto& [kernel, results] : other.search.trials) suspects.push_back(kernel);
  one.remark.clear();
  while (night_.children.has_time() && one.ended_in.empty()) {
    night_.require_free_space();
    // One failure on the base does not show that the change is as good.
    if ((!night_.base().empty() || one.may_be_caused_by_fixes) && !one.item.empty() &&
        one.search.count(kGoodEnd, kTrialBad) > 0)
      one.reruns.is_needed = true;
    if (one.reruns.is_needed && one.reruns.verdict == RerunVerdict::open) {
      continue_rerun_comparison(one, trials);
      continue;
    }
    const SearchStep step = next_search_step(one.search, trials.tree(), suspects);
    if (step.kernel.empty()) {
      one.culprit = step.culprit;
      one.remark = step.remark;
      if (!one.culprit.empty() && one.remark.empty() && !one.older_findings.empty() && !one.reruns.is_needed)
        one.remark = "the case has failed in another way before, which may have hidden this finding";
      one.is_on_good_kernel = step.is_on_good_kernel;
      if (!step.needs_patch_bisection || trials.bisect_patches()) one.ended_in = night_.name();
    } else {
      const int count =
          trials_expected_on(step.kernel, one.search, trials.tree(), suspects, night_.children.lab_count());
      for (const char result : trials.run(step.kernel, count)) one.search.trials[step.kernel] += result;
    }
    save();
  }
}

void Investigations::run(const std::string& configuration) {
  int left = 3;
  for (Investigation& one : all_) {
    if (!one.ended_in.empty() || !night_.children.has_time()) continue;
    if (!configuration.empty() &&
        (one.row.name != configuration || one.night != night_.name() || left-- <= 0))
      continue;
    try {
      investigate(one);
    } catch (const Error& error) {
      if (night_.children.has_time()) one.remark = error.what();
      save();
    }
  }
}

}  // namespace o2lab
