// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/report_filters.h"

#include <algorithm>
#include <utility>

#include "base/files/paths.h"
#include "base/text/user_text.h"
#include "bugs/kernel_bugs.h"
#include "bugs/lockdep_reports.h"
#include "caseapi/shipped_cases.h"
#include "judge/bug_effects.h"
#include "kernel/kernel_abilities.h"
#include "reproducer/reproducer_file.h"
#include "reproducer/reproducer_watch.h"

namespace o2lab {

namespace {

bool has_lockdep(const Node* node) {
  return abilities_of(node->kernel()).has_lockdep;
}

/// The node is asked too, because its report may not have arrived yet.
bool is_lockdep_off(Lab& lab) {
  CaseResult so_far;
  lab.record().copy_to(so_far);
  return so_far.facts.contains(kLockdepOffMetric) || std::ranges::any_of(lab.survivors(), [](Node* node) {
           return node->run("grep -qs 'debug_locks: *0' /proc/lockdep_stats").ok();
         });
}

}  // namespace

LiveCluster::ReportFilter damaged_image_filter(const CaseSpec& spec, CaseRecord& record) {
  if (!is_reproducer(spec.file) ||
      !mounts_damaged_images(spec.file, normalize_user_text(read_file_or_empty(spec.file))))
    return {};
  return [&record, has_lab_volumes = spec.ready != Ready::booted, has_warned = false](
             int, const KernelReport& report) mutable {
    if (!is_error_about_own_image(report, has_lab_volumes)) return false;
    if (!std::exchange(has_warned, true))
      record.warn({"ignored, because the program's images are damaged: " + report.title});
    return true;
  };
}

LiveCluster::ReportFilter known_lockdep_filter(const RegisteredCase& test_case, Lab& lab) {
  const KnownBugPolicy& policy = *lab.known_bug_policy();
  if (!policy.tolerates_lockdep_reports || !is_shipped_case(test_case.spec)) return {};
  std::map<int, std::vector<Bug>> bugs_by_node;
  for (const Node* node : lab.nodes()) {
    if (!has_lockdep(node)) continue;
    const KernelBuild& kernel = policy.has_swapped_modules ? policy.kernel_for_steps.value() : node->kernel();
    std::vector<Bug> bugs = lockdep_bugs_tolerated_in(
        test_case.full_name(), bugs_of_kernel(kernel, repository_root(), policy).possible);
    // --known-bugs verify expects the restored step to fail by its own bug.
    std::erase_if(bugs, [&](const Bug& bug) { return policy.restored_step == default_step_name(bug.id); });
    if (!bugs.empty()) bugs_by_node[node->number()] = std::move(bugs);
  }
  if (bugs_by_node.empty()) return {};
  return [&record = lab.record(), bugs = std::move(bugs_by_node),
          is_about_image = damaged_image_filter(test_case.spec, lab.record())](int node,
                                                                               const KernelReport& report) {
    const Bug* bug = bugs.contains(node) ? bug_of_report(bugs.at(node), report.text) : nullptr;
    if (bug == nullptr) return is_about_image && is_about_image(node, report);
    record.note_known_bug(bug->id, bug_effect::kTolerated);
    if (report.kind == ReportKind::lockdep) record.add_metric(kLockdepOffMetric, 1);
    return true;
  };
}

std::string lockdep_reproducer_skip_reason(const RegisteredCase& test_case, Lab& lab) {
  if (lab.record().failed() || std::ranges::none_of(lab.nodes(), has_lockdep)) return "";
  // The bugs that the kernel should not have count too, because the case guards against their return.
  for (const Bug& bug : load_valid_bugs(repository_root()))
    if (needs_lockdep(bug) && bug.affects_case(test_case.full_name()) && is_lockdep_off(lab))
      return "another bug has switched off lockdep, so this case cannot show " + bug.id;
  return "";
}

}  // namespace o2lab
