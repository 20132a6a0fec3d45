// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/summary/night_summary.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "base/error.h"
#include "base/files/paths.h"
#include "base/text/valid_text.h"
#include "commands/nightly/summary/night_notes.h"
#include "commands/nightly/summary/night_summary_text.h"
#include "commands/nightly/tested_tree.h"
#include "worker/host_info.h"

namespace o2lab {

namespace {

bool fails_night(const NightNote& note, const std::string& fail_on) {
  if (note.topic == NightNote::Topic::slowdown) return fail_on != "any";
  return note.topic <= (fail_on == "any"          ? NightNote::Topic::flaky
                        : fail_on == "continuing" ? NightNote::Topic::still_untested
                                                  : NightNote::Topic::problem);
}

void add_notes_of_night(const Night& night, NightSummary& summary) {
  std::vector<std::string> unfinished;
  for (int shard = 0; shard < night.shard_count(); ++shard)
    if (!fs::exists(night.shard_file(shard, "done"))) unfinished.push_back(std::to_string(shard));
  if (const std::string branch = untested_branch_of(night); !branch.empty())
    summary.notes.push_back(
        {NightNote::Topic::untested_tree, "",
         fmt::format("--git {}: another kernel was tested instead: unset KERNEL, or omit --git", branch)});
  const std::vector<std::string> earlier = lines_of_file(night.dir / "earlier-findings");
  for (const std::string& line : earlier) summary.notes.push_back({NightNote::Topic::problem, "", line});
  for (const std::string& shard : unfinished)
    summary.notes.push_back({NightNote::Topic::problem, "", fmt::format("shard {} did not finish", shard)});
  summary.matrix.json.update(
      {{"night", night.name()}, {"unfinished_shards", unfinished}, {"earlier_findings", earlier}});
}

/// Points the checkout's results/latest to the run of the main configuration.
void link_latest_run(const Night& night) {
  const fs::path results = repository_root() / "results",
                 run = night.dir_of(night.table.front()) / "shard-0/latest";
  if (std::error_code ignored;
      fs::equivalent(night.options.dir, results / "nightly", ignored) && fs::exists(run))
    update_latest_run_link(results, fs::relative(run, results));
}

}  // namespace

NightSummary write_night_report(Night& night) {
  const bool has_base = !night.base().empty();
  NightSummary out{.night = night.name(),
                   .matrix = NightMatrix(has_base ? night.dir : night.options.dir),
                   .kept_nights = night.kept_nights(),
                   .tested_tree = tested_tree_text(night)};
  add_notes_of_night(night, out);
  Investigations investigations(night);
  bool has_verdict = false, has_findings = !out.notes.empty();
  for (const Configuration& row : night.table) {
    out.configurations.push_back(row.name);
    try {
      if (add_notes_of_configuration(night, row, investigations, out)) has_verdict = true;
      const nlohmann::json& entry = out.matrix.entry_of(row.name);
      has_findings = has_findings || entry.value("has_news", false) || !entry.at("problems").empty();
    } catch (const std::exception& error) {
      out.notes.push_back(
          {NightNote::Topic::problem, row.name, fmt::format("cannot judge its results: {}", error.what())});
      has_findings = true;
    }
  }
  for (const Investigation& one : investigations.all())
    if ((one.ended_in.empty() || one.ended_in == night.name()) && one.is_reported() &&
        std::ranges::none_of(out.investigations, [&](const Investigation& other) {
          return one.reruns.is_needed && other.row.name == one.row.name && other.item == one.item &&
                 other.culprit == one.culprit;
        }))
      out.investigations.push_back(one);
  std::ranges::stable_sort(out.investigations, {},
                           [](const Investigation& one) { return one.culprit.empty(); });
  std::ranges::stable_sort(out.notes, {}, &NightNote::topic);
  if (out.hosts.empty()) out.hosts.insert(host_info().at("name"));
  out.exit_code =
      std::ranges::any_of(out.notes,
                          [&](const NightNote& note) { return fails_night(note, night.options.fail_on); })
          ? 1
          : 0;
  if (!has_verdict && !has_findings) out.exit_code = 4;
  out.matrix.json.update(
      {{"order", out.configurations}, {"headline", night_verdict_line(out)}, {"exit_code", out.exit_code}});

  write_file(night.dir / "report.txt", night_text(out));
  write_file(night.dir / "summary.md", night_markdown(out));
  write_file(night.dir / "index.html", night_html(out));
  write_file(night.dir / "matrix.json", json_text(out.matrix.json) + "\n");
  if (!has_base) write_file(night.options.dir / "matrix.json", json_text(out.matrix.json) + "\n");
  link_latest_run(night);
  return out;
}

}  // namespace o2lab
