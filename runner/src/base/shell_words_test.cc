// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/shell_words.h"

#include <gtest/gtest.h>

namespace o2lab {
namespace shell_words_test {

TEST(ShellWords, AreQuoted) {
  EXPECT_EQ(shell_quoted("a b"), "'a b'");
  EXPECT_EQ(shell_quoted("user\n"), "'user\n'");
  EXPECT_EQ(shell_quoted("it's"), "'it'\\''s'");
  EXPECT_EQ(shell_quoted(""), "''");
}

TEST(ShellWords, AreQuotedInACommandLineOnlyWhereNeeded) {
  EXPECT_EQ(shell_line({"o2lab", "run", "Fencing.*", "--seed", "5"}), "o2lab run 'Fencing.*' --seed 5");
  EXPECT_EQ(shell_line({"a", "", "it's"}), "a '' 'it'\\''s'");
}

}  // namespace shell_words_test
}  // namespace o2lab
