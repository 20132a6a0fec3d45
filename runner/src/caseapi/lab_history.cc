// SPDX-License-Identifier: GPL-2.0-or-later
// The methods of Lab that run a concurrent write workload and check its recorded operations for consistency.
#include <algorithm>

#include "caseapi/lab.h"
#include "workload/operation_log.h"

namespace o2lab {

std::unique_ptr<History> Lab::history(const NodeSet& nodes, const HistoryPlan& plan) {
  HistoryPlan seeded = plan;
  seeded.seed += seed_;
  return std::make_unique<History>(
      this->nodes(nodes), hub_, seeded,
      cluster_.plan().log_dir / (fs::path(plan.directory).filename().native() + ".log"));
}

void Lab::check_history(History& history, const std::vector<Node*>& readers) {
  std::map<int, HistoryState> states;
  for (Node* reader : readers) states[reader->number()] = history.read(*reader);
  const std::vector<HistoryOp> ops = history.ops();
  const auto acknowledged =
      std::count_if(ops.begin(), ops.end(), [](const HistoryOp& op) { return op.ok(); });
  events_.add(0, event_type::kOperationLogChecked,
              {{"operations", ops.size()}, {"acknowledged", acknowledged}, {"readers", readers.size()}});
  // A slow host can explain two kinds of violation: a failed operation, and writes of a dead node that the
  // host never learned about. These do not count as data corruption.
  const auto may_be_caused_by_slow_host = [&](HistoryViolation::Kind kind) {
    return kind == HistoryViolation::Kind::failed ||
           (kind == HistoryViolation::Kind::changed_data && !history.nodes_that_ended_early().empty());
  };
  for (const HistoryViolation& violation :
       o2lab::check_history(ops, states, history.nodes_that_ended_early())) {
    Finding finding{fmt::format("{}: {}", name_of(violation.kind), violation.text)};
    finding.kind = FindingKind::check;
    finding.of_data = !may_be_caused_by_slow_host(violation.kind);
    record_.fail(FailureClass::kernel, std::move(finding));
  }
}

}  // namespace o2lab
