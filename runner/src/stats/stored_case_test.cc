// SPDX-License-Identifier: GPL-2.0-or-later
#include "stats/stored_case.h"

#include <gtest/gtest.h>

#include "base/text/strings.h"

namespace o2lab::stored_case_test {

/// Parses the results of one run, written as CASE:KERNEL.
std::vector<StoredCase> results(const char* text) {
  std::vector<StoredCase> out;
  for (const std::string& word : split_words(text)) {
    out.emplace_back().name = split_at(word, ':').at(0);
    out.back().flavour = split_at(word, ':').at(1);
  }
  return out;
}

std::string adopted(const char* before, const char* tonight) {
  std::vector<StoredCase> earlier = results(before);
  adopt_kernel_names(earlier, results(tonight));
  std::string out;
  for (const StoredCase& one : earlier) out += " " + one.name + ":" + one.flavour;
  return trimmed(out);
}

TEST(KernelUnderTest, KeepsItsHistoryUnderANewName) {
  EXPECT_EQ(adopted("A:binary-1 B:debug C:custom-1", "A:debian-6.1 B:debug C:custom-2"),
            "A:debian-6.1 B:debug C:custom-2");
  EXPECT_EQ(adopted("Gone:tree-1 A:tree-1 B:debug", "A:tree-2"), "Gone:tree-2 A:tree-2 B:debug");
}

TEST(KernelUnderTest, DoesNotInheritTheResultsOfItsReference) {
  EXPECT_EQ(adopted("A:stock", "A:stock@none"), "A:stock");
  EXPECT_EQ(adopted("A:tree-1 A:tree-1@none", "A:tree-2 A:tree-2@none"), "A:tree-2 A:tree-2@none");
  EXPECT_EQ(adopted("A:tree-1 A:debian", "A:tree-2 A:debian"), "A:tree-2 A:debian");
  EXPECT_EQ(adopted("A:lab A:debian", "A:lab"), "A:lab A:debian");
}

}  // namespace o2lab::stored_case_test
