// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/html.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "base/valid_text.h"
#include "report/columns.h"
#include "report/distribution_svg.h"
#include "report/html_case.h"
#include "report/html_pages.h"
#include "report/legs.h"
#include "report/outcome.h"
#include "report/repetitions.h"
#include "report/setup_text.h"
#include "report/summary_line.h"
#include "report/text.h"
#include "suite/test_result.h"

namespace o2lab {
namespace {

std::string case_count_text(size_t n) {
  return fmt::format("{} case{}", n, n == 1 ? "" : "s");
}

std::string headline(const RunResult& run) {
  const VerdictCounts n = count_results(run.cases);
  const size_t ran = size_t(n.passed) + size_t(n.failed) + size_t(n.expected_failures);
  if (n.failed == 0 && !run.unfinished.empty()) return "The run did not finish";
  if (n.failed == 0 && !run.unmet.empty()) return "The run does not meet its conditions";
  if (ran == 0) return "Nothing ran";
  if (n.failed == 0 && n.expected_failures > 0) return fmt::format("{} as expected", case_count_text(ran));
  if (n.failed > 0) return fmt::format("{} of {} failed", n.failed, case_count_text(ran));
  return ran == 1 ? "The only case passed" : fmt::format("All {} passed", case_count_text(ran));
}

/// Returns the start time in the form "2026-11-22 15:50:03 UTC".
std::string start_time_text(const RunResult& run) {
  const std::string wall = run.wall(run.started);
  return wall.substr(0, 10) + " " + wall.substr(11, 8) + " UTC";
}

std::string header_html(const RunResult& run, const PaginatedCaseSections& sections) {
  const VerdictCounts n = count_results(run.cases);
  const std::vector<std::string> problems = run_level_failures(run);
  const char* state = n.failed > 0 || !problems.empty()    ? "fail"
                      : n.passed + n.expected_failures > 0 ? "pass"
                                                           : "none";
  const std::vector<std::string> answer = kernel_comparison_summary_lines(run);
  std::string out =
      fmt::format("<header class=\"{}\"><h1>{}</h1><p class=\"soft\">{} in {}, started {}</p>\n", state,
                  answer.empty() ? headline(run) : escape_html(answer.front()), summary_line(n),
                  run_duration_text(run), start_time_text(run));
  for (const std::string& problem : problems) out += "<p><b>Problem:</b> " + escape_html(problem) + "</p>\n";
  for (size_t i = 1; i < answer.size(); ++i) out += "<p>" + escape_html(answer[i]) + "</p>\n";
  const RunSetupDescription setup = describe_run_setup(run);
  std::vector<std::string> lines;
  for (const RunSetupDescription::Line& line : setup.kernels)
    lines.push_back("Kernel " + escape_html(line.with_cases()));
  for (const RunSetupDescription::Line& line : setup.clusters)
    lines.push_back(escape_html(line.with_cases()));
  if (!lines.empty()) out += fmt::format("<p class=\"soft\">{}</p>\n", fmt::join(lines, "<br>"));
  if (n.errors > 0)
    out += fmt::format("<p>{} of the failures {} (INFRA), which says nothing about the kernel.</p>\n",
                       n.errors, n.errors == 1 ? "is an infrastructure error" : "are infrastructure errors");
  if (n.failed == 0) return out + "</header>\n";
  out += "<ul>";
  for (const CaseResult& c : run.cases) {
    if (c.failed())
      out += fmt::format("<li><a href=\"{}\">{}</a><br>{}</li>\n", sections.link_to(c),
                         escape_html(display_name_with_kernel(c, run)),
                         escape_html(to_truncated_line(full_failure_reason(c), 300)));
  }
  return out + "</ul></header>\n";
}

void append_html_definition(std::string& out, const char* term, const std::string& text) {
  if (!text.empty()) out += fmt::format("<dt>{}</dt><dd>{}</dd>\n", term, escape_html(text));
}

/// Returns a text such as "three-node: 3 nodes, dead threshold 4, ...". Values that were not stored are left
/// out.
std::string topology_text(const RunResult& run) {
  std::string out = run.topology;
  const auto add = [&](const char* pointer, const char* format) {
    const nlohmann::json::json_pointer at(pointer);
    if (!run.topology_values.contains(at)) return;
    const nlohmann::json& value = run.topology_values.at(at);
    out += fmt::format(fmt::runtime(format), value.is_string() ? value.get<std::string>() : json_text(value));
  };
  add("/cluster/nodes", ": {} nodes");
  add("/disk/volumes", ", shared disks: {}");
  add("/heartbeat/dead_threshold", ", dead threshold {} samples of 2 s");
  add("/o2net/idle_timeout", ", idle timeout {}");
  add("/cluster/fence_method", ", fences by {}");
  return out;
}

std::string kernel_text(const KernelInfo& k) {
  std::string out = kernel_label(k.flavour, k.description);
  if (!k.version.empty()) out += (out.empty() ? "" : ", ") + k.version;
  if (!k.source.empty()) out += " (" + k.source + ")";
  return out;
}

/// Returns an HTML table of the runs that were merged into this run, each with the command line that reruns
/// it.
std::string merged_parts_table_html(const std::vector<MergedRunPart>& parts) {
  std::string out =
      R"(<div class="scroll"><table class="parts"><thead><tr><th>Leg</th><th>Shard</th><th>Host</th>)"
      R"(<th>Kernel</th><th>Topology</th><th>Seed</th><th class="num">Cases</th><th>Repeat</th>)"
      "</tr></thead><tbody>\n";
  for (const MergedRunPart& one : parts)
    out += fmt::format(R"(<tr><td data-title="Leg">{}</td><td data-title="Shard">{} of {}</td>)"
                       R"(<td data-title="Host">{}</td><td data-title="Kernel">{}</td>)"
                       R"(<td data-title="Topology">{}</td><td data-title="Seed">{}</td>)"
                       R"(<td class="num" data-title="Cases">{}</td>)"
                       "<td><details><summary>command</summary><code>{}</code></details></td></tr>\n",
                       escape_html(one.leg_name.empty() ? "only one" : one.leg_name), one.shard.index + 1,
                       one.shard.total, escape_html(one.host), escape_html(kernel_text(one.kernel)),
                       escape_html(one.topology.empty() ? kTopologyPerCase : one.topology), one.seed,
                       one.case_count, escape_html(one.command));
  return out + "</tbody></table></div>\n";
}

/// Returns the name of the host as a collapsible element that lists the host's properties.
std::string host_html(const RunResult& run) {
  if (run.host.empty()) return "";
  static const std::map<std::string, const char*> labels{{"cpu", "CPU"},
                                                         {"cpus", "CPUs"},
                                                         {"os", "system"},
                                                         {"qemu_cpu_s", "CPU seconds of nodes"},
                                                         {"runner_cpu_s", "CPU seconds of o2lab"},
                                                         {"wall_s", "seconds of real time"}};
  const std::string name = host_of(run);
  std::string out = fmt::format("<dt>Host</dt><dd><details><summary>{}</summary><dl class=\"facts small\">\n",
                                escape_html(name.empty() ? "unnamed" : name));
  for (const auto& [key, value] : run.host)
    if (key != "name")
      append_html_definition(out, labels.count(key) > 0 ? labels.at(key) : escape_html(key).c_str(), value);
  return out + "</dl></details></dd>\n";
}

std::string run_details_html(const RunResult& run) {
  const std::vector<MergedRunPart> parts = parts_of_merged_run(run);
  std::string out = "<h2>What ran</h2><dl class=\"facts\">\n";
  if (parts.empty()) append_html_definition(out, "Kernel", kernel_text(run.kernel));
  if (!run.kernel.series.empty()) {
    const bool has_other_kernels =
        run.statistics.contains("comparisons") || std::ranges::any_of(parts, [&](const MergedRunPart& part) {
          return part.kernel.hash != run.kernel.hash;
        });
    out += fmt::format("<dt>Series</dt><dd><details><summary>{} patch{}{}</summary>",
                       run.kernel.series.size(), run.kernel.series.size() == 1 ? "" : "es",
                       has_other_kernels ? " of the first kernel" : "");
    for (const std::string& patch : run.kernel.series) out += "<code>" + escape_html(patch) + "</code><br>";
    out += "</details></dd>\n";
  }
  if (parts.empty()) append_html_definition(out, "Topology", topology_text(run));
  append_html_definition(out, "Accelerator", run.accel);
  if (parts.empty()) append_html_definition(out, "Seed", std::to_string(run.seed));
  if (run.shard.total > 1)
    append_html_definition(out, "Shard", fmt::format("{} of {}", run.shard.index + 1, run.shard.total));
  append_html_definition(out, "Image", run.image_hash);
  out += host_html(run);
  append_html_definition(out, "Run", run.id);
  out += "</dl>\n";
  if (!parts.empty()) return out + merged_parts_table_html(parts);
  if (!run.command.empty())
    out += fmt::format(R"(<div class="command"><pre id="command">{}</pre>)"
                       R"(<button id="copy" type="button" hidden>Copy</button></div>)"
                       "\n"
                       R"(<p class="soft">This command repeats the run exactly.</p>)"
                       "\n",
                       escape_html(run.command));
  return out;
}

/// Returns one small coloured mark for each earlier verdict of the case, newest last.
std::string earlier_verdicts_html(const EarlierResults& earlier, const CaseKey& key) {
  const auto found = earlier.verdict_letters_by_case.find(key);
  if (found == earlier.verdict_letters_by_case.end()) return "";
  std::string out =
      R"(<span class="earlier" title="verdicts of this case in earlier runs on the same kernel and topology, oldest first">)";
  for (const char letter : found->second)
    out += fmt::format("<i class=\"{}\"></i>", letter == 'p' ? "pass" : letter == 's' ? "skip" : "fail");
  return out + "</span>";
}

/// Returns one bar for each earlier run and for this run, with the number of passed, failed and skipped
/// cases.
std::string earlier_runs_html(const RunResult& run, const EarlierResults& earlier) {
  if (earlier.runs.empty()) return "";
  std::vector<EarlierResults::Run> runs = earlier.runs;
  const VerdictCounts now = count_results(run.cases);
  runs.push_back({run.id, run.wall(run.started), now.passed, now.failed, now.skipped});
  int max_cases = 1;
  for (const EarlierResults::Run& r : runs) max_cases = std::max(max_cases, r.passed + r.failed + r.skipped);
  std::string out = "<h2>Earlier runs</h2><div class=\"progress\">";
  for (const EarlierResults::Run& r : runs) {
    const auto part = [&](const char* kind, int n) {
      if (n == 0) return std::string();
      return fmt::format(R"(<i class="{}" style="height:{:.1f}px"></i>)", kind,
                         std::max(1.5, 64.0 * n / max_cases));
    };
    const std::string text = fmt::format("{} {}: {} passed, {} failed, {} skipped",
                                         r.started.substr(0, std::min<size_t>(16, r.started.size())), r.id,
                                         r.passed, r.failed, r.skipped);
    out += fmt::format("<span title=\"{}\"{}>{}{}{}</span>", escape_html(text),
                       r.id == run.id ? " class=\"this\"" : "", part("fail", r.failed),
                       part("skip", r.skipped), part("pass", r.passed));
  }
  const EarlierResults::Run& before = earlier.runs.back();
  return out +
         fmt::format(
             "</div>"
             R"(<p class="soft">{} runs; this run is the last. The bars count only the cases of this run, on the same kernel flavour and topology. Runs with fewer than half of these cases are left out. Previous run: {} passed, {} failed, {} skipped.</p>)"
             "\n",
             runs.size(), before.passed, before.failed, before.skipped);
}

std::string case_table_html(const RunResult& run, const EarlierResults& earlier,
                            const PaginatedCaseSections& sections) {
  const VerdictCounts n = count_results(run.cases);
  std::string out = "<h2>Cases";
  if (n.failed > 0 && n.failed < static_cast<int>(run.cases.size()))
    out += R"(<label class="only" hidden><input type="checkbox" id="only-failed"> failed only</label>)";
  const std::vector<CaseTableColumn> columns = non_empty_table_columns(run.cases);
  const auto kind = [](const CaseTableColumn& column) { return column.is_numeric ? " class=\"num\"" : ""; };
  out += R"(</h2><div class="scroll"><table class="cases"><thead><tr><th>Verdict</th><th>Case</th>)";
  for (const CaseTableColumn& column : columns)
    out += fmt::format("<th{}>{}</th>", kind(column), column.title);
  out += "<th>Guards</th></tr></thead><tbody>\n";
  const std::vector<CaseKey> keys = case_keys_of(run);
  for (size_t i = 0; i < run.cases.size(); ++i) {
    const CaseResult& c = run.cases[i];
    const std::string description = c.verdict == Verdict::skip  ? "Skipped: " + c.reason()
                                    : c.failed_as_expected()    ? "Expected to fail: " + c.expected
                                    : is_external_suite_test(c) ? to_truncated_line(c.reason(), 200)
                                                                : c.guards;
    std::string cells;
    for (const CaseTableColumn& column : columns)
      cells += fmt::format("<td{} data-title=\"{}\">{}</td>", kind(column), column.title,
                           escape_html(column.text(c)));
    const std::string link = sections.link_to(c);
    // If the case's detail section is on another HTML page, give the case's anchor to this table row, so that
    // a link to index.html#ANCHOR still leads to the case.
    const std::string id = link.starts_with('#') || is_external_suite_test(c)
                               ? ""
                               : " id=\"" + escape_html(html_anchor_of(c)) + "\"";
    out += fmt::format(
        "<tr{}{}><td>{}</td><td><a href=\"{}\">{}</a>{}</td>{}<td>{}</td></tr>\n",
        c.failed() ? "" : " class=\"quiet\"", id,
        verdict_badge_html(c) + earlier_verdicts_html(earlier, keys[i]), link,
        escape_html(c.suite) + ".<wbr>" + escape_html(c.name),
        (leg_name_of(c).empty()
             ? ""
             : fmt::format(" <span class=\"soft\">{}</span>", escape_html(leg_name_of(c)))) +
            (c.attempts > 1 ? fmt::format(" <span class=\"soft\">attempt {}</span>", c.attempts) : ""),
        cells, escape_html(description));
  }
  out += "</tbody></table></div>\n<p class=\"soft small\">";
  for (const CaseTableColumn& column : columns)
    if (*column.footnote != '\0') out += fmt::format("{}: {}. ", column.title, column.footnote);
  return out + "</p>\n";
}

}  // namespace

std::string index_html(const RunResult& run, const std::vector<CaseEvents>& case_events,
                       const ReportExtras& extras, const OverflowPageWriter& overflow_pages) {
  const PaginatedCaseSections sections(run, case_events, extras, overflow_pages);
  std::string out = html_page_begin(headline(run), run);
  std::vector<ReactionTime> times;
  for (const CaseEvents& part : case_events)
    times.insert(times.end(), part.cluster_reaction_times.begin(), part.cluster_reaction_times.end());
  out += header_html(run, sections) + section_begin + extras.extra_section_html + section_end +
         repetitions_html(run) + earlier_runs_html(run, extras.earlier_results) + run_details_html(run) +
         case_table_html(run, extras.earlier_results, sections) +
         reaction_time_distributions_html(times, extras.earlier_results.cluster_reaction_times) +
         sections.first_page_html();
  out += R"(<p class="soft">Files: <a href="events.jsonl">events.jsonl</a>, )"
         R"(<a href="run.json">run.json</a>, <a href="results.json">results.json</a>, )"
         R"(<a href="junit.xml">junit.xml</a>, <a href="results.ktap">results.ktap</a></p>)"
         "\n";
  return out + html_page_end();
}

}  // namespace o2lab
