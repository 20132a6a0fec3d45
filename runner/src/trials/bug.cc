// SPDX-License-Identifier: GPL-2.0-or-later
#include "trials/bug.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <set>
#include <sstream>

#include "base/error.h"
#include "base/installed.h"
#include "base/pattern.h"
#include "base/toml_reader.h"
#include "base/user_text.h"
#include "caseapi/case_spec.h"
#include "console/kernel_report.h"

namespace o2lab {

namespace {

std::vector<TomlSection> sections() {
  return {{"", {"title", "source", "case", "kernels", "linux"}},
          {"symptom", {"console", "verdict"}},
          {"bad", {"series_end", "without", "patches", "linux"}},
          {"good", {"series_end", "without", "patches", "linux"}},
          {"expect", {"rate", "one_run"}}};
}

std::string text_at(const TomlReader& in, const char* path) {
  std::string text = in.string(path).value_or("");
  if (in.has(path) && text.empty()) in.refuse(path, "is empty");
  return text;
}

std::string pattern_at(const TomlReader& in, const char* path) {
  std::string pattern = text_at(in, path);
  const std::string wrong = pattern_error(pattern);
  if (!wrong.empty()) in.refuse(path, "{}", wrong);
  return pattern;
}

BugKernel kernel_at(const TomlReader& in, const std::string& table, const fs::path& dir) {
  const std::string end = table + ".series_end", patches = table + ".patches";
  BugKernel out{text_at(in, end.c_str()), {}, text_at(in, (table + ".linux").c_str()), {}};
  const std::string without = table + ".without";
  in.strings(without.c_str(), out.without);
  for (const std::string& number : out.without)
    if (number.empty() || number.find_first_not_of("0123456789") != std::string::npos)
      in.refuse(without.c_str(), "{}: name a fix by its number, e.g. \"0001\"", number);
  std::vector<std::string> names;
  in.strings(patches.c_str(), names);
  for (const std::string& name : names) {
    const fs::path file = dir / name;
    if (!fs::is_regular_file(file)) in.refuse(patches.c_str(), "{}: no such file", file.native());
    // The build takes the patches as one space-separated list.
    if (file.native().find(' ') != std::string::npos)
      in.refuse(patches.c_str(), "{}: has a space in its path", file.native());
    out.patches.push_back(fs::absolute(file));
  }
  return out;
}

/// A patch of kernel-config/fixes that only the good kernel names is one that the bad kernel must not get.
void leave_out_named_fixes(Bug& bug) {
  if (bug.bad.series_end == "none" || !bug.bad.without.empty()) return;
  for (const fs::path& patch : bug.good.patches) {
    const std::string name = patch.filename().native();
    if (patch.parent_path().native().ends_with("kernel-config/fixes") &&
        std::count(bug.bad.patches.begin(), bug.bad.patches.end(), patch) == 0)
      bug.bad.without.push_back(name.substr(0, name.find('-')));
  }
}

std::optional<std::string> first_match(const std::string& text, const std::string& pattern) {
  if (pattern.empty()) return {};
  const Pattern wanted(pattern);
  std::istringstream lines(text);
  // Skip long lines: no reported symptom is that long, and std::regex would overflow the stack.
  constexpr size_t longest = 2000;
  for (std::string line; std::getline(lines, line);) {
    if (!line.empty() && line.back() == '\r') line.pop_back();
    if (line.size() <= longest && wanted.first(line)) return line;
  }
  return {};
}

}  // namespace

std::string pattern_error(const std::string& pattern) {
  try {
    const Pattern tried(pattern);
    return "";
  } catch (const Error& error) {
    return error.what();
  }
}

std::string BugKernel::what() const {
  std::string out = series_end.empty()      ? "the series"
                    : series_end == "none"  ? "the source"
                    : series_end == "fixes" ? "the fixes"
                                            : "the series up to " + series_end;
  if (!linux_version.empty()) out = "Linux " + linux_version + " with " + out;
  if (!without.empty()) out += fmt::format(" without fix {}", fmt::join(without, " and "));
  for (const fs::path& patch : patches) out += ", " + patch.filename().native();
  return out;
}

int Bug::runs_needed() const {
  constexpr double kMissed = 0.01;
  constexpr int kMost = 10000;
  constexpr int kLeast = 3;  // a rate of 100 % only means that no run has passed yet
  if (rate > 1 - kMissed) return kLeast;
  const double runs = std::ceil(std::log(kMissed) / std::log1p(-rate));
  return static_cast<int>(std::clamp<double>(runs, kLeast, kMost));
}

Bug parse_bug(std::string_view text, const fs::path& file) {
  const TomlReader in(text, file, sections(), "`o2lab new-bug`");
  in.refuse_unknown();
  for (const char* path : {"title", "source", "case", "kernels", "bad", "expect.rate", "expect.one_run"})
    in.require(path);
  const fs::path dir = fs::absolute(file).parent_path();
  Bug bug;
  bug.id = dir.filename().native();
  bug.file = file;
  bug.title = text_at(in, "title");
  in.strings("source", bug.source);
  bug.case_name = text_at(in, "case");
  in.strings("kernels", bug.kernels);
  if (bug.kernels.empty()) in.refuse("kernels", "is empty; name a flavour, e.g. \"lab\"");
  bug.linux_version = text_at(in, "linux");
  bug.symptom = {pattern_at(in, "symptom.console"), pattern_at(in, "symptom.verdict")};
  if (bug.symptom.console.empty() && bug.symptom.verdict.empty())
    in.refuse("symptom", "has neither console nor verdict: set one, to recognise the bug");
  bug.bad = kernel_at(in, "bad", dir);
  bug.good = kernel_at(in, "good", dir);
  bug.has_good = in.has("good");
  leave_out_named_fixes(bug);
  if (bug.has_good && bug.bad == bug.good) in.refuse("good", "is the same kernel as [bad]");
  in.number("expect.rate", bug.rate, 0.0001, 1);
  in.duration("expect.one_run", bug.one_run, 1s, 3600s);
  if (find_case(bug.case_name) == nullptr)
    in.refuse("case", "{}: there is no such case: `make runner` after adding one, `{} list` shows them",
              bug.case_name, typed_program());
  // The template of `o2lab new-bug` has this word.
  if (bug.symptom.verdict == "TODO") in.refuse("symptom.verdict", "still TODO: how does the bug show?");
  return bug;
}

std::vector<std::string> bug_ids(const fs::path& repository) {
  std::vector<std::string> out;
  std::error_code none;
  for (const fs::path& cases : case_folders(repository))
    for (const fs::directory_entry& entry : fs::directory_iterator(cases / "bugs", none))
      if (fs::exists(entry.path() / "bug.toml")) out.push_back(entry.path().filename());
  std::sort(out.begin(), out.end());
  return out;
}

Bug load_bug(const fs::path& repository, const std::string& id) {
  for (const fs::path& cases : case_folders(repository))
    if (const fs::path file = cases / "bugs" / id / "bug.toml"; fs::exists(file))
      return parse_bug(read_text(file), file);
  fail(ErrorKind::input, "{}: no such folder in cases/bugs: `{} repro` lists them", id, typed_program());
}

std::vector<Bug> bugs_with_a_fix(const fs::path& repository) {
  std::vector<Bug> out;
  for (const std::string& id : bug_ids(repository)) {
    try {
      Bug bug = load_bug(repository, id);
      if (!bug.bad.without.empty()) out.push_back(std::move(bug));
    } catch (const Error&) {
      continue;  // `o2lab repro` says what is wrong with it
    }
  }
  return out;
}

std::optional<std::string> symptom_in(const Symptom& symptom, const CaseResult& result,
                                      const fs::path& run_dir) {
  if (result.verdict != Verdict::fail) return {};
  for (const Finding& message : result.messages)
    if (auto line = first_match(message.text + "\n" + message.legacy_text, symptom.verdict)) return line;
  for (const CaseKernelReport& report : result.kernel_reports)
    if (auto line = first_match(report.text, symptom.console)) return line;
  for (const Artefact& file : result.artefacts)
    if (file.path.ends_with(".console"))
      if (auto line = first_match(read_file_or_empty(run_dir / file.path), symptom.console)) return line;
  return {};
}

std::vector<Finding> findings_beside(const Symptom& symptom, const CaseResult& result) {
  std::vector<Finding> out;
  std::set<int> reported;  // nodes with a kernel report that shows the symptom
  for (const Finding& finding : result.messages) {
    bool covered = finding.kind == FindingKind::note ||
                   first_match(finding.text + "\n" + finding.legacy_text, symptom.verdict);
    if (finding.kind == FindingKind::kernel_report) {
      const int node = finding.nodes.empty() ? 0 : finding.nodes.front();
      for (const CaseKernelReport& report : result.kernel_reports)
        if (report.title == finding.seen && report.node == node)
          covered = covered || first_match(report.text, symptom.console) ||
                    (report.kind == name_of(ReportKind::panic) && reported.count(node) > 0);
      if (covered) reported.insert(node);
    }
    if (!covered) out.push_back(finding);
  }
  return out;
}

}  // namespace o2lab
