// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/culprit_search.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "kernel/source_commit.h"
#include "stats/noisy_bisect.h"

namespace o2lab {

namespace {

constexpr int kMaxInconclusiveTrials = 3;
constexpr size_t kMaxTrialsOfSearch = 300;

bool is_untestable(const CulpritSearch& search, const std::string& kernel) {
  const int verdicts = search.count(kernel, kTrialGood) + search.count(kernel, kTrialBad);
  return search.count(kernel, kTrialUnbuildable) > 0 ||
         search.count(kernel, kTrialInconclusive) >= kMaxInconclusiveTrials * (verdicts + 1);
}

/// Returns nothing if the reruns show that the two kernels differ.
std::optional<SearchStep> confirm_ends(const CulpritSearch& search) {
  constexpr int kMaxPassesPerFailure = 5;
  const int failures = search.count(kBadEnd, kTrialBad), passes = search.count(kBadEnd, kTrialGood);
  const bool is_confirmed = failures >= NoisyBisect::kMinFailuresBeforeBisecting;
  if (is_untestable(search, kBadEnd))
    return SearchStep{.remark = "the reruns gave no verdict, or other failures"};
  if (!is_confirmed && passes < kMaxPassesPerFailure * failures) return SearchStep{kBadEnd};
  if (search.good.hash == search.bad.hash && !search.good.hash.empty())
    return SearchStep{.remark =
                          "the kernel has not changed, so the cause is chance, the host, the image or o2lab"};
  // The finding of a flaky case must show more than once on the good kernel.
  const bool is_flaky = search.usual_rate > 0;
  if (search.count(kGoodEnd, kTrialBad) >= (is_flaky ? 4 : 1))
    return SearchStep{.remark = "the last good kernel has the finding too", .is_on_good_kernel = true};
  if (!is_untestable(search, kGoodEnd) &&
      search.count(kGoodEnd, kTrialGood) < (is_confirmed ? 2 + 2 * passes : 1))
    return SearchStep{kGoodEnd};
  if (!is_confirmed) return SearchStep{.remark = "the finding is too rare to bisect"};
  return std::nullopt;
}

std::vector<std::string> patches_only_in(const KernelInfo& kernel, const KernelInfo& other) {
  std::vector<std::string> out = kernel.series;
  std::erase_if(out, [&](const std::string& name) { return std::ranges::count(other.series, name) > 0; });
  return out;
}

/// Names what differs besides the commits.
SearchStep compare_sources(const CulpritSearch& search) {
  const KernelInfo &good = search.good, &bad = search.bad;
  if (good.hash.empty()) return {.remark = "an earlier release has not recorded the last good kernel"};
  const std::vector<std::string> added = patches_only_in(bad, good), removed = patches_only_in(good, bad);
  const bool is_same_source =
      good.source == bad.source && good.commit == bad.commit && !bad.commit.ends_with(kDirtySuffix);
  std::vector<std::string> changes;
  if (good.source != bad.source)
    changes.push_back(fmt::format("the source was {}, and is {}", good.source, bad.source));
  if (!added.empty()) changes.push_back(fmt::format("added patches: {}", fmt::join(added, " ")));
  if (!removed.empty()) changes.push_back(fmt::format("removed patches: {}", fmt::join(removed, " ")));
  if (changes.empty())
    changes.emplace_back("files of the source, the patches or the configuration have changed");
  SearchStep out{.remark = fmt::format("{}", fmt::join(changes, "; "))};
  if (is_same_source && added.size() + removed.size() == 1 && search.count(kGoodEnd, kTrialGood) > 0)
    out.culprit = added.empty() ? "the removal of patch " + removed.front() : "patch " + added.front();
  out.needs_patch_bisection = is_same_source && out.culprit.empty() && removed.empty() && !bad.series.empty();
  return out;
}

/// Returns nothing if the chain has no commit at which the failure begins.
std::optional<SearchStep> bisect_chain(const CulpritSearch& search, const std::vector<std::string>& chain,
                                       CommitGraph& commits, const std::vector<std::string>& suspects) {
  if (chain.size() < 2) return std::nullopt;
  const auto kernel_at = [&](size_t step) {
    return chain[step] == search.bad.commit ? kBadEnd : chain[step];
  };
  const auto is_tried = [&](size_t step) { return search.trials.contains(kernel_at(step)); };
  const int max_passes = 3 + 3 * search.count(kBadEnd, kTrialGood);
  NoisyBisect bisection(
      {.last = chain.size() - 1, .background_rate = search.usual_rate, .max_passes = max_passes});
  // A compiler gives the same result each time.
  const int weight = search.is_for_build ? 20 : 1;
  for (size_t step = 0; step < chain.size(); ++step) {
    for (const char result : {kTrialGood, kTrialBad})
      for (int left = weight * search.count(kernel_at(step), result); left > 0; --left)
        bisection.add_trial(step, result == kTrialBad);
    if (is_untestable(search, kernel_at(step))) bisection.mark_untestable(step);
  }
  constexpr double kCostOfBuild = 3;
  const auto cost = [&](size_t step) {
    return is_tried(step) || std::ranges::count(suspects, chain[step]) > 0 ? 1 : kCostOfBuild;
  };
  if (const std::optional<size_t> step = bisection.next_step_to_test(cost))
    return SearchStep{kernel_at(*step)};
  const NoisyBisect::Answer answer = bisection.final_result();
  if (answer.found != NoisyBisect::Found::culprit) return std::nullopt;
  const std::string& commit = chain[answer.first_bad];
  // The kernel of the night may differ from those of the bisection in more than the commit.
  if (commit == search.bad.commit && !search.is_for_build && search.count(commit, kTrialBad) == 0) {
    if (!is_untestable(search, commit) && search.count(commit, kTrialGood) < max_passes)
      return SearchStep{commit};
    return SearchStep{
        .remark =
            "a new build of the same commit does not have the finding: untracked files or other patches may be the cause"};
  }
  if (const size_t count = answer.first_bad - answer.last_good; count > 1)
    return SearchStep{.culprit = fmt::format("one of the {} commits {:.12}..{:.12}", count,
                                             chain[answer.last_good], commit),
                      .remark = "the commits before " + commits.title_of(commit) + " cannot be tested"};
  const std::vector<std::string> parents = commits.parents_of(commit);
  for (size_t i = 1; i < parents.size(); ++i)
    if (std::optional<SearchStep> step =
            bisect_chain(search, commits.first_parent_chain(parents[0], parents[i]), commits, suspects))
      return step;
  return SearchStep{.culprit = "commit " + commits.title_of(commit)};
}

}  // namespace

int CulpritSearch::count(const std::string& kernel, char result) const {
  const auto found = trials.find(kernel);
  return found == trials.end() ? 0 : static_cast<int>(std::ranges::count(found->second, result));
}

SearchStep next_search_step(const CulpritSearch& search, CommitGraph& commits,
                            const std::vector<std::string>& suspects) {
  size_t trials = 0;
  for (const auto& [kernel, results] : search.trials) trials += results.size();
  if (trials >= kMaxTrialsOfSearch)
    return {.remark = fmt::format("the bisection has no result after {} runs", trials)};
  if (!search.is_for_build)
    if (std::optional<SearchStep> step = confirm_ends(search)) return *step;
  const std::string &good = search.good.commit, &bad = search.bad.commit;
  if (good.empty() || bad.empty() || good == bad) return compare_sources(search);
  if (good.ends_with(kDirtySuffix) || bad.ends_with(kDirtySuffix))
    return {.remark = "a tree with uncommitted changes cannot be bisected"};
  const std::vector<std::string> chain = commits.first_parent_chain(good, bad);
  if (chain.size() < 2)
    return {.remark = fmt::format("no git tree here has commits in {:.12}..{:.12}", good, bad)};
  if (std::optional<SearchStep> step = bisect_chain(search, chain, commits, suspects)) return *step;
  return {
      .remark = fmt::format(
          "no commit since {} is good: a rebase has dropped a fix, or the patches or the compiler have changed",
          commits.title_of(chain.front()))};
}

int trials_expected_on(const std::string& kernel, CulpritSearch search, CommitGraph& commits,
                       const std::vector<std::string>& suspects, int max) {
  const bool always_fails = search.count(kernel, kTrialBad) > 0 && search.count(kernel, kTrialGood) == 0;
  int count = 1;
  for (; count < max; ++count) {
    search.trials[kernel] += always_fails ? kTrialBad : kTrialGood;
    if (next_search_step(search, commits, suspects).kernel != kernel) break;
  }
  return count;
}

}  // namespace o2lab
