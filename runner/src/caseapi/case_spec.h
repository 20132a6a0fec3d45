// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "cluster/topology.h"
#include "judge/result.h"
#include "stack/ready.h"

namespace o2lab {

class Lab;

/// Which runs a case belongs to.
enum class Selection {
  ci,       ///< `make lab-test`
  nightly,  ///< long cases, kernel-default timeouts
};
const char* name_of(Selection selection);

/// The suite of the cases that reproduce a kernel bug (cases/bugs/).
inline constexpr const char* kBugSuite = "Bug";

/// Everything that a case declares. The lab sets it up, so that case bodies need no set-up code.
struct CaseSpec {
  std::string suite;  ///< the family: Heartbeat, Storage, Membership, Failover, Fencing, …
  std::string name;
  std::string file;
  int line = 0;
  std::string guards;  ///< one sentence: what is broken when this case fails
  int nodes = 3;
  int volumes = 1;
  Ready ready = Ready::mounted;
  Selection selection = Selection::ci;
  std::string topology;           ///< name of a file in lab/, without .toml; empty: by the number of nodes
  std::string flavour;            ///< kernel flavour that it needs; empty: that of the run
  std::set<std::string> also_on;  ///< flavours of the run that it accepts as well
  std::map<int, std::string> kernels;             ///< nodes with another kernel, as in Topology::kernels
  std::string format;                             ///< Topology::format; empty: that of the topology
  std::string extra_cmdline;                      ///< appended to the kernel command line of every node
  FenceMethod fence_method = FenceMethod::reset;  ///< of every node
  HeartbeatMode heartbeat_mode = HeartbeatMode::disk;
  std::string stack;                  ///< see stack_in()
  std::string file_system = "ocfs2";  ///< of its volumes
  bool any_stack = false;             ///< see OnAnyStack()
  bool own_file_system_only = false;  ///< see OnFileSystem()
  std::string dlm_protocol;           ///< Topology::dlm_protocol; empty: that of the topology
  bool umount = true;                 ///< volumes must unmount and be clean (fsck.ocfs2 -fn) after the case
  bool fresh = false;                 ///< boot the nodes even if there is a checkpoint
  bool takes_long = false;            ///< see TakesLong()
  bool real_time = false;             ///< see RealTime()
  bool repro_only = false;            ///< see ReproOnly()
  std::string
      part;  ///< part of the series that it tests: fails before it, passes from it on; empty: always passes
  std::string mended_in;  ///< first Linux version with the fix of `part`, "6.12"; empty: none
  std::string
      from_part;  ///< part of the series that it needs: `o2lab series` skips it before that; empty: none
  bool manual = false;  ///< true for the cluster of `o2lab up`, which runs no case body

  bool reproduces_bug() const { return suite == kBugSuite; }
};

/// The kernel flavour of this case in a run with the flavour `of_run`.
inline const std::string& flavour_in(const CaseSpec& spec, const std::string& of_run) {
  return spec.flavour.empty() || spec.also_on.count(of_run) > 0 ? of_run : spec.flavour;
}

/// The cluster stack of this case: CaseSpec::stack, or the one that its mode and its state of readiness
/// imply.
std::string stack_in(const CaseSpec& spec);
/// Whether disk heartbeat runs when the body of this case starts.
bool begins_with_disk_heartbeat(const CaseSpec& spec);

/// The topology of this case, by name or file. `of_run`: the topology given for the run, or empty. A case on
/// a stack-… topology (nodes with the image `stack`) uses stack-`of_run` if lab/ has it.
std::string topology_in(const CaseSpec& spec, const std::string& of_run);

/// Kernel flavours of the nodes that run another kernel than the case's own, by node number. What the case
/// says overrides Topology::kernels.
std::map<int, std::string> kernels_in(const CaseSpec& spec, const Topology& topology,
                                      const std::string& of_run);

using CaseBody = void (*)(Lab&);
using CaseOption = std::function<void(CaseSpec&)>;

inline CaseOption Nodes(int n) {
  return [n](CaseSpec& s) { s.nodes = n; };
}
inline CaseOption Volumes(int n) {
  return [n](CaseSpec& s) { s.volumes = n; };
}
inline CaseOption Guards(std::string text) {
  return [text = std::move(text)](CaseSpec& s) { s.guards = text; };
}
inline CaseOption Until(Ready ready) {
  return [ready](CaseSpec& s) { s.ready = ready; };
}
inline CaseOption OnTopology(std::string name) {
  return [name = std::move(name)](CaseSpec& s) { s.topology = name; };
}
/// Runs the case on `flavour` whatever the flavour of the run, unless that is one of `also`.
inline CaseOption OnKernel(std::string flavour, std::set<std::string> also = {}) {
  return [flavour = std::move(flavour), also = std::move(also)](CaseSpec& s) {
    s.flavour = flavour;
    s.also_on = also;
  };
}
/// Gives this node another kernel: FLAVOUR, debian, FLAVOUR@PART, or @PART for the case's own flavour with
/// the modules of the series up to that part ("none": the source without the series).
inline CaseOption KernelOf(int node, std::string kernel) {
  return [node, kernel = std::move(kernel)](CaseSpec& s) { s.kernels[node] = kernel; };
}
/// Adds options of mkfs.ocfs2, "-b 1024 -C 65536" for example.
inline CaseOption FormattedBy(std::string options) {
  return [options = std::move(options)](CaseSpec& s) { s.format = options; };
}
inline CaseOption FenceBy(FenceMethod method) {
  return [method](CaseSpec& s) { s.fence_method = method; };
}
/// User mode: membership comes from links that userspace makes in configfs, not from heartbeat on disk. From
/// Ready::heartbeat on, every node has one region per volume with links to all nodes.
inline CaseOption UserMode() {
  return [](CaseSpec& s) { s.heartbeat_mode = HeartbeatMode::user; };
}
/// `--stack dlm` and `--fs gfs2` take the case although it is a bug's, or names a part of the series. They
/// take other cases unasked (case_stacks.h).
inline CaseOption OnAnyStack() {
  return [](CaseSpec& s) { s.any_stack = true; };
}
/// The case is about this cluster stack, and runs with each of its file systems.
inline CaseOption OnStack(std::string name) {
  return [name = std::move(name)](CaseSpec& s) { s.stack = name; };
}
/// The case is about this file system, "ocfs2" or "gfs2", and runs with no other.
inline CaseOption OnFileSystem(std::string name) {
  return [name = std::move(name)](CaseSpec& s) {
    s.file_system = name;
    s.own_file_system_only = true;
  };
}
/// The kernel's DLM talks "tcp" or "sctp".
inline CaseOption DlmOver(std::string protocol) {
  return [protocol = std::move(protocol)](CaseSpec& s) { s.dlm_protocol = protocol; };
}
inline CaseOption Nightly() {
  return [](CaseSpec& s) { s.selection = Selection::nightly; };
}
/// Powers the nodes off without umount and fsck after the case.
inline CaseOption WithoutUmount() {
  return [](CaseSpec& s) { s.umount = false; };
}
/// For a case that takes more than a minute on any host: it starts before others until a run has measured how
/// long they take.
inline CaseOption TakesLong() {
  return [](CaseSpec& s) { s.takes_long = true; };
}
/// For a case about the real time of the host: its lab ignores --clock.
inline CaseOption RealTime() {
  return [](CaseSpec& s) { s.real_time = true; };
}
/// For a case of cases/bugs/ that needs the patches in its folder, as the moment it waits for is too short
/// without them: `o2lab run` skips it.
inline CaseOption ReproOnly() {
  return [](CaseSpec& s) { s.repro_only = true; };
}
/// For a case about the boot, or about what a node does only right after it: no checkpoint is used.
inline CaseOption FreshNodes() {
  return [](CaseSpec& s) { s.fresh = true; };
}
/// The part of kernel-config/patches/series that this case tests. `o2lab series` expects the case to fail at
/// every prefix before that part and to pass from it on. Without this option it must pass at every prefix.
/// `mended_in`: first Linux version that has the fix itself; there the case passes at every prefix.
inline CaseOption Part(std::string name, std::string mended_in = {}) {
  return [name = std::move(name), mended_in = std::move(mended_in)](CaseSpec& s) {
    s.part = name;
    s.mended_in = mended_in;
  };
}
/// The case needs something that this part adds (a tracepoint, say) and proves nothing without it.
inline CaseOption FromPart(std::string name) {
  return [name = std::move(name)](CaseSpec& s) { s.from_part = name; };
}

struct RegisteredCase {
  CaseSpec spec;
  CaseBody body = nullptr;
  std::string full_name() const { return spec.suite + "." + spec.name; }
};

/// All cases linked into the program, in order of registration (file by file).
const std::vector<RegisteredCase>& all_cases();

/// The case of that name, "Suite.Name" or "Suite.Name/dlm"; null when this program has none.
const RegisteredCase* find_case(const std::string& full_name);

/// Result for a case that never finished: its metadata, with start and end set to now.
CaseResult result_without_run(const CaseSpec& spec);

/// Used by LAB_CASE only.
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
