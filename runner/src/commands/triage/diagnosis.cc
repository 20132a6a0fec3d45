// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/triage/diagnosis.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>

#include "base/files/installed.h"
#include "base/text/pattern.h"
#include "kernel/kernel_ref.h"
#include "triage/logged_incidents.h"

namespace o2lab {

namespace {

bool is_release_before(const std::string& release, const std::string& version) {
  return ::strverscmp(release.c_str(), version.c_str()) < 0;
}

/// Returns why this kernel should not have the bug, or an empty string.
std::string version_objection(const LogSignature& signature, const std::string& release) {
  if (release.empty()) return {};
  if (!signature.since.empty() && is_release_before(release, signature.since))
    return fmt::format("{} is older than Linux {}, which introduced the bug", release, signature.since);
  if (!signature.before.empty() && !is_release_before(release, signature.before))
    return fmt::format("{} should have the fix of Linux {}", release, signature.before);
  return {};
}

/// The patch for the newest kernel is at the top. A fix that only older kernels need is in a subdirectory.
std::optional<fs::path> find_numbered_fix(const std::string& number, const fs::path& repository) {
  std::optional<fs::path> found;
  std::error_code ignored;
  for (const fs::directory_entry& file :
       fs::recursive_directory_iterator(repository / "kernel-config/fixes", ignored))
    if (file.path().filename().native().starts_with(number + "-") && (!found || file.path() < *found))
      found = file.path();
  return found;
}

std::vector<std::string> fixes_of(const Bug& bug, const fs::path& repository) {
  std::vector<std::string> out;
  if (!bug.fix_note.empty()) out.push_back((bug.fix_note.find('.') == 1 ? "in Linux " : "") + bug.fix_note);
  if (const auto patch = find_numbered_fix(bug.fix_number, repository))
    out.push_back(fs::weakly_canonical(*patch));
  for (const fs::path& patch : bug.good_kernel.patches)
    if (bug.fix_number.empty() && std::ranges::count(bug.bad_kernel.patches, patch) == 0)
      out.push_back(fs::weakly_canonical(patch));
  if (out.empty() && !bug.condition.before.empty()) out.push_back("in Linux " + bug.condition.before);
  // The bad kernel of such a bug reverts a fix, which `source` names.
  if (out.empty() && bug.has_good_kernel) return bug.report_references;
  return out;
}

BootAdvice boot_advice_for(const LoggedKernel& kernel) {
  static const Pattern other_architecture("aarch64|arm|ppc|powerpc|s390|riscv|[-i]686(-pae)?$"),
      debian_flavour("-(rt|cloud|xen)-");
  const std::string& release = kernel.release;
  if (other_architecture.find_first(release)) return {release, "", "the lab boots only x86-64 kernels"};
  if (is_release_before(release, "3.18"))
    return {release, "", "too old for the lab, whose nodes need the overlayfs of Linux 3.18"};
  const std::string up = invoked_program_name() + " up --kernel ";
  if (!release.ends_with("-amd64") || !is_debian_name(release))
    return {
        release, up + "/boot/vmlinuz-" + release,
        "first copy that file, its config and its /lib/modules from the node; or give its .deb or .rpm files instead"};
  // Several package versions can have the same release, but a version means the generic flavour.
  const bool use_version = is_debian_name(kernel.debian_version) && !debian_flavour.find_first(release);
  return {release, up + (use_version ? kernel.debian_version : release), ""};
}

void add_bug_match(DiagnosedBug& found, const LogSignature& signature, const NodeSummary& node,
                   const SignatureMatch& match) {
  // Vendors backport both bugs and fixes, so the version alone does not rule out a specific match.
  std::string doubt = version_objection(signature, match.release);
  if (signature.is_ambiguous && !doubt.empty()) return;
  if (signature.is_ambiguous) doubt = "other causes log the same";
  if (found.nodes.empty() || (doubt.empty() && !found.doubt.empty())) {
    found.doubt = doubt;
    found.evidence = match.evidence;
  }
  if (std::ranges::count(found.nodes, node.name) == 0) found.nodes.push_back(node.name);
}

/// `index` is that of the signature in signatures_of(). `failovers` has the incidents of each timeline.
void add_signature_matches(DiagnosedBug& found, const LogSignature& signature, size_t index,
                           const std::vector<NodeSummary>& nodes,
                           const std::vector<std::vector<LoggedIncident>>& failovers) {
  bool has_failover = false;
  for (const std::vector<LoggedIncident>& incidents : failovers) {
    const std::optional<LoggedIncident> failover = find_unfinished_failover(incidents, signature);
    has_failover = has_failover || failover;
    if (!failover || signature.has_patterns()) continue;
    const NodeSummary& node = nodes[failover->hosts.front()];
    add_bug_match(found, signature, node,
                  {index, failover->evidence, node.kernels.size() == 1 ? node.kernels[0].release : ""});
  }
  if (signature.no_end && !has_failover) return;
  for (const NodeSummary& node : nodes)
    for (const SignatureMatch& match : node.matches)
      if (match.signature == index) add_bug_match(found, signature, node, match);
}

}  // namespace

std::vector<LogSignature> signatures_of(const std::vector<Bug>& bugs) {
  std::vector<LogSignature> out;
  for (const Bug& bug : bugs) out.insert(out.end(), bug.log_signatures.begin(), bug.log_signatures.end());
  return out;
}

Diagnosis diagnose(std::vector<NodeSummary> nodes, const std::vector<Bug>& bugs, const fs::path& repository) {
  Diagnosis out{std::move(nodes), {}, {}};
  std::vector<std::vector<LoggedIncident>> failovers;
  for (const ClusterTimeline& timeline : merge_timelines(out.nodes))
    failovers.push_back(incidents_in(timeline, out.nodes));
  size_t index = 0;
  for (const Bug& bug : bugs) {
    DiagnosedBug found;
    for (const LogSignature& signature : bug.log_signatures)
      add_signature_matches(found, signature, index++, out.nodes, failovers);
    if (found.nodes.empty()) continue;
    found.bug = &bug;
    found.fixes = fixes_of(bug, repository);
    out.bugs.push_back(std::move(found));
  }
  std::stable_partition(out.bugs.begin(), out.bugs.end(),
                        [](const DiagnosedBug& one) { return one.doubt.empty(); });
  for (const NodeSummary& node : out.nodes)
    for (const LoggedKernel& kernel : node.kernels)
      if (BootAdvice advice = boot_advice_for(kernel); std::ranges::count(out.kernels, advice) == 0)
        out.kernels.push_back(std::move(advice));
  return out;
}

}  // namespace o2lab
