// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/text/strings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>
#include <sstream>

namespace o2lab {
namespace strings_test {

TEST(Strings, SplitsLikeTheStandardStreams) {
  std::mt19937 random(1);
  for (int round = 0; round < 2000; ++round) {
    std::string text(random() % 8, ' ');
    for (char& c : text) c = "ab \t\r\n\n"[random() % 7];
    std::vector<std::string> lines, words;
    std::istringstream by_line(text), by_word(text);
    for (std::string line; std::getline(by_line, line);) lines.push_back(line);
    for (std::string word; by_word >> word;) words.push_back(word);
    ASSERT_EQ(split_lines(text), lines) << testing::PrintToString(text);
    ASSERT_EQ(split_words(text), words) << testing::PrintToString(text);
  }
}

TEST(Strings, FindsTheFirstAndTheLastLine) {
  EXPECT_EQ(first_line("one\ntwo\n"), "one");
  EXPECT_EQ(first_line("one"), "one");
  EXPECT_EQ(last_line("one\n two \r\n\n"), " two");
  EXPECT_EQ(last_line("one"), "one");
  EXPECT_EQ(last_line(" \n"), "");
}

TEST(Strings, ParsesOnlyAWholeNumberThatFits) {
  EXPECT_EQ(parse_number<int>("-12"), -12);
  EXPECT_EQ(parse_number<double>("1.5"), 1.5);
  for (const char* text : {"", " 1", "1 ", "1x", "+1", "99999999999"})
    EXPECT_FALSE(parse_number<int>(text)) << text;
  EXPECT_FALSE(parse_number<unsigned>("-1"));
}

TEST(Strings, LowerCaseKeepsOtherBytes) {
  EXPECT_EQ(lower_case("AZ@[ az Ä"), "az@[ az Ä");
}

}  // namespace strings_test
}  // namespace o2lab
