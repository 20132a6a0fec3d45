// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/html/html.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <map>

#include "base/text/valid_text.h"
#include "report/formats/json.h"
#include "report/html/columns.h"
#include "report/html/html_case.h"
#include "report/html/html_header.h"
#include "report/html/html_incidents.h"
#include "report/html/html_pages.h"
#include "report/merge/legs.h"
#include "report/text/repetitions.h"
#include "report/text/run_caveats.h"
#include "report/text/setup_text.h"
#include "report/text/subjects.h"
#include "report/text/summary_line.h"
#include "report/text/text.h"
#include "suite/test_result.h"

namespace o2lab {
namespace {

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
  const nlohmann::json::json_pointer nodes("/cluster/nodes");
  int used_nodes = 0;
  for (const CaseResult& c : run.cases) used_nodes = std::max(used_nodes, c.nodes);
  if (used_nodes > 0 && run.topology_values.contains(nodes) && run.topology_values.at(nodes) > used_nodes) {
    out += fmt::format(": {} of its {} nodes used", used_nodes, json_text(run.topology_values.at(nodes)));
  } else {
    add("/cluster/nodes", ": {} nodes");
  }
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
  if (!k.commit.empty()) out += ", commit " + k.commit;
  return out;
}

/// Returns an HTML table of the runs that were merged into this run, each with the command line that reruns
/// it.
std::string merged_parts_table_html(const std::vector<MergedRunPart>& parts) {
  std::string out =
      R"(<table class="parts"><thead><tr><th>Leg</th><th>Shard</th><th>Host</th>)"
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
  return out + "</tbody></table>\n";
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

bool is_interactive_lab(const RunResult& run) {
  return run.cases.size() == 1 && run.cases.front().dir == kInteractiveLabDirName;
}

/// `explanation` is HTML.
std::string command_box_html(const std::vector<std::string>& commands, const std::string& explanation) {
  return fmt::format(R"(<div class="command"><pre id="command">{}</pre>)"
                     R"(<button id="copy" type="button" hidden>Copy</button></div>)"
                     "\n"
                     R"(<p class="soft">{}</p>)"
                     "\n",
                     escape_html(fmt::format("{}", fmt::join(commands, "\n"))), explanation);
}

/// Earlier releases wrote no script, and stored a command that does not repeat the session.
std::string session_command_html(const RunResult& run) {
  if (!is_interactive_lab(run)) return "";
  for (const Artefact& file : run.cases.front().artefacts)
    if (fs::path(file.path).filename() == kSessionScriptName)
      return command_box_html(
          {run.command},
          fmt::format("This command repeats the session as the script case <a href=\"{}\">{}</a>.",
                      percent_encode_path(file.path), kSessionScriptName));
  return "";
}

std::string run_details_html(const RunResult& run) {
  const std::vector<MergedRunPart> parts = parts_of_merged_run(run);
  std::string out = "<h2 id=\"what-ran\">What ran</h2><dl class=\"facts\">\n";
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
  if (const std::vector<std::string> commands = repeat_commands_of(run);
      !commands.empty() && !is_interactive_lab(run))
    out += command_box_html(
        commands, !run.statistics.contains(kRepeatCommandsKey) ? "This command repeats the run exactly."
                  : commands.size() == 1
                      ? "This command repeats the failures, with their accelerator and clock."
                      : "These commands repeat the failures, each with its accelerator and clock.");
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

/// Renders the table of all cases, grouped by subject. Subjects with failures come first.
class CaseTable {
 public:
  CaseTable(const RunResult& run, const CaseLabels& labels, const EarlierResults& earlier,
            const PaginatedCaseSections& sections)
      : run_(run),
        labels_(labels),
        earlier_(earlier),
        sections_(sections),
        keys_(case_keys_of(run)),
        columns_(non_empty_table_columns(run.cases)) {}

  std::string html() const {
    if (run_.cases.empty()) return "";
    std::string out = R"(<h2 id="all-cases">All cases</h2><table class="cases"><thead><tr><th>Verdict</th>)"
                      "<th>Case, and what it guards</th>";
    for (const CaseTableColumn& column : columns_)
      out += fmt::format("<th class=\"num\">{}</th>", column.title);
    out += "</tr></thead>\n";
    for (const auto& [subject, indices] : cases_by_subject()) out += subject_html(subject, indices);
    out += "</table>\n<p class=\"soft small\">";
    for (const CaseTableColumn& column : columns_)
      if (*column.footnote != '\0') out += fmt::format("{}: {}. ", column.title, column.footnote);
    return out + "</p>\n";
  }

 private:
  /// Returns the indices of the cases of each subject, failed cases first.
  std::vector<std::pair<CaseSubject, std::vector<size_t>>> cases_by_subject() const {
    std::map<CaseSubject, std::vector<size_t>> indices;
    for (const bool failed : {true, false})
      for (size_t i = 0; i < run_.cases.size(); ++i)
        if (run_.cases[i].failed() == failed) indices[subject_of_suite(run_.cases[i].suite)].push_back(i);
    std::vector<std::pair<CaseSubject, std::vector<size_t>>> out(indices.begin(), indices.end());
    std::stable_partition(out.begin(), out.end(),
                          [&](const auto& one) { return run_.cases[one.second.front()].failed(); });
    return out;
  }

  std::string subject_html(const CaseSubject& subject, const std::vector<size_t>& indices) const {
    const auto failed = std::ranges::count_if(indices, [&](size_t i) { return run_.cases[i].failed(); });
    std::string out = fmt::format(
        R"(<tbody><tr class="suite"><td colspan="{}"><b>{}</b>{}</td></tr>)"
        "\n",
        columns_.size() + 2, escape_html(subject.title),
        failed == 0 ? ""
                    : fmt::format(" <span class=\"late\">{} of {} failed</span>", failed, indices.size()));
    for (const size_t i : indices) out += row_html(run_.cases[i], keys_[i]);
    return out + "</tbody>\n";
  }

  std::string row_html(const CaseResult& c, const CaseKey& key) const {
    const std::string description = c.verdict == Verdict::skip  ? "Skipped: " + c.reason()
                                    : c.failed_as_expected()    ? "Known failure: " + c.expected
                                    : is_external_suite_test(c) ? to_truncated_line(c.reason(), 200)
                                                                : c.guards;
    std::string remarks, cells;
    for (const std::string& remark :
         {leg_name_of(c), labels_.kernel(c), c.attempts > 1 ? fmt::format("attempt {}", c.attempts) : ""})
      if (!remark.empty()) remarks += " <span class=\"remark\">" + escape_html(remark) + "</span>";
    for (const CaseTableColumn& column : columns_)
      cells += fmt::format(R"(<td class="num" data-title="{}">{}</td>)", column.title,
                           escape_html(column.text(c)));
    const std::string link = sections_.link_to(c);
    // If the case's detail section is on another HTML page, give the case's anchor to this table row, so that
    // a link to index.html#ANCHOR still leads to the case.
    const std::string id = link.starts_with('#') || is_external_suite_test(c)
                               ? ""
                               : " id=\"" + escape_html(html_anchor_of(c)) + "\"";
    return fmt::format(
        R"(<tr{}><td>{}</td><td><a href="{}">{}</a>{}<div class="soft small">{}</div></td>{}</tr>)"
        "\n",
        id, verdict_badge_html(c) + earlier_verdicts_html(earlier_, key), link, escape_html(c.full_name()),
        remarks, escape_html(description), cells);
  }

  const RunResult& run_;
  const CaseLabels& labels_;
  const EarlierResults& earlier_;
  const PaginatedCaseSections& sections_;
  const std::vector<CaseKey> keys_;
  const std::vector<CaseTableColumn> columns_;
};

}  // namespace

std::string index_html(const RunResult& run, const std::vector<CaseEvents>& case_events,
                       const ReportExtras& extras, const OverflowPageWriter& overflow_pages) {
  const CaseLabels labels(run, extras.patch_test);
  const PaginatedCaseSections sections(run, labels, case_events, extras, overflow_pages);
  std::string out = html_page_begin(escape_html(run_headline(run, extras)), run) +
                    run_header_html(run, labels, extras, sections) + section_begin +
                    extras.extra_section_html + section_end;
  // The summary of `o2lab try` has its own failure rates.
  if (!extras.patch_test) out += repetitions_html(run);
  out += session_command_html(run) + sections.failures_html() +
         run_incidents_html(run, extras.earlier_results,
                            [&](const CaseResult& one) { return sections.link_to(one); }) +
         CaseTable(run, labels, extras.earlier_results, sections).html() +
         earlier_runs_html(run, extras.earlier_results) + run_details_html(run) + sections.other_cases_html();
  out += R"(<p class="soft">Files: <a href="events.jsonl">events.jsonl</a>, )"
         R"(<a href="run.json">run.json</a>, <a href="results.json">results.json</a>, )"
         R"(<a href="junit.xml">junit.xml</a>, <a href="results.ktap">results.ktap</a></p>)"
         "\n";
  return out + html_page_end();
}

}  // namespace o2lab
