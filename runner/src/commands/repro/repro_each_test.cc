// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/repro/repro_each.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>

#include "base/error.h"

namespace o2lab {
namespace repro_each_test {

using testing::HasSubstr;

class ReproEach : public testing::Test {
 protected:
  static Bug named(const char* id) {
    Bug bug;
    bug.id = id;
    return bug;
  }
  int run(const std::function<ReproResult(const Bug&)>& one) {
    const std::unique_ptr<std::FILE, int (*)(std::FILE*)> out(std::tmpfile(), std::fclose);
    const int code = reproduce_each_bug(
        bugs_, one, [this] { return stopped_; }, out.get());
    EXPECT_EQ(std::fseek(out.get(), 0, SEEK_SET), 0);
    for (int c = std::fgetc(out.get()); c != EOF; c = std::fgetc(out.get())) output_ += static_cast<char>(c);
    return code;
  }
  std::vector<Bug> bugs_{named("first"), named("second"), named("third")};
  bool stopped_ = false;
  std::string output_;
};

TEST_F(ReproEach, ContinuesAfterABuildFailure) {
  const int code = run([](const Bug& bug) {
    if (bug.id == "first") fail(ErrorKind::environment, "the disk is full");
    return ReproResult{bug.id == "second" ? 1 : 0, bug.id + ": done"};
  });
  EXPECT_EQ(code, 3);
  EXPECT_THAT(output_, HasSubstr("\n\nfirst: cannot tell: the disk is full\nsecond: done\nthird: done\n"));
}

TEST_F(ReproEach, ContinuesAfterAnInfrastructureError) {
  EXPECT_EQ(run([](const Bug& bug) { return ReproResult{bug.id == "first" ? 3 : 0, bug.id}; }), 3);
  EXPECT_THAT(output_, HasSubstr("first\nsecond\nthird\n"));
}

TEST_F(ReproEach, PrintsTheVerdictsSoFarWhenInterrupted) {
  EXPECT_EQ(run([this](const Bug& bug) {
              stopped_ = bug.id == "second";
              return ReproResult{stopped_ ? 130 : 0, bug.id};
            }),
            130);
  EXPECT_EQ(output_, "\nfirst\nsecond\n");
}

TEST_F(ReproEach, ThrowsInputErrorsAndAnyErrorOfASingleBug) {
  EXPECT_THROW(run([](const Bug&) -> ReproResult { fail(ErrorKind::input, "no such part"); }), Error);
  bugs_.resize(1);
  EXPECT_THROW(run([](const Bug&) -> ReproResult { fail(ErrorKind::environment, "no space"); }), Error);
}

}  // namespace repro_each_test
}  // namespace o2lab
