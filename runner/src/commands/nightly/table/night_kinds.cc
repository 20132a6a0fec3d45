// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/table/night_kinds.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "base/error.h"
#include "base/files/memory_file.h"
#include "base/files/paths.h"
#include "base/text/parse_json.h"
#include "base/text/strings.h"
#include "base/text/user_text.h"
#include "bugs/bug.h"
#include "cli/old_spellings.h"
#include "commands/nightly/schedule/night_cases.h"
#include "history/stored_runs.h"
#include "kernel/changed_files.h"
#include "kernel/kernel_ref.h"

namespace o2lab {

namespace {

using ItemNames = std::vector<std::string>;

constexpr const char* kPlantedScript = "runner/tests/nodes/planted_test.sh";
constexpr const char* kExamplesScript = "runner/tests/nodes/docs_examples.sh";

bool has_option(const std::vector<std::string>& options, const std::string& name) {
  return std::ranges::any_of(
      options, [&](const std::string& word) { return word == name || word.starts_with(name + "="); });
}

void add_default_option(std::vector<std::string>& options, const std::string& name,
                        const std::string& value) {
  if (!has_option(options, name)) options.insert(options.end(), {name, value});
}

std::vector<std::string> output_lines_of(Night& night, const Configuration& row,
                                         std::vector<std::string> argv) {
  const MemoryFile output;
  ChildCommand command = night.command(row, repository_root(), std::move(argv));
  command.log = output.path();
  if (const ChildResult result = night.children.run(command); result.code != 0)
    fail(ErrorKind::input, "configuration {}: {}", row.name,
         command.argv[0] == o2lab_program() ? result.error : last_line(read_file_or_empty(command.log)));
  return lines_of_file(command.log);
}

/// Reads the list in GoogleTest's format.
ItemNames list_cases_of_run(Night& night, const Configuration& row,
                            const std::vector<std::string>& arguments) {
  ItemNames out;
  std::string suite;
  for (const std::string& line : output_lines_of(
           night, row, concatenated({{o2lab_program(), "run", "--gtest_list_tests"}, arguments}))) {
    if (!line.starts_with(' ')) suite = line.ends_with('.') && !contains(line, " ") ? line : "";
    if (line.starts_with(' ') && !suite.empty()) out.push_back(suite + split_words(line).at(0));
  }
  return out;
}

ItemNames list_case_items(Night& night, const Configuration& row) {
  return list_cases_of_run(night, row, run_arguments_for(night, row, {}));
}

ItemNames list_cost_items(Night& night, const Configuration& row) {
  return list_cases_of_run(night, row, {"--selection", "all", "Cost.*"});
}

ItemCommand cost_command(Night& night, const Configuration& row, const std::string& item,
                         const fs::path& results) {
  std::vector<std::string> options = with_current_spellings("run", row.options);
  add_default_option(options, "--baseline", KernelRef(row.kernel()).base().name() + "@none");
  return {
      night.o2lab(row, night.root_of(row),
                  concatenated({{"run", item, "--kernel", row.kernel(), "--results", results}, options}))};
}

std::vector<std::string> cost_findings(const fs::path& results) {
  const nlohmann::json run = try_parse_json(read_file_or_empty(results / "latest/results.json"));
  if (!run.contains("costs"))
    return {"no cost was compared, because the case has not passed on both kernels"};
  std::vector<std::string> out;
  for (const nlohmann::json& cost : run.at("costs"))
    if (cost.at("grown") != false && cost.at("accepted") != true) out.push_back(cost.at("text"));
  return out;
}

ItemNames list_bug_items(Night&, const Configuration&) {
  return bug_ids(repository_root());
}

ItemCommand bug_command(Night& night, const Configuration& row, const std::string& item,
                        const fs::path& results) {
  std::vector<std::string> options = row.options;
  // Each bug would leave a bundle of more than 100 MB, although its record reproduces it.
  add_default_option(options, "--bundles", "0");
  return {night.o2lab(row, night.root_of(row),
                      concatenated({{"repro", item, "--baseline"}, options, {"--results", results}}))};
}

constexpr const char* kBugNotReproduced = "the bug does not reproduce on its bad kernel";

std::vector<std::string> bug_findings(const fs::path& results) {
  nlohmann::json counts = try_parse_json(read_file_or_empty(results / "latest" / kReproductionFileName));
  std::vector<std::string> out;
  if (!counts.is_object()) return out;
  if (counts["good"]["shown"] > 0) out.emplace_back("the bug reproduces on its good kernel");
  for (const char* kernel : {"good", "bad"})
    if (counts[kernel]["other_failures"] > 0)
      out.push_back(fmt::format("{} on the {} kernel", kFailsInAnotherWay, kernel));
  if (counts["bad"]["shown"] == 0) out.emplace_back(kBugNotReproduced);
  return out;
}

ItemNames list_planted_items(Night& night, const Configuration& row) {
  return output_lines_of(night, row, {repository_root() / kPlantedScript, "--list"});
}

ItemCommand planted_command(Night& night, const Configuration& row, const std::string& item,
                            const fs::path&) {
  const fs::path root = night.root_of(row);
  return {night.command(row, root, {root / kPlantedScript, item})};
}

std::map<std::string, std::vector<std::string>> commands_of_tool_tests(Night& night,
                                                                       const Configuration& row) {
  std::map<std::string, std::vector<std::string>> out;
  for (const std::string& line :
       output_lines_of(night, row, {repository_root() / "lab/make/ctest.sh", "--list"}))
    if (const nlohmann::json test = try_parse_json(line);
        test.is_object() && test.at("labels").at(0) == "nightly")
      test.at("command").get_to(out[test.at("name")]);
  out.erase("planted-defects");
  return out;
}

ItemNames list_tool_items(Night& night, const Configuration& row) {
  ItemNames out;
  for (const auto& [name, command] : commands_of_tool_tests(night, row)) out.push_back(name);
  return out;
}

ItemCommand tool_command(Night& night, const Configuration& row, const std::string& item, const fs::path&) {
  const fs::path root = night.root_of(row);
  const std::vector<std::string> argv = commands_of_tool_tests(night, row)[item];
  return {night.command(row, root,
                        concatenated({{"env", "-C", root, "O2LAB_TEST_KERNEL=" + row.kernel()}, argv})),
          argv.empty() ? "runner/tests/CMakeLists.txt has no such test" : ""};
}

/// A row that starts its options with the name of a suite has only that suite.
ItemNames list_suite_items(Night&, const Configuration& row) {
  ItemNames all{"pjdfstest", "ocfs2-test", "xfstests", "fsx"};
  if (!row.options.empty() && std::ranges::count(all, row.options.front()) > 0) all = {row.options.front()};
  return all;
}

/// The commands are those of lab/docs/suites.md.
std::vector<std::string> arguments_of_suite(const std::string& name, const fs::path& suite) {
  const fs::path scripts = repository_root() / "cases/suites";
  if (name == "fsx") return {scripts / "fsx.sh"};
  if (name == "xfstests") return {"--xfstests", suite};
  const std::string script = name == "pjdfstest"
                                 ? "in-turn pjdfstest; tests=$PWD/tests; cd $O2LAB_MOUNT; prove -fr $tests"
                                 : "ROUNDS=1000; " + read_file(scripts / (name + ".sh"));
  return {"--suite", suite, "--timeout", "14400", "--", script};
}

/// `run` takes one --known-failures, so a file in `options` and that of the suite are written to `combined`.
void add_expected_file_of_suite(std::vector<std::string>& options, const std::string& name,
                                const fs::path& combined) {
  const fs::path shipped = repository_root() / "cases/suites" / (name + ".toml");
  if (!fs::exists(shipped)) return;
  for (size_t i = 0; i < options.size(); ++i) {
    const std::string prefix = i > 0 && options[i - 1] == "--known-failures" ? "" : "--known-failures=";
    if (!options[i].starts_with(prefix)) continue;
    // `run` reports a missing file.
    if (const fs::path own = options[i].substr(prefix.size()); fs::is_regular_file(own)) {
      write_lines(combined, {read_user_text_file(own, size_limit::kConfiguration), read_file(shipped)});
      options[i] = prefix + combined.native();
    }
    return;
  }
  options.insert(options.end(), {"--known-failures", shipped.native()});
}

ItemCommand suite_command(Night& night, const Configuration& row, const std::string& item,
                          const fs::path& results) {
  const fs::path suite = fs::path(night.options.suites) / (item == "fsx" ? "xfstests" : item);
  if (night.options.suites.empty() || !fs::is_directory(suite))
    return {.skip_reason = "needs the built suite in $SUITES/" + suite.filename().native()};
  std::vector<std::string> options = row.options;
  if (!options.empty() && options.front() == item) {
    options.erase(options.begin());
  } else if (item == "xfstests") {
    // The topology is meant for the other suites. With -r, a night that ends early has run a fair sample.
    if (const auto at = std::ranges::find(options, "--topology"); options.end() - at > 1)
      options.erase(at, at + 2);
    options.insert(options.end(), {"-g", "quick", "-r"});
  }
  if (item == "xfstests") add_default_option(options, "--jobs", night.options.jobs);
  options = with_current_spellings("run", concatenated({options, night.options.run_arguments}));
  if (has_option(options, "--known-failures")) add_default_option(options, "--known-bugs", "excuse");
  add_expected_file_of_suite(options, item, results.parent_path() / (item + "-expected.toml"));
  ItemCommand out{night.o2lab_with_budget(row, night.root_of(row),
                                          concatenated({{"run", "--kernel", row.kernel()},
                                                        options,
                                                        {"--results", results},
                                                        arguments_of_suite(item, suite)}))};
  if (item == "fsx") out.command.env["XFSTESTS"] = suite;
  out.is_resumable = item == "xfstests";
  return out;
}

ItemNames list_sweep_items(Night&, const Configuration&) {
  return {"sweep"};
}

ItemCommand continued_sweep_command(Night& night, const Configuration& row, const std::string&,
                                    const fs::path& results) {
  // The budget of the night must not turn a row of kills into one that never ends.
  const bool chooses_points = std::ranges::any_of(row.options, [](const std::string& option) {
    return option.starts_with("--budget") || option.starts_with("--disturb") ||
           option.starts_with("--functions");
  });
  return {
      night.o2lab_with_budget(row, night.root_of(row),
                              concatenated({{"sweep", "--continue", "--kernel", row.kernel(), "--jobs",
                                             night.options.jobs, "--results", results},
                                            row.options,
                                            chooses_points ? ItemNames() : ItemNames{"--disturb", "kill"}}))};
}

ItemNames list_change_items(Night&, const Configuration&) {
  return {"change"};
}

ItemCommand change_command(Night& night, const Configuration& row, const std::string&,
                           const fs::path& results) {
  if (!fs::exists(night.dir_of(row) / "base-kernels"))
    return {.skip_reason = "needs the kernel of --baseline"};
  const fs::path root = night.root_of(row);
  // Each kernel has the same name in its own root.
  const KernelRef base("try-base"), changed("try-change");
  replace_link(base.dir(root), night.root_of(row, "base") / "build/main-kernel");
  replace_link(changed.dir(root), root / "build/main-kernel");
  std::vector<std::string> arguments{"try",          "--kernel", base.name(),        "--changed-kernel",
                                     changed.name(), "--jobs",   night.options.jobs, "--results",
                                     results};
  for (const std::string& file : lines_of_file(night.changed_files_file()))
    if (is_cluster_code(file)) arguments.insert(arguments.end(), {"--changed-file", file});
  return {night.o2lab_with_budget(row, root, concatenated({arguments, row.options}))};
}

std::vector<std::string> change_findings(const fs::path& results) {
  const nlohmann::json answer = try_parse_json(read_file_or_empty(results / "latest/try.json"));
  std::vector<std::string> out;
  if (!answer.contains("differences")) return out;
  for (const nlohmann::json& one : answer.at("differences"))
    if (one.at("fails") == "with" && one.at("state") == "sure")
      out.push_back(fmt::format("{}: {}", one.value("case", ""), one.value("finding", "")));
  return out;
}

std::string verdict_on_change(const fs::path& results) {
  const std::string answer = read_file_or_empty(results / "latest/answer.txt");
  return fmt::to_string(fmt::join(split_words(answer.substr(0, answer.find("\n\n"))), " "));
}

ItemNames list_page_items(Night& night, const Configuration& row) {
  return output_lines_of(night, row, {repository_root() / kExamplesScript, "--list"});
}

ItemCommand page_command(Night& night, const Configuration& row, const std::string& item,
                         const fs::path& results) {
  return {night.command(row, night.root_of(row), {repository_root() / kExamplesScript, item, results})};
}

constexpr ItemKind kItemKinds[] = {
    {.name = kCasesKind, .list = list_case_items, .labs = LabUse::many, .builds_kernels = false},
    // `o2lab repro` finds a bug with a probability of 99 %, so among dozens one would often be missed.
    {.name = "bugs",
     .list = list_bug_items,
     .command = bug_command,
     .findings = bug_findings,
     .finding_to_retry = kBugNotReproduced},
    {.name = "costs",
     .list = list_cost_items,
     .command = cost_command,
     .findings = cost_findings,
     .exits_with_0_despite_findings = true},
    {.name = "planted", .list = list_planted_items, .command = planted_command, .needs_checkout = true},
    {.name = "tools",
     .list = list_tool_items,
     .command = tool_command,
     .labs = LabUse::unmanaged,
     .needs_checkout = true},
    {.name = "suites",
     .list = list_suite_items,
     .command = suite_command,
     .has_runs = true,
     .builds_kernels = false},
    {.name = "sweep",
     .list = list_sweep_items,
     .command = continued_sweep_command,
     .labs = LabUse::many,
     .has_runs = true,
     .skips_by_chance = true,
     .builds_kernels = false,
     .state_file = "sweep-position.json"},
    {.name = "try",
     .list = list_change_items,
     .command = change_command,
     .findings = change_findings,
     .error_reason = verdict_on_change,
     .labs = LabUse::many,
     .builds_kernels = false,
     .needs_base = true},
    {.name = "manual",
     .list = list_page_items,
     .command = page_command,
     .labs = LabUse::unmanaged,
     .needs_checkout = true},
};

}  // namespace

const ItemKind& item_kind_of(const Configuration& row) {
  for (const ItemKind& kind : kItemKinds)
    if (row.kind == kind.name) return kind;
  fail(ErrorKind::input, "{}: {}", row.name, item_kind_error(row.kind));
}

std::string item_kind_error(const std::string& name) {
  std::vector<std::string> names;
  for (const ItemKind& kind : kItemKinds) names.emplace_back(kind.name);
  return std::ranges::count(names, name) > 0
             ? ""
             : fmt::format("\"{}\": no such kind: use one of {}", name, fmt::join(names, ", "));
}

}  // namespace o2lab
