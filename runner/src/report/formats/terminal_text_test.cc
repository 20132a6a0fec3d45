// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/formats/terminal_text.h"

#include <gmock/gmock.h>

#include "base/files/installed.h"
#include "base/text/strings.h"
#include "report/example_run_for_test.h"
#include "report/formats/console_summary.h"
#include "report/text/text.h"

namespace o2lab::terminal_text_test {

TEST(TerminalText, BreaksBetweenWordsAndKeepsTheOtherSpaces) {
  const Terminal terminal{12};
  EXPECT_EQ(terminal.wrapped("a  b cdefgh ijk\nshort\n", 2), "a  b cdefgh\n  ijk\nshort\n");
  EXPECT_EQ(terminal.wrapped("see /elevenlong", 4), "see\n /elevenlong") << "the indentation yields";
  EXPECT_EQ(terminal.wrapped("see /longer/than/a/line", 4), "see /longer/than/a/line");
  const std::string colored = terminal.colored("31", "ää") + " 123456789";
  EXPECT_EQ(terminal.wrapped(colored, 2), colored);
  EXPECT_EQ(Terminal().wrapped("a pipe gets whole lines", 2), "a pipe gets whole lines");
}

TEST(TerminalText, ACommandIsContinuedOutsideItsQuotes) {
  EXPECT_EQ(Terminal{20}.wrapped_command(R"(o2lab run 'a b'\''c d' --seed 1234567)", 2),
            "o2lab run \\\n  'a b'\\''c d' \\\n  --seed 1234567");
}

TEST(TerminalText, ACommandAfterAColonCanStillBePasted) {
  const std::string command = invoked_program_name() + " run --resume";
  EXPECT_EQ(Terminal{command.size() + 4}.wrapped("to resume: " + command + " results/1\n", 2),
            "to resume:\n  " + command + " \\\n    results/1\n");
}

TEST(TerminalText, TheSummaryFitsIntoEightyColumnsWithAllItsWords) {
  const std::string narrow = strip_terminal_escapes(console_summary(example_run(), "r", {80}));
  for (const std::string& line : split_lines(narrow)) EXPECT_LE(line.size(), 80U) << line;
  std::vector<std::string> words = split_words(narrow);
  std::erase(words, "\\");
  EXPECT_EQ(words, split_words(console_summary(example_run(), "r")));
  EXPECT_NE(narrow, console_summary(example_run(), "r")) << "the example has long lines";
}

}  // namespace o2lab::terminal_text_test
