// SPDX-License-Identifier: GPL-2.0-or-later
#include "bugs/bug.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>

#include "base/error.h"
#include "base/files/installed.h"
#include "base/once_cache.h"
#include "base/text/pattern.h"
#include "base/text/toml_reader.h"
#include "base/text/user_text.h"
#include "bugs/bug_tables.h"
#include "caseapi/case_spec.h"
#include "kernel/kernel_ref.h"
#include "storage/storage.h"
#include "suite/test_result.h"

namespace o2lab {

namespace {

std::vector<TomlSection> bug_toml_sections() {
  return {{"", {"title", "source", "case", "other_cases", "kernels", "linux", "also", "fuzz", "logged"}},
          {"symptom", {"console", "verdict", "fsck"}},
          {"bad", {"series_end", "without", "patches", "linux"}},
          {"good", {"series_end", "without", "patches", "linux"}},
          {"expect", {"rate", "one_run"}},
          {"affects", {"unfixed", "fixed_by", "since", "before", "config", "package"}},
          {"status", {"seen_on", "not_seen_on", "fix"}}};
}

std::string read_nonempty_string(const TomlReader& reader, const char* path) {
  std::string text = reader.read_string(path).value_or("");
  if (reader.has(path) && text.empty()) reader.fail_at_key(path, "is empty");
  return text;
}

std::string read_pattern(const TomlReader& reader, const char* path) {
  std::string pattern = read_nonempty_string(reader, path);
  const std::string error = pattern_error(pattern);
  if (!error.empty()) reader.fail_at_key(path, "{}", error);
  return pattern;
}

BugKernel read_bug_kernel(const TomlReader& reader, const std::string& table, const fs::path& dir) {
  const std::string end = table + ".series_end", patches = table + ".patches";
  BugKernel out{read_nonempty_string(reader, end.c_str()),
                {},
                read_nonempty_string(reader, (table + ".linux").c_str()),
                {}};
  const std::string without = table + ".without";
  reader.read_string_list(without.c_str(), out.omitted_fix_numbers);
  for (const std::string& number : out.omitted_fix_numbers)
    if (number.empty() || number.find_first_not_of("0123456789") != std::string::npos)
      reader.fail_at_key(without.c_str(),
                         "{}: name a fix by its number, e.g. \"0001\" for kernel-config/fixes/0001-*.patch",
                         number);
  std::vector<std::string> names;
  reader.read_string_list(patches.c_str(), names);
  for (const std::string& name : names) out.patches.push_back(dir / name);
  return out;
}

/// If [good] in bug.toml lists a patch from kernel-config/fixes and [bad] does not, adds that patch to the
/// fixes that the bad kernel omits. Otherwise the bad kernel would contain the fix by default.
void omit_good_kernel_fixes_from_bad_kernel(Bug& bug) {
  if (bug.bad_kernel.last_series_part == "none" || !bug.bad_kernel.omitted_fix_numbers.empty()) return;
  for (const fs::path& patch : bug.good_kernel.patches) {
    const std::string name = patch.filename().native();
    if (patch.parent_path().native().ends_with("kernel-config/fixes") &&
        std::count(bug.bad_kernel.patches.begin(), bug.bad_kernel.patches.end(), patch) == 0)
      bug.bad_kernel.omitted_fix_numbers.push_back(name.substr(0, name.find('-')));
  }
}

void check_bug_patches(const TomlReader& in, const char* key, const BugKernel& kernel) {
  for (const fs::path& file : kernel.patches) {
    if (!fs::is_regular_file(file)) in.fail_at_key(key, "{}: no such file", file.native());
    // The kernel build script takes the patch paths as one space-separated list.
    if (file.native().find(' ') != std::string::npos)
      in.fail_at_key(key,
                     "{}: the path of a patch must not contain a space: rename the file or its directory",
                     file.native());
  }
}

void check_case_patterns(const TomlReader& in, const char* key, const std::vector<std::string>& patterns) {
  // The tests of external suites and the trials of a sweep are known only when these run.
  const auto is_of_running_suite = [](const std::string& pattern) {
    const std::string suite = pattern.substr(0, pattern.find('.'));
    return suite == kXfstestsSuite || suite == kExternalSuiteName || suite == "Sweep";
  };
  const auto names_case = [](const std::string& pattern) {
    // The point of a scenario follows its slash.
    const std::string of_case =
        pattern.starts_with("Scenario.") ? pattern.substr(0, pattern.find('/')) : pattern;
    return std::ranges::any_of(
        all_cases(), [&](const RegisteredCase& one) { return wildcard_matches(of_case, one.full_name()); });
  };
  for (const std::string& pattern : patterns)
    if (!is_of_running_suite(pattern) && !names_case(pattern))
      in.fail_at_key(key, "{}: no case matches this pattern: `{} list` shows all cases", pattern,
                     invoked_program_name());
}

void check_bug_references(const TomlReader& in, const Bug& bug) {
  check_bug_patches(in, "bad.patches", bug.bad_kernel);
  check_bug_patches(in, "good.patches", bug.good_kernel);
  if (find_case(bug.case_name) == nullptr)
    in.fail_at_key(
        "case", "{}: there is no such case: run `make runner` after adding a case; `{} list` shows all cases",
        bug.case_name, invoked_program_name());
  check_case_patterns(in, "other_cases", bug.other_affected_case_patterns);
  for (const FurtherSymptom& one : bug.further_symptoms) check_case_patterns(in, "also", one.case_patterns);
  // `o2lab new-bug` writes "TODO" into a new bug.toml as a placeholder for the pattern.
  if (bug.symptom.finding_regex == "TODO")
    in.fail_at_key(
        "symptom.verdict",
        "still TODO: replace this placeholder with a regular expression that matches the failure message of the case");
}

}  // namespace

std::string BugKernel::description() const {
  std::string out = last_series_part == "none" ? "the unpatched "
                    : last_series_part.empty() ? "the patched "
                                               : "the ";
  out += linux_version.empty() ? "kernel" : linux_version + " kernel";
  if (!last_series_part.empty() && last_series_part != "none")
    out += last_series_part == "fixes" ? " with the fixes" : " patched up to part " + last_series_part;
  if (!omitted_fix_numbers.empty())
    out += fmt::format(" without fix {}", fmt::join(omitted_fix_numbers, " and "));
  for (const fs::path& patch : patches) out += " + " + patch.filename().native();
  return out;
}

bool Bug::affects_case(const std::string& full_name) const {
  // A bug of a case also affects the variants of that case on other storage.
  if (const StorageVariantName split = split_storage_suffix(full_name);
      !split.storage.empty() && affects_case(split.case_name))
    return true;
  return is_case_or_variant_of(full_name, case_name) ||
         std::ranges::any_of(other_affected_case_patterns, [&](const std::string& pattern) {
           return wildcard_matches(pattern, full_name);
         });
}

int Bug::runs_needed_to_reproduce() const {
  constexpr double kMissProbability = 0.01;
  constexpr int kMaxRuns = 10000;
  constexpr int kMinRuns = 3;  // a rate of 100 % only means that no run has passed yet
  if (reproduction_rate > 1 - kMissProbability) return kMinRuns;
  const double runs = std::ceil(std::log(kMissProbability) / std::log1p(-reproduction_rate));
  return static_cast<int>(std::clamp<double>(runs, kMinRuns, kMaxRuns));
}

Bug parse_bug(std::string_view text, const fs::path& file, BugReferences references) {
  const TomlReader in(text, file, bug_toml_sections(), "`o2lab new-bug`");
  in.reject_unknown_keys();
  for (const char* path : {"title", "source", "case", "kernels", "bad", "expect.rate", "expect.one_run"})
    in.require(path);
  const fs::path dir = fs::absolute(file).parent_path();
  Bug bug;
  bug.id = dir.filename().native();
  bug.toml_file = file;
  bug.title = read_nonempty_string(in, "title");
  in.read_string_list("source", bug.report_references);
  bug.case_name = read_nonempty_string(in, "case");
  in.read_string_list("other_cases", bug.other_affected_case_patterns);
  in.read_string_list("kernels", bug.reproducing_flavours);
  for (std::string& name : bug.reproducing_flavours) name = KernelRef(name).name();
  if (bug.reproducing_flavours.empty()) in.fail_at_key("kernels", "is empty; name a flavour, e.g. \"lab\"");
  bug.linux_version = read_nonempty_string(in, "linux");
  bug.symptom = {read_pattern(in, "symptom.console"), read_pattern(in, "symptom.verdict")};
  in.read_string_list("symptom.fsck", bug.symptom.fsck_codes);
  if (bug.symptom.console_regex.empty() && bug.symptom.finding_regex.empty())
    in.fail_at_key(
        "symptom",
        "has neither console nor verdict: set at least one of these regular expressions, so that the bug can be recognised in a failed run");
  bug.bad_kernel = read_bug_kernel(in, "bad", dir);
  bug.good_kernel = read_bug_kernel(in, "good", dir);
  bug.has_good_kernel = in.has("good");
  if (std::ranges::all_of(bug.reproducing_flavours, is_debian_name)) {
    constexpr const char* kRemedy = "has no effect on Debian's unpatched kernel: set kernels = [\"patched\"]";
    if (in.has("bad.series_end") && bug.bad_kernel.last_series_part != "none")
      in.fail_at_key("bad.series_end", "{}", kRemedy);
    if (in.has("bad.without")) in.fail_at_key("bad.without", "{}", kRemedy);
  }
  omit_good_kernel_fixes_from_bad_kernel(bug);
  if (bug.has_good_kernel && bug.bad_kernel == bug.good_kernel)
    in.fail_at_key(
        "good",
        "is the same kernel as [bad]: add the fix to the [good] table, or remove the table if no fix is known");
  in.read_number("expect.rate", bug.reproduction_rate, 0.0001, 1);
  in.read_duration("expect.one_run", bug.trial_duration, 1s, 3600s);
  in.read_string_list("status.seen_on", bug.seen_on);
  in.read_string_list("status.not_seen_on", bug.not_seen_on);
  bug.fix_note = read_nonempty_string(in, "status.fix");
  try {
    read_known_bug_tables(toml::parse(text), bug);
  } catch (const TextTooLongToMatch& error) {
    fail(ErrorKind::input, "{}: {}", file.native(), error.what());
  }
  if (references == BugReferences::checked) check_bug_references(in, bug);
  return bug;
}

std::vector<std::string> bug_ids(const fs::path& repository) {
  std::vector<std::string> out;
  std::error_code ignored;
  for (const fs::path& cases : case_folders(repository))
    for (const fs::directory_entry& entry : fs::directory_iterator(cases / "bugs", ignored))
      if (fs::exists(entry.path() / "bug.toml")) out.push_back(entry.path().filename());
  std::sort(out.begin(), out.end());
  return out;
}

Bug load_bug(const fs::path& repository, const std::string& id, BugReferences references) {
  for (const fs::path& cases : case_folders(repository))
    if (const fs::path file = cases / "bugs" / id / "bug.toml"; fs::exists(file))
      return parse_bug(read_user_text_file(file, size_limit::kConfiguration), file, references);
  fail(ErrorKind::input, "{}: no such directory in cases/bugs: `{} repro` lists the bugs", id,
       invoked_program_name());
}

std::vector<Bug> load_valid_bugs(const fs::path& repository) {
  // The cache also keeps each warning from being repeated.
  static OnceCache<fs::path, std::vector<Bug>> bugs;
  return bugs.get(repository, [](const fs::path& root) {
    std::vector<Bug> out;
    for (const std::string& id : bug_ids(root)) {
      try {
        out.push_back(load_bug(root, id, BugReferences::unchecked));
      } catch (const Error& error) {
        fmt::print(stderr, "o2lab: warning: this bug does not count as known: {}\n", error.what());
      }
    }
    return out;
  });
}

}  // namespace o2lab
