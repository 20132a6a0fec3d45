// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/triage/diagnosis_output.h"

#include <fmt/ranges.h>

#include "base/files/installed.h"
#include "base/text/valid_text.h"
#include "commands/triage/timeline_output.h"

namespace o2lab {

namespace {

std::string log_entry_rows(std::string_view label, const LogEntry& entry) {
  std::string place = fmt::format("{}:{}", entry.file, entry.line);
  if (!entry.time.empty()) place += " [" + entry.time + "]";
  if (entry.count > 1) place += fmt::format(", the first of {}", entry.count);
  return triage_row(label, entry.text) + triage_row("", "  at " + place);
}

std::string log_entries_rows(std::string_view label, const LogEntries& list, size_t limit) {
  std::string out;
  uint64_t omitted = list.omitted();
  for (size_t i = 0; i < list.entries().size(); ++i) {
    if (i < limit)
      out += log_entry_rows(label, list.entries()[i]);
    else
      omitted += list.entries()[i].count;
  }
  return omitted == 0 ? out : out + triage_row(label, fmt::format("and {} more", omitted));
}

std::string node_summary_rows(const NodeSummary& node) {
  constexpr size_t kShownErrors = 5;
  std::string out;
  for (const LoggedKernel& kernel : node.kernels)
    out += triage_row(
        "kernel",
        kernel.release + (kernel.debian_version.empty() ? "" : " (Debian " + kernel.debian_version + ")"));
  out += log_entries_rows("report", node.reports, LogEntries::kMaxEntries) +
         log_entries_rows("error", node.errors, kShownErrors) + log_entries_rows("not read", node.unread, 1);
  if (!node.unread.entries().empty())
    out += triage_row("", "  if this is a kernel report, remove the text before the kernel's messages");
  return out.empty() ? out : triage_row("node", node.name) + out + "\n";
}

std::string diagnosed_bug_rows(const DiagnosedBug& found) {
  std::string out =
      triage_row(found.doubt.empty() ? "known bug" : "possible", found.bug->id + ": " + found.bug->title);
  if (!found.doubt.empty()) out += triage_row("but", found.doubt);
  out += triage_row("on", fmt::format("{}", fmt::join(found.nodes, ", "))) +
         log_entry_rows("evidence", found.evidence);
  for (const std::string& fix : found.fixes) out += triage_row("fix", fix);
  if (found.fixes.empty()) out += triage_row("fix", "none is known");
  return out + triage_row("reproduce", invoked_program_name() + " repro " + found.bug->id);
}

nlohmann::json node_summary_json(const NodeSummary& node) {
  nlohmann::json out{{"name", node.name}, {"kernels", nlohmann::json::array()}};
  for (const LoggedKernel& kernel : node.kernels)
    out["kernels"].push_back({{"release", kernel.release}, {"debian_version", kernel.debian_version}});
  for (const auto& [key, list] : {std::pair{"reports", &node.reports},
                                  {"fences", &node.fences},
                                  {"errors", &node.errors},
                                  {"unread", &node.unread}}) {
    out[key] = nlohmann::json::array();
    for (const LogEntry& entry : list->entries()) out[key].push_back(log_entry_json(entry));
    out["omitted"][key] = list->omitted();
  }
  out["omitted"]["events"] = node.omitted_events;
  return out;
}

}  // namespace

std::string diagnosis_text(const Diagnosis& diagnosis) {
  std::string out = cluster_events_text(diagnosis.nodes);
  bool has_report = false, has_fence = false;
  for (const NodeSummary& node : diagnosis.nodes) {
    out += node_summary_rows(node);
    has_report = has_report || !node.reports.entries().empty() || !node.unread.entries().empty();
    has_fence = has_fence || !node.fences.entries().empty();
  }
  for (const DiagnosedBug& found : diagnosis.bugs) out += diagnosed_bug_rows(found) + "\n";
  for (const BootAdvice& advice : diagnosis.kernels) {
    out += triage_row("boot", advice.command.empty() ? advice.release : advice.command);
    if (!advice.note.empty()) out += triage_row("", "  " + advice.note);
  }
  if (diagnosis.kernels.empty()) out += "No kernel version found: add the output of `uname -a`.\n";
  if (!has_report) out += "No kernel report found.\n";
  if (!has_fence) out += "No fence found.\n";
  if (diagnosis.bugs.empty())
    out += "No known bug matches. Many known bugs log nothing: `" + invoked_program_name() +
           " repro` lists all.\n";
  return to_valid_utf8(out);
}

nlohmann::json diagnosis_json(const Diagnosis& diagnosis) {
  nlohmann::json out = cluster_events_json(diagnosis.nodes);
  for (const char* key : {"nodes", "bugs", "boot"}) out[key] = nlohmann::json::array();
  for (const NodeSummary& node : diagnosis.nodes) out["nodes"].push_back(node_summary_json(node));
  for (const DiagnosedBug& found : diagnosis.bugs)
    out["bugs"].push_back({{"id", found.bug->id},
                           {"title", found.bug->title},
                           {"doubt", found.doubt},
                           {"nodes", found.nodes},
                           {"evidence", log_entry_json(found.evidence)},
                           {"fixes", found.fixes}});
  for (const BootAdvice& advice : diagnosis.kernels)
    out["boot"].push_back({{"release", advice.release}, {"command", advice.command}, {"note", advice.note}});
  return out;
}

}  // namespace o2lab
