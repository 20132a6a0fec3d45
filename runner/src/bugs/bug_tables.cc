// SPDX-License-Identifier: GPL-2.0-or-later
#include "bugs/bug_tables.h"

#include "base/error.h"
#include "base/files/paths.h"
#include "base/text/pattern.h"
#include "base/text/strings.h"
#include "base/text/valid_text.h"
#include "bugs/toml_entries.h"
#include "stack/file_systems.h"
#include "triage/phrase_set.h"

namespace o2lab {

namespace {

std::string place_in(const Bug& bug, const toml::node& node) {
  return fmt::format("{}:{}", bug.toml_file.native(), node.source().begin.line);
}

std::vector<const toml::table*> repeated_tables(const toml::table& root, const char* name, const Bug& bug) {
  std::vector<const toml::table*> out;
  const toml::node* node = root.get(name);
  if (node == nullptr) return out;
  if (!node->is_array_of_tables())
    fail(ErrorKind::input, "{0}: {1} must be a list of tables: write [[{1}]]", place_in(bug, *node), name);
  for (const toml::node& one : *node->as_array()) out.push_back(one.as_table());
  return out;
}

std::string read_text_like(const toml::table& table, const char* key, const Pattern& form,
                           const char* example, const std::string& place) {
  std::string text = optional_string(table, key, place);
  if (!text.empty() && !form.match_whole(to_truncated_line(text)))
    fail(ErrorKind::input, "{}: {} = \"{}\": write a value such as \"{}\"", place, key,
         to_truncated_line(text), example);
  return text;
}

KernelCondition read_kernel_condition(const toml::table& table, const std::string& place) {
  static const Pattern version(R"([0-9]+\.[0-9]+)"), option("(?!CONFIG_)[A-Z0-9_]+");
  static const Pattern releases(R"(([0-9]+\.[0-9]+\.[0-9]+, )*[0-9]+\.[0-9]+(\.[0-9]+)?)");
  return {read_text_like(table, "since", version, "6.12", place),
          read_text_like(table, "before", releases, "6.12", place),
          read_text_like(table, "config", option, "PROVE_LOCKING", place)};
}

std::string fix_number_in_series(const Bug& bug) {
  const fs::path repository = fs::absolute(bug.toml_file).parent_path() / "../../..";
  fs::path series = repository.lexically_normal() / kFixSeriesFile;
  // The folder may be a copy outside cases/bugs.
  if (std::error_code ignored; !fs::exists(series, ignored)) series = repository_root() / kFixSeriesFile;
  const std::string option = " bug=" + bug.id + " ";
  for (const std::string& line : split_lines(read_file_or_empty(series)))
    if (contains(line.substr(0, line.find('#')) + " ", option)) return line.substr(0, line.find('-'));
  return "";
}

void read_affected_kernels(const toml::table& table, Bug& bug) {
  static const Pattern number("[0-9]+");
  const std::string place = place_in(bug, table);
  bug.condition = read_kernel_condition(table, place);
  bug.package = read_package_condition(table, place);
  bug.is_unfixed = optional_flag(table, "unfixed", place);
  if (table.contains("fixed_by")) bug.fix_number = read_text_like(table, "fixed_by", number, "0001", place);
  if (!bug.is_unfixed || bug.fix_number.empty()) return;
  if (table.contains("fixed_by") || !bug.bad_kernel.omitted_fix_numbers.empty())
    fail(ErrorKind::input, "{}: the bug has the fix {}: remove unfixed = true", place, bug.fix_number);
  // Only the series names the fix, so the record may be from a release that did not have it.
  bug.is_unfixed = false;
}

FurtherSymptom read_further_symptom(const toml::table& table, const std::string& place) {
  reject_other_keys(
      table, {"cases", "verdict", "console", "fsck", "log", "retry", "since", "before", "config"}, place);
  FurtherSymptom out{optional_strings(table, "cases", place),
                     {optional_pattern(table, "console", place), optional_pattern(table, "verdict", place),
                      optional_strings(table, "fsck", place)},
                     optional_strings(table, "log", place),
                     read_kernel_condition(table, place),
                     optional_flag(table, "retry", place)};
  for (const std::string& pattern : out.log_regexes)
    if (const std::string error = pattern_error(pattern); !error.empty())
      fail(ErrorKind::input, "{}: log {}", place, error);
  const auto is_negated = [](const std::string& pattern) { return pattern.starts_with('!'); };
  if (std::ranges::all_of(out.log_regexes, is_negated) && (out.retry || out.case_patterns.empty()))
    fail(ErrorKind::input,
         "{}: log is missing: with retry or without cases, only a log line tells the bug from others", place);
  if (out.symptom.console_regex.empty() && out.symptom.finding_regex.empty())
    fail(ErrorKind::input, "{}: [[also]] has no symptom: set verdict or console", place);
  return out;
}

std::vector<std::string> read_phrases(const toml::table& table, const char* key, const std::string& place) {
  std::vector<std::string> patterns = optional_strings(table, key, place);
  for (const std::string& pattern : patterns)
    if (const std::string error = phrase_pattern_error(pattern); !error.empty())
      fail(ErrorKind::input, "{}: {}: \"{}\" {}", place, key, to_truncated_line(pattern), error);
  return patterns;
}

std::optional<FailoverPhase> read_phase_without_end(const toml::table& table, const std::string& place) {
  if (!table.contains("no_end")) return std::nullopt;
  for (const FailoverPhase phase :
       {FailoverPhase::fence, FailoverPhase::lock_recovery, FailoverPhase::journal_replay})
    if (table["no_end"].value<std::string>() == title_of(phase)) return phase;
  fail(ErrorKind::input,
       R"({}: no_end names no logged phase: use "fence", "lock recovery" or "journal replay")", place);
}

LogSignature read_log_signature(const toml::table& table, const Bug& bug) {
  const std::string place = place_in(bug, table);
  reject_other_keys(
      table,
      {"report", "blocked", "lines", "unless", "no_end", "second_death", "ambiguous", "since", "before"},
      place);
  const KernelCondition own = read_kernel_condition(table, place);
  LogSignature out{read_phrases(table, "report", place),
                   read_phrases(table, "blocked", place),
                   read_phrases(table, "lines", place),
                   read_phrases(table, "unless", place),
                   optional_flag(table, "ambiguous", place),
                   own.since.empty() ? bug.condition.since : own.since,
                   own.before.empty() ? bug.condition.before : own.before,
                   read_phase_without_end(table, place),
                   optional_flag(table, "second_death", place)};
  // The release in a log, such as 6.1.0-47-amd64, need not show the stable version, so backports are ignored.
  if (!out.before.empty()) out.before = split_words(out.before).back();
  if (!out.has_patterns() && !out.no_end)
    fail(ErrorKind::input, "{}: [[logged]] has no pattern: set report, blocked, lines or no_end", place);
  if (out.needs_second_death && !out.no_end)
    fail(ErrorKind::input, "{}: second_death needs a phase: set no_end, or remove second_death", place);
  if (out.lines.empty() && !out.unless.empty())
    fail(ErrorKind::input, "{}: unless cancels only matches of lines: set lines, or remove unless", place);
  return out;
}

}  // namespace

void read_known_bug_tables(const toml::table& root, Bug& bug) {
  bug.fix_number = fix_number_in_series(bug);
  // The further numbers in `without` are the fixes that depend on the first.
  if (bug.fix_number.empty() && !bug.bad_kernel.omitted_fix_numbers.empty())
    bug.fix_number = bug.bad_kernel.omitted_fix_numbers.front();
  if (const toml::table* affects = root["affects"].as_table()) read_affected_kernels(*affects, bug);
  for (const toml::table* table : repeated_tables(root, "also", bug))
    bug.further_symptoms.push_back(read_further_symptom(*table, place_in(bug, *table)));
  for (const toml::table* table : repeated_tables(root, "fuzz", bug)) {
    reject_other_keys(*table, {"fs", "symptom", "detail", "volume", "operations", "same_file"},
                      place_in(bug, *table));
    bug.fuzz_predicates.push_back(read_fuzz_predicate(*table, place_in(bug, *table)));
  }
  for (const toml::table* table : repeated_tables(root, "logged", bug))
    bug.log_signatures.push_back(read_log_signature(*table, bug));
  for (const char* name : {"affects", "also", "fuzz"})
    if (root.contains(name) && !bug.is_unfixed && bug.fix_number.empty() && !root["affects"]["unfixed"])
      fail(ErrorKind::input, "{}: {} has no effect: set unfixed = true or fixed_by in [affects]",
           place_in(bug, *root.get(name)), name);
}

FuzzPredicate read_fuzz_predicate(const toml::table& table, const std::string& place) {
  FuzzPredicate out{required_string(table, "fs", place),          optional_pattern(table, "symptom", place),
                    optional_pattern(table, "detail", place),     optional_strings(table, "volume", place),
                    optional_strings(table, "operations", place), place};
  out.same_file = optional_flag(table, "same_file", place);
  if (out.same_file && out.operations.empty())
    fail(ErrorKind::input, "{}: same_file needs a trigger: set operations, or remove same_file", place);
  if (const std::string error = file_system_name_error(out.file_system); !error.empty())
    fail(ErrorKind::input, "{}: {}", place, error);
  if (out.symptom.empty() && (out.operations.empty() || !out.detail.empty()))
    fail(ErrorKind::input, "{}: symptom = \"...\" is missing", place);
  if (out.detail.empty() && out.volume.empty() && out.operations.empty())
    fail(ErrorKind::input, "{}: a symptom alone would hide other bugs: add detail, volume or operations",
         place);
  return out;
}

PackageCondition read_package_condition(const toml::table& table, const std::string& place) {
  if (!table.contains("package")) return {};
  static const Pattern condition(R"( *([a-z0-9][-+.a-z0-9]*) *< *([0-9][-+.~0-9A-Za-z]*) *)");
  const std::string text = to_truncated_line(required_string(table, "package", place));
  const std::optional<Pattern::Match> match = condition.match_whole(text);
  if (!match) fail(ErrorKind::input, "{}: package = \"{}\": write \"NAME < VERSION\"", place, text);
  return {match->groups[1], match->groups[2]};
}

}  // namespace o2lab
