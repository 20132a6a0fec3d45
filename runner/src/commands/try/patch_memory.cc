// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/patch_memory.h"

#include <algorithm>
#include <cctype>

#include "base/sha256.h"
#include "base/valid_text.h"

namespace o2lab {

namespace {

/// By file, then by function.
using KnownCallers = std::map<std::string, std::map<std::string, std::set<std::string>>>;

template <class Value>
Value kept_or_empty(const fs::path& file) {
  try {
    return nlohmann::json::parse(read_file_or_empty(file)).get<Value>();
  } catch (const std::exception&) {
    return {};
  }
}

template <class Value>
void keep_in(const fs::path& file, const Value& value) {
  fs::create_directories(file.parent_path());
  write_file(file, json_text(nlohmann::json(value)) + "\n");
}

fs::path kept_result_file(const fs::path& dir, const std::string& key) {
  return dir / "without" / (sha256_of(key).substr(0, 24) + ".json");
}

bool all_passed(const TrialResults& results) {
  return !results.empty() && results.front().verdict == Verdict::pass &&
         results.front().retried_findings.empty();
}

}  // namespace

std::optional<TrialResults> PatchMemory::without_patch(const std::string& key) const {
  // Earlier releases kept two results, and failures too.
  const auto kept = kept_or_empty<std::vector<TrialResults>>(kept_result_file(dir_, key));
  if (kept.empty() || !all_passed(kept.back())) return std::nullopt;
  return kept.back();
}

void PatchMemory::keep_without_patch(const std::string& key, const TrialResults& results) const {
  if (!results.front().has_verdict()) return;
  keep_in(kept_result_file(dir_, key),
          all_passed(results) ? std::vector<TrialResults>(1, results) : std::vector<TrialResults>());
}

void PatchMemory::keep_callers(const std::vector<LineRun>& runs) const {
  auto known = kept_or_empty<KnownCallers>(dir_ / "callers.json");
  for (const LineRun& run : runs)
    known[run.where.file][run.where.function].insert(run.callers.begin(), run.callers.end());
  keep_in(dir_ / "callers.json", known);
}

std::vector<std::string> PatchMemory::right_cases_first(std::vector<Candidate> cases,
                                                        const std::vector<ChangedLine>& lines) const {
  auto known = kept_or_empty<KnownCallers>(dir_ / "callers.json");
  std::set<std::pair<std::string, std::string>> functions;
  for (const ChangedLine& line : lines) functions.emplace(line.file, line.function);
  std::map<std::string, int> nearness;
  for (const Candidate& one : cases) {
    std::string text = one.name + " " + one.about;
    for (char& c : text) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    int& near = nearness[one.name];
    for (const auto& [file, function] : functions) {
      if (text.find(fs::path(file).stem().native()) != std::string::npos) near = std::max(near, 1);
      for (const auto& [name, callers] : known[file])
        if (callers.contains(one.name)) near = std::max(near, name == function ? 3 : 2);
    }
  }
  std::ranges::stable_sort(cases, {},
                           [&](const Candidate& one) { return std::pair(-nearness[one.name], one.takes); });
  std::vector<std::string> out;
  out.reserve(cases.size());
  for (const Candidate& one : cases) out.push_back(one.name);
  return out;
}

}  // namespace o2lab
