// SPDX-License-Identifier: GPL-2.0-or-later
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cli/command.h"
#include "commands/list/case_table.h"
#include "help/help_formats.h"

namespace o2lab {
namespace help_test {

using testing::HasSubstr;
using testing::Not;

CommandHelp example_command() {
  CommandLine line;
  Args args("", {{"demo", "Show the help"}}, {"demo", "--help"}, line);
  std::vector<std::string> patterns;
  std::string mode = "disk", kernel;
  fs::path results = "/home/someone/results";
  int jobs = 1;
  bool quick = false, secret = false;
  args.add("PATTERN", patterns, "Case names");
  const Args::Option by_mode = args.add("--mode", mode, "Source").one_of({"disk", "user"}).shows_default();
  args.add("-j,--jobs", jobs, "Run N cases in parallel, each on its own nodes")
      .in_range(1, 16)
      .needs(by_mode);
  args.add("--kernel", kernel, ".config's kernel").group("Host");
  args.add("--results", results, "Directory").shows_default().group("Host");
  args.add_flag("--quick", quick, "Be quick").excludes(by_mode);
  args.add_flag("--secret", secret, "Hidden").group("");
  args.set_help_footer(R"(A sentence that is broken
over two lines.
Exit: 0.

  flaky   the case passes
          and fails

  o2lab demo 'A.*' --mode user --kernel debian --jobs 4    an example)");
  EXPECT_FALSE(args.parse());
  return args.requested_help().value();
}

TEST(Help, IsWrappedAndHasNoParserInternals) {
  EXPECT_EQ(command_help_text(example_command(), 56), R"(Usage: o2lab demo [OPTIONS] [PATTERN...]

Show the help

Arguments:
  PATTERN  Case names

Options:
  --mode disk|user
                Source. Default: disk
  -j, --jobs N  Run N cases in parallel, each on its own
                nodes. Requires --mode.
  --quick       Be quick. Not with --mode.

Host:
  --kernel KERNEL
      .config's kernel
  --results PATH
      Directory. Default: /home/someone/results

A sentence that is broken over two lines.
Exit: 0.

  flaky  the case passes and fails

Examples:
  o2lab demo 'A.*' --mode user --kernel debian --jobs 4
      an example
)");
}

TEST(Help, WrapsByCharactersNotBytes) {
  EXPECT_THAT(wrap_text("a… b… unbreakable c", 5), testing::ElementsAre("a… b…", "unbreakable", "c"));
}

TEST(Help, ManualPageEscapesRoffAndOmitsPathsOfThisHost) {
  const std::string page = manual_page({example_command()});
  EXPECT_THAT(page, HasSubstr("\\-\\-kernel KERNEL\n\\&.config\\(aqs kernel\n"));
  EXPECT_THAT(page, Not(testing::AnyOf(HasSubstr("someone"), HasSubstr("secret"))));
}

TEST(Help, CompletionOffersLongNamesAndAcceptsLetters) {
  const std::string script = bash_completion_script({example_command()});
  EXPECT_THAT(script, HasSubstr("options='--mode --jobs --kernel --results --quick'"));
  EXPECT_THAT(script, HasSubstr("-j | --jobs) words=''"));
}

TEST(CaseList, AdaptsToTheWidthOfTheTerminal) {
  const std::vector<ListedCase> cases{
      {"A.B", 1, "nightly", "-", "a node fences itself"},
      {"Suite.WithANameThatIsLongerThanItsColumn", 3, "lab-test", "1.50 s", ""}};
  EXPECT_EQ(case_list_table({cases[0]}, 80),
            "CASE NODES  SELECTION  LAST RUN  GUARDS\n"
            "A.B      1  nightly           -  a node fences itself\n"
            "1 case\n");
  EXPECT_EQ(case_list_table(cases, 60),
            "CASE                              NODES  SELECTION  LAST RUN\n"
            "\n== A ==\n"
            "A.B                                   1  nightly           -\n"
            "    a node fences itself\n"
            "\n== Suite ==\n"
            "Suite.WithANameThatIsLongerThanItsColumn\n"
            "                                      3  lab-test     1.50 s\n"
            "2 cases\n");
}

}  // namespace help_test
}  // namespace o2lab
