// SPDX-License-Identifier: GPL-2.0-or-later
// Decides which kernel a new failure is tried on next, until its cause is known. The decision depends only on
// the trials so far, so a search can continue in another night.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "judge/result.h"

namespace o2lab {

class CommitGraph {
 public:
  virtual ~CommitGraph() = default;
  /// Returns the first parents of `bad` that `good` does not contain, oldest first, after the parent of the
  /// oldest. Returns nothing if a commit is unknown.
  virtual std::vector<std::string> first_parent_chain(const std::string& good, const std::string& bad) = 0;
  /// Returns the commits of `bad` that a rebase has copied from commits of `good`.
  virtual std::set<std::string> rebased_copies(const std::string& good, const std::string& bad) = 0;
  /// Returns the commits of `bad` whose patch no commit of `good` has.
  virtual std::set<std::string> changed_patches(const std::string& good, const std::string& bad) = 0;
  virtual std::vector<std::string> parents_of(const std::string& commit) = 0;
  /// Returns the short hash and the subject.
  virtual std::string title_of(const std::string& commit) = 0;
};

/// The names of the two kernels that nights have tested. Every other kernel is named by its commit.
inline constexpr const char *kGoodEnd = "good", *kBadEnd = "bad";

/// The results of a trial, as they are stored.
inline constexpr char kTrialGood = 'p', kTrialBad = 'F', kTrialInconclusive = '?', kTrialUnbuildable = 'x';

struct CulpritSearch {
  KernelInfo good, bad;
  double usual_rate = 0;                      ///< of the finding on a good kernel
  bool is_for_build = false;                  ///< the failure is that the tree does not compile
  std::map<std::string, std::string> trials;  ///< the results on each kernel

  int count(const std::string& kernel, char result) const;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(CulpritSearch, good, bad, usual_rate, is_for_build, trials)

/// Either the kernel for the next trial, or the end of the search.
struct SearchStep {
  std::string kernel = {};
  std::string culprit = {};  ///< such as `commit 0123456789ab ("subject")`; empty if it is unknown
  std::string remark = {};
  bool is_on_good_kernel = false;      ///< the last good kernel has the finding too
  bool needs_patch_bisection = false;  ///< the two kernels differ only in their patches
};

/// `suspects` are the commits that other searches have built. They are preferred.
SearchStep next_search_step(const CulpritSearch& search, CommitGraph& commits,
                            const std::vector<std::string>& suspects = {});

/// Returns how many trials in a row, at most `max`, the search will request on `kernel`, which is its next
/// step. These can run in parallel. A trial is expected to pass, unless the kernel has only failed so far.
int trials_expected_on(const std::string& kernel, CulpritSearch search, CommitGraph& commits,
                       const std::vector<std::string>& suspects, int max);

}  // namespace o2lab
