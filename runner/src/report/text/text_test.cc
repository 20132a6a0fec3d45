// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/text/text.h"

#include <gtest/gtest.h>

namespace o2lab {
namespace text_test {

TEST(Text, XmlCharsDropsWhatXmlForbids) {
  EXPECT_EQ(to_valid_xml_text("a\tb\nc"), "a\tb\nc");
  EXPECT_EQ(to_valid_xml_text(std::string_view("a\0b\x01\x0b\x1f\x7f"
                                               "c",
                                               8)),
            "abc");
  EXPECT_EQ(to_valid_xml_text("gr\xC3\xBC\xC3\x9F \xF0\x9F\x90\xA7"), "gr\xC3\xBC\xC3\x9F \xF0\x9F\x90\xA7");
  EXPECT_EQ(to_valid_xml_text("\xEF\xBF\xBE|\xEF\xBF\xBF"), "|");
}

TEST(Text, XmlCharsReplacesWhatIsNotUtf8) {
  const std::string bad = "\xEF\xBF\xBD";
  EXPECT_EQ(to_valid_xml_text("a\xff"
                              "b"),
            "a" + bad + "b");
  EXPECT_EQ(to_valid_xml_text("\xC3"), bad);
  EXPECT_EQ(to_valid_xml_text("\xC0\xAF"), bad + bad) << "overlong";
  EXPECT_EQ(to_valid_xml_text("\xE0\x80\x80"), bad + bad + bad) << "overlong";
  EXPECT_EQ(to_valid_xml_text("\xED\xA0\x80"), bad + bad + bad) << "surrogate";
  EXPECT_EQ(to_valid_xml_text("\xF4\x90\x80\x80"), bad + bad + bad + bad) << "beyond U+10FFFF";
}

TEST(Text, StripTerminal) {
  EXPECT_EQ(strip_terminal_escapes("\x1b[1;31mred\x1b[0m\r\n"), "red\n");
  EXPECT_EQ(strip_terminal_escapes("\x1b]0;title\ax"), "x");
  EXPECT_EQ(strip_terminal_escapes("cut \x1b[3"), "cut ");
  EXPECT_EQ(strip_terminal_escapes("cut \x1b"), "cut ");
}

TEST(Text, EscapesHtml) {
  EXPECT_EQ(escape_html("<a href=\"x\">&'"), "&lt;a href=&quot;x&quot;&gt;&amp;&#39;");
}

TEST(Text, HrefStaysARelativePath) {
  EXPECT_EQ(percent_encode_path("cases/A.B_0/node1.console"), "cases/A.B_0/node1.console");
  EXPECT_EQ(percent_encode_path("javascript:alert(1)"), "javascript%3Aalert%281%29");
  EXPECT_EQ(percent_encode_path("a b\"?#"), "a%20b%22%3F%23");
  EXPECT_EQ(percent_encode_path("//host/x"), "/host/x");
}

TEST(Text, OneLineCutsBetweenCharacters) {
  EXPECT_EQ(to_truncated_line("a\nb\tc\n"), "a b c");
  EXPECT_EQ(to_truncated_line("abcdefgh", 6), "abc...");
  EXPECT_EQ(to_truncated_line("ab\xC3\xBC\xC3\xBC\xC3\xBC", 6), "ab...");
}

TEST(Text, HeadAndTail) {
  EXPECT_EQ(head("a\nb\nc\n", 2), "a\nb\n");
  EXPECT_EQ(head("a\nb", 5), "a\nb");
  EXPECT_EQ(tail("a\nb\nc\n", 2), "b\nc\n");
  EXPECT_EQ(tail("a\nb\nc", 1), "c");
  EXPECT_EQ(tail("a\nb\n", 5), "a\nb\n");
  EXPECT_EQ(tail("", 1), "");
}

TEST(Text, BoundsOfAnInterval) {
  EXPECT_EQ(interval_bounds_text(make_interval("a", 5s, 4s, 10s)), "4.00 s to 10.00 s");
  EXPECT_EQ(interval_bounds_text(make_interval("a", 5s, 0s, 10s)), "at most 10.00 s");
  EXPECT_EQ(interval_bounds_text(make_interval("a", 5s, 4s, {})), "at least 4.00 s");
  EXPECT_EQ(interval_bounds_text(make_interval("a", 5s, {}, {})), "not bounded");
}

}  // namespace text_test
}  // namespace o2lab
