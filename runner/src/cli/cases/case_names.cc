// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/cases/case_names.h"

#include <fmt/ranges.h>
#include <fnmatch.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/error.h"
#include "base/files/installed.h"
#include "base/text/nearest_name.h"
#include "caseapi/case_spec.h"
#include "reproducer/reproducer_file.h"
#include "script/script_case.h"

namespace o2lab {

namespace {

std::vector<std::string> cases_matching(const std::string& pattern) {
  std::vector<std::string> out;
  for (const RegisteredCase& one : all_cases())
    if (::fnmatch(pattern.c_str(), one.full_name().c_str(), FNM_NOESCAPE | FNM_CASEFOLD) == 0)
      out.push_back(one.full_name());
  return out;
}

/// Returns the name of the case or suite that the user probably meant: `typed` is a substring or a
/// misspelling of that name. Returns an empty string if no name is similar.
std::string suggest_case_or_suite_name(const std::string& typed) {
  std::map<std::string, std::string> names_by_spelling;  // maps each accepted spelling to its case or suite
  for (const RegisteredCase& one : all_cases()) {
    names_by_spelling[one.spec.suite] = names_by_spelling[one.spec.suite + ".*"] = one.spec.suite;
    names_by_spelling[one.full_name()] = one.full_name();
    names_by_spelling.try_emplace(one.spec.name, one.full_name());
  }
  // A substring match is tried before edit distance. Edit distance would match a truncated case name to some
  // other, shorter name instead of the intended one.
  if (const auto matches = cases_matching("*" + typed + "*"); matches.size() == 1) return matches.front();
  std::vector<std::string> spellings;
  for (const auto& [spelling, name] : names_by_spelling) spellings.push_back(spelling);
  const std::string nearest = nearest_name(typed, spellings);
  return nearest.empty() ? "" : names_by_spelling.at(nearest);
}

[[noreturn]] void reject_file_as_case_name(const std::string& file) {
  std::set<std::string> suites;
  const std::string name = fs::path(file).filename();
  for (const RegisteredCase& one : all_cases())
    if (fs::path(one.spec.file).filename() == name && !is_case_file(name)) suites.insert(one.spec.suite);
  if (!suites.empty())
    fail(
        ErrorKind::input,
        "no case matches {}: that is a source file, not a case name; pass one of the suites that it defines: {}",
        file, fmt::join(suites, ", "));
  if (name.ends_with(".cc"))
    fail(ErrorKind::input,
         "no case matches {}: that is a file; put it into cases/ and pass the name of a case in it", file);
  if (is_case_file(name))
    fail(
        ErrorKind::input,
        "no case matches {}: only the commands `run`, `series`, `bisect` and `try` accept the path of a script or a reproducer",
        file);
  fail(ErrorKind::input,
       "no case matches {}: that is a file, and a file is a case only if its name ends in .sh, .c or .syz",
       file);
}

}  // namespace

void expand_suite_names(std::vector<std::string>& patterns) {
  for (std::string& pattern : patterns) {
    const auto is_in_suite = [&](const RegisteredCase& one) { return one.spec.suite == pattern; };
    if (std::ranges::any_of(all_cases(), is_in_suite) || std::ranges::any_of(invalid_scripts(), is_in_suite))
      pattern += ".*";
  }
}

void reject_unmatched_pattern(const std::string& pattern) {
  std::error_code ignored;
  if (fs::is_regular_file(pattern, ignored)) reject_file_as_case_name(pattern);
  if (const std::string suggestion = suggest_case_or_suite_name(pattern); !suggestion.empty())
    fail(ErrorKind::input, "no case matches {}: did you mean {}?", pattern, suggestion);
  if (const auto matches = cases_matching("*" + pattern + "*"); !matches.empty() && !pattern.empty())
    fail(ErrorKind::input,
         "no case matches {}: did you mean {} or one of {} others? `{} list` shows all case names", pattern,
         matches.front(), matches.size() - 1, invoked_program_name());
  fail(ErrorKind::input, "no case matches {}: `{} list` shows all case names", pattern,
       invoked_program_name());
}

}  // namespace o2lab
