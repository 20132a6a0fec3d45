// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/call_distances.h"

#include <gmock/gmock.h>

#include "base/files/temporary_dir.h"
#include "base/process/process.h"

namespace o2lab::call_distances_test {

constexpr const char* kHeader = R"(void raw_unlock(void);
static inline __attribute__((always_inline)) void unlock(void) { raw_unlock(); }
)";

constexpr const char* kSource = R"(#include "lock.h"
void send(int); extern volatile int state;
#line 100
static inline __attribute__((always_inline)) void publish(void) {
  state = PUBLISHED;
  unlock();
}
#line 200
__attribute__((noipa)) int convert(void) {
  send(1);
#line 250
  unlock();
#line 300
  publish();
  send(2);
  return 0;
}
#line 400
int acquire(void) {
  send(3);
#line 450
  convert();
  send(4);
  return 0;
}
)";

class CallDistancesTest : public testing::Test {
 protected:
  fs::path compile(const std::string& state, const std::string& debug_option) {
    fs::path dir = dir_.path() / state;
    fs::create_directories(dir / "modules/fs/dlm");
    write_file(dir / "lock.h", kHeader);
    write_file(dir / "lock.c", kSource);
    const ProgramResult result =
        run_program({"gcc", "-O2", debug_option, "-fno-pie", "-mcmodel=kernel", "-DPUBLISHED=" + state, "-c",
                     "-o", dir / "modules/fs/dlm/dlm.ko", dir / "lock.c"},
                    Deadline::in_host_time(1min));
    EXPECT_TRUE(result.status.ok()) << result.out;
    return dir;
  }
  CallDistances distances(const std::vector<ChangedLine>& lines, const std::string& debug_option = "-g") {
    const fs::path patched = compile("2", debug_option);
    return distances_from_change(patched / "modules",
                                 find_changed_functions(compile("1", debug_option), patched), lines);
  }

  const TemporaryDir dir_{fs::temp_directory_path()};
  const ChangedLine changed_{"lock.c", 101, 101, "publish", 100, 100};
};

TEST_F(CallDistancesTest, LinesThatInlineOrCallTheChangeCountAsFurtherAway) {
  EXPECT_EQ(distances({changed_}), (CallDistances{{{"convert", "send", 1}, 100},
                                                  {{"convert", "raw_unlock", 1}, 70},
                                                  {{"convert", "raw_unlock", 2}, 1},
                                                  {{"convert", "send", 2}, 21},
                                                  {{"acquire", "send", 1}, 69},
                                                  {{"acquire", "convert", 1}, 20},
                                                  {{"acquire", "send", 2}, 21}}));
}

TEST_F(CallDistancesTest, WithoutChangedLinesOnlyTheCallersAreRanked) {
  const CallDistances found = distances({});
  EXPECT_EQ(found.at({"convert", "send", 1}), found.at({"convert", "send", 2}));
  EXPECT_GT(found.at({"acquire", "send", 1}), found.at({"acquire", "send", 2}));
}

TEST_F(CallDistancesTest, WithoutDebugInformationNoCallIsNearer) {
  EXPECT_THAT(distances({changed_}, "-g0"),
              testing::AllOf(testing::SizeIs(4), testing::Each(testing::Pair(testing::_, 20))));
}

}  // namespace o2lab::call_distances_test
