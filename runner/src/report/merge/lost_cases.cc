// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/merge/lost_cases.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "report/outcome.h"
#include "report/request_options.h"

namespace o2lab {

std::vector<ExpectedCase> requested_cases(const RunRequest& request, const std::string& leg) {
  const RunCompletionOptions options = parse_completion_options(request);
  // Without --plan, GoogleTest distributes the cases over the shards and does not record which shard got a
  // case.
  const bool knows_shard = !request.nightly_plan_id.empty() || request.shard.total == 1;
  std::vector<ExpectedCase> out;
  for (const std::string& name : request.cases)
    if (options.filter_selects_case(name))
      out.push_back({leg, name, knows_shard ? std::optional(request.shard.index) : std::nullopt});
  return out;
}

std::map<std::string, std::string> missing_repetition_messages(const RunRequest& request,
                                                               const RunResult& run) {
  const RunCompletionOptions options = parse_completion_options(request);
  if (options.round_count_depends_on_results() || std::ranges::any_of(run.cases, is_skipped_for_budget))
    return {};
  std::map<std::string, int> results;
  // A skipped case may have a single skip result instead of one per repetition, so its missing repetitions
  // are not reported.
  std::set<std::string> skipped;
  for (const CaseResult& one : run.cases) {
    ++results[one.full_name()];
    if (one.verdict == Verdict::skip) skipped.insert(one.full_name());
  }
  std::map<std::string, std::string> out;
  for (const auto& [name, count] : results)
    if (count < options.rounds && !skipped.contains(name))
      out[name] =
          fmt::format("lost: no result for {} of its {} rounds", options.rounds - count, options.rounds);
  return out;
}

CaseResult placeholder_for_missing_result(const std::string& full_name, const std::string& message,
                                          TimePoint at) {
  CaseResult out;
  const size_t dot = full_name.find('.');
  out.suite = full_name.substr(0, dot);
  out.name = full_name.substr(dot + 1);
  out.verdict = Verdict::error;
  out.failure = FailureClass::infra;
  out.messages.push_back({message, "", 0});
  out.started = out.ended = at;
  return out;
}

}  // namespace o2lab
