// SPDX-License-Identifier: GPL-2.0-or-later
#include "bugs/kernel_bugs.h"

#include <algorithm>
#include <cstring>

#include "base/files/paths.h"
#include "base/once_cache.h"
#include "base/text/strings.h"
#include "caseapi/lab.h"
#include "judge/bug_effects.h"
#include "kernel/build_record.h"
#include "kernel/kernel_abilities.h"
#include "kernel/kernel_ref.h"
#include "kernel/usable_fixes.h"

namespace o2lab {

namespace {

/// Returns the numbers of the fixes that the build has applied or has found in the source.
std::set<std::string> fixes_in(const BuildRecord& record) {
  std::set<std::string> out(record.present_fixes.begin(), record.present_fixes.end());
  for (const BuildPatch& patch : record.patches)
    if (patch.origin.value_or("fixes") == "fixes") out.insert(patch.number());
  return out;
}

/// `releases` lists the first release with a fix in each stable series, such as "6.1.180, 6.12.90, 7.1". All
/// series after the last one have the fix.
bool has_upstream_fix(const KernelBuild& kernel, const std::string& releases) {
  const BuildSource source = build_source_of(kernel);
  std::string release;
  for (const std::string& entry : split_at(releases, ',')) {
    release = trimmed(entry);
    if (std::ranges::count(release, '.') == 2 && source.base == release.substr(0, release.rfind('.')))
      return ::strverscmp(source.version.c_str(), release.c_str()) >= 0;
  }
  return is_since(kernel, release);
}

bool meets_condition(const KernelBuild& kernel, const KernelCondition& condition) {
  return (condition.since.empty() || is_since(kernel, condition.since) ||
          abilities_of(kernel).has_feature_backports) &&
         (condition.before.empty() || !has_upstream_fix(kernel, condition.before)) &&
         (condition.config.empty() ||
          KernelConfigFile(kernel.dir / "config").value("CONFIG_" + condition.config) == "y");
}

/// Bug::linux_version is the newest of the recorded versions that needs the fix.
bool is_newer_than_bug(const KernelBuild& kernel, const Bug& bug) {
  return !bug.linux_version.empty() && is_since(kernel, bug.linux_version) &&
         build_source_of(kernel).base != bug.linux_version;
}

std::vector<Bug> load_bugs_of_images(const fs::path& repository) {
  std::vector<Bug> out = load_valid_bugs(repository);
  std::erase_if(out, [&](const Bug& bug) {
    return !bug.package.name.empty() &&
           !is_affected_package(bug.package, package_version_in_images(repository, bug.package.name));
  });
  return out;
}

KernelBugs divide_bugs(const KernelBuild& kernel, const BuildRecord& record, const std::vector<Bug>& bugs,
                       bool is_strict) {
  KernelBugs out;
  if (!record.is_valid) return out;
  out.is_recorded = !is_user_supplied_kernel(kernel) && !KernelRef(kernel.flavour).is_custom() &&
                    record.source.version == record.source.recorded;
  const std::set<std::string> fixes = fixes_in(record);
  // The purpose of a build without one fix is to show its bug.
  const std::set<std::string> omitted(record.without.begin(), record.without.end());
  const auto may_lack_fix = [&](const Bug& bug) {
    return !bug.fix_number.empty() && !is_strict && !omitted.contains(bug.fix_number) &&
           !(out.is_recorded && is_newer_than_bug(kernel, bug));
  };
  for (const Bug& bug : bugs) {
    if (fixes.contains(bug.fix_number)) {
      out.fixed.push_back(bug);
    } else if ((bug.is_unfixed || may_lack_fix(bug)) && meets_condition(kernel, bug.condition)) {
      std::erase_if(out.possible.emplace_back(bug).further_symptoms,
                    [&](const FurtherSymptom& one) { return !meets_condition(kernel, one.condition); });
    }
  }
  return out;
}

}  // namespace

KernelBugs bugs_of_kernel(const KernelBuild& kernel, const std::vector<Bug>& bugs,
                          const KnownBugPolicy& policy) {
  const BuildRecord record = build_record_of(kernel);
  BuildRecord reference_record = policy.reference ? build_record_of(*policy.reference) : BuildRecord();
  if (!reference_record.is_valid) return divide_bugs(kernel, record, bugs, policy.is_strict);
  // Only its version and its fixes show that the reference lacks a bug, not its configuration.
  KernelBuild reference = *policy.reference;
  reference.dir = kernel.dir;
  reference_record.without.clear();
  const KernelBugs of_reference = divide_bugs(reference, reference_record, bugs, policy.is_strict);
  return divide_bugs(kernel, record, of_reference.possible, policy.is_strict);
}

KernelBugs bugs_of_kernel(const KernelBuild& kernel, const fs::path& repository,
                          const KnownBugPolicy& policy) {
  static OnceCache<fs::path, std::vector<Bug>> bugs;
  return bugs_of_kernel(kernel, bugs.get(repository, load_bugs_of_images), policy);
}

std::vector<Bug> possible_bugs_of(Lab& lab) {
  const KnownBugPolicy policy =
      lab.known_bug_policy() != nullptr ? *lab.known_bug_policy() : KnownBugPolicy();
  // The two kernels with the fixes have the same bugs, and are there to run the steps that the base omits.
  if (policy.kernel_for_steps && std::ranges::none_of(lab.nodes(), [](const Node* node) {
        return is_try_kernel_with_fixes(node->kernel().flavour);
      }))
    return bugs_of_kernel(*policy.kernel_for_steps, repository_root(), policy).possible;
  std::set<const KernelBuild*> kernels;
  std::vector<Bug> out;
  for (const Node* node : lab.nodes()) {
    if (!kernels.insert(&node->kernel()).second) continue;
    for (Bug& bug : bugs_of_kernel(node->kernel(), repository_root(), policy).possible)
      if (std::ranges::count(out, bug.id, &Bug::id) == 0) out.push_back(std::move(bug));
  }
  return out;
}

std::string default_step_name(const std::string& bug_id) {
  return "the step for " + bug_id;
}

bool avoid_known_bug(Lab& lab, const std::string& id, const std::string& step) {
  const KnownBugPolicy* policy = lab.known_bug_policy();
  if (policy != nullptr && policy->omits_no_step) return false;
  if (std::ranges::count(possible_bugs_of(lab), id, &Bug::id) == 0) return false;
  const std::string name = step.empty() ? default_step_name(id) : step;
  lab.record().add_metric(std::string(kOmittedStepPrefix) + name, 1);
  if (policy != nullptr && name == policy->restored_step) return false;
  lab.record().note_known_bug(id, bug_effect::kAvoided);
  return true;
}

bool is_user_supplied_kernel(const KernelBuild& kernel) {
  const BuildRecord record = build_record_of(kernel);
  return record.source.kind != "debian" ||
         std::ranges::any_of(record.patches, [](const BuildPatch& patch) { return patch.origin == "other"; });
}

std::string package_version_in_images(const fs::path& repository, const std::string& package) {
  for (const char* image : {"default", "stack", "suite"}) {
    if (!image_is_built(repository, image)) continue;
    const ImageRecord record = image_record_of(load_image(repository, image));
    if (record.packages.contains(package)) return record.packages.at(package);
  }
  return {};
}

bool is_affected_package(const PackageCondition& condition, const std::string& version) {
  const std::string without_epoch = version.substr(version.find(':') + 1);
  return !version.empty() && ::strverscmp(without_epoch.c_str(), condition.before.c_str()) < 0;
}

}  // namespace o2lab
