// SPDX-License-Identifier: GPL-2.0-or-later
// Merges the cases of a night into one run directory, from which a CI system takes junit.xml and summary.md.
#include <algorithm>

#include "commands/nightly/schedule/night_accelerators.h"
#include "commands/nightly/shards/merged_files.h"
#include "commands/nightly/summary/night_problem_cases.h"
#include "commands/nightly/summary/night_summary_text.h"
#include "report/conclusion.h"
#include "report/write.h"

namespace o2lab {

void export_night(const Night& night, const NightSummary& summary, const fs::path& dir) {
  raise_open_file_limit();
  std::vector<MergeInput> parts;
  std::vector<ExpectedCase> expected;
  for (const Configuration& row : night.table) {
    if (row.kind != kCasesKind) continue;
    std::vector<NightRun> runs = runs_of(night, row);
    // A case without a verdict may have run again in a later run.
    std::ranges::reverse(runs);
    std::set<std::string> present;
    for (const NightRun& run : runs) {
      MergeInput& part = parts.emplace_back(read_merge_input(run.dir));
      part.request.plan_leg_name = row.name;
      std::erase_if(part.run.cases, [&](const CaseResult& one) { return present.contains(one.full_name()); });
      for (const CaseResult& one : part.run.cases) present.insert(one.full_name());
    }
    for (int shard = 0; shard < night.shard_count(); ++shard)
      for (const std::string& item : items_of_shard(night, row, shard))
        if (present.contains(item) || !fs::exists(night.shard_file(shard, "done")))
          expected.push_back({row.name, item, shard});
  }
  std::ranges::stable_sort(expected, {}, &ExpectedCase::name);
  MergedRun merged;
  if (parts.empty()) {
    merged.run.id = night.name();
    merged.run.unfinished = night_headline(summary);
  } else {
    merged = merge_runs(parts, expected);
  }
  // The exit code of a fixed plan already follows from its cases.
  if (!night.has_plan()) {
    add_problem_cases(merged, night, summary);
    store_conclusion(merged.run, {summary.exit_code, night_headline(summary)});
    // The night has already judged the runs that ended early. Their state would override its exit code.
    if (summary.exit_code == 0) {
      merged.run.unfinished.clear();
      merged.run.unmet.clear();
    }
  }
  write_run_reports(merged.run, write_merged_cases(merged, dir), dir);
  // The remarks of the summary name these logs.
  for (const fs::path& log : accelerator_logs(night, night.table.front()))
    write_lines(dir / log.lexically_relative(night.options.dir), lines_of_file(log));
  NightSummary without_links = summary;
  without_links.kept_nights.clear();
  write_file(dir / "morning.html", night_html(without_links));
  write_file(dir / "summary.md", night_markdown(summary) + "\n" + read_file(dir / "summary.md"));
}

}  // namespace o2lab
