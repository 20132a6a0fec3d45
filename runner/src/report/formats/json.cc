// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/formats/json.h"

#include "base/error.h"
#include "base/text/parse_json.h"
#include "base/text/valid_text.h"
#include "report/text/summary_line.h"
#include "stats/failure_rate.h"

namespace o2lab {

std::string pretty_json(const nlohmann::json& value) {
  return json_text(value, 2) + "\n";
}

std::string results_json(const RunResult& run) {
  nlohmann::json out = run;
  const VerdictCounts n = count_results(run.cases);
  out["summary"] = {{"passed", n.passed},     {"failed", n.failed},   {"skipped", n.skipped},
                    {"errors", n.errors},     {"retried", n.retried}, {"expected", n.expected_failures},
                    {"line", summary_line(n)}};
  out["rates"] = rates_json(repeated_case_rates(run.cases), stopping_rule_of(run));
  if (run.statistics.contains("costs")) out["costs"] = run.statistics.at("costs");
  return pretty_json(out);
}

std::string run_json(const RunResult& run) {
  RunResult head = run;
  head.cases.clear();
  nlohmann::json out = head;
  out.erase("cases");
  return pretty_json(out);
}

std::string verdict_json(const CaseResult& result) {
  nlohmann::json out = result;
  out.erase("intervals");
  out.erase("incidents");
  out.erase("console_tail");
  out["case"] = result.full_name();
  return pretty_json(out);
}

std::string timing_json(const CaseResult& result) {
  return pretty_json({{"case", result.full_name()},
                      {"started_ns", to_ns(result.started)},
                      {"ended_ns", to_ns(result.ended)},
                      {"intervals", result.intervals},
                      {"incidents", result.incidents}});
}

RunResult read_results(const fs::path& path) {
  std::error_code error;
  const fs::path file = fs::is_directory(path, error) ? path / "results.json" : path;
  if (!fs::exists(file, error) && fs::exists(path / kInteractiveLabDirName, error))
    fail(ErrorKind::input,
         "{}: this interactive lab has no results: `o2lab down` writes them when it ends a lab",
         path.native());
  if (!fs::exists(file, error))
    fail(ErrorKind::input, "{}: no such file; give a run directory{}", file.native(),
         file.filename() == "latest" ? ", or run cases first" : " such as results/latest");
  try {
    const nlohmann::json in = parse_json(read_file(file));
    return in.get<RunResult>();
  } catch (const nlohmann::json::exception& cause) {
    fail(ErrorKind::input, "{}: not a valid results.json: {}", file.native(), cause.what());
  } catch (const std::invalid_argument& cause) {
    fail(ErrorKind::input, "{}: not a valid results.json: {}", file.native(), cause.what());
  }
}

}  // namespace o2lab
