// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/unpatched_hint.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/error.h"
#include "base/files/installed.h"
#include "caseapi/case_spec.h"
#include "kernel/kernel_name.h"
#include "reproducer/reproducer_file.h"
#include "storage/storage.h"

namespace o2lab {

namespace {

bool needs_membership_patches(const CaseSpec& spec) {
  return !spec.part.empty() || !spec.from_part.empty() || spec.heartbeat_mode == HeartbeatMode::user;
}

bool is_script_named_by_user(const std::vector<std::string>& named, const RegisteredCase& one) {
  const std::string name = one.full_name();
  return is_case_file(one.spec.file) && std::ranges::any_of(named, [&](const std::string& given) {
           return is_case_or_variant_of(name, given);
         });
}

bool always_passed(const std::string& name, const std::vector<CaseResult>& results) {
  bool passed = false;
  for (const CaseResult& result : results) {
    if (result.full_name() != name) continue;
    if (result.verdict == Verdict::fail) return false;
    passed = passed || result.verdict == Verdict::pass;
  }
  return passed;
}

std::string unpatched_kernel_hint_for_script(const RunOptions& run, const RegisteredCase& one) {
  const CaseSpec& spec = one.spec;
  KernelBuild kernel;
  try {
    kernel = load_kernel(run.repository, effective_flavour(spec, run.flavour));
  } catch (const Error&) {
    return "";  // The kernel was removed during the run. The reports must still be written.
  }
  if (!has_patches(kernel)) return "";
  // The scripts of all reproducers have the same file name.
  return fmt::format("{} passed on a patched kernel; to test the unpatched one, use `{} {}`",
                     spec.reproduces_bug() ? one.full_name() : fs::path(spec.file).filename().native(),
                     spec.flavour.empty()        ? "--kernel"
                     : spec.file.ends_with(".c") ? "// Kernel:"
                                                 : "# Kernel:",
                     unpatched_name_of(kernel));
}

}  // namespace

std::string hint_to_rerun_script_unpatched(const RunOptions& run, const std::vector<std::string>& named,
                                           const std::vector<CaseResult>& results) {
  for (const RegisteredCase& one : all_cases()) {
    if (!is_script_named_by_user(named, one) || needs_membership_patches(one.spec) ||
        !always_passed(one.full_name(), results))
      continue;
    if (std::string hint = unpatched_kernel_hint_for_script(run, one); !hint.empty()) return hint;
  }
  return "";
}

std::string hint_to_rerun_bug_unpatched(const Bug& bug, const KernelBuild& bad) {
  const RegisteredCase* one = find_case(bug.case_name);
  if (bug.bad_kernel.last_series_part == "none" || !has_patches(bad) ||
      (one != nullptr && needs_membership_patches(one->spec)))
    return "";
  const std::string unpatched = unpatched_name_of(bad);
  return "not reproduced on a patched kernel; to test the unpatched one, " +
         (is_debian_name(unpatched)
              ? fmt::format("run `{} repro {} --kernel {}`", invoked_program_name(), bug.id, unpatched)
              : fmt::format("set series_end = \"none\" in [bad] of {}", bug.toml_file.native()));
}

}  // namespace o2lab
