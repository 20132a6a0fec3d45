// SPDX-License-Identifier: GPL-2.0-or-later
// The LAB_CASE macro, and the options with which a case declares the cluster that it needs.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/topology.h"
#include "judge/result.h"
#include "stack/ready.h"

namespace o2lab {

class Lab;

/// The set of cases that a case belongs to (--selection).
enum class Selection {
  ci,       ///< the default set, run by `make lab-test`
  nightly,  ///< long cases, and cases with the kernel's default timeouts
};
const char* name_of(Selection selection);

/// The shapes of a cluster under which a case holds; see AnyShape().
enum class ShapeFreedom { none, ascending, any };

/// The suite of the cases that reproduce a kernel bug (cases/bugs/).
inline constexpr const char* kBugSuite = "Bug";
/// The suite of the tests of xfstests, which are cases only in a run with --xfstests.
inline constexpr const char* kXfstestsSuite = "Xfstests";

/// The value of a setting, as a user wrote it in a script's header, a topology file or an option.
struct SettingValue {
  std::string name;  ///< the name of the setting, such as "Nodes"
  std::string text;
  std::string place = {};   ///< the start of an error message: "steps.sh:3: Nodes", "--nodes"
  fs::path directory = {};  ///< where a relative path starts; empty: the current directory
  bool is_in_header = false;
};

/// Everything that a case declares. The lab builds the cluster from it, so a case body needs no setup code.
/// The options below (Nodes(), Until(), …) set these fields.
struct CaseSpec {
  std::string suite;  ///< the first part of the full name: Heartbeat, Storage, Failover, Fencing, …
  std::string name;
  std::string file;
  int line = 0;
  std::string guards;  ///< the behaviour that the case verifies, in one sentence
  int nodes = 3;
  int volumes = 1;
  Ready ready = Ready::mounted;  ///< the state of the cluster when the body starts
  Selection selection = Selection::ci;
  /// The name of a file in lab/topologies/, without .toml. If it is empty, the number of nodes selects the
  /// topology.
  std::string topology;
  std::string flavour;                 ///< the required kernel flavour; empty: the flavour of the run
  std::set<std::string> also_on;       ///< other kernel flavours that the case accepts from the run
  std::map<int, std::string> kernels;  ///< per-node kernel overrides; see KernelOf()
  std::string format;                  ///< extra mkfs options; empty: Topology::format applies
  std::string extra_cmdline;           ///< appended to the kernel command line of every node
  FenceMethod fence_method = FenceMethod::reset;  ///< how the nodes fence themselves
  HeartbeatMode heartbeat_mode = HeartbeatMode::disk;
  /// The cluster stack, if the case names one. Call effective_stack() to get the stack that is in effect.
  std::string stack;
  std::string file_system = "ocfs2";  ///< the file system on all volumes
  bool any_stack = false;             ///< --stack may select the case; see OnAnyStack()
  bool own_file_system_only = false;  ///< --fs must not change file_system
  std::string dlm_protocol;           ///< "tcp" or "sctp"; empty: Topology::dlm_protocol applies
  bool umount = true;                 ///< after the case, the volumes must unmount and pass fsck
  bool fresh = false;                 ///< boot the nodes even if there is a checkpoint
  bool takes_long = false;            ///< the case takes more than a minute on any host
  bool real_time = false;             ///< the case needs real time and ignores --clock
  bool repro_only = false;            ///< `o2lab run` skips the case; see ReproOnly()
  /// The part of the membership patch series that the case tests; see Part(). If it is empty, the case must
  /// pass with and without the series.
  std::string part;
  /// The first Linux version that contains the fix of `part`, such as "6.12". Empty: no release has the fix.
  std::string mended_in;
  /// The part of the membership patch series that the case requires; see FromPart(). Empty: no requirement.
  std::string from_part;
  /// The storage set-up. If it is empty, Topology::storage applies, and --storage may select a variant.
  std::string storage;
  std::set<std::string> excluded_storages;  ///< set-ups on which the case has no variant
  Requirements requirements;                ///< added to those of the topology; see NeedsModules()
  std::string declaration_error;       ///< the first invalid requirement, reported when the case is selected
  bool manual = false;                 ///< true for the cluster of `o2lab up`, which runs no case body
  std::vector<SettingValue> settings;  ///< the settings of a script and of the command line, in that order
  std::optional<Duration> time_limit;  ///< the time limit of a script or a reproducer; empty: its default
  ShapeFreedom shape_freedom = ShapeFreedom::none;
  std::string shape;              ///< the shape that the case or --shape demands, if any
  std::string usual_shape;        ///< applies if neither `shape` nor the topology gives one
  std::set<int> read_only_nodes;  ///< if empty, Topology::read_only_nodes applies

  bool reproduces_bug() const { return suite == kBugSuite; }
};

/// Returns the kernel flavour that this case uses in a run whose flavour is `run_flavour`.
inline const std::string& effective_flavour(const CaseSpec& spec, const std::string& run_flavour) {
  return spec.flavour.empty() || spec.also_on.count(run_flavour) > 0 ? run_flavour : spec.flavour;
}
/// The name of effective_flavour() in earlier releases.
inline const std::string& flavour_in(const CaseSpec& spec, const std::string& flavour) {
  return effective_flavour(spec, flavour);
}

/// Returns the name of the cluster stack of this case. That is CaseSpec::stack if it is set. Otherwise a
/// Ready state with Pacemaker implies "pacemaker", user mode implies "o2cb-user", and the default is "o2cb".
std::string effective_stack(const CaseSpec& spec);
/// The name of effective_stack() in earlier releases.
inline std::string stack_in(const CaseSpec& spec) {
  return effective_stack(spec);
}
/// Returns whether disk heartbeat is running when the body of this case starts.
bool begins_with_disk_heartbeat(const CaseSpec& spec);

/// Returns the name or path of the topology of this case. `run_topology` is the run's --topology, which
/// overrides the case's topology unless it is empty. A case whose own topology is named stack-… needs the
/// guest image with corosync, so it gets "stack-" + `run_topology` if that topology exists.
std::string effective_topology_name(const CaseSpec& spec, const std::string& run_topology);
/// The name of effective_topology_name() in earlier releases.
inline std::string topology_in(const CaseSpec& spec, const std::string& topology) {
  return effective_topology_name(spec, topology);
}

/// Returns the kernels of the nodes that do not run the case's main kernel, by node number. KernelOf()
/// overrides Topology::kernels.
std::map<int, std::string> kernels_in(const CaseSpec& spec, const Topology& topology,
                                      const std::string& run_flavour);

using CaseBody = void (*)(Lab&);
using CaseOption = std::function<void(CaseSpec&)>;

/// Sets the number of nodes. The default is 3.
inline CaseOption Nodes(int n) {
  return [n](CaseSpec& s) { s.nodes = n; };
}
/// Sets the number of shared volumes. The default is 1.
inline CaseOption Volumes(int n) {
  return [n](CaseSpec& s) { s.volumes = n; };
}
/// Describes in one sentence the behaviour that the case verifies. `o2lab list` and reports show the text.
inline CaseOption Guards(std::string text) {
  return [text = std::move(text)](CaseSpec& s) { s.guards = text; };
}
/// Sets how far the lab brings up the cluster before the body starts. The default is Ready::mounted.
inline CaseOption Until(Ready ready) {
  return [ready](CaseSpec& s) { s.ready = ready; };
}
/// Selects the topology file lab/topologies/`name`.toml.
inline CaseOption OnTopology(std::string name) {
  return [name = std::move(name)](CaseSpec& s) { s.topology = name; };
}
/// Runs the case on the kernel flavour `flavour`. If the run's flavour is in `also`, the case uses the run's
/// flavour instead.
inline CaseOption OnKernel(std::string flavour, std::set<std::string> also = {}) {
  return [flavour = std::move(flavour), also = std::move(also)](CaseSpec& s) {
    s.flavour = flavour;
    s.also_on = also;
  };
}
/// Boots one node with a different kernel: FLAVOUR, debian, FLAVOUR@PART or @PART. PART selects the modules
/// with the membership patch series applied up to that part, and "none" selects the unpatched modules.
/// Without FLAVOUR, the case's own flavour is used.
inline CaseOption KernelOf(int node, std::string kernel) {
  return [node, kernel = std::move(kernel)](CaseSpec& s) { s.kernels[node] = kernel; };
}
/// Passes extra options to mkfs.ocfs2, for example "-b 1024 -C 65536".
inline CaseOption FormattedBy(std::string options) {
  return [options = std::move(options)](CaseSpec& s) { s.format = options; };
}
/// The following options take the values of the script settings with the same names; see
/// lab/docs/case-requirements.md. The lab builds and caches what they need.
CaseOption NeedsModules(std::string names);       ///< loads kernel modules: "dm_multipath nfsd"
CaseOption NeedsPackages(std::string names);      ///< adds Debian packages: "lvm2 strace"
CaseOption NeedsCmdline(std::string parameters);  ///< adds kernel parameters: "preempt=full"
CaseOption NeedsConfig(std::string options);      ///< sets kernel options: "CONFIG_SECURITY_SMACK=y"
CaseOption NeedsCpus(int count);                  ///< sets the CPUs of each node
CaseOption NeedsMemoryMib(int mib);               ///< sets the memory of each node
CaseOption MountedWith(std::string options);      ///< adds mount options: "noatime,data=writeback"
/// Selects whether a node that fences itself resets (the default) or panics.
inline CaseOption FenceBy(FenceMethod method) {
  return [method](CaseSpec& s) { s.fence_method = method; };
}
/// Runs o2cb in user mode: userspace defines the membership with configfs links, and there is no disk
/// heartbeat. From Ready::heartbeat on, every node has one region per volume with links to all nodes.
inline CaseOption UserMode() {
  return [](CaseSpec& s) { s.heartbeat_mode = HeartbeatMode::user; };
}
/// Lets `--stack dlm` and `--fs gfs2` select the case even though it reproduces a bug or names a part of the
/// membership patch series. Other cases do not need this option (see case_stacks.h).
inline CaseOption OnAnyStack() {
  return [](CaseSpec& s) { s.any_stack = true; };
}
/// Runs the case on this cluster stack, with any file system that the stack supports.
inline CaseOption OnStack(std::string name) {
  return [name = std::move(name)](CaseSpec& s) { s.stack = name; };
}
/// Restricts the case to this file system, "ocfs2" or "gfs2".
inline CaseOption OnFileSystem(std::string name) {
  return [name = std::move(name)](CaseSpec& s) {
    s.file_system = name;
    s.own_file_system_only = true;
  };
}
/// Runs the case on this storage set-up only: "plain", "multipath", "lvm", "4k" or "growing". A case on "lvm"
/// runs on the stack dlm.
inline CaseOption OnStorage(std::string name) {
  return [name = std::move(name)](CaseSpec& s) { s.storage = name; };
}
/// Keeps --storage from running the case on this set-up, for example on "4k" if it writes single sectors.
inline CaseOption NotOnStorage(std::string name) {
  return [name = std::move(name)](CaseSpec& s) { s.excluded_storages.insert(name); };
}
/// Selects the transport protocol of the kernel's DLM, "tcp" or "sctp".
inline CaseOption DlmOver(std::string protocol) {
  return [protocol = std::move(protocol)](CaseSpec& s) { s.dlm_protocol = protocol; };
}
/// Declares that the case holds with any node numbers and without spare slots. It runs in the shape `usual`,
/// unless --shape or the topology gives another. lab/docs/topologies.md lists the shapes.
inline CaseOption AnyShape(std::string usual = {}) {
  return [usual = std::move(usual)](CaseSpec& s) {
    s.shape_freedom = ShapeFreedom::any;
    s.usual_shape = usual;
  };
}
/// Like AnyShape(), but the numbers are sorted, so that node 1 has the lowest.
inline CaseOption AnyAscendingShape(std::string usual = {}) {
  return [usual = std::move(usual)](CaseSpec& s) {
    s.shape_freedom = ShapeFreedom::ascending;
    s.usual_shape = usual;
  };
}
/// Always runs the case in this shape.
inline CaseOption InShape(std::string name) {
  return [name = std::move(name)](CaseSpec& s) { s.shape = name; };
}
/// Makes the lab mount the volumes read-only on this node.
inline CaseOption ReadOnlyOn(int node) {
  return [node](CaseSpec& s) { s.read_only_nodes.insert(node); };
}
/// Leaves the case out of `make lab-test`. It runs in the nightly selection.
inline CaseOption Nightly() {
  return [](CaseSpec& s) { s.selection = Selection::nightly; };
}
/// Powers the nodes off without umount and fsck after the case.
inline CaseOption WithoutUmount() {
  return [](CaseSpec& s) { s.umount = false; };
}
/// Marks a case that takes more than a minute on any host. Until a run has measured the durations, such cases
/// are scheduled first.
inline CaseOption TakesLong() {
  return [](CaseSpec& s) { s.takes_long = true; };
}
/// Marks a case that depends on the host's real time. The lab's clock is not accelerated for the case, even
/// with --clock.
inline CaseOption RealTime() {
  return [](CaseSpec& s) { s.real_time = true; };
}
/// Marks a case in cases/bugs/ whose race window is too short to hit without the kernel patches in its
/// directory. `o2lab run` skips the case.
inline CaseOption ReproOnly() {
  return [](CaseSpec& s) { s.repro_only = true; };
}
/// Always boots the nodes instead of restoring a checkpoint. Use it to test the boot, or behaviour right
/// after the boot.
inline CaseOption FreshNodes() {
  return [](CaseSpec& s) { s.fresh = true; };
}
/// Names the part of kernel-config/patches/series that this case tests. `o2lab series` expects the case to
/// fail before that part is applied, and to pass from then on. Without this option the case must pass at
/// every prefix of the series. `mended_in` is the first Linux version that already contains the fix. On such
/// a kernel the case must pass at every prefix.
inline CaseOption Part(std::string name, std::string mended_in = {}) {
  return [name = std::move(name), mended_in = std::move(mended_in)](CaseSpec& s) {
    s.part = name;
    s.mended_in = mended_in;
  };
}
/// Declares that the case needs a feature that this part of the series adds, such as a tracepoint. `o2lab
/// series` skips the case on earlier prefixes.
inline CaseOption FromPart(std::string name) {
  return [name = std::move(name)](CaseSpec& s) { s.from_part = name; };
}

struct RegisteredCase {
  CaseSpec spec;
  CaseBody body = nullptr;
  std::string full_name() const { return spec.suite + "." + spec.name; }
};

/// Returns all registered cases. The built-in cases are sorted by source file name.
const std::vector<RegisteredCase>& all_cases();

/// Returns the case named "Suite.Name" or "Suite.Name/dlm", or null if there is none.
const RegisteredCase* find_case(const std::string& full_name);

/// Returns a result for a case that never finished. It has the case's metadata, and starts and ends at the
/// current time.
CaseResult result_without_run(const CaseSpec& spec);

/// Applies the options and registers the case. Case files call it through LAB_CASE.
bool register_case(CaseSpec spec, CaseBody body, const std::vector<CaseOption>& options);

}  // namespace o2lab

/// Declares a case: `LAB_CASE(Suite, Name, Guards("…"), Nodes(3)) { lab.node(2)… }`. The body is a function
/// of `Lab& lab`; it is registered with GoogleTest as Suite.Name, so every gtest flag and sharding variable
/// applies.
#define LAB_CASE(SUITE, NAME, ...)                                                               \
  static void o2lab_case_##SUITE##_##NAME([[maybe_unused]] ::o2lab::Lab& lab);                   \
  [[maybe_unused]] static const bool o2lab_registered_##SUITE##_##NAME = ::o2lab::register_case( \
      [] {                                                                                       \
        ::o2lab::CaseSpec spec;                                                                  \
        spec.suite = #SUITE;                                                                     \
        spec.name = #NAME;                                                                       \
        spec.file = __FILE__;                                                                    \
        spec.line = __LINE__;                                                                    \
        return spec;                                                                             \
      }(),                                                                                       \
      &o2lab_case_##SUITE##_##NAME, {__VA_ARGS__});                                              \
  static void o2lab_case_##SUITE##_##NAME([[maybe_unused]] ::o2lab::Lab& lab)
