// SPDX-License-Identifier: GPL-2.0-or-later

#include "mounts.h"
#include "test/testing.h"
#include "xml.h"

namespace o2member {
namespace {

TEST(Text, SplitNamesIgnoresWhitespace) {
  EXPECT_TRUE(split_names(" ").empty());
  EXPECT_TRUE(split_names("").empty());
  EXPECT_EQ(split_names(" b  a\tb\n"), (Names{"a", "b"}));
}

TEST(Text, Unescaped) {
  EXPECT_EQ(decode_octal_escapes("/a\\040b\\011\\134"), "/a b\t\\");
  EXPECT_EQ(decode_octal_escapes("\\04"), "\\04");
  EXPECT_EQ(decode_octal_escapes("\\089"), "\\089");
}

TEST(Text, IsWithin) {
  EXPECT_TRUE(is_within("/mnt", "/mnt"));
  EXPECT_TRUE(is_within("/mnt/a", "/mnt"));
  EXPECT_FALSE(is_within("/mnt2", "/mnt"));
  EXPECT_TRUE(is_within("/mnt2", "/"));
}

TEST(Text, NumberOf) {
  EXPECT_EQ(parse_number("254", 254), 254);
  EXPECT_EQ(parse_number("255", 254), -1);
  EXPECT_EQ(parse_number("", 254), -1);
  EXPECT_EQ(parse_number("1x", 254), -1);
  EXPECT_EQ(parse_number("-1", 254), -1);
}

TEST(Text, StateFileKeysAreUniquePerDirectory) {
  EXPECT_NE(StateFile::encode_directory("/a/b"), StateFile::encode_directory("/a%-b"));
  EXPECT_EQ(StateFile::encode_directory("/a/b").find('/'), std::string::npos);
}

TEST(Xml, IgnoresTextAroundTheRootElement) {
  const Xml root(
      "warning: late\n<?xml version=\"1.0\"?>\n<!-- <no/> -->\n<a x=\"1 &lt;&amp;&quot;2\" y='\"'>text\n"
      "<b/><c><b z=\"3\"/></c></a> more");
  ASSERT_TRUE(root);
  EXPECT_EQ(root.get("@x"), "1 <&\"2");
  EXPECT_EQ(root.get("@y"), "\"");
  EXPECT_EQ(root.get("@z"), "");
  EXPECT_EQ(root.all("*").size(), 2U);
  EXPECT_EQ(root.all("c").at(0).get("b/@z"), "3");
  EXPECT_EQ(root.get("d/b/@z"), "");
  EXPECT_EQ(root.all(".//b").size(), 2U);
}

TEST(Xml, MalformedInputGivesAnEmptyElement) {
  for (const char* text : {"", "no XML", "<", "<a", "<a>", "<a x>", "<a x=>", "<a x=\"1>", "<a><b></a>",
                           "<a></b>", "<!-- <a/>", "<a></a"})
    EXPECT_FALSE(Xml(text)) << text;
  std::string deep;
  for (int i = 0; i < 100'000; ++i) deep += "<a>";
  EXPECT_FALSE(Xml(deep));
}

TEST(Xml, EscapedTextRoundTrips) {
  const std::string text = "a<b & \"c\" 'd'>";
  EXPECT_EQ(Xml("<x y=\"" + xml_escaped(text) + "\"/>").get("@y"), text);
}

}  // namespace
}  // namespace o2member
