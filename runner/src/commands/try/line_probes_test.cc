// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/line_probes.h"

#include <gtest/gtest.h>

#include <ctime>

#include "base/files/temporary_dir.h"
#include "base/process/process.h"
#include "commands/try/patch_cache.h"

namespace o2lab::line_probes_test {

constexpr const char* kSource = R"(#define MOST 3
int used(int, int);
int twice(int a,
	  int b)
{
	/* a comment
	 * of two lines */
	if (a > MOST) {
		used(a,
		     1);
	}

	b = used(b, 2);

	return used(b, 3);
}
)";

std::vector<ChangedLine> changed(const std::string& hunks) {
  return changed_lines("--- a/fs/x/a.c\n+++ b/fs/x/a.c\n" + hunks,
                       [](const std::string&) { return kSource; });
}

std::vector<int> numbers(const std::string& hunks) {
  std::vector<int> out;
  for (const ChangedLine& line : changed(hunks)) out.push_back(line.line);
  return out;
}

TEST(ChangedLines, OnlyCodeCounts) {
  EXPECT_EQ(numbers("@@ -5,0 +6,7 @@\n"), (std::vector{8, 9, 10}));
  EXPECT_EQ(changed("@@ -1 +1 @@\n@@ -10 +10 @@\n"),
            (std::vector<ChangedLine>{{"fs/x/a.c", 1, 1, "", 0}, {"fs/x/a.c", 10, 9, "twice", 5, 3}}));
}

TEST(ChangedLines, RemovedLinesMapToTheirNeighbours) {
  EXPECT_EQ(numbers("@@ -14 +13,0 @@\n-\t*p = 1;\n"), (std::vector{13, 15}));
  EXPECT_EQ(numbers("@@ -11 +10,0 @@\n-\t\tput(a);\n"), std::vector{10});
  EXPECT_EQ(numbers("@@ -14,2 +13,0 @@\n-\t/* only\n-\t * words */\n"), std::vector<int>{});
}

// A search backwards from each line would take a billion steps, which is minutes.
TEST(ChangedLines, LargeHunkTakesLinearTime) {
  std::string source = "int fill(void)\n{\n\tint table[] = {\n";
  for (int i = 0; i < 50'000; ++i) source += "\t\t1,\n";
  const std::clock_t start = std::clock();
  const std::vector<ChangedLine> lines =
      changed_lines("+++ b/a.c\n@@ -3,0 +4,50000 @@\n", [&](const std::string&) { return source; });
  EXPECT_LT(std::clock() - start, 20 * CLOCKS_PER_SEC);
  ASSERT_EQ(lines.size(), 50'000U);
  EXPECT_EQ(lines.back(), (ChangedLine{"a.c", 50'003, 4, "fill", 2, 1}));
}

TEST(LineProbes, PlacesComeFromTheLineTable) {
  const TemporaryDir dir(fs::temp_directory_path());
  fs::create_directories(dir.path() / "fs/x");
  write_file(dir.path() / "fs/x/a.c", kSource);
  const ProgramResult gcc =
      run_program({"gcc", "-O2", "-g", "-c", dir.path() / "fs/x/../x/a.c", "-o", dir.path() / "my-x.ko"},
                  Deadline::in_host_time(60s));
  ASSERT_TRUE(gcc.status.ok()) << gcc.out;
  LineAddresses places =
      find_line_addresses(dir.path(), {{"fs/x/a.c", 1}, {"fs/x/a.c", 5}, {"fs/x/a.c", 9}, {"fs/y/a.c", 9}});
  ASSERT_EQ(places.size(), 2U);
  EXPECT_EQ((places[{"fs/x/a.c", 5}]), std::set<std::string>{"my_x:twice+0"});
  EXPECT_FALSE((places[{"fs/x/a.c", 9}].contains("my_x:twice+0")));
}

TEST(LineProbes, InitCodeGetsNoProbe) {
  const TemporaryDir dir(fs::temp_directory_path());
  write_file(
      dir.path() / "a.c",
      "__attribute__((section(\".init.text\"))) int start(int x) { return x + 1; }\nint work(int x) { return x + 2; }\n");
  const ProgramResult gcc = run_program(
      {"gcc", "-O2", "-g", "-c", dir.path() / "a.c", "-o", dir.path() / "x.ko"}, Deadline::in_host_time(60s));
  ASSERT_TRUE(gcc.status.ok()) << gcc.out;
  LineAddresses places = find_line_addresses(dir.path(), {{"a.c", 1}, {"a.c", 2}});
  EXPECT_EQ((places[{"a.c", 1}]), std::set<std::string>{""});
  EXPECT_TRUE((places[{"a.c", 2}].contains("x:work+0")));
}

LineProbes probes_of_twice() {
  return {changed("@@ -1 +1 @@\n@@ -8 +8,3 @@\n@@ -13 +13 @@\n"),
          {{{"fs/x/a.c", 5}, {"x:twice+0"}},
           {{"fs/x/a.c", 8}, {"x:twice+1"}},
           {{"fs/x/a.c", 9}, {"x:twice+2"}},
           {{"fs/x/a.c", 13}, {"x:twice+3", "x:twice+4"}}}};
}

TEST(LineProbes, ALineIsMissedOnlyIfAllItsProbesWereSet) {
  LineProbes probes = probes_of_twice();
  EXPECT_FALSE(probes.coverage().at(2).is_known_unexecuted());
  EXPECT_TRUE(probes.is_unused());
  probes.add_probe_log("A.a", "set 0\nset 1\nset 2\nset 3\nrefused 4\n");
  EXPECT_FALSE(probes.is_unused());
  EXPECT_TRUE(probes.coverage().at(2).function_never_called);
  probes.add_probe_log("B.b", "hit 0\nhit 1\n");
  std::string seen;
  for (const LineCoverage& run : probes.coverage())
    seen += !run.executing_cases.empty() ? 'r' : run.is_known_unexecuted() ? '-' : '?';
  EXPECT_EQ(seen, "?r--?");
  EXPECT_FALSE(probes.coverage().at(2).function_never_called);
}

TEST(LineProbes, InlinedCopyCountsAsACall) {
  LineProbes probes(changed("@@ -9 +9 @@\n"),
                    {{{"fs/x/a.c", 3}, {"x:caller+8"}}, {{"fs/x/a.c", 5}, {"x:twice+0"}}});
  probes.add_probe_log("A.a", "set 0\nset 1\n");
  EXPECT_TRUE(probes.coverage().at(0).is_known_unexecuted());
  probes.add_probe_log("A.a", "hit 0\n");
  EXPECT_FALSE(probes.coverage().at(0).is_known_unexecuted());
}

TEST(PatchCache, CasesThatRanTheFunctionComeFirst) {
  const TemporaryDir dir(fs::temp_directory_path());
  const PatchCache memory(dir.path());
  memory.record_callers({{.changed_line = {"fs/x/heart.c", 1, 1, "beat", 1},
                          .executing_cases = {},
                          .cases_entering_function = {"Of.Function"}},
                         {.changed_line = {"fs/x/heart.c", 9, 9, "other", 9},
                          .executing_cases = {},
                          .cases_entering_function = {"Of.File"}}});
  EXPECT_EQ(memory.sort_by_relevance({{"Far.Long", "", 2s},
                                      {"Far.Short", "", 1s},
                                      {"Heart.Named", "", 5s},
                                      {"Of.File", "", 6s},
                                      {"Of.Function", "", 7s}},
                                     {{"fs/x/heart.c", 3, 3, "beat", 1}}),
            (std::vector<std::string>{"Of.Function", "Of.File", "Heart.Named", "Far.Short", "Far.Long"}));
}

TEST(PatchCache, CachesOnlyPasses) {
  const TemporaryDir dir(fs::temp_directory_path());
  const PatchCache memory(dir.path());
  CaseResult result;
  memory.cache_base_result("key", {result});
  EXPECT_TRUE(memory.cached_base_result("key"));
  EXPECT_FALSE(memory.cached_base_result("other kernel"));
  result.verdict = Verdict::fail;
  for (int times = 0; times < 3; ++times) {
    memory.cache_base_result("key", {result});
    EXPECT_FALSE(memory.cached_base_result("key"));
  }
}

}  // namespace o2lab::line_probes_test
