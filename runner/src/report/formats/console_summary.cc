// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/formats/console_summary.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "judge/failure/headline.h"
#include "judge/setup_failure.h"
#include "report/conclusion.h"
#include "report/events/case_log.h"
#include "report/formats/failure_details.h"
#include "report/formats/terminal_text.h"
#include "report/merge/legs.h"
#include "report/outcome.h"
#include "report/text/incident_groups.h"
#include "report/text/known_bug_text.h"
#include "report/text/repetitions.h"
#include "report/text/run_caveats.h"
#include "report/text/setup_text.h"
#include "report/text/summary_line.h"
#include "report/text/text.h"
#include "report/text/unchecked_text.h"
#include "stats/cost_comparison.h"
#include "suite/test_result.h"

namespace o2lab {
namespace {

constexpr size_t kMaxSlowestCasesShown = 3;

class SummaryPrinter {
 public:
  explicit SummaryPrinter(const Terminal& terminal) : terminal_(terminal) {}
  void line(const std::string& label, const std::string& text) {
    // The further parts of a quoted line stay clear of its bar and its time.
    const size_t indent = kLabelColumns + (text.starts_with("| ") ? 9 : 0);
    out += terminal_.wrapped(fmt::format("{:<9} {}\n", label, text), indent);
  }
  void command_line(const std::string& label, const std::string& command) {
    out += terminal_.wrapped_command(fmt::format("{:<9} {}", label, command), kLabelColumns + 2) + "\n";
  }
  /// Prints a line with a red label. The label is padded before it is coloured, because escape sequences have
  /// no width.
  void error_line(const std::string& label, const std::string& text) {
    line(terminal_.colored("31", fmt::format("{:<9}", label)), text);
  }
  std::string out;

 private:
  const Terminal terminal_;
};

/// Returns the log of the case, or its directory if it has no log.
std::string first_path_to_inspect(const CaseResult& c, const fs::path& run_dir) {
  for (const Artefact& file : c.artefacts)
    if (fs::path(file.path).filename() == kCaseLogFileName) return (run_dir / file.path).native();
  return (run_dir / c.folder()).native() + "/";
}

void add_slowest_cases(SummaryPrinter& out, const std::vector<CaseResult>& cases) {
  std::vector<const CaseResult*> order;
  for (const CaseResult& c : cases)
    if (c.verdict != Verdict::skip && (!is_external_suite_test(c) || c.waited() > Duration::zero()))
      order.push_back(&c);
  if (order.size() < 2) return;
  std::stable_sort(order.begin(), order.end(),
                   [](const CaseResult* a, const CaseResult* b) { return a->waited() > b->waited(); });
  for (size_t i = 0; i < std::min(order.size(), kMaxSlowestCasesShown); ++i)
    out.line(i == 0 ? "slowest" : "",
             fmt::format("{:>7}  {}", human(order[i]->waited()), display_name(*order[i])));
}

void add_failures(SummaryPrinter& out, const RunResult& run, const fs::path& run_dir) {
  constexpr int kMaxPerCase = 3, kMaxTests = 20;
  FailureDetails details;
  std::map<std::string, int> times_shown;
  int tests = 0;
  for (const CaseResult& c : run.cases) {
    if (!c.failed()) continue;
    if (is_external_suite_test(c)) {
      if (++tests > kMaxTests) continue;
      out.error_line("failed", display_name_with_kernel(c, run));
      out.line("", to_truncated_line(c.messages.front().text, 400));
      continue;
    }
    if (++times_shown[display_name_with_kernel(c, run)] > kMaxPerCase) continue;
    out.error_line(c.verdict == Verdict::error ? "error" : "failed", display_name_with_kernel(c, run));
    if (const std::string reason = to_truncated_line(c.reason(), kMaxHeadlineBytes); !reason.empty())
      out.line("", reason);
    for (const std::string& line : details.lines_of(c)) out.line("", line);
    out.line("", "see " + first_path_to_inspect(c, run_dir));
    for (const Artefact& file : c.artefacts) {
      if (file.path.ends_with("/sequence.sh"))
        out.line("", "shortest script " + (run_dir / file.path).native());
      if (file.path.ends_with("/bundle.tar.zst")) out.line("", "bundle " + (run_dir / file.path).native());
    }
  }
  if (tests > kMaxTests) out.line("", fmt::format("{} more tests have failed", tests - kMaxTests));
  for (const auto& [name, times] : times_shown)
    if (times > kMaxPerCase) out.line("", fmt::format("{}: {} more failures", name, times - kMaxPerCase));
}

/// A long list of excused bugs would bury the failures, so it is only counted.
void add_known_failures(SummaryPrinter& out, const std::vector<CaseResult>& cases) {
  constexpr int kMaxListed = 3;
  const bool lists_all = count_results(cases).expected_failures <= kMaxListed;
  for (const CaseResult& c : cases)
    if (c.failed_as_expected() && (lists_all || c.known_bugs.empty()))
      out.line("known", fmt::format("{}: {}", display_name(c), to_truncated_line(c.expected, 160)));
  if (const std::string text = known_bugs_summary(cases); !text.empty())
    out.line("known", text + "; the HTML report names them");
  if (const std::string text = gone_bugs_summary(cases); !text.empty()) out.line("gone", text);
}

void add_costs(SummaryPrinter& out, const RunResult& run) {
  std::map<std::string, std::vector<MetricValues>> runs_by_name;
  for (const CaseResult& c : run.cases)
    if (c.verdict == Verdict::pass) runs_by_name[display_name_with_kernel(c, run)].push_back(c.facts);
  for (const auto& [name, runs] : runs_by_name)
    if (const std::string summary = cost_summary(runs); !summary.empty())
      out.line("cost", fmt::format("{}: {}", name, summary));
}

}  // namespace

std::string console_summary(const RunResult& run, const fs::path& run_dir, const Terminal& terminal) {
  SummaryPrinter out(terminal);
  const VerdictCounts n = count_tests(run);
  out.out += "\n";
  const std::vector<std::string> answer = kernel_comparison_summary_lines(run);
  for (const std::string& line : answer) out.line(&line == &answer.front() ? "answer" : "", line);
  const std::vector<std::string> phases = incident_summary_lines(run);
  for (const std::string& line : phases) out.line(&line == &phases.front() ? "failover" : "", line);
  add_costs(out, run);
  add_slowest_cases(out, run.cases);
  for (const std::string& line : skip_lines(run.cases)) out.line("skipped", line);
  for (const std::string& line : retry_lines(run.cases)) out.line("retried", line);
  for (const std::string& line : warning_lines(run)) out.line("warning", line);
  add_failures(out, run, run_dir);
  add_known_failures(out, run.cases);
  if (const std::string text = unchecked_text(run.cases); !text.empty()) out.line("unchecked", text);
  const std::vector<std::string> repetitions = repeated_case_summary_lines(run);
  for (const std::string& line : repetitions) out.line(&line == &repetitions.front() ? "rate" : "", line);
  if (n.failed > 0)
    for (const std::string& command : repeat_commands_of(run)) out.command_line("repeat", command);
  out.out += terminal.wrapped(run_setup_summary_text(describe_run_setup(run)), kLabelColumns);
  out.line("took", run_duration_text(run));
  out.line("run", (run_dir / "index.html").native());
  if (const auto errors = n.errors - std::ranges::count_if(run.cases, is_setup_failure); errors > 0)
    out.line("note", fmt::format("{} of the failures {}, not a verdict on the kernel", errors,
                                 errors == 1 ? "is an infrastructure error" : "are infrastructure errors"));
  if (const std::string text = retried_passes_text(run.cases); !text.empty()) out.line("note", text);
  const std::vector<std::string> problems = run_level_failures(run);
  for (const std::string& problem : problems) out.error_line("problem", to_truncated_line(problem, 400));
  const Verdict verdict = verdict_of_exit_code(exit_code_of(run));
  const char* color_code = verdict == Verdict::fail ? "31" : verdict == Verdict::pass ? "32" : "33";
  out.out += terminal.colored(color_code, summary_line(n)) + "\n";
  return out.out;
}

}  // namespace o2lab
