// SPDX-License-Identifier: GPL-2.0-or-later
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
  const auto ended = std::count_if(ops.begin(), ops.end(), [](const HistoryOp& op) { return op.ok(); });
  events_.add(0, event_type::kCaseHistory,
              {{"operations", ops.size()}, {"acknowledged", ended}, {"readers", readers.size()}});
  // What late nodes explain: an operation that failed, and more writes of a dead node than the host heard of.
  const auto may_be_late = [&](HistoryViolation::Kind kind) {
    return kind == HistoryViolation::Kind::failed ||
           (kind == HistoryViolation::Kind::changed_data && !history.broken_off().empty());
  };
  for (const HistoryViolation& violation : o2lab::check_history(ops, states, history.broken_off())) {
    Finding finding{fmt::format("{}: {}", name_of(violation.kind), violation.text)};
    finding.kind = FindingKind::check;
    finding.of_data = !may_be_late(violation.kind);
    record_.fail(FailureClass::kernel, std::move(finding));
  }
}

}  // namespace o2lab
