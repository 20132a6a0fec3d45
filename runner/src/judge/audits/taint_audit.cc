// SPDX-License-Identifier: GPL-2.0-or-later
// Detects kernel reports that did not reach the console. The lab learns of a WARN or an Oops from the
// console, which a suite or a script can silence (`dmesg -n 1`). The kernel's taint flags cannot be reset, so
// they reveal such a report.
#include "judge/audits/taint_audit.h"

#include <algorithm>

#include "base/shell_words.h"
#include "base/text/strings.h"
#include "console/report_rules.h"
#include "judge/audits/audit_table.h"

namespace o2lab {

namespace {

/// The bit numbers and letters of the kernel taint flags that show an error: bad page, oops, warning and soft
/// lockup (Documentation/admin-guide/tainted-kernels.rst).
constexpr std::pair<unsigned, char> kFaultTaints[] = {{5, 'B'}, {7, 'D'}, {9, 'W'}, {14, 'L'}};

/// Returns true if the only report in the node's kernel log is the false positive that CaseRecord ignores.
/// The console would not do, because the warning may be older than the node's checkpoint.
bool warned_only_about_dlm_memcpy(Node& node) {
  return node
      .run(fmt::format("dmesg | grep -qF {} && test $(dmesg | grep -cE 'WARNING: CPU:|BUG: ') = 1",
                       shell_line({std::string(kDlmMemcpyFalsePositive)})))
      .ok();
}

/// Returns true if the node's console has shown a kernel error report since the node was powered on. Waits
/// for a report that may not have reached the host yet.
bool console_showed_kernel_report(AuditContext& context, Node& node) try {
  context.wait_hub->wait(
      "a report on the console", Deadline::in(10s),
      [&] {
        node.flush_reports();
        CaseResult so_far;
        context.record.copy_to(so_far);
        const auto is_own = [&](const CaseKernelReport& one) {
          return one.node == node.number() && one.at >= node.power_on_time();
        };
        return PredicateResult{std::ranges::any_of(so_far.kernel_reports, is_own), "none"};
      },
      250ms, WaitHub::Ask::polled);
  return true;
} catch (const Error& error) {
  if (error.kind() != ErrorKind::timeout) throw;
  return false;
}

/// The kernel checks the poison of a freed object only when it reuses the object, which may never happen
/// after an unmount. Before Linux 6.1, the check on request races with allocations.
void validate_poisoned_slabs(Node& node) {
  if (is_since(node.kernel(), "6.1"))
    node.run(
        "cd /sys/kernel/slab && for cache in o2dlm_* dlm* ocfs2_* gfs2_* kmalloc-*; do echo 1 >$cache/validate; done",
        60s);
}

}  // namespace

std::string read_error_taint_flags(Node& node) {
  const std::string text = node.sh("cat /proc/sys/kernel/tainted");
  const uint64_t bits = std::strtoull(text.c_str(), nullptr, 10);
  std::string out;
  for (const auto& [bit, letter] : kFaultTaints)
    if ((bits >> bit & 1U) != 0) out += letter;
  return out == "W" && warned_only_about_dlm_memcpy(node) ? "" : out;
}

void audit_taint(AuditContext& context, AuditResult& result) {
  const std::vector<Node*> nodes = context.cluster->running_nodes();
  result.looked_at = fmt::format("the taint of {} kernels", nodes.size());
  std::vector<std::string> taints(static_cast<size_t>(context.cluster->size()) + 1);
  const auto taints_of = [&](const Node& node) -> std::string& {
    return taints.at(static_cast<size_t>(node.number()));
  };
  on_each(nodes, [&](Node& node) {
    if (context.looks_for_races) validate_poisoned_slabs(node);
    taints_of(node) = read_error_taint_flags(node);
  });
  for (Node* node : nodes) {
    if (taints_of(*node).empty() || console_showed_kernel_report(context, *node)) continue;
    const std::string logged = trimmed(node->run("dmesg | grep -E -m 1 'WARNING:|BUG:|Oops'").out, " \n");
    result.findings.push_back(fmt::format("{} is tainted ({}) by a report that its console did not show: {}",
                                          node->name(), taints_of(*node),
                                          logged.empty() ? "dmesg does not have it any more" : logged));
    result.finding_nodes.push_back({node->number()});
  }
}

}  // namespace o2lab
