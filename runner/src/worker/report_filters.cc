// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/report_filters.h"

#include <utility>

#include "base/paths.h"
#include "base/strings.h"
#include "base/user_text.h"
#include "bugs/kernel_bugs.h"
#include "bugs/lockdep_reports.h"
#include "judge/bug_effects.h"
#include "reproducer/reproducer_file.h"
#include "reproducer/reproducer_watch.h"

namespace o2lab {

namespace {

std::string full_name_of(const CaseSpec& spec) {
  return spec.suite + "." + spec.name;
}

/// Users keep their cases in cases/ too, but only the shipped ones have a recorded time.
bool is_shipped_case(const std::string& name) {
  return contains(read_file_or_empty(repository_root() / "cases/times.tsv"),
                  "\n" + name.substr(0, name.find('/')) + "\t");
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

LiveCluster::ReportFilter known_lockdep_filter(Lab& lab) {
  const std::string name = full_name_of(lab.spec());
  const KnownBugPolicy& policy = *lab.known_bug_policy();
  // --known-bugs verify expects the restored step to fail.
  if (!is_shipped_case(name) || !policy.restored_step.empty()) return {};
  std::map<int, std::vector<Bug>> bugs_by_node;
  for (const Node* node : lab.nodes())
    if (auto bugs = lockdep_bugs_tolerated_in(
            name, bugs_of_kernel(node->kernel(), repository_root(), policy).possible);
        !bugs.empty())
      bugs_by_node[node->number()] = std::move(bugs);
  if (bugs_by_node.empty()) return {};
  return [&record = lab.record(), bugs = std::move(bugs_by_node)](int node, const KernelReport& report) {
    const Bug* bug = bugs.contains(node) ? bug_of_report(bugs.at(node), report.text) : nullptr;
    if (bug == nullptr) return false;
    record.note_known_bug(bug->id, bug_effect::kTolerated);
    if (report.kind == ReportKind::lockdep) record.add_metric(kLockdepOffMetric, 1);
    return true;
  };
}

std::string lockdep_reproducer_skip_reason(Lab& lab) {
  CaseResult so_far;
  lab.record().copy_to(so_far);
  if (!so_far.facts.contains(kLockdepOffMetric) || lab.record().failed()) return "";
  for (const Bug& bug : possible_bugs_of(lab))
    if (needs_lockdep(bug) && bug.affects_case(full_name_of(lab.spec())))
      return "another known bug has switched off lockdep, so this case cannot show " + bug.id;
  return "";
}

}  // namespace o2lab
