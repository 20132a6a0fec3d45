// SPDX-License-Identifier: GPL-2.0-or-later
#include "caseapi/case_spec.h"

#include <algorithm>
#include <mutex>

#include "caseapi/case_stacks.h"
#include "caseapi/case_storage.h"
#include "caseapi/settings.h"
#include "caseapi/topology_file.h"
#include "kernel/kernel_ref.h"
#include "stack/stack.h"

namespace o2lab {

namespace {

std::vector<RegisteredCase>& case_registry() {
  static std::vector<RegisteredCase> cases;
  return cases;
}

/// Cases are registered before main() starts, so an invalid value cannot be thrown.
CaseOption requirement_option(const char* setting, std::string text) {
  return [setting, text = std::move(text)](CaseSpec& spec) {
    try {
      find_setting(setting)->to_case({setting, text}, spec);
    } catch (const Error& error) {
      if (spec.declaration_error.empty()) spec.declaration_error = error.what();
    }
  };
}

/// Returns whether kAutoTopology gives this case the kernel's timeouts. They must be cheap, and
/// kernel-defaults must have all else that the case asks for.
bool gets_kernel_timeouts(const CaseSpec& spec) {
  static const std::set<std::string> differ_only_in_timeouts{"",
                                                             "one-node",
                                                             "two-node",
                                                             "three-node",
                                                             "five-node",
                                                             "patient-three-node",
                                                             "three-node-idle-first",
                                                             "stack-three-node",
                                                             "stack-five-node"};
  return !spec.real_time && spec.nodes <= 5 && differ_only_in_timeouts.contains(spec.topology) &&
         last_value_of(spec.settings, "Topology") == nullptr;
}

/// The waits of a bug's script fit only the timeouts of the topology that it names. The nightly rows apply
/// kernel-defaults or smp, which has the same timeouts, to all cases.
bool keeps_own_timeouts(const CaseSpec& spec, const std::string& run_topology) {
  return spec.suite == kBugSuite && last_value_of(spec.settings, "Topology") != nullptr &&
         !spec.topology.ends_with(kKernelDefaultsTopology) &&
         (run_topology == kKernelDefaultsTopology || run_topology == "smp");
}

}  // namespace

CaseOption NeedsModules(std::string names) {
  return requirement_option("Modules", std::move(names));
}

CaseOption NeedsPackages(std::string names) {
  return requirement_option("Packages", std::move(names));
}

CaseOption NeedsCmdline(std::string parameters) {
  return requirement_option("Cmdline", std::move(parameters));
}

CaseOption NeedsConfig(std::string options) {
  return requirement_option("Config", std::move(options));
}

CaseOption NeedsCpus(int count) {
  return requirement_option("Cpus", std::to_string(count));
}

CaseOption NeedsMemoryMib(int mib) {
  return requirement_option("Memory", std::to_string(mib) + "M");
}

CaseOption MountedWith(std::string options) {
  return requirement_option("Mount", std::move(options));
}

void modify_case(const std::string& full_name, const CaseOption& option) {
  // The registry owns its cases as mutable objects, and hands them out as const.
  option(const_cast<RegisteredCase*>(find_case(full_name))->spec);
}

const char* name_of(Selection selection) {
  return selection == Selection::ci ? "lab-test" : "nightly";
}

std::string effective_topology_name(const CaseSpec& spec, const std::string& run_topology) {
  if (run_topology == kAutoTopology)
    return effective_topology_name(spec, gets_kernel_timeouts(spec) ? kKernelDefaultsTopology : "");
  if (!run_topology.empty() && !keeps_own_timeouts(spec, run_topology)) {
    static const std::string kStack = "stack-";
    return spec.topology.starts_with(kStack) && has_topology(kStack + run_topology) ? kStack + run_topology
                                                                                    : run_topology;
  }
  if (!spec.topology.empty()) return spec.topology;
  if (spec.nodes > 5) return "sixteen-node";
  return spec.nodes <= 2 ? "two-node" : spec.nodes == 3 ? "three-node" : "five-node";
}

std::map<int, std::string> kernels_in(const CaseSpec& spec, const Topology& topology,
                                      const std::string& run_flavour) {
  const std::string& rest = effective_flavour(spec, run_flavour);
  std::map<int, std::string> asked;
  for (size_t i = 0; i < topology.kernels.size(); ++i) asked[static_cast<int>(i) + 1] = topology.kernels[i];
  for (const auto& [node, kernel] : spec.kernels) asked[node] = kernel;
  std::map<int, std::string> out;
  for (const auto& [node, kernel] : asked) {
    const std::string name = KernelRef(kernel).resolved_for(KernelRef(rest)).name();
    if (node <= spec.nodes && !name.empty() && name != rest) out[node] = name;
  }
  return out;
}

std::string effective_stack(const CaseSpec& spec) {
  if (!spec.stack.empty()) return spec.stack;
  if (has_pacemaker(spec.ready)) return "pacemaker";
  return spec.heartbeat_mode == HeartbeatMode::user ? "o2cb-user" : "o2cb";
}

bool begins_with_disk_heartbeat(const CaseSpec& spec) {
  return stack_named(effective_stack(spec)).o2cb == HeartbeatMode::disk &&
         (spec.ready == Ready::heartbeat || spec.ready == Ready::mounted);
}

/// Returns the key by which the cases of a source file are sorted: "bugs/ID/case.cc" for the case of a bug,
/// and the file name for any other case.
static std::string case_file_sort_key(const fs::path& file) {
  const fs::path dir = file.parent_path();
  return dir.parent_path().filename() == "bugs" ? "bugs" / dir.filename() / file.filename() : file.filename();
}

const std::vector<RegisteredCase>& all_cases() {
  // All shards must see the same order, however the source files were grouped for compilation. The sort key
  // ignores the subject directory, so moving a file does not change the order.
  [[maybe_unused]] static const bool sorted = [] {
    std::stable_sort(case_registry().begin(), case_registry().end(),
                     [](const RegisteredCase& a, const RegisteredCase& b) {
                       return case_file_sort_key(a.spec.file) < case_file_sort_key(b.spec.file);
                     });
    return true;
  }();
  return case_registry();
}

bool register_case(CaseSpec spec, CaseBody body, const std::vector<CaseOption>& options) {
  for (const CaseOption& option : options) option(spec);
  spec.flavour = KernelRef(spec.flavour).name();
  for (const std::string& name : std::exchange(spec.also_on, {})) spec.also_on.insert(KernelRef(name).name());
  try {
    apply_storage_defaults(spec);
    if (!spec.stack.empty()) set_case_stack(spec, std::string(spec.stack), std::string(spec.file_system));
  } catch (const Error&) {
    // Cases are registered before main() starts. An unknown stack or storage is reported when the case runs.
  }
  case_registry().push_back({std::move(spec), body});
  return true;
}

CaseResult result_without_run(const CaseSpec& spec) {
  CaseResult out;
  out.suite = spec.suite;
  out.name = spec.name;
  out.guards = spec.guards;
  out.nodes = spec.nodes;
  out.flavour = spec.flavour;
  out.started = out.ended = Clock::now();
  return out;
}

const RegisteredCase* find_case(const std::string& full_name) {
  const auto& all = all_cases();
  const auto found = std::find_if(all.begin(), all.end(),
                                  [&](const RegisteredCase& one) { return one.full_name() == full_name; });
  if (found != all.end()) return &*found;
  std::optional<RegisteredCase> other = find_case_variant(full_name);
  if (!other) other = find_storage_variant(full_name);
  if (!other) return nullptr;
  // A case variant is kept in a separate map. Adding it to the registry could reallocate the registry's
  // vector and invalidate pointers that callers still hold.
  static std::mutex mutex;
  static std::map<std::string, RegisteredCase> others;
  const std::lock_guard lock(mutex);
  return &others.try_emplace(full_name, std::move(*other)).first->second;
}

}  // namespace o2lab
