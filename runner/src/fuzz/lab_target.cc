// SPDX-License-Identifier: GPL-2.0-or-later
#include "fuzz/lab_target.h"

#include <fmt/ranges.h>

#include "base/process/process.h"
#include "base/text/pattern.h"
#include "base/text/strings.h"
#include "fuzz/failover_calls.h"
#include "fuzz/kernel_findings.h"
#include "fuzz/model.h"
#include "fuzz/quota_check.h"
#include "judge/audits/audit_checks.h"
#include "stack/file_systems.h"
#include "stack/mkfs_command.h"

namespace o2lab {

namespace {

/// Prints the kernel stacks of the executor and of all tasks in uninterruptible sleep.
constexpr const char* kBlockedTasksScript =
    R"(for t in /proc/[0-9]*/task/*; do read -r id name state _ <$t/stat || continue; )"
    R"(if [ $state = D ] || [ "$name/proc/$id" = "(o2work)${t%/task/*}" ]; then )"
    R"(echo $name $(sed -n 's/.*\] \([^+ ]*\)+.*/\1/p' $t/stack | head -12); fi; done 2>/dev/null; :)";

/// mount(2) takes this option as a flag.
constexpr const char* kNoAtime = "noatime";

bool has_huge_clusters(const FuzzVolume& volume) {
  return volume.cluster > (128 << 10);
}

int64_t volume_bytes(const FuzzVolume& volume) {
  return (has_huge_clusters(volume) ? 320 : 128) << 20;
}

std::vector<std::string> mkfs_command(const FuzzVolume& volume, Lab& lab, const std::string& device) {
  const Topology& topology = lab.topology();
  const int slots = std::max(volume.nodes, 2);
  std::vector<std::string> out;
  if (volume.is_ocfs2()) {
    // A journal needs more than eight clusters. With the UUID of the first disk, o2cb accepts that disk's
    // heartbeat for this volume.
    out = split_words(fmt::format("mkfs.ocfs2 -q -F -F -U {} -b {} -C {} -J size={}M -N {} --nodiscard",
                                  lab.has_o2cb() ? lab.o2cb().uuid(0) : std::string(32, 'F'), volume.block,
                                  volume.cluster, has_huge_clusters(volume) ? 16 : 4, slots));
    if (!volume.has("local"))
      out.insert(out.end(), {stack_of(topology).o2cb ? "--cluster-stack=o2cb" : "--cluster-stack=pcmk",
                             "--cluster-name=" + topology.cluster});
    if (!volume.features.empty())
      out.push_back(fmt::format("--fs-features={}", fmt::join(volume.features, ",")));
  } else {
    out = split_words(fmt::format("mkfs.gfs2 -q -O -K -p lock_dlm -t {}:fuzz -j {} -J 8 -r 32 -b {}",
                                  topology.cluster, slots, volume.block));
    if (contains(topology.format, kOldGfs2FormatOption)) out.insert(out.end(), {"-o", kOldGfs2FormatOption});
  }
  out.insert(out.end(), {device, std::to_string(volume_bytes(volume) / volume.block)});
  return out;
}

std::string mount_arguments(const FuzzVolume& volume, const Topology& topology) {
  // By default, the local allocation windows of OCFS2 would take all of so small a volume.
  std::string options = !volume.is_ocfs2()        ? "acl"
                        : volume.has("local")     ? "heartbeat=none,localalloc=4"
                        : stack_of(topology).o2cb ? "heartbeat=local,localalloc=4"
                                                  : "cluster_stack=pcmk,localalloc=4";
  for (const std::string& option : volume.options)
    if (option != kNoAtime) options += "," + option;
  return fmt::format("{} {} {}", volume.file_system, o2cb_script::device(kFuzzDisk), options);
}

/// A node counts as stopped shortly before the FenceOracle learns of its death.
void wait_until_deaths_are_judged(Lab& lab) {
  // The lab's hub aborts every wait after an unexpected death.
  WaitHub().wait(
      "the deaths of the nodes to be recorded", Deadline::in_host_time(20s),
      [&] {
        for (Node* node : lab.nodes()) {
          const auto is_its_death = [node, since = node->power_on_time()](const Event& event) {
            return event.is(event_type::kNodeDied) && event.node == node->number() && event.at >= since;
          };
          if (lab.events().since(0, is_its_death).empty())
            return PredicateResult{false, "not that of " + node->name()};
        }
        return PredicateResult{true, ""};
      },
      20ms);
}

}  // namespace

LabFuzzTarget::LabFuzzTarget(Lab& lab) : lab_(lab), executors_(lab), failover_(lab) {
  if (lab.spec().volumes <= kFuzzDisk || lab.spec().ready != Ready::configured ||
      (lab.has_o2cb() && !lab.has_disk_heartbeat() && lab.topology().stack != "o2cb-user"))
    fail(ErrorKind::input,
         "a fuzzer program needs `# Volumes: 2` and `# Ready: configured`, on o2cb, o2cb-user or dlm");
  if (const uint64_t size = lab.cluster().disk(kFuzzDisk).size(); size < 320 << 20)
    fail(ErrorKind::input, "topology {}: the fuzzer needs disks of at least 320 MiB", lab.topology().name);
  if (lab.topology().storage != "plain")
    fail(ErrorKind::input, "the fuzzer needs the storage plain, not {}", lab.topology().storage);
  if (!lab.has_o2cb()) return;
  // An earlier program of the same script has started the heartbeat already.
  if (lab.o2cb().live_nodes(*lab.survivors().at(0)).empty()) failover_.start_heartbeat(lab.nodes());
  // The audits need these, and the lab remembers the first answer.
  if (lab.has_disk_heartbeat()) lab.heartbeat_region();
  lab.o2cb().uuid(kFuzzDisk);
}

std::vector<FuzzFinding> LabFuzzTarget::watch(const std::function<void(std::vector<FuzzFinding>&)>& work) {
  std::vector<FuzzFinding> found;
  std::optional<Error> failure;
  try {
    work(found);
  } catch (const Error& error) {
    const ErrorKind kind = error.kind();
    if (kind == ErrorKind::input || kind == ErrorKind::environment || kind == ErrorKind::infra) throw;
    failure = error;
    is_usable_ = false;
  }
  const std::vector<CaseKernelReport> reports = kernel_reports();
  // After a file system error, a new volume is enough. Most other reports are printed only once per boot.
  for (const CaseKernelReport& report : std::span(reports).subspan(seen_reports_))
    is_usable_ = is_usable_ && is_file_system_error(report) && !lab_.record().interrupt_error();
  const size_t first_new = std::exchange(seen_reports_, reports.size());
  const std::optional<FuzzFinding> first =
      first_kernel_finding(reports, first_new, reports_before_failed_reads_);
  // A file system error must not hide a crash or a hang that follows it.
  const std::optional<FuzzFinding> crash = first_kernel_finding(reports, first_new, 0);
  if (crash)
    found.insert(found.begin(), *crash);
  else if (failure && !(first && lab_.record().interrupt_error()))
    found.push_back(failure->kind() == ErrorKind::timeout ? describe_hang()
                                                          : FuzzFinding{"node-failure", failure->what()});
  if (first != crash) found.insert(found.begin(), *first);
  return found;
}

void LabFuzzTarget::restart_nodes() {
  const std::vector<Node*> nodes = lab_.nodes();
  read_faults_.clear();
  failover_.heal_disks();
  failover_.forget_deaths();
  executors_.release_held_write();
  lab_.kill(lab_.survivors());
  wait_until_deaths_are_judged(lab_);
  for (Node* node : nodes) {
    node->power_off();  // the QEMU of a node that has crashed still holds its memory for a dump
    executors_.drop(node->number());
  }
  mounted_nodes_.clear();
  lab_.oracle().reset();
  const TimePoint powered_off_at = Clock::now();
  lab_.cluster().boot(nodes);
  lab_.stack().configure(nodes);
  if (lab_.has_o2cb()) failover_.start_heartbeat(nodes);
  seen_reports_ = static_cast<size_t>(std::ranges::count_if(
      kernel_reports(), [&](const CaseKernelReport& report) { return report.at < powered_off_at; }));
  is_usable_ = true;
}

std::vector<CaseKernelReport> LabFuzzTarget::kernel_reports() const {
  CaseResult so_far;
  lab_.record().copy_to(so_far);
  return std::move(so_far.kernel_reports);
}

FuzzFinding LabFuzzTarget::describe_hang() {
  const FuzzOperation& hung = executors_.unanswered_call();
  FuzzFinding out{fmt::format("{}-hangs", info_of(hung.kind).name),
                  text_of(hung) + ": the call does not return"};
  for (Node* node : lab_.survivors()) {
    try {
      for (const std::string& task : split_lines(node->sh(kBlockedTasksScript)))
        if (!contains(task, "pipe_read")) out.detail += fmt::format("\n{}: {}", node->name(), task);
    } catch (const Error& error) {
      out.detail += fmt::format("\n{}: no stacks: {}", node->name(), error.what());
    }
  }
  return out;
}

std::string LabFuzzTarget::format_error(const FuzzVolume& volume) {
  const std::string command = shell_line(mkfs_command(volume, lab_, o2cb_script::device(kFuzzDisk)));
  if (command == formatted_by_) {
    empty_volume_.restore(disk());
    return "";
  }
  DiskSnapshot(volume_bytes(volume)).restore(disk());
  // mkfs is much faster on the host, but needs direct I/O with small blocks, which not every host has.
  const std::vector<std::string> on_host = mkfs_command(volume, lab_, disk().native());
  if (find_program(on_host[0]).empty() || !run_program(on_host, Deadline::in_host_time(120s)).status.ok()) {
    const CommandResult result = lab_.survivors().at(0)->run(command + " </dev/null", 120s);
    if (!result.ok()) return fmt::format("{}: {}", command, shorten_to_end(result.err + result.out));
  }
  empty_volume_ = DiskSnapshot::capture(disk(), volume_bytes(volume));
  formatted_by_ = command;
  return "";
}

FuzzCallResult LabFuzzTarget::call(const FuzzOperation& operation, std::vector<FuzzFinding>& findings) {
  const Op kind = operation.kind;
  const std::string text = kind == Op::mount   ? mount_arguments(volume_, lab_.topology())
                           : kind == Op::quota ? o2cb_script::device(kFuzzDisk)
                                               : "";
  FuzzCall one{operation, 0, text};
  if (kind == Op::mount) {
    // The others need not have noticed a death if the node returns at once.
    if (failover_.has_killed(operation.node)) failover_.boot_dead_nodes(operation.offset == 0);
    one.operation.argument = volume_.has(kNoAtime) ? 1 : 0;
  }
  FuzzCallResult result = executors_.run_one(one);
  if (result.error != 0) findings.push_back(failed_call_finding(operation, result.error));
  if (result.error == 0 && kind == Op::mount) mounted_nodes_.insert(operation.node);
  if (kind == Op::umount) read_faults_.erase(operation.node);
  if (kind == Op::umount && result.error == 0) mounted_nodes_.erase(operation.node);
  if (kind == Op::umount && result.error != 0) is_usable_ = false;
  return result;
}

bool LabFuzzTarget::unmount_all(std::vector<FuzzFinding>& findings) {
  for (const int node : std::set<int>(mounted_nodes_)) call({.node = node, .kind = Op::umount}, findings);
  return mounted_nodes_.empty();
}

std::vector<FuzzFinding> LabFuzzTarget::start_volume(const FuzzVolume& volume) {
  if (volume.file_system != lab_.spec().file_system || volume.nodes > lab_.cluster().size())
    fail(ErrorKind::input, "the program needs `# Fs: {}` and `# Nodes: {}`", volume.file_system,
         volume.nodes);
  volume_ = volume;
  has_crashed_ = false;
  reports_before_failed_reads_.reset();
  return watch([&](std::vector<FuzzFinding>& findings) {
    failover_.boot_dead_nodes(true);
    if (const std::string error = format_error(volume); !error.empty())
      findings.push_back({"mkfs-fails", error});
    for (int node = 1; node <= volume.nodes && findings.empty(); ++node)
      call({.node = node, .kind = Op::mount}, findings);
    if (!findings.empty() && unmount_all(findings)) drain_consoles();
  });
}

std::vector<FuzzFinding> LabFuzzTarget::run(std::span<const FuzzCall> calls,
                                            std::vector<FuzzCallResult>& results) {
  return watch([&](std::vector<FuzzFinding>& findings) {
    failover_.prepare_victims(calls);
    while (!calls.empty() && findings.empty()) {
      const std::span<const FuzzCall> batch = first_batch(calls);
      const FuzzOperation& first = batch.front().operation;
      calls = calls.subspan(batch.size());
      if (first.kind == Op::mount || first.kind == Op::umount) {
        results.push_back(call(first, findings));
      } else if (first.kind == Op::power_cut) {
        has_crashed_ = true;
        cut_power(first.argument, findings);
        results.emplace_back();
      } else if (first.has(op_trait::kFailoverStep)) {
        take_failover_step(first);
        results.emplace_back();
      } else if (first.kind == Op::fail_reads) {
        fail_reads(first.node);
        results.emplace_back();
      } else {
        executors_.run(batch, results);
      }
    }
    failover_.heal_disks();
    // A kernel report that explains such an error may arrive after the result.
    const auto may_come_with_report = [](int error) {
      return error == ENOSPC || error == EIO || error == EROFS;
    };
    if (!findings.empty() || std::ranges::any_of(results, may_come_with_report, &FuzzCallResult::error))
      drain_consoles();
  });
}

/// Booting the nodes would take seconds. The disk is therefore copied as the power cut would leave it, the
/// nodes unmount the original, and the copy replaces it.
void LabFuzzTarget::cut_power(int64_t lose_percent, std::vector<FuzzFinding>& findings) {
  // One node would recover the journal of another that still runs, which the audit no_write_after_fence
  // forbids.
  if (volume_.nodes > 1)
    fail(ErrorKind::input, "power-cut needs a volume with nodes=1: use kill with several nodes");
  const auto for_each_path = [&](void (DiskPath::*change)()) {
    for (const int node : mounted_nodes_) (lab_.cluster().path(node, kFuzzDisk).*change)();
  };
  for_each_path(&DiskPath::hang);
  DiskSnapshot crashed = DiskSnapshot::capture(disk(), volume_bytes(volume_));
  if (lose_percent > 0) {
    WriteCache(disk()).simulate_power_loss(static_cast<double>(lose_percent) / 100, 1);
    std::exchange(crashed, DiskSnapshot::capture(disk(), volume_bytes(volume_))).restore(disk());
  }
  for_each_path(&DiskPath::release);
  if (unmount_all(findings)) crashed.restore(disk());
}

void LabFuzzTarget::fail_reads(int node) {
  if (read_faults_.contains(node)) return;
  if (!reports_before_failed_reads_) {
    drain_consoles();
    reports_before_failed_reads_ = kernel_reports().size();
  }
  lab_.record().expect_io_errors(node);
  DiskPath& path = lab_.cluster().path(node, kFuzzDisk);
  const int rule = path.set({.action = DiskRule::Action::eio, .writes = false}, "all");
  read_faults_.try_emplace(node, [&path, rule] { path.clear(rule); });
}

void LabFuzzTarget::take_failover_step(const FuzzOperation& step) {
  const bool is_plain_kill = step.kind == Op::kill && step.argument == fuzz_return::kAfterRecovery;
  const NodeSet victims = is_plain_kill ? NodeSet{step.node} : victims_of(step);
  if (step.kind == Op::slow_disks) failover_.slow_disks(victims, mounted_nodes_);
  if (step.kind == Op::kill) {
    has_crashed_ = true;
    for (const int node : victims) read_faults_.erase(node);
    failover_.kill(victims);
    if (on_death_) on_death_(step.node);
    for (const int node : victims) {
      executors_.drop(node);
      mounted_nodes_.erase(node);
    }
  }
  if (step.kind == Op::announce_deaths || is_plain_kill)
    failover_.announce_deaths(victims, static_cast<int>(step.byte));
  if (is_plain_kill) failover_.boot_dead_nodes(true);
  if (step.kind == Op::await_replay) failover_.await_replay();
  if (step.kind == Op::heal_disks) failover_.end_slow_replay();
}

std::vector<FuzzFinding> LabFuzzTarget::finish_volume(bool check) {
  return watch([&](std::vector<FuzzFinding>& findings) {
    if (!unmount_all(findings)) return;
    if (check) check_with_fsck(findings);
    if (check && findings.empty() && volume_.has("usrquota")) check_quotas(findings);
    drain_consoles();
  });
}

void LabFuzzTarget::check_with_fsck(std::vector<FuzzFinding>& findings) {
  static const Pattern problem(R"(\[([A-Z_]+)\] ?(.*))");
  const VolumeCheckResult result = check_volume(disk());
  std::set<std::string> codes;
  bool has_excused_line = false;
  for (const std::string& line : split_lines(result.damage))
    if (const auto match = problem.find_first(line.substr(0, 400))) {
      if (is_excused_fsck_line_ && is_excused_fsck_line_(line))
        has_excused_line = true;
      else if (codes.insert(match->groups[1]).second)
        findings.push_back({"fsck-" + match->groups[1], match->groups[2]});
    }
  // Only its cause tells a known abort from a new one.
  for (FuzzFinding& finding : findings)
    if (finding.symptom == "fsck-CHECK_ABORTED") finding.detail += ": " + result.last_fsck_lines;
  if (!result.damage.empty() && codes.empty() && !has_excused_line)
    findings.push_back({"fsck-fails", shorten_to_end(result.damage, 600)});
  if (!result.crash_inconsistencies.empty() && !has_crashed_)
    findings.push_back({"fsck-counts", result.crash_inconsistencies});
  if (!result.dirty_journals.empty())
    findings.push_back({"fsck-dirty-journal", "a journal needs a replay although all nodes have unmounted"});
  if (!result.orphans.empty() && !file_system_of(lab_.topology()).defers_deletes)
    findings.push_back({"fsck-orphan", "a deleted file keeps its space: " + first_line(result.orphans)});
}

void LabFuzzTarget::check_quotas(std::vector<FuzzFinding>& findings) {
  std::vector<FuzzFinding> failed_calls;  // the check decides which failures matter
  if (const std::optional<FuzzFinding> finding =
          check_fuzz_quotas(volume_, [&](const FuzzOperation& one) { return call(one, failed_calls); }))
    findings.push_back(*finding);
  unmount_all(findings);
}

void LabFuzzTarget::drain_consoles() {
  const std::string mark = fmt::format("o2lab: fuzzer mark {}.", ++mark_count_);
  const size_t position = lab_.events().position();
  for (int node = 1; node <= volume_.nodes; ++node) {
    if (failover_.has_killed(node)) continue;
    executors_.run_one({{.node = node, .kind = Op::mark}, 0, mark});
    lab_.wait_event("the console", position, 60s, line_of(node, mark));
  }
}

void LabFuzzTarget::fail_case_for_late_reports() {
  const std::vector<CaseKernelReport> reports = kernel_reports();
  for (; seen_reports_ < reports.size(); ++seen_reports_) {
    const std::span so_far(reports.data(), seen_reports_ + 1);
    if (!first_kernel_finding(so_far, seen_reports_, reports_before_failed_reads_)) continue;
    const CaseKernelReport& report = so_far.back();
    lab_.record().fail_for_kernel_report(report.node, report.at, report.title);
    is_usable_ = false;
  }
}

void LabFuzzTarget::leave_clean_volume() {
  // The default format is used because mkfs itself damages some others.
  if (!is_usable_ || !mounted_nodes_.empty()) return;
  if (const std::string error = format_error({.file_system = lab_.spec().file_system}); !error.empty())
    fail(ErrorKind::infra, "{}", error);
}

}  // namespace o2lab
