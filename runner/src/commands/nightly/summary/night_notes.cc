// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/summary/night_notes.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/strings.h"
#include "commands/nightly/investigation/retry_history.h"
#include "commands/nightly/morning/nightly_report_html.h"
#include "commands/nightly/morning/nightly_report_text.h"
#include "commands/nightly/schedule/night_accelerators.h"
#include "commands/nightly/table/row_additions.h"
#include "commands/nightly/tested_tree.h"
#include "history/history.h"
#include "report/text/text.h"
#include "report/text/unchecked_text.h"

namespace o2lab {

namespace {

using Topic = NightNote::Topic;

bool is_older_than_a_month(const std::string& night) {
  return night < compact_utc_time(Clock::now() - std::chrono::days(30));
}

/// The fuzzer has a new seed each night, so it can find an old bug at any time. Returns why tonight's changes
/// have not caused the failure; empty if they may have.
std::string reason_for_old_bug(const NightlyCase& one, const Investigation* search) {
  if (!one.key.name.starts_with("Fuzz.")) return "";
  if (search != nullptr && search->is_on_good_kernel) return "the last good kernel has it too";
  const std::string& kernel = one.run_failure_rates.back().kernel_hash;
  const auto first = std::ranges::find(one.run_failure_rates, kernel, &RunFailureRate::kernel_hash);
  return kernel.empty() || first->is_in_latest_nightly ? "" : "the kernel is that of run " + first->run_id;
}

/// Adds the notes of one configuration to the summary.
class ConfigurationNotes {
 public:
  ConfigurationNotes(const Night& night, const Configuration& row, NightSummary& summary)
      : night_(night),
        row_(row),
        dir_(night.dir_of(row)),
        summary_(summary),
        results_(item_results_of(night, row)),
        entry_(summary.matrix.update(night, row, results_)) {}

  void add_all(Investigations& investigations) {
    entry_["has_news"] = false;
    entry_["problems"] = entry_["gaps"] = nlohmann::json::array();
    entry_["comparison"] = "";
    NightComparison comparison = compare_configuration(night_, row_);
    if (!row_.is_planned) {
      investigations.add_new_failures(row_, comparison);
      investigations.apply_rerun_verdicts(row_, comparison);
    }
    entry_.emplace("open", nlohmann::json::object());
    for (const StoredCase& one : comparison.tonight)
      if (one.has_verdict()) entry_["open"].erase(one.name);
    add_build_notes();
    for (const std::string& text : accelerator_remarks(night_, row_)) add(Topic::remark, text);
    for (const NightlyCase& one : comparison.report.cases) add_case(one, investigations.all());
    add_late_verdicts(investigations.all());
    add_frequent_races(comparison);
    add_changes(comparison.report);
    add_gaps();
    add_unchecked_and_hosts();
    add_lack_of_time();
    add_open_findings();
    if (!comparison.report.cases.empty()) write_comparison(comparison);
    close_history_of(night_, row_);
  }

  bool has_verdict() const { return std::ranges::any_of(results_, &ItemResult::has_verdict); }

 private:
  void add(Topic topic, const std::string& text, const std::string& item = "") {
    summary_.notes.push_back({topic, row_.name, text, item});
    if (summary_.notes.back().is_new()) entry_["has_news"] = true;
  }

  void add_problem(const char* key, const std::string& text, Topic topic = Topic::problem) {
    if (std::count(entry_[key].begin(), entry_[key].end(), text) > 0) return;
    entry_[key].push_back(text);
    add(topic, text);
  }

  /// Stores a finding for the nights in which its item or its configuration does not run. `key` is the name
  /// of a case, or a word for a state of the whole configuration.
  void keep_open(const std::string& key, bool is_failure, const std::string& text) {
    nlohmann::json& open = entry_["open"][key];
    open.emplace("since", night_.name());
    open.update({{"seen", night_.name()}, {"is_failure", is_failure}, {"text", text}});
  }

  void add_open_findings() {
    const nlohmann::json all = entry_["open"];
    for (const auto& open : all.items()) {
      const std::string seen = open.value().at("seen");
      const bool is_removed_case =
          row_.kind == kCasesKind && contains(open.key(), ".") && !entry_["cells"].contains(open.key());
      if (seen != night_.name() && (is_removed_case || is_older_than_a_month(seen)))
        entry_["open"].erase(open.key());
      else if (seen != night_.name())
        add(open.value().at("is_failure") ? Topic::still_failing : Topic::still_untested,
            fmt::format("{} (last seen in {})", open.value().value("text", ""), seen));
    }
  }

  /// Reports a loss of coverage, as new in its first night. An empty text ends it.
  void set_condition(const char* key, const std::string& text, bool may_be_new = true) {
    if (text.empty()) {
      entry_["open"].erase(key);
      return;
    }
    keep_open(key, false, text);
    add(may_be_new && entry_["open"][key]["since"] == night_.name() ? Topic::lost_coverage
                                                                    : Topic::still_untested,
        text);
  }

  void add_unchecked_and_hosts() {
    std::vector<CaseResult> cases;
    for (NightRun& one : runs_of(night_, row_)) {
      if (const std::string host = host_of(one.run); !host.empty()) summary_.hosts.insert(host);
      std::ranges::move(one.run.cases, std::back_inserter(cases));
    }
    if (const std::string text = unchecked_text(cases); !text.empty())
      add(Topic::unchecked, "not checked: " + text);
  }

  void add_lack_of_time() {
    const bool had_turn =
        std::ranges::any_of(results_, [](const ItemResult& one) { return one.result != "interrupted"; });
    if (had_turn || entries_matching(dir_, "items-*").empty() || !entry_.contains("waits_since"))
      entry_["waits_since"] = night_.name();
    set_condition("no time",
                  entry_["waits_since"] != night_.name() && is_older_than_a_month(entry_["waits_since"])
                      ? "no item has ended for 30 days: raise --budget"
                      : "");
  }

  /// A fix may be dropped on purpose, so its loss is reported for a month only.
  void add_lost_fixes() {
    auto lost = entry_.value("lost_fixes", std::map<std::string, std::string>());
    for (const std::string& fix :
         concatenated({entry_["source_before"].value("fixes", std::vector<std::string>()),
                       lines_of_file(dir_ / "base-fixes")}))
      lost[fix] = night_.name();
    for (const nlohmann::json& fix : entry_["source"]["fixes"]) lost.erase(fix.get<std::string>());
    std::erase_if(lost, [](const auto& one) { return is_older_than_a_month(one.second); });
    entry_["lost_fixes"] = lost;
    std::string numbers;
    for (const auto& [fix, night] : lost) {
      numbers += " " + fix;
      if (night == night_.name()) entry_["open"].erase("fixes");
    }
    set_condition(
        "fixes",
        lost.empty()
            ? ""
            : "the kernel no longer has these of the lab's fixes, so their bugs are excused:" + numbers);
  }

  void add_build_notes() {
    if (fs::exists(dir_ / "build.log"))
      for (const std::string& text : unused_request_warnings_of(night_, row_))
        add(Topic::remark, "warning: " + text);
    if (const std::vector<std::string> error = lines_of_file(dir_ / "compile-error"); !error.empty()) {
      add_problem("problems", error.front(), Topic::compile_error);
      keep_open("build", true, error.front());
    }
    std::vector<fs::path> dirs = entries_matching(dir_, "shard-*");
    dirs.push_back(dir_);
    for (const fs::path& dir : dirs)
      for (const std::string& line : lines_of_file(dir / "problem")) add_problem("problems", line);
    for (const std::string& line : lines_of_file(dir_ / "base-error"))
      add(Topic::remark, "every failure counts as new, because the baseline is missing: " + line);
    for (const std::string& line : lines_of_file(dir_ / "servers-error"))
      add(Topic::remark, "cannot build the servers: " + line);
    for (const std::string& line : lines_of_file(dir_ / "git-error"))
      add(Topic::remark, "commits cannot be bisected: " + line);
    if (!fs::exists(dir_ / "source.json")) return;
    entry_["open"].erase("build");
    const std::string error = first_line(read_file_or_empty(dir_ / "uses-recorded-version"));
    set_condition("outdated",
                  error.empty()
                      ? ""
                      : "Debian's newest kernel is replaced by the recorded version: update o2lab: " + error);
    add_lost_fixes();
  }

  void add_case(const NightlyCase& one, const std::vector<Investigation>& investigations) {
    const std::string name =
        one.key.name.starts_with(row_.kind + ".") ? one.key.name.substr(row_.kind.size() + 1) : one.key.name;
    for (const std::string& reason : one.retry_reasons)
      add(Topic::retried, fmt::format("{}: retried: {}", name, reason));
    if (const std::optional<AccelAndClock> used = one.rerun_needed_with())
      if (const std::string obstacle = obstacle_to_rerun(night_, row_, *used); !obstacle.empty())
        add(Topic::remark, fmt::format("{}: {}", name, obstacle));
    if (one.unrepeated_failure && one.status != CaseStatus::still_failing && !one.is_new)
      add(Topic::remark, name + ": " + one.explanation);
    if (one.status == CaseStatus::fixed) add(Topic::remark, name + ": fixed");
    // The failure is that of an earlier run on the same kernel.
    if (one.status == CaseStatus::still_failing &&
        (one.findings.empty() || one.findings.front().novelty > Novelty::continuing)) {
      keep_open(one.key.name, true, name + ": " + one.explanation);
      return add(Topic::still_failing, name + ": " + one.explanation);
    }
    for (const FindingStanding& standing : one.findings) {
      const auto search =
          std::find_if(investigations.rbegin(), investigations.rend(),
                       [&](const Investigation& other) { return other.is_about(row_.name, name, standing); });
      const bool has_search = search != investigations.rend();
      if (standing.novelty == Novelty::known) {
        if (!standing.needs_comparison) continue;
        return add(Topic::remark,
                   fmt::format("{}: excused, but not compared with the last kernel without it: {}", name,
                               standing.finding.summary));
      }
      const std::string under_tcg = tcg_rerun_suffix(night_, row_, name, standing.finding.id);
      const std::string text =
          fmt::format("{} ({}){}", standing.finding.summary, standing.explanation, under_tcg);
      if (standing.novelty == Novelty::flaky &&
          std::ranges::none_of(one.findings, &FindingStanding::needs_rerun))
        return add(Topic::flaky, fmt::format("{}: flaky: {}", name, text));
      if (has_search && search->is_on_good_kernel && search->may_be_caused_by_fixes) {
        add(Topic::remark,
            fmt::format("{}: new with a change of the lab's fixes, also on the last good commit: {}", name,
                        standing.finding.summary));
        continue;
      }
      const bool has_base = !night_.base().empty();
      const std::string continuing = fmt::format(
          "{}: {}: {}{}{}", name, has_base ? "also on the baseline" : "still failing",
          standing.finding.summary,
          has_search && !search->culprit.empty() ? "; caused by " + search->culprit : "", under_tcg);
      keep_open(one.key.name, true, continuing);
      if (standing.novelty != Novelty::is_new) return add(Topic::still_failing, continuing, name);
      if (const std::string reason = reason_for_old_bug(one, has_search ? &*search : nullptr);
          !reason.empty())
        return add(Topic::newly_found, fmt::format("{}: newly found; {}: {}", name, reason, text), name);
      return add(Topic::new_failure, fmt::format("{}: new: {}", name, text), name);
    }
  }

  /// A comparison may end in a night whose own run does not have the finding.
  void add_late_verdicts(const std::vector<Investigation>& investigations) {
    for (const Investigation& one : investigations)
      if (one.row.name == row_.name && one.night != night_.name() && one.ended_in == night_.name() &&
          one.reruns.is_unfixed_regression() && one.reruns.reported_in.empty())
        add(Topic::new_failure,
            fmt::format("{}: new: {} (shown by reruns of the kernel of {})", one.item, one.finding.summary,
                        one.night),
            one.item);
  }

  /// The base runs only selected cases, so its rates cannot be compared in this way.
  void add_frequent_races(const NightComparison& comparison) {
    // A race comes back at its usual rate when its fix is left out. The main configuration measures it.
    if (is_further_row_with_fixes(row_)) return;
    constexpr const char* kKeyPrefix = "race ";
    if (!night_.base().empty() || comparison.tonight.empty()) return;
    std::set<std::string> keys;
    for (const FrequentRace& race : find_frequent_races(comparison.earlier, comparison.tonight)) {
      const std::string good =
          RunHistory(night_.history_file_of(row_)).kernel_of_run(race.last_good_run_id).commit;
      const std::string text =
          fmt::format("the known race {} has become frequent: {} of {} cases met it, and {} of {} up to {}",
                      race.bug, race.since.failed, race.since.ran, race.before.failed, race.before.ran,
                      good.empty() ? "run " + race.last_good_run_id : fmt::format("commit {:.12}", good));
      const std::string& key = *keys.insert(kKeyPrefix + race.bug).first;
      keep_open(key, true, text);
      add(entry_["open"][key]["since"] == night_.name() ? Topic::new_failure : Topic::still_failing, text);
    }
    const nlohmann::json all = entry_["open"];
    for (const auto& open : all.items())
      if (open.key().starts_with(kKeyPrefix) && !keys.contains(open.key())) entry_["open"].erase(open.key());
  }

  void add_changes(const NightlyReport& report) {
    for (const NightlyKernelReport& one : report.kernel_reports)
      if (one.is_new)
        add(Topic::new_report,
            fmt::format("new kernel report: {}: {}", one.fingerprint.title, occurrences_text(one)));
    for (const DurationChange& one : report.duration_changes.slower)
      if (one.is_new) add(Topic::slowdown, fmt::format("{}: {}", one.key.name, text_of(one)));
    for (const GrownCost& one : report.grown_costs)
      if (one.is_new) add(Topic::slowdown, text_of(one));
    if (item_kind_of(row_).skips_by_chance) return;
    for (const MissingCase& one : report.missing_cases) {
      // The skip may be intended, so it is reported for a month only.
      if (!one.is_lost ||
          (!one.is_new && one.last_run_start_time < wall_time(Clock::now() - std::chrono::days(30)))) {
        if (one.is_lost) entry_["open"].erase(one.key.name);
        continue;
      }
      const std::string text =
          fmt::format("{}: ran before, and is now skipped: {}", one.key.name, one.skip_reason);
      keep_open(one.key.name, false, text);
      add(one.is_new ? Topic::lost_coverage : Topic::still_untested, text);
    }
  }

  /// What the configuration should have tested and has not. Unlike a failure, a gap counts in every night.
  void add_gaps() {
    const std::vector<std::string> lines = lines_of_file(dir_ / "required");
    const std::set<std::string> required(lines.begin(), lines.end());
    std::set<std::string> missing = required;
    std::map<std::string, const ItemResult*> errors;
    for (const ItemResult& one : results_) {
      if (one.result != "interrupted") missing.erase(one.item);
      // Only a later run makes up for an error; another repetition in the same run does not.
      if (errors.contains(one.item) && one.has_verdict() &&
          (row_.kind != kCasesKind || errors[one.item]->link != one.link))
        errors.erase(one.item);
      if (one.result == "error") errors[one.item] = &one;
    }
    if (!missing.empty() && entry_["problems"].empty())
      add_problem("gaps",
                  fmt::format("{} of {} items have no verdict: run `o2lab nightly resume`, or raise --budget",
                              missing.size(), required.size()));
    for (const auto& [item, result] : errors)
      add_problem("gaps", fmt::format("{}: no verdict: {}", item, result->reason));

    if (has_verdict()) return set_condition("empty", "");
    size_t planned = 0;
    for (const fs::path& file : entries_matching(dir_, "items-*")) planned += lines_of_file(file).size();
    const bool is_all_skipped =
        !results_.empty() && results_.size() >= planned &&
        std::ranges::count(results_, "skip", &ItemResult::result) == std::ssize(results_);
    if (!is_all_skipped && !(fs::exists(dir_ / "items") && fs::is_empty(dir_ / "items"))) return;
    const std::string text =
        "no item has a verdict: " +
        (is_all_skipped ? "all are skipped: " + results_.front().reason : "the row selects none");
    // The other kinds need programs that most hosts have never had.
    if (required.empty() || (item_kind_of(row_).needs_base && fs::exists(dir_ / "base-error")))
      set_condition("empty", text, row_.kind == kCasesKind);
    else
      add_problem("gaps", text);
  }

  void write_comparison(const NightComparison& comparison) {
    const fs::path page = dir_ / "morning.html";
    write_file(page, nightly_report_html(comparison.report, RunFileLinks(comparison.runs, page)));
    entry_["comparison"] = nightly_report_paragraph(comparison.report);
  }

  const Night& night_;
  const Configuration& row_;
  fs::path dir_;
  NightSummary& summary_;
  std::vector<ItemResult> results_;
  nlohmann::json& entry_;
};

}  // namespace

bool add_notes_of_configuration(const Night& night, const Configuration& row, Investigations& investigations,
                                NightSummary& summary) {
  ConfigurationNotes notes(night, row, summary);
  notes.add_all(investigations);
  return notes.has_verdict();
}

}  // namespace o2lab
