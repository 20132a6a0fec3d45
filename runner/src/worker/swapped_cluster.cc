// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/swapped_cluster.h"

#include <unistd.h>

#include <algorithm>

#include "judge/audit.h"
#include "stack/o2cb_script.h"
#include "stack/stack.h"

namespace o2lab {

namespace {

/// Content of /proc/sys/kernel/tainted while nothing has gone wrong: in-tree modules do not taint the kernel.
constexpr const char* kUntainted = "0\n";

/// Makes the disk all holes again, as at first. Truncates the file in place, as every disk path has it open.
/// No node may be using it.
void make_new(const SharedDisk& disk) {
  if (::truncate(disk.path().c_str(), 0) != 0 ||
      ::truncate(disk.path().c_str(), static_cast<off_t>(disk.size())) != 0)
    fail_errno(fmt::format("truncate {}", disk.path().native()));
}

/// Lockdep does not taint the kernel, but is off after its first report.
constexpr const char* kIsClean =
    "[ ! -e /proc/lockdep_stats ] || grep -q 'debug_locks: *1' /proc/lockdep_stats || echo lockdep is off; cat /proc/sys/kernel/tainted";

/// The slabs o2dlm_lockres and o2dlm_lockname, which are not empty at rmmod after refused_migrations(), with
/// or without patches.
constexpr const char* kLeakOfTheSource = "o2dlm_lock";
/// Linux 6.12 adds a warning in this function, without the name of the slab. A leak in another slab still
/// fails the case, by the BUG line that names it.
constexpr const char* kWarningOfAnyLeak = "__kmem_cache_shutdown+";

}  // namespace

void SwappedCluster::choose(const RegisteredCase& wanted, const ModulePrefix& modules) {
  const std::string wants = wanted.full_name() + " " + wanted.spec.flavour;
  if (kept_for_ != wants) {
    power_off();
    kept_for_ = wants;
    dir_ = lab_.run_dir() / "cases" / ("nodes." + wanted.full_name());
  }
  modules_ = modules;
}

std::string SwappedCluster::bring_up(const CaseSpec& spec, const fs::path& case_dir, uint64_t) {
  const bool boots = !live_.is_up();
  if (boots) {
    // The nodes write their logs as long as they live; end() copies the part of each run.
    taken_.clear();
    fs::create_directories(dir_);
    const ClusterPlan plan = lab_.plan_of(spec, dir_);
    if (!plan.kernels.empty())
      fail(ErrorKind::input, "{}: gives nodes kernels of their own, whose modules would be replaced",
           plan.topology.file.native());
    live_.make(plan);
    // A node that a case reboots must get the current modules, not those of its first boot.
    live_.cluster().after_boot([this](Node& node) { swap_modules(node, modules_, lab_.events()); });
  }
  const std::vector<Node*> kept = live_.cluster().running_nodes();
  live_.reset_o2cb();
  live_.cluster().network().start_capture(case_dir / "network.pcapng");
  // Empty the disks, which still have the data of an earlier run.
  for (int volume = 0; volume < std::max(spec.volumes, 1); ++volume) make_new(live_.cluster().disk(volume));
  evidence_.record.set_step("swap modules");
  on_each(kept, [&](Node& node) { swap_modules(node, modules_, lab_.events()); });
  live_.prepare(spec);
  if (spec.ready == Ready::booted)
    on_each(live_.cluster().nodes(), [](Node& node) { node.sh(module_swap_script::unload()); });
  return {};
}

void SwappedCluster::release(const CaseSpec& spec) {
  reused_ = empty_nodes(spec);
  if (!reused_) live_.power_off();
  if (live_.is_up()) live_.cluster().network().stop_capture();
}

bool SwappedCluster::empty_nodes(const CaseSpec& spec) {
  // Do not reuse a kernel that has reported a problem: it may affect the next run, and lockdep reports only
  // once.
  CaseResult so_far;
  evidence_.record.into(so_far);
  const bool spoilt = evidence_.record.was_interrupted() ||
                      (so_far.failure != FailureClass::none && so_far.failure != FailureClass::expectation);
  if (!live_.is_up() || spoilt || !so_far.kernel_reports.empty() || !spec.umount) return false;
  // The daemons of other stacks keep their modules in use.
  if (!stack_of(live_.cluster().topology()).o2cb) return false;
  evidence_.record.set_step("empty the nodes");
  // With patches, unloading must leave nothing behind but the known leak. Without patches, reports do not
  // fail the case, as they say nothing about the series. Any report ends the nodes.
  if (modules_.number == 0) evidence_.record.only_note_reports("");
  try {
    Cluster& cluster = live_.cluster();
    cluster.heal();
    on_each(cluster.running_nodes(), [&](Node& node) { node.sh("umount -i -a -t ocfs2", 20s); });
    if (!refused_migrations_in(dir_).empty())
      for (const char* text : {kLeakOfTheSource, kWarningOfAnyLeak}) evidence_.record.only_note_reports(text);
    on_each(cluster.running_nodes(), [&](Node& node) {
      node.sh(o2cb_script::unconfigure(cluster.topology()), 20s);
      node.sh(module_swap_script::unload(), 20s);
      const std::string tainted = node.sh(kIsClean);
      if (tainted != kUntainted) fail(ErrorKind::check, "{}: tainted: {}", node.name(), tainted);
      node.flush_reports();
    });
    CaseResult now;
    evidence_.record.into(now);
    return now.kernel_reports.empty();
  } catch (const Error& error) {
    lab_.events().add(0, event_type::kNodesNotEmpty, {{"why", error.what()}});
    return false;
  }
}

void SwappedCluster::end(const fs::path& case_dir) {
  live_.unpublish();
  std::error_code error;
  for (const fs::directory_entry& entry : fs::directory_iterator(dir_, error)) {
    const fs::path name = entry.path().filename();
    if (name.extension() != ".console" && name.extension() != ".log") continue;
    const std::string all = read_file_or_empty(entry.path());
    uintmax_t& from = taken_[name];
    write_file(case_dir / name, all.substr(std::min<size_t>(from, all.size())));
    from = all.size();
  }
  lab_.events().add(0, reused_ ? event_type::kNodesKept : event_type::kNodesEnded, {{"part", modules_.part}});
}

void SwappedCluster::power_off() {
  if (kept_for_.empty()) return;
  live_.power_off();
  live_.drop();
  kept_for_.clear();
  std::error_code ignored;
  fs::remove_all(dir_, ignored);
}

}  // namespace o2lab
