// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/merge/merge.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <limits>
#include <map>
#include <set>

#include "base/error.h"
#include "base/files/sha256.h"
#include "base/text/parse_json.h"
#include "report/events/run_events.h"
#include "report/formats/json.h"
#include "report/merge/clock_offset.h"
#include "report/outcome.h"
#include "report/text/text.h"
#include "report/write.h"

namespace o2lab {
namespace {

/// Returns the key by which the input runs are grouped into legs: the leg name from the nightly plan, or else
/// the kernel flavour, kernel hash and topology.
std::string leg_grouping_key(const MergeInput& part) {
  if (!part.request.plan_leg_name.empty()) return part.request.plan_leg_name;
  return fmt::format("{} {} {}", part.run.kernel.flavour, part.run.kernel.hash, part.run.topology);
}

/// Returns the display name of each leg (group of runs with the same kernel and topology), keyed by
/// leg_grouping_key(). The name is empty if there is only one leg.
std::map<std::string, std::string> leg_names_by_key(const std::vector<MergeInput>& parts,
                                                    const std::vector<ExpectedCase>& expected) {
  const bool planned = std::any_of(expected.begin(), expected.end(), [&](const ExpectedCase& one) {
    return one.leg_name != expected.front().leg_name;
  });
  std::vector<const MergeInput*> first_parts;
  std::set<std::string> seen;
  for (const MergeInput& part : parts)
    if (seen.insert(leg_grouping_key(part)).second) first_parts.push_back(&part);
  std::map<std::string, std::string> out;
  for (const MergeInput* one : first_parts) {
    std::string name = one->request.plan_leg_name;
    if (name.empty()) {
      const auto same = std::count_if(first_parts.begin(), first_parts.end(), [&](const MergeInput* other) {
        return other->run.kernel.flavour == one->run.kernel.flavour;
      });
      name = one->run.kernel.flavour;
      if (same > 1) name += fmt::format("-{}", out.size() + 1);
    }
    out[leg_grouping_key(*one)] = first_parts.size() == 1 && !planned ? "" : name;
  }
  return out;
}

/// Derives the ID of the merged run from the IDs of the input runs, so that merging the same runs again gives
/// the same ID.
std::string merged_run_id(const std::vector<MergeInput>& parts, const std::string& earliest_run_id) {
  std::set<std::string> ids;
  for (const MergeInput& part : parts) ids.insert(part.run.id);
  const std::string sum = sha256_of(fmt::format("{}", fmt::join(ids, "\n")));
  return fmt::format("{}-m{}", earliest_run_id.substr(0, earliest_run_id.find('-')), sum.substr(0, 6));
}

int64_t wall_clock_start_ns(const RunResult& run) {
  return to_ns(run.started) + run.wall_offset;
}

void reject_duplicate_runs_and_cases(const std::vector<MergeInput>& parts) {
  std::map<std::string, std::string> by_id;
  for (const MergeInput& part : parts)
    if (const auto [at, is_new] = by_id.emplace(part.run.id, part.dir.native()); !is_new)
      fail(ErrorKind::input, "the directories {} and {} hold the same run {}: give only one of them",
           at->second, part.dir.native(), part.run.id);
  std::map<std::pair<std::string, std::string>, const MergeInput*> by_case;
  std::set<std::string> duplicates;
  for (const MergeInput& part : parts)
    for (const CaseResult& one : part.run.cases) {
      const auto [at, is_new] = by_case.emplace(std::pair(leg_grouping_key(part), one.full_name()), &part);
      if (!is_new && at->second != &part)
        duplicates.insert(fmt::format("{} ({} and {})", one.full_name(), at->second->run.id, part.run.id));
    }
  if (!duplicates.empty())
    fail(
        ErrorKind::input,
        "cannot merge runs that contain the same case on the same kernel and topology; leave one of the runs out: {}",
        fmt::join(duplicates, ", "));
}

nlohmann::json json_of(const MergedRunPart& p) {
  return {{"id", p.id},
          {"leg", p.leg_name},
          {"host", p.host},
          {"kernel", p.kernel},
          {"accel", p.qemu_accelerator},
          {"topology", p.topology},
          {"shard", {p.shard.index, p.shard.total}},
          {"seed", p.seed},
          {"command", p.command},
          {"cases", p.case_count}};
}

MergedRunPart describe_merged_part(const MergeInput& from, const std::string& leg) {
  return {from.run.id,       leg,
          host_of(from.run), from.run.kernel,
          from.run.accel,    from.run.topology,
          from.run.shard,    from.run.seed,
          from.run.command,  static_cast<int>(from.run.cases.size())};
}

/// Returns the cases that the input runs should have run according to their recorded command lines.
std::vector<ExpectedCase> cases_requested_by(const std::vector<MergeInput>& parts) {
  std::vector<ExpectedCase> out;
  std::set<std::pair<std::string, std::string>> seen;
  for (const MergeInput& part : parts)
    for (ExpectedCase& one : requested_cases(part.request, leg_grouping_key(part)))
      if (seen.emplace(one.leg_name, one.name).second) out.push_back(std::move(one));
  return out;
}

class RunMerger {
 public:
  RunMerger(const std::vector<MergeInput>& parts, std::vector<ExpectedCase> expected)
      : parts_(parts), expected_(std::move(expected)), legs_(leg_names_by_key(parts, expected_)) {}

  MergedRun merge() {
    const auto first =
        std::min_element(parts_.begin(), parts_.end(), [](const MergeInput& a, const MergeInput& b) {
          return std::pair(wall_clock_start_ns(a.run), a.run.id) <
                 std::pair(wall_clock_start_ns(b.run), b.run.id);
        });
    RunResult& run = out_.run;
    run = first->run;
    run.id = merged_run_id(parts_, first->run.id);
    run.cases.clear();
    run.shard = {};
    run.answers.clear();
    run.statistics = {};
    run.unmet.clear();
    for (const MergeInput& part : parts_) add(part);
    if (expected_.empty()) {
      add_absent_shards();
      expected_ = cases_requested_by(parts_);
    }
    add_lost_cases();
    if (!out_.missing_result_messages.empty())
      unfinished_.push_back(fmt::format("cases with lost results: {}", out_.missing_result_messages.size()));
    run.unfinished = fmt::format("{}", fmt::join(unfinished_, "; "));
    sort_cases();
    return std::move(out_);
  }

 private:
  void add(const MergeInput& part) {
    const Duration time_offset = clock_difference(part.run.wall_offset, out_.run.wall_offset);
    const std::string& leg = legs_.at(leg_grouping_key(part));
    int highest = part.events.highest_lab_number();
    for (CaseResult one : part.run.cases) {
      const std::string before = one.folder();
      const std::string after = leg.empty() ? before : fmt::format("{}@{}", before, leg);
      shift_timestamps(one, time_offset);
      highest = std::max(highest, one.lab);
      one.lab += next_lab_;
      one.dir = after;
      set_file_clock_offset(out_.run, after, time_offset + case_files_clock_offset(part.run, before));
      for (Artefact& file : one.artefacts)
        if (file.path.rfind(before + "/", 0) == 0) file.path = after + file.path.substr(before.size());
      if (one.flavour.empty()) one.flavour = part.run.kernel.flavour;
      out_.case_dirs_to_copy.emplace_back(part.dir / before, after);
      present_.emplace(leg_grouping_key(part), one.full_name());
      out_.run.cases.push_back(std::move(one));
    }
    out_.run.duration = std::max<Duration>(
        out_.run.duration, part.run.started + time_offset + part.run.duration - out_.run.started);
    out_.events.add(part.events, time_offset, next_lab_);
    next_lab_ += highest + 1;
    add_outcome(part, leg);
  }

  /// Adds to the merged run everything besides the verdicts that affects the exit code of an input run: its
  /// --rate results, unmet conditions, unfinished state and missing repetitions.
  void add_outcome(const MergeInput& part, const std::string& leg) {
    RunResult& run = out_.run;
    run.statistics["parts"].push_back(json_of(describe_merged_part(part, leg)));
    if (part.run.statistics.contains("question"))
      run.statistics["parts"].back()["question"] = part.run.statistics["question"];
    if (stopping_rule_of(part.run) == StoppingRule::outcome) run.statistics["sampling"] = "outcome";
    for (const std::string& line : part.run.answers)
      run.answers.push_back(leg.empty() ? line : fmt::format("{}: {}", leg, line));
    for (const std::string& line : part.run.unmet)
      run.unmet.push_back(fmt::format("part {}: {}", part.run.id, line));
    if (!part.run.unfinished.empty())
      unfinished_.push_back(fmt::format("part {}: {}", part.run.id, part.run.unfinished));
    for (const auto& [name, message] : missing_repetition_messages(part.request, part.run))
      add_lost(name, case_dir_name(name) + ".lost", leg, message).flavour = part.run.kernel.flavour;
  }

  CaseResult& add_lost(const std::string& name, const std::string& folder, const std::string& leg,
                       const std::string& message) {
    out_.missing_result_messages.push_back(name + ": " + message);
    CaseResult& lost =
        out_.run.cases.emplace_back(placeholder_for_missing_result(name, message, out_.run.started));
    lost.dir = leg.empty() ? folder : folder + "@" + leg;
    return lost;
  }

  /// Marks the merged run as unfinished if a shard of a nightly plan is not among the input runs. Each shard
  /// records only its own cases, so without --plan the cases of the missing shard cannot be listed.
  void add_absent_shards() {
    std::map<std::string, std::set<int>> shards;  // by leg
    for (const MergeInput& part : parts_) shards[leg_grouping_key(part)].insert(part.request.shard.index);
    for (const MergeInput& part : parts_) {
      const auto leg_shards = shards.extract(leg_grouping_key(part));
      if (!leg_shards || part.request.nightly_plan_id.empty() ||
          std::ssize(leg_shards.mapped()) >= part.request.shard.total)
        continue;
      unfinished_.push_back(
          fmt::format("leg {} has only {} of {} shards: give --plan to check that no case is lost",
                      part.request.plan_leg_name, leg_shards.mapped().size(), part.request.shard.total));
    }
  }

  void add_lost_cases() {
    for (const ExpectedCase& one : expected_) {
      if (present_.count({one.leg_name, one.name}) > 0) continue;
      const auto named = legs_.find(one.leg_name);
      const std::string leg = named == legs_.end() ? one.leg_name : named->second;
      add_lost(one.name, case_dir_name(one.name), leg,
               fmt::format("lost: it should have run in {}{}, but no part has a result",
                           one.shard ? fmt::format("shard {}", *one.shard) : "one of the shards",
                           leg.empty() ? "" : " of " + leg));
    }
  }

  /// Sorts the cases of the merged run into their planned order, so that the order does not depend on which
  /// shard finished first.
  void sort_cases() {
    std::map<std::pair<std::string, std::string>, size_t> positions;
    for (const ExpectedCase& one : expected_) {
      const auto named = legs_.find(one.leg_name);
      positions.emplace(std::pair(named == legs_.end() ? one.leg_name : named->second, one.name),
                        positions.size());
    }
    const auto position_of = [&](const CaseResult& one) {
      const auto known = positions.find({leg_name_of(one), one.full_name()});
      return known == positions.end() ? positions.size() : known->second;
    };
    std::vector<CaseResult> cases = std::exchange(out_.run.cases, {});
    std::vector<std::pair<size_t, size_t>> order;
    for (size_t i = 0; i < cases.size(); ++i) order.emplace_back(position_of(cases[i]), i);
    std::ranges::sort(order);
    for (const auto& [planned, i] : order) out_.run.cases.push_back(std::move(cases[i]));
  }

  const std::vector<MergeInput>& parts_;
  std::vector<ExpectedCase> expected_;
  const std::map<std::string, std::string> legs_;
  std::set<std::pair<std::string, std::string>> present_;
  std::vector<std::string> unfinished_;
  MergedRun out_;
  int next_lab_ = 1;
};

}  // namespace

MergeInput read_merge_input(const fs::path& dir) {
  std::error_code error;
  MergeInput out;
  out.dir = fs::canonical(dir, error);
  if (error) fail(ErrorKind::input, "{}: {}", dir.native(), error.message());
  if (fs::exists(out.dir / Journal::kFileName, error)) {
    const Journal progress = Journal::read(out.dir);
    out.run = run_from_journal(progress);
    // The journal has only lab time, which may be far ahead of real time.
    if (const auto head = try_parse_json(read_file_or_empty(out.dir / "run.json"));
        progress.is_run_finished() && head.is_object())
      out.run.duration = Duration(head.value("duration_ns", out.run.duration.count()));
    // A run of xfstests compares its results at its end, when they are already in the journal.
    const auto names_xfstests = [](const std::string& arg) { return arg.starts_with("--xfstests"); };
    if (progress.is_run_finished() && std::ranges::any_of(progress.request().args, names_xfstests)) {
      RunResult concluded = read_run(out.dir);
      out.run.cases = std::move(concluded.cases);
      out.run.unmet = std::move(concluded.unmet);
      out.run.unfinished = std::move(concluded.unfinished);
    }
    out.request = progress.request();
    out.events = index_event_files(out.dir, &progress);
  } else {
    out.run = read_results(out.dir);
    out.events = read_events(out.dir);
  }
  if (!parts_of_merged_run(out.run).empty())
    fail(ErrorKind::input,
         "{}: this run is itself the result of `o2lab merge`: give the original run directories instead",
         dir.native());
  if (const std::string text = read_file_or_empty(out.dir / kMergedMarkerFileName); !text.empty()) {
    const auto before = try_parse_json(text);
    if (before.is_object()) out.previous_merged_run_id = before.value("into", "");
  }
  return out;
}

MergedRun merge_runs(const std::vector<MergeInput>& parts, const std::vector<ExpectedCase>& expected) {
  reject_duplicate_runs_and_cases(parts);
  return RunMerger(parts, expected).merge();
}

void write_merged_verdicts(const RunResult& run, const fs::path& run_dir) {
  for (CaseResult one : run.cases) {
    shift_timestamps(one, -case_files_clock_offset(run, one.folder()));
    write_case_reports(one, run_dir);
  }
}

}  // namespace o2lab
