// SPDX-License-Identifier: GPL-2.0-or-later
#include "runner/mutants/case_run.h"

#include "base/text/parse_json.h"
#include "base/text/pattern.h"
#include "worker/mutant_switch.h"

namespace o2lab::mutants {

namespace {

void read_console(const fs::path& file, CaseRun& run) {
  static const Pattern report("o2mutant: (reached|set-up) ([0-9,-]*);");
  Numbers reached;
  for (const std::string& line : split_lines(read_file(file))) {
    const auto match = contains(line, "o2mutant: ") ? report.find_first(line) : std::nullopt;
    if (!match) continue;
    for (const int number : parse_numbers(match->groups[2])) {
      if (match->groups[1] == "reached") {
        reached.insert(number);
      } else {
        reached.erase(number);  // a restored node runs for a moment before the lab sets the parameter
        run.reached_in_setup.insert(number);
      }
    }
  }
  run.reached.merge(reached);
}

Outcome outcome_of(const nlohmann::json& result, const nlohmann::json& finding) {
  const std::string verdict = result.at("verdict");
  if (verdict == "pass") return Outcome::passed;
  const bool has_failed = verdict == "fail" || (verdict == "error" && finding.value("kind", "") == "setup");
  return has_failed && !result.contains("expected_failure") ? Outcome::failed : Outcome::inconclusive;
}

}  // namespace

std::vector<CaseRun> read_case_runs(const fs::path& run_dir) {
  const nlohmann::json results = try_parse_json(read_file_or_empty(run_dir / "results.json"));
  if (!results.contains("cases"))
    fail(ErrorKind::input, "{}: no readable results.json: give the directory of a finished run",
         run_dir.native());
  const nlohmann::json none = nlohmann::json::object();
  std::vector<CaseRun> out;
  for (const nlohmann::json& result : results.at("cases")) {
    if (!has_mutants(result.value("flavour", ""))) continue;
    const nlohmann::json messages = result.value("messages", none);
    const nlohmann::json& finding = messages.empty() ? none : messages.front();
    CaseRun& run = out.emplace_back();
    run.name = result.value("suite", "") + "." + result.value("name", "");
    run.kernel_hash = results.at("kernel").value("hash", "");
    run.seed = result.value("seed", uint64_t{});
    run.cpu_seconds = result.value("facts", none).value("node_cpu_seconds", 0.0);
    run.outcome = outcome_of(result, finding);
    run.finding = first_line(finding.value("text", ""));
    std::error_code ignored;
    for (const auto& file : fs::directory_iterator(run_dir / result.value("dir", ""), ignored))
      if (file.path().extension() == ".console") read_console(file.path(), run);
  }
  return out;
}

}  // namespace o2lab::mutants
