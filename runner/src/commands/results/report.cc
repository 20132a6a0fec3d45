// SPDX-License-Identifier: GPL-2.0-or-later
// `o2lab report` regenerates the reports of a stored run.
#include <fmt/format.h>

#include "cli/command.h"
#include "cli/regenerate_reports.h"
#include "report/conclusion.h"
#include "report/formats/console_summary.h"
#include "report/outcome.h"

namespace o2lab {

static int run_report(const fs::path& dir) {
  const RunResult run = regenerate_reports(dir);
  if (const auto conclusion = conclusion_of(run); conclusion && !conclusion->headline.empty())
    fmt::print("{}\n", conclusion->headline);
  fmt::print("{}", console_summary(run, dir, terminal_of(stdout)));
  return exit_code_of(run);
}

int report_command(Args& args) {
  std::vector<std::string> runs;
  args.add("RUN", runs, "Run directory, e.g. results/latest").required().value_count(1, 1);
  if (!args.parse()) return 0;
  return run_report(runs.front());
}

}  // namespace o2lab
