// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/latest_run.h"

#include <gtest/gtest.h>

#include "base/files/temporary_dir.h"

namespace o2lab {
namespace latest_run_test {

using Arguments = std::vector<std::string>;

class LatestRun : public testing::Test {
 protected:
  Arguments expanded(Arguments args) const {
    expand_latest_run(args, [this] { return dir_.path(); });
    return args;
  }
  std::string add_latest(const std::string& below = "") const {
    const fs::path latest = dir_.path() / below / "latest";
    fs::create_directories(latest);
    return latest;
  }

 private:
  TemporaryDir dir_{fs::temp_directory_path()};
};

TEST_F(LatestRun, NamesTheLastRunAndItsFiles) {
  const std::string latest = add_latest();
  EXPECT_EQ(expanded({"report", "latest"}), (Arguments{"report", latest}));
  EXPECT_EQ(expanded({"run", "--resume=latest"}), (Arguments{"run", "--resume=" + latest}));
  EXPECT_EQ(expanded({"repro", "latest/cases/A.B/bundle.tar.zst"}),
            (Arguments{"repro", latest + "/cases/A.B/bundle.tar.zst"}));
}

TEST_F(LatestRun, IsInTheDirectoryOfTheOptionResults) {
  add_latest();
  const fs::path latest = add_latest("other");
  EXPECT_EQ(expanded({"compare", "latest", "--results", latest.parent_path()}).at(1), latest);
}

TEST_F(LatestRun, LeavesOtherArgumentsAlone) {
  EXPECT_EQ(expanded({"report", "latest"}).at(1), "latest") << "there is no run yet";
  add_latest();
  for (const Arguments& args :
       {Arguments{"exec", "node1", "ls", "latest"}, Arguments{"run", "latest.sh"},
        Arguments{"run", "--suite", "s", "--", "ls", "latest"}, Arguments{"run", "--kernel", "latest"}})
    EXPECT_EQ(expanded(args), args);
}

}  // namespace latest_run_test
}  // namespace o2lab
