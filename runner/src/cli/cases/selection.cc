// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/cases/selection.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "base/error.h"
#include "base/files/installed.h"
#include "base/files/paths.h"
#include "base/text/pattern.h"
#include "base/text/strings.h"
#include "base/text/user_text.h"
#include "caseapi/case_stacks.h"
#include "caseapi/case_storage.h"
#include "caseapi/servers.h"
#include "caseapi/topology_file.h"
#include "cli/builds/case_requirements.h"
#include "cli/builds/inputs.h"
#include "cli/cases/case_names.h"
#include "cli/cases/file_cases.h"
#include "cli/cases/mainline_cases.h"
#include "cli/command.h"
#include "cli/gtest_flags.h"
#include "kernel/builds.h"
#include "kernel/kernel_abilities.h"
#include "kernel/kernel_ref.h"
#include "kernel/node_builds.h"
#include "report/formats/terminal_text.h"
#include "reproducer/reproducer_file.h"
#include "run/kernel_choice.h"
#include "script/reproducer_case.h"
#include "script/script_case.h"
#include "stack/stack.h"
#include "storage/storage.h"

namespace o2lab {

namespace {

/// The selection smoke. A new kernel needs a new checkpoint for each cluster set-up, so these cases share few
/// set-ups. lab/docs/commands.md lists what they check.
constexpr std::array<std::string_view, 10> kSmokeCases{
    "Heartbeat.KilledNodeIsDeclaredDownInTime",
    "FailoverUser.KilledOfTwoIsRecoveredWhenItsLinkGoes",
    "FencingUser.OwnLinkRemovedUnderAMountResets",
    "Failover.DirtyJournalIsReplayedAndLocksAreGranted",
    "Recovery.FileDeletedAndOpenOnTheDeadNode",
    "Fencing.OneOfThreeCutOffTheNetworkFences",
    "FileRecovery.SharedLockWhoseMasterDies",
    "SharedChanges.Content",
    "SharedChanges.NamesAndAttributes",
    "SharedChanges.RightsAndTimes",
};

constexpr const char* kDefaultSelectionTable = "cases/selection/lab-test.tsv";
constexpr const char* kGfs2SelectionTable = "cases/selection/gfs2.tsv";

/// Returns the cases for which a table names `selection` as the smallest one.
std::set<std::string> cases_marked_in_table(const fs::path& file, std::string_view selection) {
  std::set<std::string> marked;
  if (std::error_code error; !fs::exists(file, error)) return marked;
  int number = 0;
  for (const std::string& line : split_lines(read_user_text_file(file, size_limit::kConfiguration))) {
    ++number;
    const std::vector<std::string> words = split_words(line);
    if (words.empty() || words[0].starts_with('#')) continue;
    if (words.size() < 2 || (words[1] != "lab-test" && words[1] != "standard"))
      fail(ErrorKind::input, "{}:{}: expected CASE, then lab-test or standard: correct or remove the line",
           file.native(), number);
    if (words[1] == selection) marked.insert(words[0]);
  }
  return marked;
}

/// Adds the nightly cases that the table of GFS2 names to the standard cases in `choice.patterns`. For
/// lab-test, also removes the variants that the table omits.
void apply_gfs2_table(CaseChoice& choice, const std::vector<std::string>& runnable) {
  const std::set<std::string> added =
      cases_marked_in_table(repository_root() / kGfs2SelectionTable, "lab-test");
  for (const std::string& name : runnable)
    if (added.contains(name) && std::ranges::count(choice.patterns, name) == 0)
      choice.patterns.push_back(name);
  if (choice.selection != "lab-test") return;
  choice.omitted_variant_count = std::erase_if(choice.patterns, [&](const std::string& name) {
    return contains(name, "/") && choice.omitted_from_lab_test.contains(name);
  });
}

bool has_only_standard_cases(const CaseChoice& choice) {
  return choice.excludes_nightly_cases() || choice.selection == "files";
}

/// Tests the subject of the selections smoke, files and fixes. The others take any subject.
bool fits_subject_of(const std::string& selection, const RegisteredCase& one) {
  if (selection == "smoke") return is_smoke_case(one.full_name());
  if (selection == "files") return is_file_case(one);
  return selection != "fixes" || is_in_selection_fixes(one);
}

}  // namespace

bool is_smoke_case(std::string_view name) {
  return std::ranges::count(kSmokeCases, name.substr(0, name.find('/'))) > 0;
}

std::set<std::string> cases_omitted_from_lab_test(const fs::path& repository) {
  std::set<std::string> omitted = cases_marked_in_table(repository / kDefaultSelectionTable, "standard");
  omitted.merge(cases_marked_in_table(repository / kGfs2SelectionTable, "standard"));
  return omitted;
}

void promote_cases_of_lab_test(const fs::path& repository) {
  for (const std::string& name : cases_marked_in_table(repository / kDefaultSelectionTable, "lab-test"))
    if (const RegisteredCase* one = find_case(name);
        one != nullptr && one->spec.selection == Selection::nightly)
      modify_case(name, [](CaseSpec& spec) { spec.selection = Selection::ci; });
}

std::set<std::string> cases_omitted_on_this_host(const fs::path& repository) {
  std::set<std::string> omitted = cases_omitted_from_lab_test(repository);
  // All shards need the same list of cases, whatever their hosts have built.
  if (omitted.empty() || (gtest_shard().total == 1 && kernel_is_built(repository, "debug"))) return omitted;
  for (const RegisteredCase& one : all_cases())
    if (one.spec.flavour == "debug" && !is_case_file(one.spec.file)) omitted.insert(one.full_name());
  return omitted;
}

void reject_unknown_patterns(const std::vector<std::string>& patterns) {
  for (const std::string& pattern : patterns)
    if (std::none_of(all_cases().begin(), all_cases().end(),
                     [&](const RegisteredCase& one) { return wildcard_matches(pattern, one.full_name()); }))
      reject_unmatched_pattern(pattern);
}

void reject_unloadable_scripts(const CaseChoice& choice) {
  for (const RegisteredCase& one : invalid_scripts())
    if (is_case_selected(choice, one))
      fail(ErrorKind::input, "{} is selected, but cannot be loaded: fix or remove {}", one.full_name(),
           one.spec.file);
}

static void validate_selected_scripts(const CaseChoice& choice, const fs::path& repository) {
  reject_unloadable_scripts(choice);
  for (const RegisteredCase& one : all_cases()) {
    if (!is_case_file(one.spec.file) || !is_case_selected(choice, one)) continue;
    require_runnable_reproducer(one.spec.file);
    const auto check_kernel = [&](const char* key, const std::string& kernel) {
      if (const std::string error = flavour_error(repository, kernel); !error.empty())
        fail(ErrorKind::input, "{}: {}: {}: {}", one.spec.file, key, kernel, error);
    };
    if (!one.spec.flavour.empty()) check_kernel("Kernel", one.spec.flavour);
    for (const auto& [node, kernel] : one.spec.kernels)
      if (!KernelRef(kernel).is_relative()) check_kernel("Kernels", kernel);
    try {
      if (!one.spec.topology.empty()) find_topology(one.spec.topology);
    } catch (const Error& error) {
      fail(error.kind(), "{}: Topology: {}", one.spec.file, error.what());
    }
  }
}

bool is_case_selected(const CaseChoice& choice, const RegisteredCase& one) {
  const std::string name = one.full_name();
  const auto& patterns = choice.patterns;
  if (std::find(patterns.begin(), patterns.end(), name) != patterns.end()) return true;
  if (has_only_standard_cases(choice) && one.spec.selection == Selection::nightly) return false;
  if (choice.selection == "lab-test" && patterns.empty() && choice.omitted_from_lab_test.contains(name))
    return false;
  if (!fits_subject_of(choice.selection, one)) return false;
  return patterns.empty() || std::any_of(patterns.begin(), patterns.end(), [&](const std::string& pattern) {
           return wildcard_matches(pattern, name);
         });
}

std::vector<const RegisteredCase*> cases_selected_by(const CaseChoice& choice) {
  std::vector<const RegisteredCase*> out;
  for (const RegisteredCase& one : all_cases())
    if (is_case_selected(choice, one)) out.push_back(&one);
  return out;
}

size_t count_omitted_cases(const CaseChoice& choice) {
  if (choice.selection != "lab-test") return 0;
  CaseChoice standard = choice;
  standard.selection = "standard";
  return cases_selected_by(standard).size() - cases_selected_by(choice).size() + choice.omitted_variant_count;
}

void report_omitted_cases(const CaseChoice& choice, std::string_view option) {
  if (const size_t count = count_omitted_cases(choice); count > 0)
    print_remark("the selection lab-test omits {} standard cases: {} runs them too", count, option);
}

std::string missing_image_reason(const RunOptions& run_options, const CaseSpec& spec) {
  const std::string image =
      spec.topology.empty() ? "default" : topology_with_stack_of(spec, spec.topology).image;
  if (topology_with_stack_of(spec, effective_topology_name(spec, run_options.topology)).image != image)
    return fmt::format("needs nodes with the {} image: topology {} uses a different image", image,
                       run_options.topology);
  // A missing default image is no reason to skip one case, because it makes the whole run fail.
  if (image == "default" || image_is_built(run_options.repository, image)) return {};
  return fmt::format("needs the {} image: {}", image, image_build_command(image));
}

void update_image_of_case(const RunOptions& run_options, const CaseSpec& spec, const StopFd& stop) {
  if (spec.topology.empty()) return;
  const std::string image = topology_with_stack_of(spec, spec.topology).image;
  if (topology_with_stack_of(spec, effective_topology_name(spec, run_options.topology)).image == image)
    update_image(run_options.repository, image, stop, stderr);
}

void require_image(RunOptions run_options, const std::string& topology, const CaseSpec& spec,
                   const StopFd& stop) {
  run_options.topology = topology;
  update_image(run_options.repository, "default", stop, stderr);
  update_image_of_case(run_options, spec, stop);
  load_image(run_options.repository, "default");
  if (std::string reason = missing_image_reason(run_options, spec); !reason.empty())
    fail(ErrorKind::environment, "{}", reason);
}

static bool is_kernel_available(const RunOptions& run_options, const std::string& kernel) {
  // If the kernel of --kernel is missing, the whole run fails instead of skipping cases.
  return kernel == run_options.flavour || kernel_is_built(run_options.repository, kernel);
}

std::string permanent_skip_reason(const RunOptions& run_options, const CaseSpec& spec) {
  if (std::string reason = servers_unavailable_reason(spec); !reason.empty()) return reason;
  if (spec.repro_only)
    return fmt::format("needs a kernel with its own patches: {} repro {}", invoked_program_name(),
                       fs::path(spec.file).parent_path().filename().native());
  const std::string& flavour = effective_flavour(spec, run_options.flavour);
  // The result of such a case would say nothing about the user's kernel.
  if (const KernelRef own(flavour); KernelRef(run_options.flavour).is_external() && own.is_flavour() &&
                                    !own.is_custom() && !is_case_file(spec.file))
    return fmt::format("runs only with --kernel {}", kernel_name_for_users(flavour));
  return "";
}

std::string missing_part_skip_reason(const RunOptions& run_options, const CaseSpec& spec) {
  const std::string& flavour = effective_flavour(spec, run_options.flavour);
  if (!is_kernel_available(run_options, flavour)) return "";
  const KernelBuild kernel = load_kernel(run_options.repository, flavour);
  if (std::string reason = file_system_skip_reason(kernel, spec); !reason.empty()) return reason;
  std::string reason = missing_part_reason(kernel, tested_part(kernel, spec));
  if (reason.empty()) reason = missing_part_reason(kernel, required_part(spec));
  if (reason.empty() || tests_recorded_mainline_bug(run_options.repository, spec)) return "";
  // The option is no remedy if the case chooses its kernel, or if SERIES has shortened the default kernel.
  return flavour != run_options.flavour || flavour == "stock"
             ? reason
             : fmt::format("needs `--kernel patched` ({})", reason);
}

std::string case_skip_reason(const RunOptions& run_options, const CaseSpec& spec) {
  const fs::path& repository = run_options.repository;
  const std::string& flavour = effective_flavour(spec, run_options.flavour);
  // These reasons come first, because no further build would make the case runnable.
  for (const auto reason_of : {permanent_skip_reason, missing_part_skip_reason})
    if (std::string reason = reason_of(run_options, spec); !reason.empty()) return reason;
  for (const std::string& one : kernel_flavours_for_case(run_options, spec))
    if (!is_kernel_available(run_options, one))
      return fmt::format("needs the {} kernel: {}", one, kernel_build_command(one));
  for (const std::string& one : kernel_flavours_for_case(run_options, spec))
    if (std::string reason = unmet_requirement_reason(run_options, spec, one); !reason.empty()) return reason;
  if (std::string reason = missing_image_reason(run_options, spec); !reason.empty() || spec.stack.empty())
    return reason;
  ClusterPlan plan;
  plan.topology = topology_of_case(spec, run_options.topology);
  const KernelBuild kernel = load_kernel(repository, flavour);
  const ImageBuild image = load_image(repository, plan.topology.image);
  plan.kernel = &kernel;
  plan.image = &image;
  return stack_requirements_error(plan);
}

void select_cases_by_cluster_stack(CaseChoice& choice, const std::string& run_topology) {
  StackChoice stack_choice{choice.stacks, choice.file_systems};
  std::vector<std::string> storages = choice.storages;
  if (!run_topology.empty() && run_topology != kShortTimeoutsTopology && run_topology != kAutoTopology) {
    const Topology topology = find_topology(run_topology);
    if (stack_choice.stacks.empty() && topology.stack != Topology().stack)
      stack_choice.stacks = {topology.stack};
    if (stack_choice.file_systems.empty() && topology.file_system != Topology().file_system)
      stack_choice.file_systems = {topology.file_system};
    if (topology.storage != kPlainStorage) {
      if (storages.empty()) storages = {topology.storage};
      if (std::ranges::count(storages, kPlainStorage) > 0)
        fail(ErrorKind::input, "--storage {}: topology {} sets the storage {}: use another topology",
             kPlainStorage, topology.name, topology.storage);
    }
  }
  const std::vector<std::string> given = choice.patterns;
  choice.patterns = select_storage_variants(storages, stack_choice, given, !has_only_standard_cases(choice));
  if (given.empty() && !stack_choice.file_systems.empty() && has_only_standard_cases(choice))
    apply_gfs2_table(choice, select_storage_variants(storages, stack_choice, given, true));
  if (choice.patterns == given || choice.patterns.empty()) return;
  // The patterns are now full names, which would run whatever the selection.
  std::erase_if(choice.patterns, [&](const std::string& name) {
    const RegisteredCase* one = find_case(name);
    return one != nullptr && !fits_subject_of(choice.selection, *one) &&
           std::ranges::count(given, name) == 0 &&
           std::ranges::count(given, name.substr(0, name.find('/'))) == 0;
  });
  if (choice.patterns.empty())
    fail(ErrorKind::input,
         "--selection {}: none of its cases matches on this stack and storage: use --selection all",
         choice.selection);
}

void add_stack_options(Args& args, std::vector<std::string>& stacks, std::vector<std::string>& file_systems) {
  args.add(
          "--stack", stacks,
          "Cluster stack: o2cb, o2cb-user, pacemaker, watch (o2member watch), dlm (corosync and the kernel's DLM), or controld (dlm under Pacemaker). Commands that run cases accept a comma-separated list. Default: the stack of the topology or of each case")
      .comma_separated();
  args.add(
          "--fs", file_systems,
          "File system: ocfs2, or gfs2 (on the dlm stack). Commands that run cases accept both, separated by a comma")
      .comma_separated();
}

void add_storage_option(Args& args, std::vector<std::string>& storages) {
  args.add(
          "--storage", storages,
          "Storage set-up: plain, multipath (two paths per node), lvm (a shared volume group, on the dlm stack), 4k (4096-byte sectors) or growing (a disk that can be enlarged). Commands that run cases accept a comma-separated list. Default: the storage of the topology or of each case")
      .comma_separated();
}

std::set<std::string> cases_omitted_on_kernel(const RunOptions& run) {
  // Lockdep and KASAN need the cases with races, which add few blocks.
  if (gtest_filter_names_cases() || abilities_of(run.repository, run.flavour).is_instrumented()) return {};
  return cases_omitted_on_this_host(run.repository);
}

void load_and_select_cases(CaseChoice& choice, const RunOptions& run) {
  load_cases();
  choice.omitted_from_lab_test = cases_omitted_on_kernel(run);
  for (std::string& pattern : choice.patterns)
    if (is_case_file(pattern)) pattern = register_script(pattern);
  choice.typed_patterns = choice.patterns;
  expand_suite_names(choice.patterns);
  validate_selected_scripts(choice, run.repository);
  select_cases_by_cluster_stack(choice, run.topology);
}

std::string default_topology(const CaseChoice& choice, const RunOptions& run) {
  // Only the command line counts. The same command must test the same timeouts on every host.
  const bool asks_for_real_time = run.clock ? run.clock->is_real_time() : !run.libvirt_uri.empty();
  if (choice.selection == "nightly") return kKernelDefaultsTopology;
  // If no case gets the kernel's timeouts, both results mean the same, and the empty one describes the run.
  const bool has_kernel_timeouts =
      std::ranges::any_of(cases_selected_by(choice), [](const RegisteredCase* one) {
        CaseSpec spec = one->spec;
        spec.nodes = 1;  // --nodes may still lower the number
        return effective_topology_name(spec, kAutoTopology).ends_with(kKernelDefaultsTopology);
      });
  return has_kernel_timeouts && !asks_for_real_time ? kAutoTopology : "";
}

}  // namespace o2lab
