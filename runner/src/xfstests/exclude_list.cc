// SPDX-License-Identifier: GPL-2.0-or-later
#include "xfstests/exclude_list.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/strings.h"
#include "base/text/user_text.h"
#include "base/text/valid_text.h"

namespace o2lab {

namespace {

struct ExcludeEntry {
  std::string text;
  bool is_group = false;
};

/// The first word always counts as an entry, so that a line that is not understood gets a warning.
std::vector<ExcludeEntry> exclude_entries_of(const std::string& line) {
  const std::vector<std::string> words =
      split_words(line.substr(0, std::min(line.find('#'), line.find("//"))));
  std::vector<ExcludeEntry> entries;
  for (size_t i = 0; i < words.size(); ++i) {
    // The summary of xfstests' `check`, or the bullet of a list.
    if (i == 0 && words.size() > 1 && (words[0] == "Failures:" || words[0] == "-" || words[0] == "*"))
      continue;
    const bool is_group = (words[i] == "-g" || words[i] == "-x") && i + 1 < words.size();
    if (is_group) ++i;
    for (const std::string& part : split_at(words[i], ',')) {
      const std::string text = trimmed(part, "\"';:");
      // A row of stars is a decoration, and would match all tests.
      if (text.find_first_not_of('*') == std::string::npos) continue;
      const bool starts_remark = !is_group && !contains(text, "/") && !parse_number<int>(text);
      if (!starts_remark || entries.empty()) entries.push_back({text, is_group});
      if (starts_remark) return entries;
    }
  }
  return entries;
}

bool is_for_another_file_system(const ExcludeEntry& entry, const fs::path& suite,
                                const std::vector<Xfstest>& tests) {
  const std::string directory = fs::path(entry.text).parent_path().filename();
  std::error_code ignored;
  return !directory.empty() && fs::is_directory(suite / "tests" / directory, ignored) &&
         std::ranges::none_of(tests,
                              [&](const Xfstest& test) { return test.name.starts_with(directory + "/"); });
}

}  // namespace

ExcludeList read_exclude_list(const fs::path& file, const fs::path& suite,
                              const std::vector<Xfstest>& tests) {
  constexpr int kMaxWarnings = 10;
  ExcludeList out;
  int number = 0, unmatched = 0;
  for (const std::string& line : read_typed_lines(file)) {
    ++number;
    for (const ExcludeEntry& entry : exclude_entries_of(line)) {
      bool has_match = false;
      for (const Xfstest& test : tests)
        if (entry.is_group ? test.is_in_group(entry.text) : test.has_name(entry.text)) {
          out.names.insert(test.name);
          has_match = true;
        }
      if (!has_match && !is_for_another_file_system(entry, suite, tests) && ++unmatched <= kMaxWarnings)
        out.warnings.push_back(fmt::format(
            "{}:{}: \"{}\" excludes no test: {}", file.native(), number, to_truncated_line(entry.text),
            entry.is_group ? "use a group of tests/generic/group.list"
                           : "use a name like generic/001, a pattern, or -g GROUP"));
    }
  }
  if (unmatched > kMaxWarnings)
    out.warnings.push_back(
        fmt::format("{}: {} more entries exclude no test", file.native(), unmatched - kMaxWarnings));
  return out;
}

}  // namespace o2lab
