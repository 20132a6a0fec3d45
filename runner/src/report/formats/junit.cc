// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/formats/junit.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <pugixml.hpp>
#include <sstream>

#include "judge/failure/headline.h"
#include "report/merge/legs.h"
#include "report/outcome.h"
#include "report/text/known_bug_text.h"
#include "report/text/summary_line.h"
#include "report/text/text.h"
#include "report/text/unchecked_text.h"
#include "suite/test_result.h"

namespace o2lab {
namespace {

void add_attribute(pugi::xml_node node, const char* name, const std::string& value) {
  node.append_attribute(name).set_value(to_valid_xml_text(value).c_str());
}

void add_text(pugi::xml_node node, const std::string& value) {
  node.append_child(pugi::node_pcdata).set_value(to_valid_xml_text(strip_terminal_escapes(value)).c_str());
}

void add_property(pugi::xml_node properties, const char* name, const std::string& value) {
  if (value.empty()) return;
  pugi::xml_node node = properties.append_child("property");
  add_attribute(node, "name", name);
  add_attribute(node, "value", value);
}

void add_result_count_attributes(pugi::xml_node node, const std::vector<CaseResult>& cases) {
  const VerdictCounts n = count_results(cases);
  Duration time{};
  for (const CaseResult& c : cases)
    if (!is_external_suite_test(c)) time += c.waited();
  add_attribute(node, "tests", std::to_string(cases.size()));
  add_attribute(node, "failures", std::to_string(n.failed - n.errors));
  add_attribute(node, "errors", std::to_string(n.errors));
  add_attribute(node, "skipped", std::to_string(n.skipped + n.expected_failures));
  add_attribute(node, "time", fmt::format("{:.3f}", to_seconds(time)));
}

std::string format_bound(const std::optional<Duration>& d) {
  return d ? human(*d) : "-";
}

/// Returns the text of a case's JUnit <failure> element. The text includes the details of the failure,
/// because a CI system may show nothing but junit.xml.
std::string failure_text(const CaseResult& c) {
  std::string out;
  for (const Finding& m : c.messages)
    out += m.place().empty() ? m.text + "\n" : fmt::format("{}\n{}\n", m.place(), m.text);
  for (const Interval& i : c.intervals)
    if (!i.ok)
      out += fmt::format("interval {}: measured {}, bounds {} .. {}\n", i.name,
                         i.measured ? human(*i.measured) : "nothing", format_bound(i.lower),
                         format_bound(i.upper));
  if (const CaseKernelReport* report = failing_report_of(c))
    out += fmt::format("\nkernel report, node{}:\n{}", report->node, report->text);
  return out;
}

std::string output_text(const CaseResult& c, const fs::path& attachment_dir) {
  std::string out;
  if (c.failed_as_expected()) out += failure_text(c);
  for (const Finding& warning : c.warnings) out += fmt::format("warning: {}\n", warning.text);
  for (const std::string& line : known_bug_lines(c)) out += line + "\n";
  for (const std::string& reason : c.retry_reasons) out += fmt::format("attempt discarded: {}\n", reason);
  for (const Artefact& a : c.artefacts) out += fmt::format("{}: {}\n", a.label, a.path);
  if (c.failed())
    for (const Artefact& a : c.artefacts)
      out += fmt::format("[[ATTACHMENT|{}]]\n", (attachment_dir / a.path).native());
  if (!c.console_tail.empty()) out += "\n" + c.console_tail;
  return out;
}

/// Adds a <testcase> element for one result. `repetition` numbers the results of a repeated case from 1. The
/// number becomes part of the testcase name, because GitLab and other CI systems show only one result per
/// name.
void add_case(pugi::xml_node suite, const std::string& classname, const CaseResult& c, int repetition,
              const fs::path& attachment_dir) {
  pugi::xml_node node = suite.append_child("testcase");
  add_attribute(node, "classname", classname);
  add_attribute(node, "name", repetition == 1 ? c.name : fmt::format("{} ({})", c.name, repetition));
  add_attribute(node, "time", fmt::format("{:.3f}", to_seconds(c.waited())));
  const auto with_location =
      std::find_if(c.messages.begin(), c.messages.end(), [](const Finding& m) { return !m.file.empty(); });
  if (with_location != c.messages.end()) {
    add_attribute(node, "file", with_location->file);
    if (with_location->line > 0) add_attribute(node, "line", std::to_string(with_location->line));
  }

  pugi::xml_node properties = node.append_child("properties");
  add_property(properties, "family", c.family);
  add_property(properties, "guards", c.guards);
  add_property(properties, "nodes", std::to_string(c.nodes));
  add_property(properties, "kernel_flavour", c.flavour);
  for (const auto& [number, kernel] : c.kernels)
    add_property(properties, fmt::format("kernel_flavour_node{}", number).c_str(), kernel);
  if (!c.kernel_description.empty()) add_property(properties, "kernel_description", c.kernel_description);
  if (c.cluster && c.cluster->nodes > 0) add_property(properties, "cluster", c.cluster->setup());
  if (c.attempts > 1) add_property(properties, "attempts", std::to_string(c.attempts));
  for (const auto& [key, value] : c.facts) add_property(properties, key.c_str(), fmt::format("{}", value));

  if (c.verdict == Verdict::skip) {
    add_attribute(node.append_child("skipped"), "message", to_truncated_line(c.reason(), 1000));
  } else if (c.failed_as_expected()) {
    add_attribute(node.append_child("skipped"), "message",
                  to_truncated_line("expected to fail: " + c.expected, 1000));
  } else if (c.failed()) {
    pugi::xml_node failure = node.append_child(c.verdict == Verdict::error ? "error" : "failure");
    add_attribute(failure, "message", to_truncated_line(c.reason(), 1000));
    add_attribute(failure, "type", c.label());
    add_text(failure, failure_text(c));
  }
  if (const std::string output = output_text(c, attachment_dir); !output.empty())
    add_text(node.append_child("system-out"), output);
}

void add_suite(pugi::xml_node root, const Suite& group, const RunResult& run,
               const fs::path& attachment_dir) {
  pugi::xml_node suite = root.append_child("testsuite");
  add_attribute(suite, "name", group.name);
  add_result_count_attributes(suite, group.cases);
  // The start of a case is in lab time, which may be ahead of the date.
  add_attribute(suite, "timestamp", run.wall(run.started).substr(0, 19));
  const auto host = run.host.find("name");
  add_attribute(suite, "hostname", host == run.host.end() ? "localhost" : host->second);
  pugi::xml_node properties = suite.append_child("properties");
  add_property(properties, "run", run.id);
  add_property(properties, "command", run.command);
  add_property(properties, "seed", std::to_string(run.seed));
  add_property(properties, "kernel", fmt::format("{} {}", run.kernel.flavour, run.kernel.version));
  if (!run.kernel.description.empty()) add_property(properties, "kernel_description", run.kernel.description);
  add_property(properties, "series", fmt::format("{}", fmt::join(run.kernel.series, " ")));
  add_property(properties, "topology", run.topology);
  add_property(properties, "accelerator", run.accel);
  if (run.shard.total > 1)
    add_property(properties, "shard", fmt::format("{} of {}", run.shard.index + 1, run.shard.total));
  add_property(properties, "unchecked", unchecked_text(group.cases));
  std::map<std::string, int> repetitions;
  for (const CaseResult& c : group.cases)
    add_case(suite, group.name, c, ++repetitions[c.name], attachment_dir);
}

}  // namespace

fs::path junit_attachment_dir(const fs::path& run_dir) {
  std::error_code error;
  const char* project = std::getenv("CI_PROJECT_DIR");
  return project != nullptr && project[0] != '\0' ? fs::proximate(run_dir, project, error)
                                                  : fs::weakly_canonical(run_dir, error);
}

std::string junit_xml(const RunResult& run, const fs::path& attachment_dir) {
  pugi::xml_document document;
  pugi::xml_node declaration = document.append_child(pugi::node_declaration);
  add_attribute(declaration, "version", "1.0");
  add_attribute(declaration, "encoding", "UTF-8");
  pugi::xml_node root = document.append_child("testsuites");
  add_attribute(root, "name", "o2lab " + run.id);
  const std::optional<Suite> problems = run_level_failures_as_suite(run);
  std::vector<CaseResult> all = run.cases;
  if (problems) all.insert(all.end(), problems->cases.begin(), problems->cases.end());
  add_result_count_attributes(root, all);

  for (const MergedRunLeg& leg : split_into_legs(run))
    for (const Suite& group : group_cases_by_suite(leg)) add_suite(root, group, leg.run, attachment_dir);
  if (problems) add_suite(root, *problems, run, attachment_dir);
  std::ostringstream out;
  document.save(out, "  ");
  return out.str();
}

}  // namespace o2lab
