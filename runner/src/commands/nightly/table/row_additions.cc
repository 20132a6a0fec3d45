// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/table/row_additions.h"

#include "base/error.h"
#include "base/files/paths.h"
#include "base/text/strings.h"
#include "kernel/build_request.h"
#include "kernel/kernel_additions.h"
#include "kernel/kernel_argument.h"
#include "kernel/usable_fixes.h"

namespace o2lab {

namespace {

/// A row that names its own source or instrumentation is there to test just that.
KernelAdditions additions_of_night_for(const Configuration& row, const std::string& list,
                                       const KernelAdditions& own) {
  KernelAdditions out = row.has_own_source ? KernelAdditions() : parse_additions(list, "--with ");
  const std::string flavour = KernelRef(row.kernel()).base().name();
  if (own.contains("lockdep") || own.contains("kasan") ||
      (!row.is_main && (flavour == "debug" || flavour == "kasan" || flavour == "gcov")))
    std::erase_if(out, [](const std::string& addition) { return !adds_patches({addition}); });
  return out;
}

bool has_source_for_patches(const std::string& text, const KernelRef& kernel) {
  if (!kernel.is_debian()) return !kernel.is_binary() || !source_of_kernel_argument(text).path.empty();
  return !recorded_linux_version_of(repository_root(), kernel).empty() && !contains(kernel.name(), "-rt-") &&
         !contains(kernel.name(), "-cloud-");
}

}  // namespace

bool apply_additions(Configuration& row, const std::string& of_night) {
  KernelAdditions additions = parse_additions(row.variables[kAdditionsVariable], "WITH=");
  row.variables.erase(kAdditionsVariable);
  const KernelAdditions inherited = additions_of_night_for(row, of_night, additions);
  additions.insert(inherited.begin(), inherited.end());
  if (additions.empty()) return true;
  const KernelRef kernel = resolve_kernel_argument(row.kernel());
  if (inherited.empty() && !row.is_main && !has_source_for_patches(row.kernel(), kernel)) return false;
  const std::string variant = kernel.variant();
  BuildVariables request = row.variables;
  request["KERNEL"] = kernel.base().name();
  if (kernel.is_external()) request = requested_variables(repository_root(), kernel);
  if (request.empty())
    fail(ErrorKind::input, "{}: no such kernel: give the path of its source", row.kernel());
  if (variant == "none") request["SERIES"] = "none";
  request = request_with(std::move(request), additions);
  row.builds.at(0) = request.extract("KERNEL").mapped();
  if (!variant.empty() && variant != "none") row.builds.at(0) += "@" + variant;
  for (const auto& [name, value] : request) row.variables[name] = value;
  return true;
}

bool has_usable_fixes(const Configuration& row) {
  const auto fixes = row.variables.find("FIXES");
  return fixes != row.variables.end() && fixes->second == kUsableFixes;
}

Configuration row_without_fixes(Configuration row, const std::string& numbers) {
  if (!numbers.empty()) row.variables[kLeaveOutVariable] = numbers;
  return row;
}

}  // namespace o2lab
