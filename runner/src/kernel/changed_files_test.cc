// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/changed_files.h"

#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "base/files/temporary_dir.h"
#include "base/process/process.h"

namespace o2lab::changed_files_test {

using testing::ElementsAre;
using testing::IsEmpty;

class ChangedFiles : public testing::Test {
 protected:
  void SetUp() override {
    fs::create_directory(tree_);
    write_file(dir_.path() / "build.json", nlohmann::json{{"source", {{"path", tree_}}}}.dump());
    ASSERT_THAT(changes_after("git init -qb master; touch a b c; git add .; change a"), IsEmpty());
  }

  std::vector<std::string> changes_after(const std::string& script) {
    constexpr const char* kPrologue = R"(set -e; cd "$0"; export GIT_CONFIG_GLOBAL=/dev/null
change() { echo x >>$1; git -c user.name=a -c user.email=a@example.org commit -qam $1; }; )";
    EXPECT_EQ(run_program({"sh", "-c", kPrologue + script, tree_}, Deadline::in_host_time(1min)).out, "");
    record_changed_files(dir_.path());
    return changed_files_of(dir_.path());
  }

  const TemporaryDir dir_{testing::TempDir()};
  const fs::path tree_ = dir_.path() / "my linux";
};

TEST_F(ChangedFiles, AreTheEditsAndTheOwnCommits) {
  EXPECT_THAT(changes_after("change a; git tag v1"), IsEmpty());
  EXPECT_THAT(changes_after("change a; git update-ref refs/remotes/origin/master HEAD"), IsEmpty());
  EXPECT_THAT(changes_after("change b; echo x >c"), ElementsAre("b", "c"));
  EXPECT_THAT(changes_after("git checkout -qf origin/master"), IsEmpty());
}

TEST_F(ChangedFiles, StayAfterTheTopicBranchIsPushed) {
  EXPECT_THAT(changes_after("git checkout -qb fix; change b; git update-ref refs/remotes/mine/fix HEAD"),
              ElementsAre("b"));
}

}  // namespace o2lab::changed_files_test
