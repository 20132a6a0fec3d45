// SPDX-License-Identifier: GPL-2.0-or-later
#include "suite/suite_report.h"

#include <algorithm>
#include <functional>

#include "base/text/strings.h"
#include "base/text/user_text.h"
#include "suite/junit_report.h"
#include "suite/prove_report.h"
#include "suite/tap_report.h"
#include "suite/xfstests_report.h"

namespace o2lab {

namespace {

/// Returns the text that the suite has appended to a file, or all of it if the suite has rewritten the file;
/// empty if the file has not changed.
std::string text_added_by_suite(const SuiteOutputs& outputs, const fs::path& file) {
  const std::string text = read_file_or_empty(file);
  const std::string before =
      read_file_or_empty(outputs.original_files_dir / file.lexically_relative(outputs.written_files_dir));
  return text.starts_with(before) ? text.substr(before.size()) : text;
}

std::vector<fs::path> written_files(const SuiteOutputs& outputs,
                                    const std::function<bool(const fs::path&)>& wanted) {
  std::vector<fs::path> out;
  std::error_code ignored;
  for (fs::recursive_directory_iterator at(outputs.written_files_dir, ignored), end; at != end;
       at.increment(ignored))
    if (at->is_regular_file(ignored) && wanted(at->path())) out.push_back(at->path());
  std::sort(out.begin(), out.end());
  return out;
}

TestReport find_xfstests_results(const SuiteOutputs& outputs, const std::string& output) {
  std::vector<XfstestsFolder> folders;
  for (const fs::path& file :
       written_files(outputs, [](const fs::path& one) { return one.filename() == "check.log"; }))
    if (std::string log = text_added_by_suite(outputs, file); !log.empty())
      folders.push_back(
          {file.parent_path(), std::move(log), read_file_or_empty(file.parent_path() / "check.time")});
  // xfstests' `check` starts its output with this line.
  const bool begun = output.starts_with("FSTYP  ") || contains(output, "\nFSTYP  ");
  return folders.empty() && !begun ? TestReport{} : read_xfstests(folders, output);
}

TestReport find_junit_results(const SuiteOutputs& outputs) {
  TestReport out;
  for (const fs::path& file :
       written_files(outputs, [](const fs::path& one) { return one.extension() == ".xml"; })) {
    const std::string text = text_added_by_suite(outputs, file);
    if (text.empty()) continue;
    TestReport one =
        read_junit(read_file_or_empty(file), file.lexically_relative(outputs.written_files_dir).native());
    std::move(one.tests.begin(), one.tests.end(), std::back_inserter(out.tests));
    std::move(one.problems.begin(), one.problems.end(), std::back_inserter(out.problems));
  }
  make_names_unique(out.tests);
  return out;
}

}  // namespace

TestReport read_suite_results(const SuiteOutputs& outputs) {
  const std::string output = normalize_user_text(read_file_or_empty(outputs.command_output_file));
  if (TestReport found = find_xfstests_results(outputs, output); found.has_tests_or_problems()) return found;
  if (TestReport found = find_junit_results(outputs); found.has_tests_or_problems()) return found;
  // The output is parsed as that of Perl's `prove` first, because `prove` may also print the raw TAP output
  // of its test programs.
  if (TestReport found = parse_perl_prove_output(output); found.has_tests_or_problems()) return found;
  return read_tap(output);
}

}  // namespace o2lab
