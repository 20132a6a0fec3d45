// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/text/setup_text.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/files/installed.h"
#include "base/text/valid_text.h"
#include "report/merge/legs.h"
#include "suite/test_result.h"

namespace o2lab {

namespace {

/// Groups case names by the description of the kernel or cluster configuration that the cases ran on.
class CaseGroups {
 public:
  void add(const std::string& text, const std::string& case_name) {
    const auto [at, is_new] = index_.emplace(text, groups_.size());
    if (is_new) groups_.push_back({text, {}});
    groups_[at->second].cases.insert(case_name);
    all_.insert(case_name);
  }

  std::vector<RunSetupDescription::Line> lines() {
    constexpr size_t kMaxNamed = 2;
    std::ranges::stable_sort(groups_, std::greater(), [](const Group& group) { return group.cases.size(); });
    std::vector<RunSetupDescription::Line> out;
    for (const auto& [text, cases] : groups_)
      out.push_back({text, cases.size() == all_.size() ? ""
                           : cases.size() > kMaxNamed  ? fmt::format("{} cases", cases.size())
                                                       : fmt::format("{}", fmt::join(cases, " and "))});
    return out;
  }

 private:
  struct Group {
    std::string text;
    std::set<std::string> cases;
  };
  std::vector<Group> groups_;
  std::map<std::string, size_t> index_;
  std::set<std::string> all_;
};

/// Returns the description of a kernel. Runs from earlier o2lab releases did not store one, so it is then
/// built from the kernel version and the number of patches.
std::string description_of(const KernelInfo& kernel) {
  if (!kernel.description.empty() || kernel.version.empty()) return kernel.description;
  if (kernel.series.empty()) return kernel.version + ", no patches added";
  return fmt::format("{} + {} patch{}", kernel.version, kernel.series.size(),
                     kernel.series.size() == 1 ? "" : "es");
}

std::string kernel_of_case(const CaseResult& result, const RunResult& run,
                           const std::vector<MergedRunPart>& parts) {
  if (!result.kernel_description.empty()) return kernel_label(result.flavour, result.kernel_description);
  const auto part = std::ranges::find(parts, leg_name_of(result), &MergedRunPart::leg_name);
  const KernelInfo& kernel = part == parts.end() ? run.kernel : part->kernel;
  const std::string& name = result.flavour.empty() ? kernel.flavour : result.flavour;
  std::string text = kernel_label(name, name == kernel.flavour ? description_of(kernel) : "");
  for (const auto& [node, other] : result.kernels)
    text += fmt::format(", node{} on {}", node, kernel_name_for_users(other));
  return text;
}

}  // namespace

std::string kernel_label(const std::string& name, const std::string& description) {
  return kernel_name_for_users(name) + (description.empty() ? "" : " (" + description + ")");
}

RunSetupDescription describe_run_setup(const RunResult& run) {
  const std::vector<MergedRunPart> parts = parts_of_merged_run(run);
  CaseGroups kernels, clusters;
  for (const CaseResult& result : run.cases) {
    if (!result.cluster || result.cluster->nodes == 0 || result.verdict == Verdict::skip ||
        is_external_suite_test(result))
      continue;
    kernels.add(kernel_of_case(result, run, parts), display_name(result));
    clusters.add(result.cluster->setup(), display_name(result));
  }
  RunSetupDescription out{kernels.lines(), clusters.lines()};
  if (out.kernels.empty() && !run.kernel.flavour.empty())
    out.kernels.push_back({kernel_label(run.kernel.flavour, description_of(run.kernel)), ""});
  return out;
}

std::string run_setup_summary_text(const RunSetupDescription& lines) {
  std::string out;
  for (const auto& [label, list] :
       {std::pair("kernel", &lines.kernels), std::pair("cluster", &lines.clusters)})
    for (const RunSetupDescription::Line& line : *list)
      out += fmt::format("{:<9} {}\n", &line == &list->front() ? label : "",
                         to_truncated_line(line.with_cases(), 1000));
  return out;
}

}  // namespace o2lab
