// SPDX-License-Identifier: GPL-2.0-or-later
#include <gmock/gmock.h>

#include "base/files/temporary_dir.h"
#include "base/refusal_for_test.h"
#include "commands/nightly/table/night_table.h"

namespace o2lab {
namespace table_columns_test {

using testing::ElementsAre;
using testing::HasSubstr;

Configuration first_row(const std::string& text) {
  const TemporaryDir dir(testing::TempDir());
  NightOptions options;
  options.table = dir.path() / "table";
  write_file(options.table, text);
  return read_night_table(options).front();
}

TEST(TableColumns, QuotesAndCommentsWorkAsInAShell) {
  for (const std::string options :
       {"--format '-b 1024' 'Fencing.*'   # it's small | fast", R"(--format -b\ 1024 Fencing.\*)",
        "--format\u00a0\u201c-b 1024\u201d Fencing.*\r# next\r"}) {
    const Configuration row =
        first_row("main | cases | KERNEL | SERIES=\"none\" A='a|b #c' B=x#y | " + options);
    EXPECT_THAT(row.options, ElementsAre("--format", "-b 1024", "Fencing.*")) << options;
    EXPECT_EQ(row.variables.at("SERIES"), "none");
    EXPECT_EQ(row.variables.at("A"), "a|b #c");
    EXPECT_EQ(row.variables.at("B"), "x#y");
    EXPECT_TRUE(row.paths.empty());
  }
}

TEST(TableColumns, IncompleteRowIsRefused) {
  EXPECT_THAT(input_error_of([] { first_row("a | cases | KERNEL | | 'b"); }),
              HasSubstr("table:1: the quote ' is not closed"));
  EXPECT_THAT(input_error_of([] { first_row("a | cases | KERNEL | | \\\nb"); }), HasSubstr("on one line"));
  EXPECT_THAT(input_error_of([] { first_row("a | cases | '' | |"); }), HasSubstr("must start with a kernel"));
}

}  // namespace table_columns_test
}  // namespace o2lab
