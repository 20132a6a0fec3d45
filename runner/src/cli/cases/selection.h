// SPDX-License-Identifier: GPL-2.0-or-later
// Decides which cases a command runs, and which of them must be skipped on this host.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "caseapi/case_spec.h"
#include "cli/args.h"
#include "worker/run_options.h"

namespace o2lab {

/// The cases that the user has asked for.
struct CaseChoice {
  std::vector<std::string> patterns;
  std::string selection = "lab-test";
  std::vector<std::string> stacks, file_systems;  ///< the values of --stack and --fs
  std::vector<std::string> typed_patterns =
      {};                                  ///< the patterns as typed; script paths are replaced by case names
  std::vector<std::string> storages = {};  ///< the values of --storage
  /// The standard cases that the selection lab-test leaves out; see cases_omitted_from_lab_test().
  std::set<std::string> omitted_from_lab_test = {};
  size_t omitted_variant_count = 0;  ///< how many of them --fs has left out of `patterns`

  bool excludes_nightly_cases() const { return selection == "lab-test" || selection == "standard"; }
};

/// Returns true for the cases of the selection smoke, and for their variants on other stacks and storage.
bool is_smoke_case(std::string_view name);
/// Returns the cases that the tables in cases/selection/ mark as `standard`. A case that they do not
/// list, such as a new one, is part of lab-test, so a missing file omits nothing. Throws ErrorKind::input for
/// a malformed line.
std::set<std::string> cases_omitted_from_lab_test(const fs::path& repository);
/// Makes the nightly cases that the table of the selection lab-test has chosen standard cases.
void promote_cases_of_lab_test(const fs::path& repository);
/// Returns the omitted cases and, until the kernel `debug` has been built, the loaded C++ cases that need it.
/// A first run would otherwise end with skips.
std::set<std::string> cases_omitted_on_this_host(const fs::path& repository);
/// Returns those cases, or none if the kernel of the run has lockdep or KASAN.
std::set<std::string> cases_omitted_on_kernel(const RunOptions& run);

/// Declares the options --stack (cluster stack) and --fs (file system).
void add_stack_options(Args& args, std::vector<std::string>& stacks, std::vector<std::string>& file_systems);
/// Declares the option --storage (storage set-up).
void add_storage_option(Args& args, std::vector<std::string>& storages);
/// Loads all cases. Then rewrites `choice.patterns`: script paths and suite names become case patterns, and
/// --stack and --fs are applied. Throws ErrorKind::input if a script names a kernel or topology that does not
/// exist.
void load_and_select_cases(CaseChoice& choice, const RunOptions& run);

/// Throws ErrorKind::input if a selected script in cases/ cannot be loaded. Without this check, the run could
/// pass without running that script.
void reject_unloadable_scripts(const CaseChoice& choice);
/// Throws ErrorKind::input if one of the patterns matches no case.
void reject_unknown_patterns(const std::vector<std::string>& patterns);
/// Returns true if the case should run. A case whose full name is given always runs. Any other case must be
/// in the set chosen by --selection and, if patterns are given, match one of them. With patterns, the
/// selection lab-test has all standard cases.
bool is_case_selected(const CaseChoice& choice, const RegisteredCase& one);
std::vector<const RegisteredCase*> cases_selected_by(const CaseChoice& choice);
/// Returns how many standard cases the table of the selection lab-test omits from this choice.
size_t count_omitted_cases(const CaseChoice& choice);
/// Prints that number on stderr, unless it is 0. `option` is the way to select these cases.
void report_omitted_cases(const CaseChoice& choice, std::string_view option = "--selection standard");

/// Returns why the image that the case needs is unavailable, or an empty string if it is available.
std::string missing_image_reason(const RunOptions& run_options, const CaseSpec& spec);
/// Calls update_image() for the image of the case, unless the topology of the run excludes the case.
void update_image_of_case(const RunOptions& run_options, const CaseSpec& spec, const StopFd& stop);
/// Builds the images for this case, and throws ErrorKind::environment if one is still unavailable.
void require_image(RunOptions run_options, const std::string& topology, const CaseSpec& spec,
                   const StopFd& stop);
/// Returns why the case is skipped whatever is built; empty if there is no such reason.
std::string permanent_skip_reason(const RunOptions& run_options, const CaseSpec& spec);
/// Returns which file system or part of the series the case needs and its kernel lacks; empty if none.
std::string missing_part_skip_reason(const RunOptions& run_options, const CaseSpec& spec);
/// Returns why `o2lab run` must skip the case on this host, for example because its kernel is not built.
/// Returns an empty string if the case can run.
std::string case_skip_reason(const RunOptions& run_options, const CaseSpec& spec);

/// Replaces `choice.patterns` by the matching cases for --stack, --fs and --storage, or else for the settings
/// of `topology`.
void select_cases_by_cluster_stack(CaseChoice& choice, const std::string& topology);

/// Returns the value of --topology that `run`, `try` and `bisect` use by default, whatever the accelerator.
/// The topology that a case gets from it does not depend on the other cases.
std::string default_topology(const CaseChoice& choice, const RunOptions& run);

}  // namespace o2lab
