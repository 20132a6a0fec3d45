// SPDX-License-Identifier: GPL-2.0-or-later
// A kernel report fails a case, so the lab must recognise the reports of every kernel version. These cases
// trigger each kind of report. runner/testdata/console/cut.sh turns their console output into test data.
#include <gtest/gtest.h>

#include "caseapi/lab.h"

namespace o2lab {
namespace report_cases {

bool has_kernel_config_option(Node& node, const std::string& option) {
  return read_file(node.kernel().dir / "config").find("\nCONFIG_" + option + "=y\n") != std::string::npos;
}

/// Waits until the lab has detected the given kernel report. Any other report fails the case.
void wait_for_kernel_report(Lab& lab, size_t position, ReportKind kind, const std::string& title) {
  lab.wait_event(fmt::format("a {} report \"{}\"", name_of(kind), title), position, 120s,
                 [&](const Event& event) {
                   return event.is(event_source::kConsole, name_of(kind)) &&
                          event.fields.value("title", "").find(title) != std::string::npos;
                 });
}

/// Triggers a kernel fault on node 1. `fault` is a name from kernel-config/probe/fault.c. The function does
/// not wait for the shell, which may never return.
std::unique_ptr<RemoteProcess> trigger_fault(Lab& lab, const std::string& fault) {
  return lab.node(1).start("echo " + fault + " > /sys/kernel/debug/o2probe/fault");
}

void trigger_fault_and_expect_kernel_report(Lab& lab, const std::string& fault, ReportKind kind,
                                            const std::string& title) {
  lab.step(fault);
  lab.expect_report(kind, title);
  const size_t before = lab.events().position();
  const auto shell = trigger_fault(lab, fault);
  wait_for_kernel_report(lab, before, kind, title);
}

LAB_CASE(
    Reports, FaultsThatAKernelSurvives, Nightly(), Nodes(1), Until(Ready::booted), WithoutUmount(),
    Guards(
        "the lab detects warnings, BUGs, oopses and sanitizer reports in the wording of the running kernel")) {
  Node& node = lab.node(1);
  const Probe probe = lab.probe(node);
  node.sh("echo 0 > /proc/sys/kernel/panic_on_oops");
  const auto expect_detected = [&](const std::string& fault, ReportKind kind, const std::string& what) {
    trigger_fault_and_expect_kernel_report(lab, fault, kind, what);
  };
  expect_detected("warn_on", ReportKind::warning, "WARNING in o2probe_warn_on");
  expect_detected("warn", ReportKind::warning, "WARNING in o2probe_warn");
  expect_detected("refcount", ReportKind::warning,
                  "refcount_t: addition on 0; use-after-free in o2probe_refcount");
  if (has_kernel_config_option(node, "DEBUG_LIST")) {
    const ReportKind kind =
        has_kernel_config_option(node, "BUG_ON_DATA_CORRUPTION") ? ReportKind::bug : ReportKind::warning;
    expect_detected("list_add", kind, "list_add corruption in o2probe_list_add");
    expect_detected("list_del", kind, "list_del corruption in o2probe_list_del");
  }
  expect_detected("bug", ReportKind::bug, "kernel BUG in o2probe_bug");
  expect_detected("null", ReportKind::oops, "NULL pointer dereference in o2probe_null");
  expect_detected("page", ReportKind::oops, "page fault in o2probe_page");
  expect_detected("poison", ReportKind::oops, "general protection fault in o2probe_poison");
  if (has_kernel_config_option(node, "UBSAN_SHIFT"))
    expect_detected("shift", ReportKind::ubsan, "UBSAN: shift-out-of-bounds in ");
  if (has_kernel_config_option(node, "PREEMPT_COUNT"))
    expect_detected("atomic", ReportKind::atomic_sleep, "scheduling while atomic in o2probe_atomic");
  if (has_kernel_config_option(node, "DEBUG_ATOMIC_SLEEP"))
    expect_detected("might_sleep", ReportKind::atomic_sleep,
                    "sleeping function called from invalid context in o2probe_might_sleep");
  if (has_kernel_config_option(node, "KASAN") || has_kernel_config_option(node, "KFENCE")) {
    node.sh("! cd /sys/module/kfence/parameters || echo 100 > sample_interval");
    expect_detected("use_after_free", ReportKind::kasan, "use-after-free read in o2probe_use_after_free");
  }
}

LAB_CASE(Reports, TasksThatHang, Nightly(), Nodes(1), Until(Ready::booted), WithoutUmount(),
         Guards("the lab detects hung tasks, whatever they wait for")) {
  const Probe probe = lab.probe(lab.node(1));
  // The hung task timeout of 10 s is long enough that no unrelated task is reported as hung on a busy host.
  lab.node(1).sh("cd /proc/sys/kernel && echo -1 > hung_task_warnings && echo 10 > hung_task_timeout_secs");
  trigger_fault_and_expect_kernel_report(lab, "hang", ReportKind::hung_task,
                                         "hung task: o2probe in o2probe_hang");
  trigger_fault_and_expect_kernel_report(lab, "hang_io", ReportKind::hung_task,
                                         "hung task: o2probe in o2probe_hang_io");
  const auto first = trigger_fault(lab, "hang_mutex");
  trigger_fault_and_expect_kernel_report(lab, "hang_mutex", ReportKind::hung_task,
                                         "hung task: o2probe in o2probe_hang_mutex");
}

LAB_CASE(Reports, CpuThatIsKept, Nightly(), Nodes(1), Until(Ready::booted), WithoutUmount(),
         Guards("the lab detects soft lockups and RCU stalls")) {
  const Probe probe = lab.probe(lab.node(1));
  lab.node(1).sh(
      "echo 4 > /proc/sys/kernel/watchdog_thresh && echo 15 > /sys/module/rcupdate/parameters/rcu_cpu_stall_timeout");
  const size_t before = lab.events().position();
  lab.expect_report(ReportKind::rcu_stall, "rcu stall in o2probe_spin");
  trigger_fault_and_expect_kernel_report(lab, "spin", ReportKind::soft_lockup, "soft lockup in o2probe_spin");
  wait_for_kernel_report(lab, before, ReportKind::rcu_stall, "rcu stall in o2probe_spin");
}

LAB_CASE(Reports, StackThatOverflows, Nightly(), Nodes(1), Until(Ready::booted), WithoutUmount(),
         Guards("the lab detects a stack overflow and the panic that follows")) {
  const Probe probe = lab.probe(lab.node(1));
  lab.expect_report(ReportKind::panic, "panic: Fatal exception");
  auto death = lab.expect_fence(lab.node(1), Cause::panic, within(60s));
  trigger_fault_and_expect_kernel_report(lab, "stack", ReportKind::oops, "stack overflow in o2probe_recurse");
  death.wait();
}

/// Triggers one lockdep report. Each report needs a case of its own, because lockdep disables itself after
/// the first.
void expect_lockdep_report(Lab& lab, const std::string& fault, const std::string& title) {
  const Probe probe = lab.probe(lab.node(1));
  trigger_fault_and_expect_kernel_report(lab, fault, ReportKind::lockdep, title);
}

LAB_CASE(Reports, LocksInACycle, Nightly(), Nodes(1), Until(Ready::booted), WithoutUmount(),
         OnKernel("debug"), Guards("the lab detects lockdep's report of a circular dependency")) {
  expect_lockdep_report(lab, "lock_cycle",
                        "lockdep: possible circular locking dependency o2probe_mutex o2probe_other_mutex");
}

LAB_CASE(Reports, LockTakenTwice, Nightly(), Nodes(1), Until(Ready::booted), WithoutUmount(),
         OnKernel("debug"), Guards("the lab detects lockdep's report of recursive locking")) {
  expect_lockdep_report(lab, "lock_twice", "lockdep: possible recursive locking");
}

LAB_CASE(Reports, LockHeldAtExit, Nightly(), Nodes(1), Until(Ready::booted), WithoutUmount(),
         OnKernel("debug"),
         Guards("the lab detects lockdep's report of a task that exits with a lock held")) {
  expect_lockdep_report(lab, "lock_kept", "lockdep: o2probe still has locks held");
}

LAB_CASE(Reports, PointerReadWithoutRcu, Nightly(), Nodes(1), Until(Ready::booted), WithoutUmount(),
         OnKernel("debug"), Guards("the lab detects lockdep's report of suspicious RCU usage")) {
  expect_lockdep_report(lab, "no_rcu", "lockdep: suspicious RCU usage at ");
}

}  // namespace report_cases
}  // namespace o2lab
