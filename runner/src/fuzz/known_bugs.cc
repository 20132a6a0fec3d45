// SPDX-License-Identifier: GPL-2.0-or-later
#include "fuzz/known_bugs.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "base/error.h"
#include "base/files/paths.h"
#include "base/once_cache.h"
#include "base/text/pattern.h"
#include "base/text/strings.h"
#include "bugs/bug_tables.h"
#include "bugs/symptom.h"
#include "bugs/toml_entries.h"
#include "fuzz/file_sketch.h"
#include "fuzz/hazards.h"

namespace o2lab {

namespace {

bool is_among(const std::string& alternatives, const std::string& word) {
  return contains("|" + alternatives + "|", "|" + word + "|");
}

bool has_all(const std::vector<std::string>& required, const std::set<std::string>& words) {
  return std::ranges::all_of(required, [&](const std::string& alternatives) {
    return std::ranges::any_of(words, [&](const std::string& word) { return is_among(alternatives, word); });
  });
}

/// An element of KnownFuzzBug::operations.
struct OperationPattern {
  explicit OperationPattern(const std::string& text)
      : names(text.substr(0, text.find(' '))),
        settings(text.substr(std::min(text.size(), names.size() + 1))) {}

  bool has_name_of(const FuzzOperation& one) const {
    return names == "*" || is_among(names, info_of(one.kind).name);
  }

  /// Returns the program without the operations that match.
  FuzzProgram removed_from(const FuzzProgram& program) const {
    FuzzProgram out = program;
    if (std::erase_if(out.operations, [&](const FuzzOperation& one) { return has_name_of(one); }) == 0 ||
        settings.empty())
      return out;
    out.operations.clear();
    // Every program is tested for dozens of triggers.
    static OnceCache<std::string, std::shared_ptr<const Pattern>> compiled;
    const auto pattern =
        compiled.get(settings, [](const std::string& text) { return std::make_shared<const Pattern>(text); });
    std::map<int, std::pair<FuzzFileSketch, FuzzHazards>> directories;
    std::span<const FuzzOperation> later = program.operations;
    for (const FuzzOperation& one : program.operations) {
      later = later.subspan(1);
      auto& [files, hazards] =
          directories.try_emplace(one.directory, program.volume, program.volume).first->second;
      if (has_name_of(one)) {
        const std::string line =
            fmt::format("{} {}", text_of(one), fmt::join(files.circumstances_of(one), " "));
        if (pattern->find_first(line) ||
            pattern->find_first(fmt::format("{}", fmt::join(hazards.conditions_of(one, later), " "))))
          continue;
      }
      for (auto& [number, state] : directories) {
        if (number != one.directory && !one.is_for_whole_volume()) continue;
        state.first.apply(one);
        state.second.apply(one);
      }
      out.operations.push_back(one);
    }
    return out;
  }

  std::string names, settings;
};

KnownFuzzBug checked_predicate(const std::string& bug, const FuzzPredicate& predicate) {
  const std::string& place = predicate.place;
  KnownFuzzBug out{bug,
                   predicate.file_system,
                   predicate.symptom,
                   predicate.detail,
                   predicate.volume,
                   predicate.operations};
  out.same_file = predicate.same_file;
  for (const std::string& text : out.operations) {
    const OperationPattern pattern(text);
    for (const std::string& name : split_at(pattern.names, '|'))
      if (pattern.names != "*" && find_fuzz_operation(name) == nullptr)
        fail(ErrorKind::input, "{}: \"{}\" is not an operation: see lab/docs/dev/fuzzer.md", place, name);
    if (const std::string error = pattern_error(pattern.settings); !error.empty())
      fail(ErrorKind::input, "{}: {}", place, error);
  }
  return out;
}

/// Returns "punch" for "punch-fails-EINVAL", and an empty string if the symptom is not that of one call.
std::string failed_call_of(const std::string& symptom) {
  const size_t end = std::min(symptom.find("-fails-"), symptom.find("-succeeds"));
  return end == std::string::npos ? "" : symptom.substr(0, end);
}

/// Returns whether the finding is in a file of an operation that `reduced` lacks, or in one that a link, a
/// rename or a copy connects to such a file.
bool is_in_file_of_trigger(const FuzzFinding& finding, const FuzzProgram& program,
                           const FuzzProgram& reduced) {
  const int directory = finding.directory();
  std::set<int> files;
  for (const FuzzOperation& one : program.operations)
    if (one.directory == directory &&
        std::ranges::count(program.operations, one) > std::ranges::count(reduced.operations, one))
      files.insert(one.file);
  for (size_t count = 0; count != files.size();) {
    count = files.size();
    for (const FuzzOperation& one : program.operations)
      if (one.directory == directory && one.has(op_trait::kHasSource) &&
          (files.contains(one.file) || files.contains(one.source)))
        files.insert({one.file, one.source});
  }
  const std::optional<int> file = finding.file();
  return file && files.contains(*file);
}

/// A plain write, read or sync only prepares or reveals a bug, and many other operations can do that too.
bool is_special(const FuzzOperation& operation) {
  return operation.kind >= Op::truncate && operation.kind < Op::remove_all;
}

/// Returns the operations that can stand in for `kind`, because they reach the same code.
std::string equivalents_of(Op kind) {
  switch (kind) {
    case Op::write:
      return "write|uring-write|splice-write|direct-write|aio-write|held-write|fallocate|copy-range";
    case Op::direct_write:
    case Op::direct_append:
      return "direct-write|direct-append|aio-write|held-write";
    case Op::aio_write:
      return "aio-write|held-write";
    case Op::clone:
    case Op::clone_range:
    case Op::copy_range:
      return "clone|clone-range|copy-range";
    case Op::defragment:
      return "defragment|move-extents";
    case Op::power_cut:
      return "power-cut|kill";
    case Op::truncate:
      return "truncate|open-truncate";
    default:
      return info_of(kind).name;
  }
}

}  // namespace

bool KnownFuzzBug::may_occur_in(const FuzzProgram& program) const {
  const auto is_in_program = [&](const std::string& pattern) {
    return OperationPattern(pattern).removed_from(program).operations.size() < program.operations.size();
  };
  return program.volume.file_system == file_system && has_all(volume, program.volume.properties()) &&
         std::ranges::all_of(operations, is_in_program);
}

bool KnownFuzzBug::has_symptom(const std::string& text) const {
  return !symptom.empty() && Pattern(symptom).match_whole(text);
}

bool KnownFuzzBug::matches(const FuzzProgram& program, const FuzzFinding& finding) const {
  if (!origin.empty() && origin != finding.origin) return false;
  // A symptom alone would hide every other bug with that symptom. So a bug that needs only plain operations
  // is recognised only in programs that have no others.
  if (detail.empty() && origin.empty() && volume.empty() && operations.empty() &&
      std::ranges::any_of(program.operations, is_special))
    return false;
  // std::regex needs memory for each character of a match.
  constexpr size_t kMaxDetailBytes = 2000;
  return has_symptom(finding.symptom) && may_occur_in(program) &&
         Pattern(detail).find_first(finding.detail.substr(0, kMaxDetailBytes)) &&
         (!same_file || is_in_file_of_trigger(finding, program, without_trigger(program)));
}

bool KnownFuzzBug::is_costly() const {
  return !operations.empty() && (symptom.starts_with("kernel-") || symptom.starts_with("node-failure") ||
                                 contains(symptom, "-hangs"));
}

FuzzProgram KnownFuzzBug::without_trigger(const FuzzProgram& program) const {
  return OperationPattern(operations.at(0)).removed_from(program);
}

bool KnownFuzzBug::is_failure_of_trigger(const FuzzFinding& finding) const {
  return is_among(OperationPattern(operations.at(0)).names, failed_call_of(finding.symptom));
}

std::vector<KnownFuzzBug> load_known_fuzz_bugs(const fs::path& file) {
  std::vector<KnownFuzzBug> out;
  for (const toml::node& entry : read_toml_entries(file, "known")) {
    const toml::table& table = *entry.as_table();
    const std::string place = fmt::format("{}:{}", file.native(), entry.source().begin.line);
    reject_other_keys(table, {"bug", "fs", "symptom", "detail", "volume", "operations", "same_file"}, place);
    out.push_back(checked_predicate(required_string(table, "bug", place), read_fuzz_predicate(table, place)));
  }
  return out;
}

std::vector<KnownFuzzBug> known_fuzz_bugs_of(const std::vector<Bug>& bugs) {
  const fs::path file = repository_root() / "cases/fuzz-known.toml";
  std::vector<KnownFuzzBug> out = fs::exists(file) ? load_known_fuzz_bugs(file) : std::vector<KnownFuzzBug>();
  for (const Bug& bug : bugs)
    for (const FuzzPredicate& predicate : bug.fuzz_predicates)
      out.push_back(checked_predicate(bug.id, predicate));
  return out;
}

std::set<std::string> remove_known_triggers(FuzzProgram& program, const std::vector<KnownFuzzBug>& known,
                                            bool costly_too) {
  std::set<std::string> out;
  // The removal of one operation can make a later one a trigger.
  for (size_t length = 0; length != program.operations.size();) {
    length = program.operations.size();
    for (const KnownFuzzBug& one : known) {
      if (!(one.symptom.empty() || (costly_too && one.is_costly())) || !one.may_occur_in(program)) continue;
      program = one.without_trigger(program);
      out.insert(one.bug);
    }
  }
  return out;
}

std::set<std::string> remove_triggers_and_space_past_eof(FuzzProgram& program,
                                                         std::vector<KnownFuzzBug> known) {
  std::set<std::string> out = remove_known_triggers(program, known, false);
  if (out.empty()) return out;
  known.push_back({.bug = "",
                   .file_system = program.volume.file_system,
                   .symptom = "",
                   .operations = {"preallocate crosses-eof"}});
  out.merge(remove_known_triggers(program, known, false));
  out.erase("");
  return out;
}

KnownFuzzBug describe_fuzz_bug(const std::string& name, const FuzzProgram& program,
                               const std::vector<std::string>& symptoms) {
  std::vector<std::string> patterns;
  // The fsck codes stay exact, because no trigger test tells two bugs apart that fsck finds.
  for (const std::string& symptom : symptoms)
    patterns.push_back(symptom.starts_with("fsck-") ? symptom : symptom_family(symptom));
  const std::set<std::string> properties = program.volume.properties();
  KnownFuzzBug out{.bug = name,
                   .file_system = program.volume.file_system,
                   .symptom = fmt::format("{}", fmt::join(patterns, "|")),
                   .volume = {properties.begin(), properties.end()}};
  // Such a program is too costly to shrink fully, so its other operations and its format say little.
  if (program.contains(Op::kill)) {
    out.volume.clear();
    out.operations = {info_of(Op::kill).name};
    return out;
  }
  // Op lists the rarer operations last, and the rarest is the best guess for the trigger.
  std::set<std::pair<Op, std::string>, std::greater<>> kinds;
  FuzzFileSketch files(program.volume);
  for (const FuzzOperation& one : program.operations) {
    const std::vector<std::string> circumstances = files.circumstances_of(one);
    files.apply(one);
    if (!circumstances.empty())
      kinds.emplace(one.kind, fmt::format(" {}", fmt::join(circumstances, ".*")));
    else if (is_special(one))
      kinds.emplace(one.kind, "");
  }
  // If the other operations make one call fail, they probably make more calls fail.
  if (kinds.size() > 1 && contains(symptoms.at(0), "-fails-"))
    std::erase_if(kinds,
                  [&](const auto& one) { return failed_call_of(symptoms[0]) == info_of(one.first).name; });
  for (const auto& [kind, circumstances] : kinds) {
    // A dedupe is a clone that compares first.
    const std::string pattern =
        (contains(circumstances, kPartialCluster) ? "clone-range|copy-range|dedupe" : equivalents_of(kind)) +
        circumstances;
    if (std::ranges::count(out.operations, pattern) == 0) out.operations.push_back(pattern);
  }
  return out;
}

std::string regex_for_literal(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (contains(R"(\^$.|?*+()[]{})", std::string_view(&c, 1))) out += '\\';
    out += c;
  }
  return out;
}

}  // namespace o2lab
