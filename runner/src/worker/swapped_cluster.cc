// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/swapped_cluster.h"

#include <unistd.h>

#include <algorithm>

#include "bugs/lockdep_reports.h"
#include "cluster/suite_disk.h"
#include "cluster/volume_disks.h"
#include "judge/audits/audit_checks.h"
#include "reproducer/reproducer_file.h"
#include "stack/o2cb_script.h"
#include "stack/stack.h"

namespace o2lab {

namespace {

/// The content of /proc/sys/kernel/tainted on a healthy node. In-tree modules do not taint the kernel.
constexpr const char* kUntaintedProcValue = "0\n";

/// Erases the disk by making the file fully sparse. The file is truncated in place, because every disk path
/// has it open. No node may be using the disk.
void erase_disk(const SharedDisk& disk) {
  if (::truncate(disk.path().c_str(), 0) != 0 ||
      ::truncate(disk.path().c_str(), static_cast<off_t>(disk.size())) != 0)
    fail_errno(fmt::format("truncate {}", disk.path().native()));
}

/// Prints the taint flags, and a line if lockdep is off. Lockdep turns itself off after its first report
/// without tainting the kernel.
constexpr const char* kReadTaintScript =
    "[ ! -e /proc/lockdep_stats ] || grep -q 'debug_locks: *1' /proc/lockdep_stats || echo lockdep is off; cat /proc/sys/kernel/tainted";

/// Matches the slabs o2dlm_lockres and o2dlm_lockname. After refused lock migrations
/// (locks_leaked_by_refused_migration()) they leak objects at rmmod, with or without the patches.
constexpr const char* kKnownLeakingSlabPrefix = "o2dlm_lock";
/// For any slab leak, Linux 6.12 also logs a warning in this function that does not name the slab. A leak in
/// another slab still fails the case through the BUG line that names it.
constexpr const char* kGenericSlabLeakWarning = "__kmem_cache_shutdown+";

}  // namespace

void ModuleSwapCluster::select_case_and_modules(const RegisteredCase& test_case,
                                                const ModulePrefix& modules) {
  const std::string owner = test_case.full_name() + " " + test_case.spec.flavour;
  if (case_and_kernel_of_nodes_ != owner) {
    power_off();
    case_and_kernel_of_nodes_ = owner;
    log_dir_ = lab_.run_dir() / "cases" / ("nodes." + test_case.full_name());
  }
  modules_ = modules;
}

std::string ModuleSwapCluster::bring_up(const CaseSpec& spec, const fs::path& case_dir, uint64_t) {
  const bool boots = !live_cluster_.is_up();
  if (boots) {
    // The logs grow for as long as the nodes live. end_case() copies the part that belongs to each attempt.
    copied_log_bytes_.clear();
    fs::create_directories(log_dir_);
    const ClusterPlan plan = lab_.cluster_plan_for(spec, log_dir_);
    if (!plan.kernels.empty())
      fail(ErrorKind::input,
           "{}: per-node kernels cannot be used when the modules are swapped between trials",
           plan.topology.file.native());
    live_cluster_.create_cluster(plan);
    // A node that a case reboots must get the current modules, not those of its first boot.
    live_cluster_.cluster().after_boot([this](Node& node) { swap_modules(node, modules_, lab_.events()); });
  }
  const std::vector<Node*> kept = live_cluster_.cluster().running_nodes();
  live_cluster_.reset_o2cb_cache();
  live_cluster_.cluster().network().start_capture(case_dir / "network.pcapng");
  // Erase the disks, which still hold the data of the previous attempt.
  for (int volume = 0; volume < std::max(spec.volumes, 1); ++volume)
    erase_disk(live_cluster_.cluster().disk(volume));
  evidence_.record.set_step("swap modules");
  on_each(kept, [&](Node& node) { swap_modules(node, modules_, lab_.events()); });
  live_cluster_.boot_to_ready_state(spec);
  if (spec.ready == Ready::booted)
    on_each(live_cluster_.cluster().nodes(),
            [](Node& node) { node.sh(module_swap_script::unload_modules()); });
  return {};
}

void ModuleSwapCluster::release_volumes(const CaseSpec& spec) {
  nodes_reused_ = reset_nodes(spec);
  if (!nodes_reused_) live_cluster_.power_off();
  if (live_cluster_.is_up()) live_cluster_.cluster().network().stop_capture();
}

bool ModuleSwapCluster::reset_nodes(const CaseSpec& spec) {
  // Do not reuse a kernel that has reported a problem: it may affect the next run, and lockdep reports only
  // once.
  CaseResult so_far;
  evidence_.record.copy_to(so_far);
  const bool unsafe_to_reuse =
      evidence_.record.was_interrupted() || so_far.facts.contains(kLockdepOffMetric) ||
      (so_far.failure != FailureClass::none && so_far.failure != FailureClass::expectation);
  if (!live_cluster_.is_up() || unsafe_to_reuse || !so_far.kernel_reports.empty() || !spec.umount)
    return false;
  // A reproducer may have changed any setting of the kernel, such as the log level of the console.
  if (is_reproducer(spec.file)) return false;
  // A test of xfstests expects an empty scratch disk, and no results of an earlier test.
  if (!suite_setup_script(live_cluster_.cluster().topology()).empty()) return false;
  // Nodes on a stack other than o2cb cannot be reused, because its daemons keep the modules from being
  // unloaded.
  if (!stack_of(live_cluster_.cluster().topology()).o2cb) return false;
  // The next attempt expects disks of the original size that no device-mapper table refers to.
  if (const StorageRow& storage = storage_of(live_cluster_.cluster().topology());
      storage.mapped || storage.can_grow)
    return false;
  evidence_.record.set_step("empty the nodes");
  // With patches applied, unloading the modules must not leak anything except the known upstream leak.
  // Without patches, kernel reports do not fail the case, because they are not caused by the series. After
  // any report the nodes are not reused.
  if (modules_.number == 0) evidence_.record.tolerate_reports("");
  try {
    Cluster& cluster = live_cluster_.cluster();
    cluster.heal();
    on_each(cluster.running_nodes(), [&](Node& node) { node.sh("umount -i -a -t ocfs2", 20s); });
    if (!locks_leaked_in_console_logs(log_dir_).empty())
      for (const char* text : {kKnownLeakingSlabPrefix, kGenericSlabLeakWarning})
        evidence_.record.tolerate_reports(text);
    on_each(cluster.running_nodes(), [&](Node& node) {
      node.sh(o2cb_script::unconfigure(cluster.topology()), 20s);
      node.sh(module_swap_script::unload_modules(), 20s);
      const std::string tainted = node.sh(kReadTaintScript);
      if (tainted != kUntaintedProcValue) fail(ErrorKind::check, "{}: tainted: {}", node.name(), tainted);
      node.flush_reports();
    });
    CaseResult now;
    evidence_.record.copy_to(now);
    return now.kernel_reports.empty() && !now.facts.contains(kLockdepOffMetric);
  } catch (const Error& error) {
    lab_.events().add(0, event_type::kClusterTeardownFailed, {{"why", error.what()}});
    return false;
  }
}

void ModuleSwapCluster::end_case(const fs::path& case_dir) {
  live_cluster_.unpublish();
  std::error_code error;
  for (const fs::directory_entry& entry : fs::directory_iterator(log_dir_, error)) {
    const fs::path name = entry.path().filename();
    if (name.extension() != ".console" && name.extension() != ".log") continue;
    const std::string all = read_file_or_empty(entry.path());
    uintmax_t& from = copied_log_bytes_[name];
    write_file(case_dir / name, all.substr(std::min<size_t>(from, all.size())));
    from = all.size();
  }
  lab_.events().add(0, nodes_reused_ ? event_type::kNodesReused : event_type::kNodesShutDown,
                    {{"part", modules_.part}});
}

void ModuleSwapCluster::power_off() {
  if (case_and_kernel_of_nodes_.empty()) return;
  live_cluster_.power_off();
  live_cluster_.destroy_cluster();
  case_and_kernel_of_nodes_.clear();
  std::error_code ignored;
  fs::remove_all(log_dir_, ignored);
}

}  // namespace o2lab
