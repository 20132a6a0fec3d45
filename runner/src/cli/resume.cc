// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/resume.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>

#include "base/error.h"
#include "caseapi/case_spec.h"
#include "cli/gtest_flags.h"
#include "cli/inputs.h"
#include "cli/selection.h"
#include "report/clock_offset.h"

namespace o2lab {

namespace {

/// Number of starts after which a case that never ends is given up, as it may crash the host each time.
constexpr int kMostBeginnings = 3;

std::vector<std::string> names_of(const std::vector<const RegisteredCase*>& cases) {
  std::vector<std::string> out;
  for (const RegisteredCase* one : cases) out.push_back(one->full_name());
  return out;
}

void set_shard(const Shard& shard) {
  if (std::getenv("GTEST_TOTAL_SHARDS") != nullptr && gtest_shard() != shard)
    fail(ErrorKind::input,
         "--resume: the run is shard {} of {}, GTEST_SHARD_INDEX and GTEST_TOTAL_SHARDS say {} of {}",
         shard.index, shard.total, gtest_shard().index, gtest_shard().total);
  if (shard.total == 1) return;
  ::setenv("GTEST_TOTAL_SHARDS", std::to_string(shard.total).c_str(), 1);
  ::setenv("GTEST_SHARD_INDEX", std::to_string(shard.index).c_str(), 1);
}

CaseResult given_up(const RegisteredCase& one, int times, uint64_t seed) {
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

void recall_resumed_run(CommandLine& line) {
  std::vector<std::string>& args = line.args;
  if (args.empty() || args[0] != "run") return;
  constexpr std::string_view flag = "--resume";
  std::string dir;
  if (args.size() == 3 && args[1] == flag) dir = args[2];
  if (args.size() == 2 && args[1].rfind("--resume=", 0) == 0) dir = args[1].substr(flag.size() + 1);
  if (dir.empty()) {
    if (std::any_of(args.begin(), args.end(),
                    [&](const std::string& arg) { return arg.rfind(flag, 0) == 0; }))
      fail(ErrorKind::input,
           "--resume wants the run directory and nothing beside it: all else is as the run was begun");
    return;
  }
  std::error_code error;
  const fs::path run_dir = fs::canonical(dir, error);
  if (error) fail(ErrorKind::input, "--resume {}: {}", dir, error.message());
  const Journal progress = Journal::read(run_dir);
  const RunRequest& asked = progress.asked();
  set_shard(asked.shard);
  if (asked.gtest) {
    testing::GTEST_FLAG(filter) = asked.gtest->filter;
    testing::GTEST_FLAG(repeat) = asked.gtest->repeat;
  }
  // A run on another host is resumed there, through this host.
  const bool sent = asked.typed && !typed_on_other_host();
  const std::string& where = sent ? asked.typed->dir : asked.dir;
  fs::current_path(where, error);
  if (error) fail(ErrorKind::input, "--resume: {}, where the run was begun: {}", where, error.message());
  const std::string& topology = progress.run().topology;
  args = sent ? asked.typed->args : asked.args;
  line.resumed = {run_dir, progress.run().command, topology == kTopologyPerCase ? "" : topology};
}

std::optional<TypedCommand> typed_on_other_host() {
  const char* told = std::getenv(kTypedVariable);
  if (told == nullptr) return std::nullopt;
  try {
    return nlohmann::json::parse(told).get<TypedCommand>();
  } catch (const nlohmann::json::exception& error) {
    fail(ErrorKind::input, "{}: {}", kTypedVariable, error.what());
  }
}

RunRequest asked_of(const RunArguments& options) {
  RunRequest out;
  const std::vector<const RegisteredCase*> cases = wanted_cases(options);
  const RunInputs inputs = run_inputs(options.run, cases);
  out.args = options.line.args;
  out.dir = fs::current_path().native();
  out.shard = options.line.shard;
  out.cases = names_of(cases);
  out.kernels = inputs.kernels;
  out.image = inputs.image;
  out.plan = options.plan_id;
  out.leg = options.leg;
  out.typed = typed_on_other_host();
  out.gtest = {testing::GTEST_FLAG(filter), testing::GTEST_FLAG(repeat)};
  return out;
}

ResumeState load_resume_state(const RunArguments& options) {
  ResumeState out{Journal::read(options.resume), {}};
  const RunRequest& was = out.progress.asked();
  const RunRequest is = asked_of(options);
  for (const auto& [here, there, what] : {std::tuple(&was.cases, &is.cases, "is no longer there"),
                                          std::tuple(&is.cases, &was.cases, "was not there then")})
    for (const std::string& name : *here)
      if (std::find(there->begin(), there->end(), name) == there->end())
        fail(ErrorKind::input, "--resume: the selection is another one: {} {}: run it anew", name, what);
  if (const std::string what = differs({was.kernels, was.image}, {is.kernels, is.image}); !what.empty())
    fail(ErrorKind::input, "--resume: {}: run it anew", what);

  const RunResult& run = out.progress.run();
  const Duration to_now = clock_difference(run.wall_offset, wall_offset_ns());
  for (CaseResult one : run.cases) {
    if (!one.has_verdict()) continue;
    shift(one, to_now);
    out.kept.push_back(std::move(one));
  }
  for (const RegisteredCase* one : wanted_cases(options)) {
    const int times = out.progress.aborted_attempts(one->full_name());
    unsigned next = 0;
    const auto is_next = [&](const CaseResult& kept) {
      return kept.seed == run.seed + next && kept.full_name() == one->full_name();
    };
    while (std::ranges::any_of(out.kept, is_next)) ++next;
    if (times >= kMostBeginnings && next < static_cast<unsigned>(options.repeat))
      out.kept.push_back(given_up(*one, times, run.seed + next));
  }
  return out;
}

void merge_into_resumed(const Journal& progress, RunResult& result) {
  const RunResult& before = progress.run();
  const Duration to_then = clock_difference(result.wall_offset, before.wall_offset);
  result.statistics = before.statistics;
  for (CaseResult& one : result.cases) {
    shift(one, to_then);
    if (std::none_of(before.cases.begin(), before.cases.end(),
                     [&](const CaseResult& kept) { return kept.folder() == one.folder(); }))
      set_file_clock(result, one.folder(), to_then);
  }
  result.id = before.id;
  result.duration = result.started + result.duration + to_then - before.started;
  result.started = before.started;
  result.wall_offset = before.wall_offset;
  result.host["sittings"] = std::to_string(progress.starts());
}

}  // namespace o2lab
