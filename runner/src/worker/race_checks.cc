// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/race_checks.h"

#include <algorithm>
#include <set>

#include "base/error.h"
#include "base/text/strings.h"
#include "base/text/user_text.h"
#include "bash/script_syntax.h"

namespace o2lab {

namespace {

bool is_sweep_command(const ScriptCommand& command) {
  return command.name == "sweep_begin" || command.name == "scenario" ||
         (command.name == "fault" && std::ranges::count(command.words, "--in-section") > 0);
}

bool is_sweep_script(const fs::path& file) try {
  if (file.empty() || file.extension() == ".cc") return false;
  return std::ranges::any_of(
      parse_script(read_user_text_file(file)).pipelines,
      [](const ScriptPipeline& pipeline) { return std::ranges::any_of(pipeline.stages, is_sweep_command); });
} catch (const Error&) {
  return false;  // the case reports a file that it cannot read
}

}  // namespace

bool looks_for_races(const CaseSpec& spec) {
  static const std::set<std::string> suites{"Races", "Scenario", "Sweep", "SweepPoint"};
  return suites.contains(spec.suite) || is_sweep_script(spec.file);
}

std::string kernel_parameters_of_case(const CaseSpec& spec, const std::vector<std::string>& requested) {
  std::string out = spec.extra_cmdline;
  if (!looks_for_races(spec)) return out;
  // The order of the parameters would not do, because the kernel combines several of slub_debug.
  std::vector<std::string> given = split_words(out);
  given.insert(given.end(), requested.begin(), requested.end());
  std::set<std::string> names;
  for (std::string& word : given) {
    std::ranges::replace(word, '-', '_');
    names.insert(word.substr(0, word.find('=')));
  }
  // Every version knows the older name of slab_debug. FZP: consistency checks, red zones and poison.
  if (!names.contains("slub_debug") && !names.contains("slab_debug")) out += " slub_debug=FZP";
  if (!names.contains("preempt")) out += " preempt=full";
  return trimmed(out);
}

}  // namespace o2lab
