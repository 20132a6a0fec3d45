// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/html/case_labels.h"

#include <algorithm>

#include "base/files/installed.h"
#include "judge/failure/finding_id.h"
#include "kernel/kernel_ref.h"
#include "report/merge/legs.h"

namespace o2lab {
namespace {

/// `compared` is the kernel of a run of `o2lab try`, which is stored as "PATCHED against BASE".
std::string patch_test_label(const std::string& kernel, const std::string& compared, size_t patch_count) {
  const std::string patched = compared.substr(0, compared.find(' '));
  const std::string subject = patch_count == 1 ? "the patch" : "the series";
  if (kernel == compared.substr(compared.rfind(' ') + 1)) return "without " + subject;
  if (kernel == patched || kernel == KernelRef(patched).with_probes().name()) return "with " + subject;
  return patch_count == 1 ? "on " + kernel : "with a part of the series";
}

bool any_case_ran_on_several_kernels(const RunResult& run) {
  std::map<std::string, std::string> kernels;
  return std::ranges::any_of(run.cases, [&](const CaseResult& c) {
    return !c.flavour.empty() && kernels.emplace(display_name(c), c.flavour).first->second != c.flavour;
  });
}

}  // namespace

CaseLabels::CaseLabels(const RunResult& run, const std::optional<PatchTestSummary>& patch_test) {
  if (!patch_test && !any_case_ran_on_several_kernels(run)) return;
  for (const CaseResult& c : run.cases)
    if (!c.flavour.empty())
      labels_by_kernel_[c.flavour] =
          patch_test ? patch_test_label(c.flavour, run.kernel.flavour, patch_test->patch_count)
                     : "on " + kernel_name_for_users(c.flavour);
}

std::string CaseLabels::kernel(const CaseResult& result) const {
  const auto found = labels_by_kernel_.find(result.flavour);
  return found == labels_by_kernel_.end() ? "" : found->second;
}

std::string CaseLabels::name(const CaseResult& result) const {
  const std::string label = kernel(result);
  return display_name(result) + (label.empty() ? "" : " " + label);
}

std::vector<DistinctFailure> distinct_failures(const RunResult& run, const CaseLabels& labels) {
  std::vector<DistinctFailure> out;
  std::map<std::pair<std::string, std::string>, size_t> positions;
  for (const CaseResult& c : run.cases) {
    if (!c.failed()) continue;
    const auto [position, is_new] =
        positions.emplace(std::pair(labels.name(c), mask_numbers(main_failure_of(c))), out.size());
    if (is_new) out.push_back({&c, 0});
    ++out[position->second].count;
  }
  return out;
}

}  // namespace o2lab
