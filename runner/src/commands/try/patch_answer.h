// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "commands/try/line_probes.h"
#include "commands/try/patch_trials.h"
#include "kernel/patch_builds.h"

namespace o2lab {

/// All that `o2lab try` has found out about a posting.
struct PatchAnswer {
  Posting posting;
  std::string base;              ///< as the user named it; once it is built, with the flavour that runs
  std::string version;           ///< of Linux; empty if no kernel was built
  std::string base_description;  ///< "Debian 6.12.122, unpatched"; empty if no kernel was built
  PatchFit fit;
  std::string held_back;  ///< a file of the build that it changes, which --watch does not run unattended
  std::string compile_error;
  bool same_kernel = false;  ///< vmlinux and modules are those of the base
  std::vector<std::string> warnings;
  PatchFindings findings;
  std::map<std::string, size_t> cases_left_out;  ///< how many the base cannot run, by the reason
  size_t further_cases = 0;  ///< that --selection all adds on the stack that the patch is about
  std::vector<LineRun> lines;
  std::vector<std::string> way;  ///< commands that show the first difference
  std::string stopped;           ///< why the host could not go on; empty if it could
  bool interrupted = false;
  std::string repeat;  ///< command
  int labs = 1;        ///< cases at a time
  unsigned cpus = 1;
};

enum class PatchVerdict {
  no_difference,
  not_run,  ///< no difference, but no case ran a changed line
  mends,
  no_change,
  same_kernel,
  breaks,
  does_not_apply,
  in_already,
  does_not_compile,
  host_failed,
  cannot_tell,
  needs_whole_kernel,
  held_back,
};

/// Version of try.json; increase it if older readers would misread the file.
inline constexpr int kTrySchema = 1;

PatchVerdict verdict_on(const PatchAnswer& answer);
/// The verdict on the patches that were tried, even if other parts of their series are missing.
PatchVerdict verdict_on_parts(const PatchAnswer& answer);
const char* name_of(PatchVerdict verdict);
/// 0 no difference or better, 1 something new fails, 2 does not apply or compile, 3 the host could not, 4
/// inconclusive.
int exit_code(PatchVerdict verdict);
size_t count_cases_left_out(const PatchAnswer& answer);
/// How long the pairs that an unsure difference needs would take on this host. If the run was cut short, only
/// those that are left count.
double hours_to_tell(const Difference& difference, int labs);

/// Plain text for a mail, the verdict first.
std::string answer_text(const PatchAnswer& answer);
inline constexpr size_t kAnswerLines = 25;
inline constexpr size_t kAnswerColumns = 72;
/// The same and what the text has no room for.
nlohmann::json answer_json(const PatchAnswer& answer);

}  // namespace o2lab
