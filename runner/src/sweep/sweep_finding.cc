// SPDX-License-Identifier: GPL-2.0-or-later
#include "sweep/sweep_finding.h"

#include <algorithm>

#include "base/text/pattern.h"
#include "base/text/strings.h"
#include "base/text/user_text.h"
#include "bash/script_files.h"
#include "campaign/bug_folder.h"
#include "caseapi/case_stacks.h"
#include "caseapi/task_parks.h"
#include "cluster/requirements_text.h"
#include "fuzz/known_bugs.h"
#include "judge/failure/finding_id.h"
#include "judge/failure/headline.h"
#include "kernel/sleep_module.h"

namespace o2lab {

namespace {

bool is_script_scenario(const CaseSpec& scenario) {
  return fs::path(scenario.file).extension() != ".cc";
}

struct DisturbanceWords {
  const char *in_guards, *in_report;
};

DisturbanceWords words_for(const SweepPoint& point) {
  constexpr DisturbanceWords kWords[] = {
      {", even if a node dies meanwhile", "Killing a node at an exact moment"},
      {", even if a connection is reset meanwhile", "Resetting a connection at an exact message"},
      {", even if a message is late", "Delaying one message"},
      {", even if a task is delayed", "Delaying one task at an exact place"}};
  return point.has_fault() ? kWords[static_cast<int>(point.disturbance)]
                           : DisturbanceWords{"", "A scenario without any further fault"};
}

std::string script_header_for(CaseSpec spec, const SweepPoint& point, const std::string& topology) {
  std::string out = fmt::format("#!/bin/bash\n# SPDX-License-Identifier: GPL-2.0-or-later\n# Guards: {}{}\n",
                                spec.guards, words_for(point).in_guards);
  // Without this module, the script also runs on binary kernels.
  if (point.disturbance != Disturbance::park) spec.requirements.modules.erase(kSleepModule);
  const auto add = [&](const std::string& key, const std::string& value, const char* usual = "") {
    if (value != usual) out += fmt::format("# {}: {}\n", key, value);
  };
  add("Nodes", std::to_string(spec.nodes));
  add("Volumes", std::to_string(spec.volumes), "1");
  if (effective_stack(spec) == "o2cb-user")
    add("Mode", "user");
  else
    add("Stack", effective_stack(spec), "o2cb");
  add("Fs", spec.file_system, "ocfs2");
  add("Ready", name_of(spec.ready), "mounted");
  add("Format", spec.format);
  add("Storage", spec.storage);
  add("Kernel", spec.flavour);
  std::string kernels;
  for (const auto& [node, kernel] : spec.kernels) kernels += fmt::format(" node{}={}", node, kernel);
  add("Kernels", trimmed(kernels));
  for (const auto& [key, value] : requirements_as_text(spec.requirements)) add(key, value);
  add("Topology", effective_topology_name(spec, topology));
  add("Clock", spec.real_time ? "" : "auto");
  return out;
}

std::string regex_for_cause(const std::string& cause) {
  std::vector<std::string> parts;
  for (const std::string& part : split_at(cause, '#')) parts.push_back(regex_for_literal(part));
  return fmt::format("{}", fmt::join(parts, ".*"));
}

}  // namespace

Finding main_finding_of(const CaseResult& result) {
  const std::vector<Finding> failures = failures_of(result);
  const auto report = std::ranges::find(failures, FindingKind::kernel_report, &Finding::kind);
  return report != failures.end() ? *report : failures.empty() ? Finding{result.reason()} : failures.front();
}

std::string cause_of(const Finding& finding) {
  constexpr size_t kMaxBytes = 300;
  // The script of a finding has another name and other line numbers than its scenario. The code of fsck says
  // more than the text before it.
  static const Pattern place(R"(^[^:]+\.sh:\d+: |^audit fsck_clean: [^[]*(?=\[))"),
      varying(R"(\bnode ?\d+\b|\b[0-9A-Z][0-9a-fA-F]{20,}\b)");
  const bool has_title = finding.kind == FindingKind::kernel_report && !finding.seen.empty();
  const std::string line =
      first_line(has_title ? finding.seen : text_without_step_suffix(finding)).substr(0, kMaxBytes);
  return varying.replace_all(mask_numbers(place.replace_all(line, "")), "#");
}

std::string name_for_cause(const std::string& cause, const std::vector<SweepFinding>& earlier) {
  constexpr size_t kMaxStemBytes = 44;
  static const Pattern separators("^[^a-z]+|[^a-z0-9]+");
  std::string stem;
  for (const std::string& word : split_words(separators.replace_all(lower_case(cause), " "))) {
    if (stem.size() + word.size() >= kMaxStemBytes) break;
    stem += (stem.empty() ? "" : "-") + word;
  }
  if (stem.empty()) stem = "failure";
  std::string name = stem;
  for (int suffix = 2; std::ranges::count(earlier, name, &SweepFinding::name) > 0; ++suffix)
    name = fmt::format("{}-{}", stem, suffix);
  return name;
}

std::string last_parked_task(const fs::path& case_dir, const SweepPoint& point) {
  std::string out;
  if (point.disturbance == Disturbance::park)
    for (const std::string& line :
         split_lines(read_file_or_empty(case_dir / fmt::format("node{}.console", point.trigger.sender))))
      out = parked_task_in(line).value_or(out);
  return out;
}

std::string script_of_point(const SweepPoint& point, const CaseSpec& scenario, const std::string& topology,
                            const std::vector<SweepPoint>& earlier) {
  const auto fault_of = [](const SweepPoint& one) {
    return one.has_fault() ? "fault " + one.fault().text() + "\n" : "";
  };
  if (!is_script_scenario(scenario)) {
    const std::string steps = fmt::format("scenario {}.{}\n", scenario.suite, scenario.name);
    std::string out = script_header_for(scenario, point, topology);
    for (const SweepPoint& one : earlier) out += fault_of(one) + steps;
    return out + fault_of(point) + steps;
  }
  const bool keeps_topology = topology.empty() || topology == kAutoTopology;
  std::string header, body;
  for (const std::string& line : split_lines(read_user_text_file(scenario.file))) {
    const std::string text = trimmed(line);
    if (!body.empty() || (!text.empty() && !text.starts_with('#')))
      body += line + "\n";
    else if (keeps_topology || !lower_case(text).starts_with("# topology:"))
      header += line + "\n";
  }
  if (point.disturbance == Disturbance::park) header += fmt::format("# Modules: {}\n", kSleepModule);
  return header + (keeps_topology ? "" : "# Topology: " + topology + "\n") + fault_of(point) + body;
}

void write_sweep_finding(const fs::path& dir, const SweepFinding& finding, const SweepState& state,
                         const CaseSpec& scenario, const KernelBuild& kernel) {
  const std::string script =
      script_of_point(finding.point, scenario, state.settings.topology,
                      finding.is_confirmed ? std::vector<SweepPoint>() : finding.earlier_points);
  const std::string title = assertion_as_line(finding.text).value_or(first_line(finding.text));
  std::string points;
  for (const SweepPoint& point : state.points)
    if (point.cause == finding.name) points += point.full_name() + "\n";
  std::string report = fmt::format(
      "Subject: [BUG] {}: {}\n\n{} in o2lab has caused this on Linux {} ({}):\n\n{}\n", scenario.file_system,
      title, words_for(finding.is_of_batch ? finding.earlier_points.at(0) : finding.point).in_report,
      kernel.release, describe(kernel), indented_lines(finding.text));
  if (!finding.parked_task.empty())
    report += "The delayed task:\n\n" + indented_lines(finding.parked_task) + "\n";
  report += "Status: " + (finding.repetition.empty() ? "not repeated yet" : finding.repetition) + ".";
  report += "\n\nThe reproducer is:\n\n" + indented_lines(script);
  if (!points.empty()) report += "\nThese points fail in the same way:\n\n" + indented_lines(points);
  if (!finding.chart.empty())
    report += fmt::format("\nThe messages {}:\n\n{}",
                          finding.point.fault().kills() ? "around the death" : "before the failure",
                          indented_lines(finding.chart));
  write_bug_folder(dir,
                   {"sweep", title, regex_for_cause(finding.cause), finding.is_confirmed, script, report,
                    scenario.suite + "." + scenario.name, finding.accel_and_clock.command_suffix()},
                   kernel);
  if (!is_script_scenario(scenario)) return;
  for (const ScriptFile& file : files_used_by_script(scenario.file, script)) {
    if (!file.skip_reason.empty()) continue;
    std::error_code error;
    fs::create_directories((dir / file.name).parent_path(), error);
    fs::copy_file(fs::path(scenario.file).parent_path() / file.name, dir / file.name,
                  fs::copy_options::skip_existing, error);
    if (error) fail(ErrorKind::infra, "copy {} to {}: {}", file.name, dir.native(), error.message());
  }
}

}  // namespace o2lab
