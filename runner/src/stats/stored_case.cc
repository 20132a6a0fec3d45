// SPDX-License-Identifier: GPL-2.0-or-later
#include "stats/stored_case.h"

#include <algorithm>

#include "base/valid_text.h"
#include "judge/audits.h"

namespace o2lab {

std::vector<StoredFinding> findings_to_store(const CaseResult& result) {
  std::vector<StoredFinding> out;
  for (const Finding& one : failures_of(result)) {
    FindingId id = id_of(one);
    id.what = to_valid_utf8(id.what);
    // A wrong value that a script has read may be lost data too. Older result files lack Finding::of_data.
    const bool is_wrong_value = one.kind == FindingKind::check && !one.expected.empty() &&
                                one.expected != "success" && one.expected != "failure";
    const bool of_data = one.of_data || is_data_audit(one.audit) || is_wrong_value;
    if (std::ranges::count(out, id, &StoredFinding::id) == 0)
      out.push_back({std::move(id), summary_of(one), of_data});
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

std::string label_of(const CaseKey& key) {
  std::string out = key.name.empty() ? key.flavour : key.name + " on " + key.flavour;
  if (!key.topology.empty() && key.topology != kTopologyPerCase) out += ", " + key.topology;
  return out;
}

}  // namespace o2lab
