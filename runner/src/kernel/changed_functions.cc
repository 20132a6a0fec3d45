// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/changed_functions.h"

#include <algorithm>

#include "base/text/count_text.h"
#include "kernel/changed_files.h"

namespace o2lab {

namespace {

using FunctionNames = std::set<std::string>;

/// Returns the paths relative to the kernel directory.
std::vector<fs::path> cluster_modules_in(const fs::path& kernel_dir) {
  const fs::path modules = kernel_dir / "modules";
  std::vector<fs::path> out;
  std::error_code missing;
  for (const fs::directory_entry& entry : fs::recursive_directory_iterator(modules, missing))
    if (entry.path().extension() == ".ko" && is_cluster_code(entry.path().lexically_relative(modules)))
      out.push_back(entry.path().lexically_relative(kernel_dir));
  return out;
}

struct CodeDifferences {
  FunctionNames in_logic, in_offsets, in_possible_line_numbers, removed;

  void add(const ModuleCode& base, const ModuleCode& patched) {
    for (const auto& [name, code] : base)
      if (!patched.contains(name) && removed.size() < ChangedFunctions::kMaxCount) removed.insert(name);
    for (const auto& [name, code] : patched) {
      const auto old = base.find(name);
      if (old == base.end() || old->second.logic != code.logic)
        in_logic.insert(name);
      else if (old->second.offsets != code.offsets)
        in_offsets.insert(name);
      else if (old->second.possible_line_numbers != code.possible_line_numbers)
        in_possible_line_numbers.insert(name);
    }
  }

  /// Other offsets in a few functions mean another field, but in many they mean that a structure has grown.
  /// Such side effects of a change count only if it has no other effect.
  std::vector<std::string> changed_functions() const {
    constexpr size_t kMaxFunctionsWithAnotherField = 4;
    std::vector<std::string> out(in_logic.begin(), in_logic.end());
    if (out.empty() || in_offsets.size() <= kMaxFunctionsWithAnotherField)
      out.insert(out.end(), in_offsets.begin(), in_offsets.end());
    if (out.empty()) out.assign(in_possible_line_numbers.begin(), in_possible_line_numbers.end());
    return out;
  }
};

/// The callers of a function with few callers come first, because they depend most on its behaviour.
std::vector<std::string> direct_callers_of(std::vector<std::string> functions,
                                           std::map<std::string, FunctionNames>& callers_by_callee) {
  std::ranges::stable_sort(functions, {},
                           [&](const std::string& name) { return callers_by_callee[name].size(); });
  FunctionNames seen(functions.begin(), functions.end());
  std::vector<std::string> out;
  for (const std::string& function : functions)
    for (const std::string& caller : callers_by_callee[function])
      if (seen.insert(caller).second) out.push_back(caller);
  return out;
}

/// No task can wait under a spinlock, and the function that takes it may be several calls above the change.
void add_callers(ChangedFunctions& functions, std::map<std::string, FunctionNames>& callers_by_callee) {
  constexpr size_t kMaxCountWithIndirectCallers = 8;
  functions.callers = direct_callers_of(functions.changed, callers_by_callee);
  while (functions.all().size() < kMaxCountWithIndirectCallers) {
    const std::vector<std::string> further = direct_callers_of(functions.all(), callers_by_callee);
    if (further.empty()) return;
    functions.callers.push_back(further.front());
  }
}

}  // namespace

std::vector<std::string> ChangedFunctions::all() const {
  std::vector<std::string> out = changed;
  out.insert(out.end(), callers.begin(), callers.end());
  return out;
}

std::string ChangedFunctions::description() const {
  return (changed.size() == 1 ? changed.front() + "()"
                              : format_count_with_noun(changed.size(), "changed function")) +
         (callers.empty() ? "" : " and " + format_count_with_noun(callers.size(), "caller"));
}

bool has_comparable_modules(const fs::path& base, const fs::path& patched) {
  return std::ranges::all_of(cluster_modules_in(patched),
                             [&](const fs::path& module) { return fs::exists(base / module); });
}

ChangedFunctions find_changed_functions(const fs::path& base, const fs::path& patched) {
  CodeDifferences differences;
  std::map<std::string, FunctionNames> callers_by_callee;
  std::map<std::string, std::vector<CallSite>> calls_by_function;
  for (const fs::path& module : cluster_modules_in(patched)) {
    const ModuleCode code = read_module_code(patched / module);
    for (const auto& [name, function] : code) {
      for (const std::string& callee : function.callees) callers_by_callee[callee].insert(name);
      calls_by_function[name].append_range(function.calls);
    }
    if (!fs::exists(base / module))
      differences.add({}, code);
    else if (read_file(base / module) != read_file(patched / module))
      differences.add(read_module_code(base / module), code);
  }
  ChangedFunctions out;
  out.changed = differences.changed_functions();
  out.removed.assign(differences.removed.begin(), differences.removed.end());
  add_callers(out, callers_by_callee);
  const size_t count = out.all().size();
  out.changed.resize(std::min(out.changed.size(), ChangedFunctions::kMaxCount));
  out.callers.resize(std::min(out.callers.size(), ChangedFunctions::kMaxCount - out.changed.size()));
  out.omitted_count = count - out.all().size();
  for (const std::string& function : out.all()) out.calls.append_range(calls_by_function[function]);
  return out;
}

}  // namespace o2lab
