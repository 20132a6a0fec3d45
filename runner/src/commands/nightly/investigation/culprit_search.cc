// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/investigation/culprit_search.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "kernel/source_commit.h"
#include "stats/noisy_bisect.h"
#include "stats/statistics.h"

namespace o2lab {

namespace {

constexpr int kMaxInconclusiveTrials = 3;
constexpr size_t kMaxTrialsOfSearch = 600;
/// The test is repeated after each trial and for each suspect, so its level is far below the promised 1 %.
constexpr double kConfirmationLevel = 0.0003;

using TrialTally = NoisyBisect::Tally;

bool is_untestable(const CulpritSearch& search, const std::string& kernel) {
  const int verdicts = search.count(kernel, kTrialGood) + search.count(kernel, kTrialBad);
  return search.count(kernel, kTrialUnbuildable) > 0 ||
         search.count(kernel, kTrialInconclusive) >= kMaxInconclusiveTrials * (verdicts + 1);
}

TrialTally reruns_on(const CulpritSearch& search, const std::string& kernel) {
  const int64_t passed = search.count(kernel, kTrialGood), failed = search.count(kernel, kTrialBad);
  // A compiler gives the same result each time.
  constexpr int64_t kWeightOfBuild = 20;
  if (search.is_for_build) return {kWeightOfBuild * passed, kWeightOfBuild * failed};
  // The failure that has started the search would make a rare finding look frequent.
  return {passed, kernel == kBadEnd ? failed - 1 : failed};
}

/// Returns the next trial, until `after` has failed significantly more often than `before`. `failing` has the
/// trials of `after`, and may include those of later commits.
std::optional<SearchStep> confirm_difference(const CulpritSearch& search, const std::string& before,
                                             const std::string& after, const TrialTally& failing) {
  if (search.is_for_build || is_untestable(search, before)) return std::nullopt;
  const TrialTally passing = reruns_on(search, before);
  const int64_t runs_before = passing.passed + passing.failed, runs_after = failing.passed + failing.failed;
  if (passing.failed * runs_after < failing.failed * runs_before &&
      fisher_exact_p_value(passing.failed, runs_before, failing.failed, runs_after) <= kConfirmationLevel)
    return std::nullopt;
  return SearchStep{runs_before <= runs_after ? before : after};
}

std::optional<SearchStep> confirm_good_end(const CulpritSearch& search) {
  return confirm_difference(search, kGoodEnd, kBadEnd, reruns_on(search, kBadEnd));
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
  // The finding of a flaky case must show more than once on the good kernel, and about as often.
  const bool is_flaky = search.usual_rate > 0;
  const int good_failures = search.count(kGoodEnd, kTrialBad);
  const int good_runs = good_failures + search.count(kGoodEnd, kTrialGood);
  if (is_flaky ? good_failures >= 4 && 3 * good_failures * (failures + passes) >= 2 * failures * good_runs
               : good_failures > 0)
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
  if (is_same_source && added.size() + removed.size() == 1 && search.count(kGoodEnd, kTrialGood) > 0 &&
      !is_untestable(search, kGoodEnd)) {
    if (std::optional<SearchStep> step = confirm_good_end(search)) return *step;
    out.culprit = added.empty() ? "the removal of patch " + removed.front() : "patch " + added.front();
  }
  out.needs_patch_bisection = is_same_source && out.culprit.empty() && removed.empty() && !bad.series.empty();
  return out;
}

/// Bisects a chain of first parents, and then the branches of a merge at which the failure begins.
class CommitBisection {
 public:
  using Chain = std::vector<std::string>;

  CommitBisection(const CulpritSearch& search, CommitGraph& commits, const std::vector<std::string>& suspects)
      : search_(search),
        commits_(commits),
        suspects_(suspects),
        copies_(commits.rebased_copies(search.good.commit, search.bad.commit)),
        changed_(copies_.empty() ? std::set<std::string>()
                                 : commits.changed_patches(search.good.commit, search.bad.commit)) {}

  /// `failing` has the trials of the chain's last commit and its descendants. Returns nothing if no commit is
  /// good.
  std::optional<SearchStep> next_step(const Chain& chain, const TrialTally& failing, bool is_branch = false) {
    // A rebased series may introduce and fix the same finding, so the search starts at its end, or else
    // before an amended patch.
    for (size_t start = chain.size() - 1; start-- > 0;) {
      const std::string& next = chain[start + 1];
      const bool is_start = copies_.contains(next) ? changed_.contains(next) : copies_.contains(chain[start]);
      if (start > 0 && !is_start) continue;
      if (start > 0 && !search_.trials.contains(chain[start])) return SearchStep{chain[start]};
      if (std::optional<SearchStep> step =
              bisect({chain.begin() + static_cast<ptrdiff_t>(start), chain.end()}, failing, is_branch))
        return step;
    }
    return std::nullopt;
  }

 private:
  std::string kernel_of(const std::string& commit) const {
    return commit == search_.bad.commit ? kBadEnd : commit;
  }

  NoisyBisect replay_trials(const Chain& chain, const TrialTally& failing) const {
    NoisyBisect out({.last = chain.size() - 1, .background_rate = search_.usual_rate});
    for (size_t step = 0; step < chain.size(); ++step) {
      const TrialTally tally = step + 1 == chain.size() ? failing : reruns_on(search_, chain[step]);
      for (int64_t i = 0; i < tally.failed + tally.passed; ++i) out.add_trial(step, i < tally.failed);
      if (is_untestable(search_, kernel_of(chain[step]))) out.mark_untestable(step);
    }
    return out;
  }

  /// The chain of a branch ends with its merge. The result is an empty step if the whole branch is good.
  std::optional<SearchStep> bisect(const Chain& chain, const TrialTally& of_last, bool is_branch) {
    const NoisyBisect bisection = replay_trials(chain, of_last);
    constexpr double kCostOfBuild = 3;
    const auto cost = [&](size_t step) {
      const bool is_built =
          search_.trials.contains(kernel_of(chain[step])) || std::ranges::count(suspects_, chain[step]) > 0;
      return is_built ? 1 : kCostOfBuild;
    };
    if (const std::optional<size_t> step = bisection.next_step_to_test(cost))
      return SearchStep{kernel_of(chain[*step])};
    const NoisyBisect::Answer answer = bisection.final_result();
    if (answer.found != NoisyBisect::Found::culprit) return std::nullopt;
    const std::string &parent = chain[answer.last_good], &commit = chain[answer.first_bad];
    const TrialTally failing = bisection.trial_counts_from_step_on(answer.first_bad);
    const size_t count = answer.first_bad - answer.last_good;
    const bool is_end_of_branch = is_branch && commit == chain.back();
    std::string remark;
    const Chain parents = count > 1 || is_end_of_branch ? Chain() : commits_.parents_of(commit);
    for (size_t i = 1; i < parents.size(); ++i) {
      if (!search_.trials.contains(parents[i])) return SearchStep{parents[i]};
      Chain branch = commits_.first_parent_chain(parents[0], parents[i]);
      branch.push_back(commit);
      std::optional<SearchStep> step =
          is_untestable(search_, parents[i]) ? std::nullopt : next_step(branch, failing, true);
      if (!step)
        remark = "no commit of the merged branch is known to be good";
      else if (!step->kernel.empty() || !step->culprit.empty() || !step->remark.empty())
        return step;
    }
    if (std::optional<SearchStep> step = confirm(parent, commit, failing)) return step;
    if (count > 1)
      return SearchStep{.culprit = fmt::format("one of the {} commits {:.12}..{:.12}", count, parent, commit),
                        .remark = "the commits before " + commits_.title_of(commit) + " cannot be tested"};
    if (is_end_of_branch) return SearchStep();
    if (copies_.contains(commit))
      remark =
          "the last good kernel has this commit too: the rebase has changed its effect, or has dropped a fix";
    return SearchStep{.culprit = "commit " + commits_.title_of(commit), .remark = remark};
  }

  /// Returns nothing if the trials show that `commit` has the finding, and that `parent` does not.
  std::optional<SearchStep> confirm(const std::string& parent, const std::string& commit,
                                    const TrialTally& failing) const {
    // The kernel of the night may differ from those of the bisection in more than the commit.
    if (commit == search_.bad.commit && !search_.is_for_build && search_.count(commit, kTrialBad) == 0)
      return confirm_difference(search_, commit, kBadEnd, failing)
          .value_or(SearchStep{
              .remark =
                  "a new build of the same commit does not have the finding: untracked files or other patches may be the cause"});
    // A flaky case also fails on a good commit, so the failures of later commits prove nothing.
    const std::string kernel = kernel_of(commit);
    return confirm_difference(search_, parent, kernel,
                              search_.usual_rate > 0 ? reruns_on(search_, kernel) : failing);
  }

  const CulpritSearch& search_;
  CommitGraph& commits_;
  const std::vector<std::string>& suspects_;
  const std::set<std::string> copies_, changed_;
};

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
  if (std::optional<SearchStep> step =
          CommitBisection(search, commits, suspects).next_step(chain, reruns_on(search, kBadEnd)))
    return *step;
  if (std::optional<SearchStep> step = confirm_good_end(search)) return *step;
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
