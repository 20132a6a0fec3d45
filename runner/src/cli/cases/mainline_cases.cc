// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/cases/mainline_cases.h"

#include <algorithm>

#include "bugs/bug.h"
#include "caseapi/case_stacks.h"
#include "caseapi/series_parts.h"
#include "kernel/kernel_abilities.h"
#include "kernel/kernel_ref.h"

namespace o2lab {

bool tests_recorded_mainline_bug(const fs::path& repository, const CaseSpec& spec) {
  std::set<std::string> parts{spec.part, spec.from_part};
  parts.erase("");
  if (parts != std::set<std::string>{series_part::kGeneralFixesPart}) return false;
  const std::string name = spec.suite + "." + spec.name;
  return std::ranges::any_of(load_valid_bugs(repository),
                             [&](const Bug& bug) { return bug.affects_case(name); });
}

bool can_use_lockdep_of_run(const RunOptions& run, const CaseSpec& spec) {
  const KernelRef kernel(run.flavour);
  return spec.flavour == "debug" && (kernel.is_external() || kernel.is_custom()) &&
         abilities_of(run.repository, run.flavour).has_lockdep &&
         tests_recorded_mainline_bug(run.repository, spec);
}

void assign_lockdep_kernel(const RunOptions& run, const std::vector<const RegisteredCase*>& cases) {
  for (const RegisteredCase* one : cases)
    if (can_use_lockdep_of_run(run, one->spec)) modify_case(one->full_name(), OnKernel(run.flavour));
}

}  // namespace o2lab
