// SPDX-License-Identifier: GPL-2.0-or-later
// `o2lab list` prints the cases with their node count, selection, last duration and description.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/files/paths.h"
#include "base/text/valid_text.h"
#include "caseapi/case_spec.h"
#include "cli/cases/case_names.h"
#include "cli/cases/fix_reproducers.h"
#include "cli/cases/last_durations.h"
#include "cli/cases/selection.h"
#include "cli/cases_option.h"
#include "cli/command.h"
#include "commands/list/case_table.h"
#include "help/help_formats.h"

namespace o2lab {

namespace {

struct ListOptions : CaseChoice {
  fs::path results = default_run_options().results_dir;
  bool json = false;
};

}  // namespace

static int run_list(const ListOptions& options) {
  const std::map<std::string, Duration> last = latest_case_durations(options.results);
  nlohmann::ordered_json out = nlohmann::ordered_json::array();
  std::vector<ListedCase> rows;
  const std::vector<FixReproducer> reproducers =
      options.json ? reproducers_of_fixes(repository_root()) : std::vector<FixReproducer>();
  // Scripts know only the selections that a case can declare, lab-test and nightly.
  const bool is_terminal = ::isatty(STDOUT_FILENO) == 1;
  for (const RegisteredCase& one : all_cases()) {
    if (!is_case_selected(options, one)) continue;
    const std::string name = one.full_name();
    const auto known = last.find(name);
    const bool is_standard = one.spec.selection == Selection::ci;
    const bool is_omitted = is_standard && options.omitted_from_lab_test.contains(name);
    nlohmann::ordered_json entry{{"name", name},
                                 {"family", one.spec.suite},
                                 {"nodes", one.spec.nodes},
                                 {"guards", one.spec.guards},
                                 {"selection", name_of(one.spec.selection)},
                                 {"runs_by_default", is_standard && !is_omitted}};
    if (!one.spec.flavour.empty()) entry["kernel"] = one.spec.flavour;
    for (const auto& [node, kernel] : one.spec.kernels) entry["kernels"][std::to_string(node)] = kernel;
    if (!one.spec.part.empty()) entry["part"] = one.spec.part;
    for (const FixReproducer& reproducer : reproducers)
      if (reproducer.case_name == name) entry["fixed_files"] = reproducer.fixed_files;
    if (known != last.end()) entry["last_seconds"] = to_seconds(known->second);
    out.push_back(entry);
    rows.push_back({name, one.spec.nodes,
                    is_omitted && is_terminal ? "standard" : name_of(one.spec.selection),
                    known == last.end() ? "-" : human(known->second), one.spec.guards});
  }
  if (out.empty()) reject_unknown_patterns(options.patterns);
  if (options.json) {
    fmt::print("{}\n", json_text(out, 2));
  } else if (is_terminal) {
    fmt::print("{}", case_list_table(rows, stdout_columns()));
  } else {
    // Scripts parse these lines, so their format must not change.
    for (const ListedCase& row : rows)
      fmt::print("{:<48} {} nodes  {:<8} {:>7}  {}\n", row.name, row.nodes, row.selection, row.last_duration,
                 row.guards);
  }
  return out.empty() ? 4 : 0;
}

int list_command(Args& args) {
  ListOptions options;
  args.add("PATTERN", options.patterns, "Case names, with the wildcards * and ?. Default: all cases");
  add_cases_option(args, options.patterns);
  add_stack_options(args, options.stacks, options.file_systems);
  add_storage_option(args, options.storages);
  options.selection = "all";
  args.add("--selection", options.selection,
           "List only the cases that `o2lab run` runs with this --selection")
      .one_of({"smoke", "lab-test", "standard", "files", "fixes", "all"}, {"nightly"})
      .shows_default();
  args.add_flag("--json", options.json, "Print JSON");
  args.set_help_footer(
      R"(A terminal gets a table. Its column SELECTION has lab-test for the cases that run by default, standard for
the other standard cases, and nightly for the cases that need --selection all.
A pipe or a file gets one line for each case, without a header. These lines mark all standard cases as
lab-test, so use --selection lab-test to list the default ones.)");
  if (!args.parse()) return 0;
  load_cases();
  options.omitted_from_lab_test = cases_omitted_on_this_host(repository_root());
  expand_suite_names(options.patterns);
  select_cases_by_cluster_stack(options, "");
  return run_list(options);
}

}  // namespace o2lab
