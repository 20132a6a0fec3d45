// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/patch_cache.h"

#include <algorithm>
#include <cctype>

#include "base/files/sha256.h"
#include "base/text/parse_json.h"
#include "base/text/strings.h"
#include "base/text/valid_text.h"

namespace o2lab {

namespace {

/// The cases that executed each function, indexed by file and then by function.
using KnownCallers = std::map<std::string, std::map<std::string, std::set<std::string>>>;

template <class Value>
Value read_cached_json(const fs::path& file) {
  try {
    return parse_json(read_file_or_empty(file)).get<Value>();
  } catch (const std::exception&) {
    return {};
  }
}

template <class Value>
void write_cached_json(const fs::path& file, const Value& value) {
  fs::create_directories(file.parent_path());
  write_file(file, json_text(nlohmann::json(value)) + "\n");
}

fs::path cached_result_file(const fs::path& dir, const std::string& key) {
  return dir / "without" / (sha256_of(key).substr(0, 24) + ".json");
}

bool all_passed(const TrialResults& results) {
  return !results.empty() && results.front().verdict == Verdict::pass &&
         results.front().retried_findings.empty();
}

}  // namespace

std::optional<TrialResults> PatchCache::cached_base_result(const std::string& key) const {
  // The file holds a list, because earlier o2lab releases cached two results per case. Those releases also
  // cached failures, which are ignored here.
  const auto cached = read_cached_json<std::vector<TrialResults>>(cached_result_file(dir_, key));
  if (cached.empty() || !all_passed(cached.back())) return std::nullopt;
  return cached.back();
}

void PatchCache::cache_base_result(const std::string& key, const TrialResults& results) const {
  if (!results.front().has_verdict()) return;
  write_cached_json(cached_result_file(dir_, key), all_passed(results) ? std::vector<TrialResults>(1, results)
                                                                       : std::vector<TrialResults>());
}

void PatchCache::record_callers(const std::vector<LineCoverage>& runs) const {
  auto known = read_cached_json<KnownCallers>(dir_ / "callers.json");
  for (const LineCoverage& run : runs)
    known[run.changed_line.file][run.changed_line.function].insert(run.cases_entering_function.begin(),
                                                                   run.cases_entering_function.end());
  write_cached_json(dir_ / "callers.json", known);
}

std::vector<std::string> PatchCache::sort_by_relevance(std::vector<Candidate> cases,
                                                       const std::vector<ChangedLine>& lines) const {
  auto known = read_cached_json<KnownCallers>(dir_ / "callers.json");
  std::set<std::pair<std::string, std::string>> functions;
  for (const ChangedLine& line : lines) functions.emplace(line.file, line.function);
  std::map<std::string, int> relevance;
  for (const Candidate& one : cases) {
    const std::string text = lower_case(one.name + " " + one.description);
    int& score = relevance[one.name];
    for (const auto& [file, function] : functions) {
      if (contains(text, fs::path(file).stem().native())) score = std::max(score, 1);
      for (const auto& [name, callers] : known[file])
        if (callers.contains(one.name)) score = std::max(score, name == function ? 3 : 2);
    }
  }
  std::ranges::stable_sort(
      cases, {}, [&](const Candidate& one) { return std::pair(-relevance[one.name], one.duration); });
  std::vector<std::string> out;
  out.reserve(cases.size());
  for (const Candidate& one : cases) out.push_back(one.name);
  return out;
}

}  // namespace o2lab
