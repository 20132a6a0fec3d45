// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/run/resume.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>

#include "base/error.h"
#include "base/text/parse_json.h"
#include "caseapi/case_spec.h"
#include "cli/builds/inputs.h"
#include "cli/cases/selection.h"
#include "cli/gtest_flags.h"
#include "commands/run/budget.h"
#include "report/merge/clock_offset.h"
#include "xfstests/baseline.h"

namespace o2lab {

namespace {

/// If a run has been aborted this many times while the same case was running, --resume does not start that
/// case again. The case may be what crashes the host.
constexpr int kMaxAbortedAttempts = 3;

std::vector<std::string> full_case_names(const std::vector<const RegisteredCase*>& cases) {
  std::vector<std::string> out;
  for (const RegisteredCase* one : cases) out.push_back(one->full_name());
  return out;
}

void restore_gtest_shard_variables(const Shard& shard) {
  if (std::getenv("GTEST_TOTAL_SHARDS") != nullptr && gtest_shard() != shard)
    fail(ErrorKind::input,
         "--resume: the run is shard {} of {}, but GTEST_SHARD_INDEX and GTEST_TOTAL_SHARDS select {} of {}",
         shard.index, shard.total, gtest_shard().index, gtest_shard().total);
  if (shard.total == 1) return;
  ::setenv("GTEST_TOTAL_SHARDS", std::to_string(shard.total).c_str(), 1);
  ::setenv("GTEST_SHARD_INDEX", std::to_string(shard.index).c_str(), 1);
}

CaseResult abandoned_case_result(const RegisteredCase& one, int times, uint64_t seed) {
  CaseResult out = result_without_run(one.spec);
  out.seed = seed;
  out.verdict = Verdict::error;
  out.failure = FailureClass::infra;
  out.messages.push_back(
      {fmt::format("it was running each of the {} times that the run was cut short: it is not begun again",
                   times),
       "", 0});
  return out;
}

}  // namespace

void restore_resumed_command_line(CommandLine& line) {
  std::vector<std::string>& args = line.args;
  if (args.empty() || args[0] != "run") return;
  constexpr std::string_view flag = "--resume";
  std::vector<std::string> rest = args;
  const std::optional<std::string> budget = take_budget_argument(rest);
  std::string dir;
  if (rest.size() == 3 && rest[1] == flag) dir = rest[2];
  if (rest.size() == 2 && rest[1].rfind("--resume=", 0) == 0) dir = rest[1].substr(flag.size() + 1);
  if (dir.empty()) {
    if (std::any_of(args.begin(), args.end(),
                    [&](const std::string& arg) { return arg.rfind(flag, 0) == 0; }))
      fail(
          ErrorKind::input,
          "--resume takes the run directory and no other arguments except --budget: the original arguments are reused");
    return;
  }
  std::error_code error;
  const fs::path run_dir = fs::canonical(dir, error);
  if (error) fail(ErrorKind::input, "--resume {}: {}", dir, error.message());
  const Journal progress = Journal::read(run_dir);
  const RunRequest& asked = progress.request();
  restore_gtest_shard_variables(asked.shard);
  if (asked.gtest_selection) {
    testing::GTEST_FLAG(filter) = asked.gtest_selection->filter;
    testing::GTEST_FLAG(repeat) = asked.gtest_selection->repeat;
  }
  // A remote run is resumed by repeating the original --connect command on this host.
  const bool is_remote = asked.original_command && !original_client_command();
  const std::string& working_dir = is_remote ? asked.original_command->working_dir : asked.working_dir;
  fs::current_path(working_dir, error);
  if (error)
    fail(ErrorKind::input, "--resume: cannot change to the directory {}, in which the run was started: {}",
         working_dir, error.message());
  const std::string& topology = progress.run().topology;
  args = is_remote ? asked.original_command->args : asked.args;
  if (budget) {
    take_budget_argument(args);
    args.insert(args.begin() + 1, {"--budget", *budget});
  }
  line.resumed = {run_dir, progress.run().command, topology == kTopologyPerCase ? "" : topology,
                  asked.original_command ? asked.original_command->args : asked.args};
}

RunRequest make_run_request(const RunArguments& options) {
  RunRequest out;
  const std::vector<const RegisteredCase*> cases = cases_selected_by(options);
  const RunInputHashes inputs = hash_run_inputs(options.run, cases);
  out.args = options.line.args;
  out.working_dir = fs::current_path().native();
  out.shard = options.line.shard;
  out.cases = full_case_names(cases);
  out.kernel_hashes = inputs.kernel_hashes;
  out.image_hash = inputs.image_hash;
  out.nightly_plan_id = options.plan_id;
  out.plan_leg_name = options.leg;
  out.original_command = original_client_command();
  out.gtest_selection = {testing::GTEST_FLAG(filter), testing::GTEST_FLAG(repeat)};
  return out;
}

ResumeState load_resume_state(const RunArguments& options) {
  ResumeState out{Journal::read(options.resume_dir), {}};
  const RunRequest& original = out.journal.request();
  const RunRequest current = make_run_request(options);
  for (const auto& [names, other_names, change] : {std::tuple(&original.cases, &current.cases, "was removed"),
                                                   std::tuple(&current.cases, &original.cases, "was added")})
    for (const std::string& name : *names)
      if (std::find(other_names->begin(), other_names->end(), name) == other_names->end())
        fail(ErrorKind::input, "--resume: the set of cases has changed: {} {}: start a new run", name,
             change);
  if (const std::string change = changed_inputs_error({original.kernel_hashes, original.image_hash},
                                                      {current.kernel_hashes, current.image_hash});
      !change.empty())
    fail(ErrorKind::input, "--resume: {}: start a new run", change);

  const RunResult& run = out.journal.run();
  const Duration to_current_clock = clock_difference(run.wall_offset, wall_offset_ns());
  for (CaseResult one : run.cases) {
    // A test of xfstests that has skipped itself would do so again.
    if (!one.has_verdict() && !(options.runs_xfstests && outcome_of_xfstest(one))) continue;
    shift_timestamps(one, to_current_clock);
    out.finished_results.push_back(std::move(one));
  }
  for (const RegisteredCase* one : cases_selected_by(options)) {
    const int times = out.journal.count_crashed_attempts(one->full_name());
    unsigned next = 0;
    const auto is_next = [&](const CaseResult& kept) {
      return kept.seed == run.seed + next && kept.full_name() == one->full_name();
    };
    while (std::ranges::any_of(out.finished_results, is_next)) ++next;
    if (times >= kMaxAbortedAttempts && next < static_cast<unsigned>(options.repeat))
      out.finished_results.push_back(abandoned_case_result(*one, times, run.seed + next));
  }
  return out;
}

void merge_into_resumed_run(const Journal& progress, const fs::path& run_dir, RunResult& result) {
  const RunResult& before = progress.run();
  const Duration to_original_clock = clock_difference(result.wall_offset, before.wall_offset);
  result.statistics = before.statistics;
  for (CaseResult& one : result.cases) {
    shift_timestamps(one, to_original_clock);
    if (std::none_of(before.cases.begin(), before.cases.end(),
                     [&](const CaseResult& kept) { return kept.folder() == one.folder(); }))
      set_file_clock_offset(result, one.folder(), to_original_clock);
  }
  result.id = before.id;
  result.duration = result.started + result.duration + to_original_clock - before.started;
  result.started = before.started;
  result.wall_offset = before.wall_offset;
  // The reports of the previous session have the real time of all sessions before this one.
  const auto head = try_parse_json(read_file_or_empty(run_dir / "run.json"));
  if (head.is_object()) {
    const auto seconds = [](const std::string& text) { return std::strtod(text.c_str(), nullptr); };
    const std::string earlier = head.value("host", nlohmann::json::object()).value("wall_s", "0");
    result.host["wall_s"] = fmt::format("{:.2f}", seconds(earlier) + seconds(result.host["wall_s"]));
  }
  result.host["sittings"] = std::to_string(progress.session_count());
}

}  // namespace o2lab
