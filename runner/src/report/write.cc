// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/write.h"

#include <functional>
#include <utility>

#include "base/error.h"
#include "report/conclusion.h"
#include "report/formats/json.h"
#include "report/formats/junit.h"
#include "report/formats/ktap.h"
#include "report/formats/markdown.h"
#include "report/html/html.h"
#include "report/outcome.h"

namespace o2lab {

void write_case_reports(const CaseResult& result, const fs::path& run_dir) {
  const fs::path dir = run_dir / result.folder();
  std::error_code error;
  fs::create_directories(dir, error);
  if (error) fail(ErrorKind::infra, "create {}: {}", dir.native(), error.message());
  write_file(dir / "verdict.json", verdict_json(result));
  write_file(dir / "timing.json", timing_json(result));
}

void write_run_reports(const RunResult& run, const std::vector<CaseEvents>& case_events,
                       const fs::path& run_dir, ReportExtras extras) {
  collect_heartbeats_and_console_logs(run, run_dir, extras);
  extras.patch_test = read_patch_test_summary(run_dir);
  constexpr size_t kPageBytes = 8 << 20;
  size_t pages = 1;
  const OverflowPageWriter overflow_pages{kPageBytes, [&](const std::string& name, const std::string& text) {
                                            write_file(run_dir / name, text);
                                            ++pages;
                                          }};
  const auto for_ci = [&] { return with_verdicts_of_exit_code(with_counted_tests(run), exit_code_of(run)); };
  const std::vector<std::pair<const char*, std::function<std::string()>>> files = {
      {"run.json", [&] { return run_json(run); }},
      {"results.json", [&] { return results_json(run); }},
      {"results.ktap", [&] { return results_as_ktap(for_ci()); }},
      {"junit.xml", [&] { return junit_xml(for_ci(), junit_attachment_dir(run_dir)); }},
      {"summary.md", [&] { return markdown_summary(with_counted_tests(run)); }},
      {"index.html", [&] { return index_html(run, case_events, extras, overflow_pages); }},
  };
  std::string errors;
  for (const auto& [name, text] : files) {
    try {
      write_file(run_dir / name, text());
    } catch (const std::exception& error) {
      errors += fmt::format("{}{}: {}", errors.empty() ? "" : "; ", name, error.what());
    }
  }
  // Delete leftover cases-N.html files, in case an earlier report of this run had more pages.
  for (std::error_code ignored; fs::remove(run_dir / html_page_name(pages + 1), ignored);) ++pages;
  if (!errors.empty())
    fail(ErrorKind::infra, "some report files of the run could not be written: {}", errors);
}

}  // namespace o2lab
