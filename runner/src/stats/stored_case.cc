// SPDX-License-Identifier: GPL-2.0-or-later
#include "stats/stored_case.h"

#include <algorithm>
#include <set>

#include "base/files/installed.h"
#include "base/text/valid_text.h"
#include "console/kernel_report.h"
#include "judge/audits/audit_table.h"
#include "kernel/kernel_ref.h"
#include "stats/moved_finding.h"

namespace o2lab {

namespace {

bool is_file_system_error(const Finding& finding, const CaseResult& result) {
  return finding.kind == FindingKind::kernel_report &&
         std::ranges::any_of(result.kernel_reports, [&](const CaseKernelReport& report) {
           return report.title == finding.seen && report.kind == name_of(ReportKind::ocfs2_error);
         });
}

}  // namespace

std::vector<StoredFinding> findings_to_store(const CaseResult& result) {
  std::vector<StoredFinding> out;
  for (const Finding& one : failures_of(result)) {
    FindingId id = id_of(one);
    id.what = to_valid_utf8(id.what);
    // Older result files lack Finding::of_data.
    const bool of_data = one.of_data || is_data_audit(one.audit) || is_file_system_error(one, result);
    if (std::ranges::count(out, id, &StoredFinding::id) == 0)
      out.push_back({std::move(id), summary_of(one), of_data, masked_source_line_of(one)});
  }
  std::ranges::stable_sort(out, std::greater(), [](const StoredFinding& one) {
    return std::pair(one.of_data, severity_of(one.id.kind));
  });
  if (out.empty() && result.verdict == Verdict::fail) {
    const std::string reason = to_truncated_line(result.reason(), 400);
    out.push_back({{FindingKind::note, "", mask_numbers(reason)}, reason});
  }
  return out;
}

CaseKey key_of(const StoredCase& one) {
  return {one.name, one.flavour, one.topology};
}

void adopt_kernel_names(std::vector<StoredCase>& earlier, const std::vector<StoredCase>& tonight) {
  std::map<std::string, std::set<std::string>> kernels_by_case;
  std::set<std::string> current;
  for (const StoredCase& one : tonight) {
    kernels_by_case[one.name].insert(one.flavour);
    current.insert(one.flavour);
  }
  std::map<std::pair<std::string, std::string>, std::set<std::string>> kernels_by_run_and_case;
  for (const StoredCase& one : earlier) kernels_by_run_and_case[{one.run_id, one.name}].insert(one.flavour);
  std::map<std::string, std::string> successors;
  for (StoredCase& one : earlier) {
    std::set<std::string> candidates = kernels_by_case[one.name];
    const std::set<std::string>& in_run = kernels_by_run_and_case[{one.run_id, one.name}];
    if (candidates.contains(one.flavour)) continue;
    // A comparison runs a case on two kernels, whose results must stay apart.
    if (candidates.size() > 1 || in_run.size() > 1)
      std::erase_if(candidates, [&](const std::string& name) {
        return in_run.contains(name) || KernelRef(name).variant() != KernelRef(one.flavour).variant();
      });
    // Another variant of the same kernel is a change of the configuration.
    if (candidates.size() != 1 ||
        KernelRef(*candidates.begin()).base().name() == KernelRef(one.flavour).base().name())
      continue;
    successors.emplace(one.flavour, *candidates.begin());
    one.flavour = *candidates.begin();
  }
  for (StoredCase& one : earlier)
    if (kernels_by_case[one.name].empty() && !current.contains(one.flavour) &&
        successors.contains(one.flavour))
      one.flavour = successors.at(one.flavour);
}

std::string label_of(const CaseKey& key) {
  std::string out = (key.name.empty() ? "" : key.name + " on ") + kernel_name_for_users(key.flavour);
  if (!key.topology.empty() && key.topology != kTopologyPerCase) out += ", " + key.topology;
  return out;
}

}  // namespace o2lab
