// SPDX-License-Identifier: GPL-2.0-or-later
#include "workload/contention_totals.h"

#include <gtest/gtest.h>

#include "base/error.h"

namespace o2lab::contention_totals_test {

TEST(ContentionTotals, NoticeLostAndRepeatedIncrements) {
  ContentionTotals totals;
  totals.add("page 9 4\ncounter 3 1\n");
  totals.add("page 5 2\n");
  EXPECT_EQ(totals.steps(), 17);
  EXPECT_EQ(totals.mismatch_error("page", "  4  0\n  2\n"), "");
  EXPECT_EQ(totals.mismatch_error("page", "4 1"), "the file page has 5 increments, but the nodes made 6");
  EXPECT_NE(totals.mismatch_error("counter", "2"), "");
  EXPECT_NE(totals.mismatch_error("counter", ""), "");
}

TEST(ContentionTotals, RejectAWorkloadWithoutIncrements) {
  EXPECT_THROW(ContentionTotals().mismatch_error("page", "0"), Error);
}

TEST(ContentionTotals, RejectOtherText) {
  for (const char* text : {"page 1", "page 1 2 3", "page one 2", "page 1 99999999999", "\n"})
    EXPECT_THROW(ContentionTotals().add(text), Error) << text;
  EXPECT_THROW(ContentionTotals().mismatch_error("page", "0 *"), Error);
}

}  // namespace o2lab::contention_totals_test
