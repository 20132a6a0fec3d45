// SPDX-License-Identifier: GPL-2.0-or-later
#include "suite/prove_report.h"

#include <algorithm>
#include <charconv>
#include <sstream>

#include "base/text/strings.h"

namespace o2lab {

namespace {

using Outcome = TestResult::Outcome;

/// The first line of a test program, such as "t/lock.t .. ok", split into the name and the text after the
/// dots.
struct ProveTestHeaderLine {
  std::string name, rest;
};
ProveTestHeaderLine parse_program_header(std::string line) {
  // With `prove --timer`, the line starts with a time stamp: "[10:00:01] t/lock.t .. ok 120 ms".
  if (line.starts_with('[') && line.size() > 11 && line[9] == ']') line.erase(0, 11);
  const size_t dots = line.find(" ..");
  if (dots == 0 || dots == std::string::npos) return {};
  const size_t end = line.find_first_not_of('.', dots + 1);
  if (end == std::string::npos || line[end] != ' ') return {};
  return {line.substr(0, dots), trimmed(std::string_view(line).substr(end))};
}

bool is_pass_line(const std::string& line) {
  return line == "ok" || (line.starts_with("ok ") && contains(line, " ms"));
}

/// The last line counts the failures, and a known bug may match it, so it has priority over the others.
std::string failure_text(std::vector<std::string> lines) {
  std::erase_if(lines, [](const std::string& line) {
    return line.starts_with("ok") || line.starts_with("1..") || line.size() >= kMaxTestTextBytes;
  });
  if (lines.empty()) return "";
  const std::string last = lines.back();
  lines.pop_back();
  std::string out;
  for (const std::string& line : lines)
    if (out.size() + line.size() + last.size() < kMaxTestTextBytes) out += line + "\n";
  return out + last;
}

/// Derives the result of a test program from its output lines. The last line is the verdict.
TestResult result_of(const std::string& name, const std::vector<std::string>& lines) {
  constexpr std::string_view kSkipped = "skipped: ";
  TestResult out{name, Outcome::fail, "", "", {}};
  const std::string last = lines.empty() ? "" : lines.back();
  if (is_pass_line(last)) {
    out.outcome = Outcome::pass;
    long ms = 0;
    const size_t digit = std::min(last.find_first_of("0123456789"), last.size());
    std::from_chars(last.data() + digit, last.data() + last.size(), ms);
    out.took = std::chrono::milliseconds(ms);
  } else if (last.starts_with(kSkipped)) {
    out.outcome = Outcome::skip;
    out.text = last.substr(kSkipped.size());
  } else {
    out.text = failure_text(lines);
  }
  return out;
}

}  // namespace

TestReport parse_perl_prove_output(std::string_view output) {
  TestReport out;
  std::string name;
  std::vector<std::string> lines;
  bool is_prove = false;
  const auto end_program = [&] {
    if (!name.empty()) out.tests.push_back(result_of(name, lines));
    name.clear();
    lines.clear();
  };
  std::istringstream in{std::string(output)};
  for (std::string line; std::getline(in, line);) {
    if (line.ends_with('\r')) line.pop_back();
    // `prove --timer` ends with a line that has only a time stamp, which is skipped.
    if (line.size() == 10 && line.front() == '[' && line.back() == ']') continue;
    ProveTestHeaderLine header = parse_program_header(line);
    if (!header.name.empty()) {
      end_program();
      is_prove = is_prove || header.name.ends_with(".t");
      name = std::move(header.name);
      line = std::move(header.rest);
    }
    if (line.starts_with("Test Summary Report") || line.starts_with("All tests successful.") ||
        line.starts_with("Files=")) {
      end_program();
      is_prove = true;
    }
    if (!name.empty() && !trimmed(line).empty()) lines.push_back(trimmed(line));
  }
  end_program();
  if (!is_prove) return {};
  make_names_unique(out.tests);
  return out;
}

}  // namespace o2lab
