// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/schedule/night_cases.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "base/text/option_words.h"
#include "base/text/strings.h"
#include "caseapi/case_shapes.h"
#include "caseapi/case_stacks.h"
#include "cli/old_spellings.h"
#include "commands/nightly/schedule/night_accelerators.h"
#include "commands/nightly/schedule/night_builds.h"
#include "commands/nightly/summary/night_comparison.h"
#include "commands/nightly/table/night_items.h"
#include "commands/nightly/table/night_matrix.h"
#include "report/outcome.h"
#include "reproducer/reproducer_file.h"
#include "run/repeat_commands.h"
#include "script/script_case.h"

namespace o2lab {

namespace {

bool is_option_named(const std::string& word, const std::string& name) {
  return word == name || word.starts_with(name + "=");
}

/// Mirrors default_topology() of `o2lab run`.
bool asks_for_real_time(const std::vector<std::string>& words) {
  if (const std::optional<std::string> clock = option_value(words, "--clock"))
    return *clock == "real" || *clock == "1";
  return option_value(words, "--connect").has_value();
}

/// A search for a culprit also continues in a night that has not planned its row.
std::vector<std::string> known_items_of(const Night& night, const Configuration& row) {
  std::vector<std::string> out = lines_of_file(night.dir_of(row) / "items");
  if (!out.empty()) return out;
  const nlohmann::json cells = NightMatrix(night.options.dir).cells_of(row.name);
  for (const auto& cell : cells.items()) out.push_back(cell.key());
  return out;
}

/// Removes the patterns of the row, which would select more than the named cases.
void remove_case_patterns(std::vector<std::string>& words, const std::vector<std::string>& items) {
  std::erase_if(words, [&](const std::string& word) {
    return is_option_named(word, "--cases") || word.starts_with("--gtest_filter=") ||
           std::ranges::any_of(items, [&](const std::string& item) { return item_matches(word, item); });
  });
}

/// Gives the runs of a shard the history of their configuration, for their times and their HTML reports.
/// Shards get a copy, because several hosts must not write to one SQLite file.
class HistoryForRuns {
 public:
  HistoryForRuns(const Night& night, const Configuration& row)
      : file_(night.shard_dir_of(row) / "history.db"),
        is_copy_(night.options.action == "shard" || !night.base().empty()) {
    const fs::path history = night.history_file_of(row);
    fs::create_directories(history.parent_path());
    fs::remove(file_);
    if (!is_copy_) replace_link(file_, history.lexically_relative(file_.parent_path()));
    if (is_copy_ && fs::exists(history)) fs::copy_file(history, file_);
  }
  HistoryForRuns(const HistoryForRuns&) = delete;
  HistoryForRuns& operator=(const HistoryForRuns&) = delete;
  ~HistoryForRuns() {
    std::error_code ignored;
    if (is_copy_) fs::remove(file_, ignored);
  }

 private:
  fs::path file_;
  bool is_copy_;
};

/// Continues a run if it was cut short, or if all its remaining cases are due. This keeps the results in one
/// report, and lets `o2lab run` give up a case that crashes the host again and again.
ChildResult resume_night_run(Night& night, const Configuration& row, const NightRun& earlier,
                             std::set<std::string>& attempted) {
  if (!may_be_resumable(earlier.dir)) return {};
  std::vector<std::string> left = Journal::read_request(earlier.dir).cases;
  for (const CaseResult& one : earlier.run.cases)
    if (one.verdict != Verdict::error && !is_skipped_by_end_of_run(one, earlier.run))
      std::erase(left, one.full_name());
  const std::vector<std::string> due = due_items(night, row, attempted);
  const auto is_due = [&](const std::string& name) { return std::ranges::count(due, name) > 0; };
  if (!Journal::is_unfinished(earlier.dir) && (left.empty() || !std::ranges::all_of(left, is_due))) return {};
  ChildResult result = night.children.run(resume_command(night, row, earlier.dir));
  if (!row.is_planned && mark_if_not_resumable(earlier.dir, result)) return {};
  attempted.insert(left.begin(), left.end());
  return result;
}

/// The names of cases, by the accelerator, the clock and the shape with which they must run.
using CasesToRerun = std::map<std::pair<AccelAndClock, std::string>, std::vector<std::string>>;

/// Runs cases again, by default with a new seed. Returns false if there are none, or if none can run.
bool run_cases_again(Night& night, const Configuration& row, const fs::path& root, const fs::path& results,
                     const CasesToRerun& groups, const std::string& seed = "") {
  bool has_results = false;
  for (const auto& [conditions, cases] : groups) {
    const auto& [used, shape] = conditions;
    if (!obstacle_to_rerun(night, row, used).empty()) continue;
    link_root_to_checkout(root);
    fmt::print("== {}: running {} cases again\n", root.filename().native(), cases.size());
    std::map<std::string, std::string> options{
        {"--seed", seed}, {"--bundles", "0"}, {"--shrink", "0"}, {"--results", results}};
    if (!shape.empty()) options["--shape"] = shape;
    const std::vector<std::string> arguments = run_arguments_for(night, row, cases, options, used);
    if (night.children.run(night.o2lab_with_budget(row, root, concatenated({{"run"}, arguments})))
            .is_result())
      has_results = true;
  }
  return has_results;
}

/// A case needs the base if it was skipped, or until the base has had each of its findings.
void run_cases_on_base(Night& night, const Configuration& row) {
  constexpr size_t kMaxRuns = 3;
  const fs::path results = night.shard_dir_of(row) / "base";
  for (size_t round = 0; round < kMaxRuns; ++round) {
    const NightComparison comparison = compare_shard_with_base(night, row);
    CasesToRerun cases;
    for (const NightlyCase& one : comparison.report.cases)
      if (const auto finding = std::ranges::find(one.findings, false, &FindingStanding::occurred_before);
          finding != one.findings.end())
        cases[{finding->accel_and_clock, one.linked_result.shape}].push_back(one.key.name);
    for (const StoredCase& one : comparison.tonight)
      if (round == 0 && ((one.verdict == "skip" && !one.was_cut_off) || !one.costs.empty()))
        cases[{one.accel_and_clock, one.shape}].push_back(one.name);
    // Random faults and programs must be the same as with the change.
    const std::string seed =
        round == 0 && !cases.empty() ? std::to_string(runs_in(night.shard_dir_of(row)).at(0).run.seed) : "";
    if (!run_cases_again(night, row, night.root_of(row, "base"), results, cases, seed)) return;
  }
}

}  // namespace

std::vector<std::string> run_arguments_for(const Night& night, const Configuration& row,
                                           const std::vector<std::string>& cases,
                                           const std::map<std::string, std::string>& overrides,
                                           const AccelAndClock& of_finding) {
  std::vector<std::string> words =
      with_current_spellings("run", concatenated({row.options, night.options.run_arguments}));
  // The row of an investigation has the shape of its finding.
  if (option_value(night.options.run_arguments, "--shape") == kRandomShape)
    replace_option(words, "--shape", option_value(row.options, "--shape").value_or(kRandomShape));
  if (!cases.empty() && !row.is_planned) {
    remove_case_patterns(words, concatenated({cases, known_items_of(night, row)}));
    // The path of a script must stay, because it defines the case.
    if (std::ranges::any_of(words, [](const std::string& word) { return is_case_file(word); }))
      words.push_back(fmt::format("--gtest_filter={}", fmt::join(cases, ":")));
  }
  if (!row.is_planned) {
    set_default_option(words, "--kernel", row.kernel());
    set_default_option(words, "--selection", "all");
    // The default depends on the selected cases and on the clock, but a case must get the same timeouts when
    // it runs alone, or with the clock of a finding.
    if (!asks_for_real_time(words)) set_default_option(words, "--topology", kAutoTopology);
  }
  // The night names each case only to schedule it, and a file of accepted failures adds to the known bugs.
  if (!row.is_planned || option_value(words, "--known-failures"))
    set_default_option(words, "--known-bugs", "excuse");
  set_default_option(words, "--jobs", night.options.jobs);
  for (const auto& [name, value] : overrides) replace_option(words, name, value);
  words = with_accel_and_clock(words, of_finding, option_value(words, "--topology").value_or(""));
  return row.is_planned ? words : concatenated({cases, words});
}

bool has_unfinished_run(const Night& night, const Configuration& row) {
  return std::ranges::any_of(entries_matching(night.shard_dir_of(row), "[0-9]*"), [](const fs::path& run) {
    return Journal::is_unfinished(run) && may_be_resumable(run);
  });
}

ChildResult run_due_cases(Night& night, const Configuration& row) {
  compare_accelerators_if_needed(night, row, night.shard_dir_of(row));
  record_unapproved_host(night, row);
  const HistoryForRuns history(night, row);
  const fs::path results = night.shard_dir_of(row);
  std::set<std::string> attempted;
  const std::vector<NightRun> earlier = runs_in(results);
  for (const NightRun& run : earlier)
    if (ChildResult result = resume_night_run(night, row, run, attempted); !result.is_result()) return result;
  // A second run of a leg would repeat all its cases.
  if (row.is_planned && !earlier.empty()) return {};
  for (std::vector<std::string> due; !(due = due_items(night, row, attempted)).empty();) {
    attempted.insert(due.begin(), due.end());
    ChildResult result = night.children.run(night.o2lab_with_budget(
        row, night.root_of(row),
        concatenated({{"run"}, run_arguments_for(night, row, due, {{"--results", results}})})));
    if (!result.is_result()) return result;
  }
  if (fs::exists(night.dir_of(row) / "base-kernels")) run_cases_on_base(night, row);
  rerun_kvm_failures_under_tcg(night, row);
  return {};
}

void rerun_undecided_cases(Night& night, const Configuration& row) {
  constexpr int kMaxRounds = 8;
  for (int round = 0; round < kMaxRounds; ++round) {
    CasesToRerun cases;
    for (const NightlyCase& one : compare_configuration(night, row).report.cases)
      // One rerun settles an unrepeated failure, unless it has no verdict, and then more would not help.
      if (const std::optional<AccelAndClock> used = one.rerun_needed_with();
          used && (round == 0 || std::ranges::any_of(one.findings, &FindingStanding::needs_rerun)))
        cases[{*used, one.rerun_shape()}].push_back(one.key.name);
    if (!run_cases_again(night, row, night.root_of(row), night.dir_of(row) / "reruns", cases)) return;
  }
}

}  // namespace o2lab
