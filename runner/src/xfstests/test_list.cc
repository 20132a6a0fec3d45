// SPDX-License-Identifier: GPL-2.0-or-later
#include "xfstests/test_list.h"

#include <algorithm>
#include <set>

#include "base/error.h"
#include "base/files/sha256.h"
#include "base/text/pattern.h"
#include "base/text/strings.h"
#include "xfstests/exclude_list.h"

namespace o2lab {

namespace {

std::vector<std::string> words_before_comment(const std::string& line) {
  return split_words(line.substr(0, line.find('#')));
}

/// Reads group.list, which the build of xfstests generates. Each line has a test and its groups.
void append_tests_of_directory(const fs::path& suite, const std::string& name, std::vector<Xfstest>& tests) {
  for (const std::string& line : split_lines(read_file_or_empty(suite / "tests" / name / "group.list")))
    if (const std::vector<std::string> words = words_before_comment(line); !words.empty())
      tests.push_back({name + "/" + words.front(), {words.begin() + 1, words.end()}});
}

}  // namespace

bool Xfstest::is_in_group(const std::string& group) const {
  const size_t name_start = group.rfind('/') + 1;
  const std::string group_name = group.substr(name_start);
  return name.starts_with(group.substr(0, name_start)) &&
         (group_name == "all" || std::ranges::count(groups, group_name) > 0);
}

bool Xfstest::has_name(const std::string& pattern) const {
  return wildcard_matches(pattern, name) || wildcard_matches(pattern, "tests/" + name) ||
         wildcard_matches(pattern, "./tests/" + name);
}

std::vector<Xfstest> select_xfstests(const fs::path& dir, const std::vector<std::string>& file_systems,
                                     const XfstestsFilter& filter) {
  std::error_code ignored;
  if (!fs::exists(dir / "common/rc", ignored))
    fail(ErrorKind::input, "--xfstests {}: common/rc is missing: name the top directory of xfstests",
         dir.native());
  for (const char* product : {"tests/generic/group.list", "ltp/fsstress", "src/feature"})
    if (!fs::exists(dir / product, ignored))
      fail(ErrorKind::input, "--xfstests {}: {} is missing: run make in that directory", dir.native(),
           product);
  std::vector<Xfstest> tests;
  append_tests_of_directory(dir, "generic", tests);
  for (const std::string& name : std::set(file_systems.begin(), file_systems.end()))
    append_tests_of_directory(dir, name, tests);

  for (const std::string& name : filter.names)
    if (std::ranges::none_of(tests, [&](const Xfstest& test) { return test.has_name(name); }))
      fail(ErrorKind::input,
           "{}: xfstests has no such test for this file system: use a name like generic/001", name);
  for (const auto& [option, groups] : {std::pair("-g", &filter.groups), {"-x", &filter.excluded_groups}})
    for (const std::string& group : *groups)
      if (std::ranges::none_of(tests, [&](const Xfstest& test) { return test.is_in_group(group); }))
        fail(ErrorKind::input, "{} {}: no test for this file system is in that group: see {}", option, group,
             (dir / "tests/generic/group.list").native());
  std::set<std::string> excluded;
  for (const std::string& file : filter.exclude_files) {
    ExcludeList list = read_exclude_list(file, dir, tests);
    excluded.merge(list.names);
    for (const std::string& warning : list.warnings) fmt::print(stderr, "o2lab: warning: {}\n", warning);
  }

  std::vector<std::string> groups = filter.groups;
  if (groups.empty() && filter.names.empty()) groups = {"auto"};
  std::erase_if(tests, [&](const Xfstest& test) {
    const auto has_test = [&](const std::string& group) { return test.is_in_group(group); };
    const bool is_named =
        std::ranges::any_of(filter.names, [&](const std::string& name) { return test.has_name(name); });
    return !(is_named || std::ranges::any_of(groups, has_test)) ||
           std::ranges::any_of(filter.excluded_groups, has_test) || excluded.contains(test.name);
  });
  if (tests.empty()) fail(ErrorKind::input, "--xfstests: -x and -E exclude all selected tests");
  if (filter.sample_size > 0 && filter.sample_size < std::ssize(tests)) {
    std::ranges::sort(tests, {}, [&](const Xfstest& test) {
      return sha256_of(fmt::format("{} {}", filter.seed, test.name));
    });
    tests.resize(static_cast<size_t>(filter.sample_size));
  }
  std::ranges::sort(tests, {}, &Xfstest::name);
  return tests;
}

}  // namespace o2lab
