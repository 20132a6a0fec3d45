// SPDX-License-Identifier: GPL-2.0-or-later
#include "suite/junit_report.h"

#include <fmt/format.h>

#include <cmath>
#include <pugixml.hpp>

#include "base/text/strings.h"
#include "base/text/user_text.h"
#include "base/text/valid_text.h"

namespace o2lab {

namespace {

/// Returns the message attribute and the text content of a <failure>, <error> or <skipped> element.
std::string text_of(pugi::xml_node element) {
  const std::string message = element.attribute("message").value();
  std::string text = trimmed(element.text().get(), " \t\r\n");
  // Many programs that write JUnit XML repeat the message attribute at the start of the element's text.
  if (!message.empty() && !text.starts_with(message)) text = message + (text.empty() ? "" : "\n") + text;
  return text.substr(0, kMaxTestTextBytes);
}

TestResult parse_testcase_element(pugi::xml_node node) {
  TestResult out;
  const std::string group = node.attribute("classname").value();
  out.name = to_truncated_line(node.attribute("name").value());
  if (out.name.empty()) out.name = "unnamed";
  if (!group.empty() && !out.name.starts_with(group)) out.name = to_truncated_line(group) + "." + out.name;
  // A test duration above this many seconds is ignored, because it cannot be real and could overflow
  // Duration.
  constexpr double kMaxSeconds = 1e8;
  if (const double seconds = node.attribute("time").as_double(); seconds > 0 && seconds < kMaxSeconds)
    out.took = std::chrono::duration_cast<Duration>(std::chrono::duration<double>(seconds));
  for (const char* kind : {"failure", "error", "skipped"}) {
    const pugi::xml_node element = node.child(kind);
    if (!element) continue;
    out.outcome =
        element.name() == std::string_view("skipped") ? TestResult::Outcome::skip : TestResult::Outcome::fail;
    out.text = text_of(element);
    break;
  }
  return out;
}

}  // namespace

TestReport read_junit(std::string_view xml, const std::string& name) {
  TestReport out;
  pugi::xml_document document;
  const pugi::xml_parse_result parsed = document.load_buffer(xml.data(), xml.size());
  if (!parsed) {
    if (normalize_user_text(xml).find("<testsuite") != std::string_view::npos)
      out.problems.push_back(
          fmt::format("{}: not complete: {} at byte {}", name, parsed.description(), parsed.offset));
    return out;
  }
  const std::string_view root = document.document_element().name();
  if (root != "testsuites" && root != "testsuite") return out;
  for (const pugi::xpath_node& node : document.select_nodes("//testcase"))
    out.tests.push_back(parse_testcase_element(node.node()));
  if (out.tests.empty()) out.problems.push_back(name + ": a JUnit file without a test");
  make_names_unique(out.tests);
  return out;
}

}  // namespace o2lab
