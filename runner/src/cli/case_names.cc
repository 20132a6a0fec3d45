// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/case_names.h"

#include <fmt/ranges.h>
#include <fnmatch.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/error.h"
#include "base/installed.h"
#include "base/nearest_name.h"
#include "caseapi/case_spec.h"
#include "script/script_case.h"

namespace o2lab {

namespace {

std::vector<std::string> cases_like(const std::string& pattern) {
  std::vector<std::string> out;
  for (const RegisteredCase& one : all_cases())
    if (::fnmatch(pattern.c_str(), one.full_name().c_str(), FNM_NOESCAPE | FNM_CASEFOLD) == 0)
      out.push_back(one.full_name());
  return out;
}

/// A case or a suite that `typed` is a slip or a part of; empty if there is none.
std::string meant_by(const std::string& typed) {
  std::map<std::string, std::string> meanings;  // by what one may type
  for (const RegisteredCase& one : all_cases()) {
    meanings[one.spec.suite] = meanings[one.spec.suite + ".*"] = one.spec.suite;
    meanings[one.full_name()] = one.full_name();
    meanings.try_emplace(one.spec.name, one.full_name());
  }
  // A name that was cut short is nearer to a shorter case than to the one that is meant.
  if (const auto like = cases_like("*" + typed + "*"); like.size() == 1) return like.front();
  std::vector<std::string> words;
  for (const auto& [word, meaning] : meanings) words.push_back(word);
  const std::string nearest = nearest_name(typed, words);
  return nearest.empty() ? "" : meanings.at(nearest);
}

[[noreturn]] void refuse_file(const std::string& file) {
  std::set<std::string> suites;
  const std::string name = fs::path(file).filename();
  for (const RegisteredCase& one : all_cases())
    if (fs::path(one.spec.file).filename() == name && !name.ends_with(".sh")) suites.insert(one.spec.suite);
  if (!suites.empty())
    fail(ErrorKind::input, "no case matches {}: that is a file; its cases are in {}", file,
         fmt::join(suites, ", "));
  if (name.ends_with(".cc"))
    fail(ErrorKind::input, "no case matches {}: that is a file; put it into cases/ and name its case", file);
  if (name.ends_with(".sh"))
    fail(ErrorKind::input, "no case matches {}: only run, series and bisect take a script", file);
  fail(ErrorKind::input,
       "no case matches {}: that is a file, and a script is a case only if its name ends in .sh", file);
}

}  // namespace

void expand_suites(std::vector<std::string>& patterns) {
  for (std::string& pattern : patterns) {
    const auto is_in_suite = [&](const RegisteredCase& one) { return one.spec.suite == pattern; };
    if (std::ranges::any_of(all_cases(), is_in_suite) || std::ranges::any_of(invalid_scripts(), is_in_suite))
      pattern += ".*";
  }
}

void refuse_case_name(const std::string& pattern) {
  std::error_code none;
  if (fs::is_regular_file(pattern, none)) refuse_file(pattern);
  if (const std::string meant = meant_by(pattern); !meant.empty())
    fail(ErrorKind::input, "no case matches {}: did you mean {}?", pattern, meant);
  if (const auto like = cases_like("*" + pattern + "*"); !like.empty() && !pattern.empty())
    fail(ErrorKind::input,
         "no case matches {}: did you mean {} or one of {} others? `{} list` shows them all", pattern,
         like.front(), like.size() - 1, typed_program());
  fail(ErrorKind::input, "no case matches {}: `{} list` shows them all", pattern, typed_program());
}

}  // namespace o2lab
