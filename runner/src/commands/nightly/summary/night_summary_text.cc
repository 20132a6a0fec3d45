// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/summary/night_summary_text.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "base/text/count_text.h"
#include "base/text/strings.h"
#include "report/events/case_log.h"
#include "report/formats/markdown.h"
#include "report/text/text.h"

namespace o2lab {

namespace {

std::string plain_line(const std::string& text) {
  return to_truncated_line(to_valid_xml_text(strip_terminal_escapes(text)), 1000);
}

std::string what_broke(const Investigation& one) {
  return one.item.empty() ? "the build" : one.item;
}

std::string end_text(const CulpritSearch& search, const char* end, const KernelInfo& kernel) {
  std::string out = kernel.commit.empty() ? kernel.description : fmt::format("{:.12}", kernel.commit);
  const int failed = search.count(end, kTrialBad), ran = failed + search.count(end, kTrialGood);
  if (ran > 0 && !search.is_for_build) out += fmt::format(": the finding in {} of {} runs", failed, ran);
  return out;
}

std::string bisection_text(const CulpritSearch& search) {
  size_t commits = 0, runs = 0;
  std::string unbuildable;
  for (const auto& [kernel, results] : search.trials) {
    if (kernel == kGoodEnd || kernel == kBadEnd) continue;
    if (search.count(kernel, kTrialUnbuildable) > 0) {
      unbuildable += fmt::format("; {:.12} does not build", kernel);
    } else {
      ++commits;
      runs += results.size();
    }
  }
  return commits == 0 && unbuildable.empty()
             ? ""
             : fmt::format("{} on {}{}", format_count_with_noun(runs, "run"),
                           format_count_with_noun(commits, "commit"), unbuildable);
}

/// Returns the path of a file of the failed case; empty if there is no such file, or its night is removed.
std::string file_of_case(const Investigation& one, const char* name) {
  const fs::path file = fs::path(one.case_dir) / name;
  std::error_code ignored;
  return !one.case_dir.empty() && fs::exists(file, ignored) ? file.native() : "";
}

/// Returns the notes about the failure that `search` has investigated.
std::vector<const NightNote*> notes_about(const NightSummary& summary, const Investigation& search) {
  std::vector<const NightNote*> out;
  for (const NightNote& note : summary.notes)
    if (note.configuration == search.row.name && contains(note.text, search.finding.summary) &&
        (search.item.empty() ? note.topic == NightNote::Topic::compile_error : note.item == search.item))
      out.push_back(&note);
  return out;
}

/// Counts the items of a configuration by tonight's result. "left" counts those that have not run.
std::map<std::string, size_t> count_items(const NightSummary& summary, const std::string& name) {
  std::map<std::string, size_t> out;
  for (const nlohmann::json& cell : summary.matrix.cells_of(name)) {
    const std::string result = cell.value("result", "skip");
    ++out[cell.value("night", "") != summary.night ? "left" : result == "error" ? "fail" : result];
  }
  return out;
}

/// Returns a text such as "linux#next 0123456789ab on host: 340 passed, 0 failed, 3 known".
std::string tree_and_counts_text(const NightSummary& summary) {
  std::map<std::string, size_t> totals;
  for (const std::string& name : summary.configurations)
    for (const auto& [result, count] : count_items(summary, name)) totals[result] += count;
  const std::set<std::string>& hosts = summary.hosts;
  std::string out =
      fmt::format("{} on {}: {} passed, {} failed", summary.tested_tree,
                  hosts.size() == 1 ? *hosts.begin() : format_count_with_noun(hosts.size(), "host"),
                  totals["pass"], totals["fail"]);
  if (totals["known"] > 0) out += fmt::format(", {} known", totals["known"]);
  if (totals["skip"] > 0) out += fmt::format(", {} skipped", totals["skip"]);
  return out;
}

std::vector<std::string> overview_row(const NightSummary& summary, const std::string& name) {
  const nlohmann::json &entry = summary.matrix.entry_of(name), &cells = summary.matrix.cells_of(name);
  std::map<std::string, size_t> counts = count_items(summary, name);
  std::multiset<std::string> times;
  for (const nlohmann::json& cell : cells)
    if (cell.value("result", "skip") != "skip")
      times.insert(cell.value("time", "").substr(0, 16).replace(10, 1, " "));
  std::vector<std::string> out{name};
  for (const char* result : {"pass", "fail", "known", "skip"}) out.push_back(std::to_string(counts[result]));
  const int seconds = entry.value("seconds", 0);
  const nlohmann::json kernel = entry.value("kernel", nlohmann::json());
  return concatenated({out,
                       {cells.empty() ? "-" : std::to_string(counts["left"]),
                        fmt::format("{}:{:02}:{:02}", seconds / 3600, seconds / 60 % 60, seconds % 60),
                        cells.empty() ? "all" : std::to_string(cells.size() - times.size()),
                        times.empty() ? "-" : *times.begin(), times.empty() ? "-" : *times.rbegin(),
                        kernel.is_string() ? kernel.get<std::string>() : "-"}});
}

}  // namespace

std::string night_verdict_line(const NightSummary& summary) {
  using Kind = NightNote::Topic;
  std::vector<std::string> parts;
  const auto add = [&](Kind topic, const char* singular, const char* plural = nullptr) {
    if (const ptrdiff_t count = std::ranges::count(summary.notes, topic, &NightNote::topic); count > 0)
      parts.push_back(fmt::format("{} {}", count, count == 1 || plural == nullptr ? singular : plural));
  };
  if (std::ranges::count(summary.notes, Kind::untested_tree, &NightNote::topic) > 0)
    parts.emplace_back("the branch of --git was not tested");
  if (!summary.investigations.empty() && !summary.investigations.front().culprit.empty())
    parts.push_back(summary.investigations.front().culprit + " breaks " +
                    what_broke(summary.investigations.front()));
  add(Kind::compile_error, "configuration does not compile", "configurations do not compile");
  add(Kind::new_failure, "new failure", "new failures");
  add(Kind::newly_found, "newly found bug", "newly found bugs");
  add(Kind::new_report, "new kernel report", "new kernel reports");
  add(Kind::lost_coverage, "loss of coverage", "losses of coverage");
  add(Kind::slowdown, "slowdown", "slowdowns");
  add(Kind::problem, "problem", "problems");
  if (summary.exit_code == 4) parts.insert(parts.begin(), "nothing ran");
  const bool has_news = !parts.empty();
  add(Kind::still_failing, "still failing");
  add(Kind::still_untested, "still untested");
  add(Kind::flaky, "flaky");
  // A reader who sees "nothing new" first does not read on.
  if (!has_news) parts.emplace_back("nothing new");
  add(Kind::retried, "retry", "retries");
  const std::string& main = summary.configurations.at(0);
  if (const size_t left = count_items(summary, main)["left"]; left > 0)
    parts.push_back(fmt::format("{} of the items of {} did not run", left, main));
  return plain_line(fmt::format("nightly run {}: {}", summary.night, fmt::join(parts, "; ")));
}

std::string night_headline(const NightSummary& summary) {
  return fmt::format("{} [{}]", night_verdict_line(summary), plain_line(tree_and_counts_text(summary)));
}

std::vector<CulpritText> culprit_texts(const NightSummary& summary) {
  constexpr size_t kMaxShown = 10;
  std::vector<CulpritText> out;
  std::map<std::string, std::vector<std::string>> victims;
  for (const Investigation& one : summary.investigations)
    if (!one.culprit.empty())
      victims[one.culprit].push_back(fmt::format("{} in {}", what_broke(one), one.row.name));
  for (const Investigation& one : summary.investigations) {
    const auto broken = victims.extract(one.culprit);
    if (!broken && (!one.culprit.empty() || out.size() >= kMaxShown)) continue;
    const std::string title =
        broken ? fmt::format("{} breaks {}", one.culprit, fmt::join(broken.mapped(), ", "))
               : fmt::format("{} fails in {}; {}", what_broke(one), one.row.name,
                             one.ended_in.empty() ? "the search for the cause continues in the next night"
                                                  : "no commit is named");
    const std::vector<const NightNote*> notes = notes_about(summary, one);
    CulpritText text{plain_line(title),
                     {{"finding", notes.empty() ? one.finding.summary : ""},
                      {"log", file_of_case(one, kCaseLogFileName)},
                      {"bundle", file_of_case(one, "bundle.tar.zst")},
                      {"reproduce", one.command},
                      {"bad", end_text(one.search, kBadEnd, one.search.bad)},
                      {"last good", end_text(one.search, kGoodEnd, one.search.good)},
                      {"bisection", bisection_text(one.search)},
                      {"remark", one.remark},
                      {"new in", one.night == summary.night ? "" : one.night}},
                     notes};
    std::erase_if(text.fields, [](const auto& field) { return field.second.empty(); });
    for (auto& [label, value] : text.fields) value = plain_line(value);
    out.push_back(std::move(text));
  }
  return out;
}

std::string line_of(const NightNote& note) {
  return plain_line(note.line());
}

std::vector<std::string> note_lines(const NightSummary& summary) {
  constexpr ptrdiff_t kMaxLines = 20;
  std::set<const NightNote*> shown;
  for (const CulpritText& culprit : culprit_texts(summary))
    shown.insert(culprit.notes.begin(), culprit.notes.end());
  std::vector<NightNote> notes;
  for (const NightNote& note : summary.notes)
    if (!shown.contains(&note)) notes.push_back(note);
  std::vector<std::string> out;
  for (auto first = notes.begin(), end = first; first != notes.end(); first = end) {
    for (; end != notes.end() && end->topic == first->topic && end->configuration == first->configuration;
         ++end)
      if (end - first < kMaxLines) out.push_back(line_of(*end));
    if (end - first > kMaxLines)
      out.push_back(
          NightNote{first->topic, first->configuration, fmt::format("and {} more", end - first - kMaxLines)}
              .line());
  }
  return out;
}

std::vector<std::vector<std::string>> overview_rows(const NightSummary& summary) {
  std::vector<std::vector<std::string>> out{{"configuration", "passed", "failed", "known", "skipped", "left",
                                             "time", "never ran", "oldest result", "last ran", "kernel"}};
  for (const std::string& name : summary.configurations) out.push_back(overview_row(summary, name));
  return out;
}

std::string night_text(const NightSummary& summary) {
  std::string out = night_headline(summary) + "\n\n";
  for (const CulpritText& culprit : culprit_texts(summary)) {
    out += culprit.title + "\n";
    for (const NightNote* note : culprit.notes) out += line_of(*note) + "\n";
    for (const auto& [label, value] : culprit.fields) out += fmt::format("  {:<11}{}\n", label, value);
    out += "\n";
  }
  if (const std::vector<std::string> lines = note_lines(summary); !lines.empty())
    out += fmt::format("{}\n\n", fmt::join(lines, "\n"));
  const std::vector<std::vector<std::string>> rows = overview_rows(summary);
  std::vector<size_t> widths(rows.front().size());
  for (const std::vector<std::string>& row : rows)
    for (size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], row[i].size());
  for (const std::vector<std::string>& row : rows) {
    std::string line;
    for (size_t i = 0; i < row.size(); ++i) line += fmt::format("{:<{}}", row[i], widths[i] + 2);
    out += trimmed(line) + "\n";
  }
  return out;
}

std::string night_markdown(const NightSummary& summary) {
  constexpr size_t kMaxBytes = 1000;
  std::string out = fmt::format("## o2lab {}\n\n", markdown_code(night_headline(summary), kMaxBytes));
  for (const CulpritText& culprit : culprit_texts(summary)) {
    out += fmt::format("- **{}**\n", markdown_code(culprit.title, kMaxBytes));
    for (const NightNote* note : culprit.notes)
      out += fmt::format("  - {}\n", markdown_code(line_of(*note), kMaxBytes));
    for (const auto& [label, value] : culprit.fields)
      out += fmt::format("  - {}: {}\n", label, markdown_code(value, kMaxBytes));
  }
  for (const std::string& line : note_lines(summary))
    out += fmt::format("- {}\n", markdown_code(line, kMaxBytes));
  std::vector<std::vector<std::string>> rows = overview_rows(summary);
  for (size_t i = 1; i < rows.size(); ++i)
    for (std::string* cell : {&rows[i].front(), &rows[i].back()}) {
      std::ranges::replace(*cell, '|', '/');
      *cell = markdown_code(*cell);
    }
  rows.insert(rows.begin() + 1, std::vector<std::string>(rows.front().size(), "---"));
  for (const std::vector<std::string>& row : rows) out += fmt::format("\n| {} |", fmt::join(row, " | "));
  return out + "\n";
}

}  // namespace o2lab
