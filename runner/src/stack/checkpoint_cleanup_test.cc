// SPDX-License-Identifier: GPL-2.0-or-later
#include "stack/checkpoint_cleanup.h"

#include <gtest/gtest.h>

#include "base/files/temporary_dir.h"
#include "stack/checkpoint_key.h"

namespace o2lab {
namespace checkpoint_cleanup_test {

class CheckpointCleanup : public testing::Test {
 protected:
  void add(const std::string& key, int format, const std::vector<std::string>& bases = {}) {
    store_.begin(key).value().complete({{"inputs", {{"format", format}}}, {"bases", bases}});
  }
  void set_age(const std::string& key, std::chrono::hours age) const {
    fs::last_write_time(dir_ / key / "checkpoint.json", fs::file_time_type::clock::now() - age);
  }
  bool has(const std::string& key) const { return fs::exists(dir_ / key); }

  const TemporaryDir parent_{testing::TempDir()};
  const fs::path dir_ = parent_.path() / "host";
  CheckpointStore store_{dir_};
};

TEST_F(CheckpointCleanup, DamagedBaseIsRemovedWithTheCheckpointsThatShareIt) {
  for (const char* base : {"base1", "base2", "base3"}) add(base, kCheckpointFormatVersion);
  add("one", kCheckpointFormatVersion, {"base1"});
  add("two", kCheckpointFormatVersion, {"base1", "base2"});
  add("three", kCheckpointFormatVersion, {"base1", "base2", "base3"});
  remove_bases_and_dependents(dir_, {"base2"});
  for (const char* key : {"base2", "two", "three"}) EXPECT_FALSE(has(key)) << key;
  for (const char* key : {"base1", "base3", "one"}) EXPECT_TRUE(has(key)) << key;
}

TEST_F(CheckpointCleanup, EarlierFormatsAreRemovedAfterADayWithoutUse) {
  add("earlier", kCheckpointFormatVersion - 1);
  add("earlier-but-used", kCheckpointFormatVersion - 1);
  add("current", kCheckpointFormatVersion);
  add("later", kCheckpointFormatVersion + 1);
  for (const char* key : {"earlier", "current", "later"}) set_age(key, std::chrono::hours(25));
  set_age("earlier-but-used", std::chrono::hours(23));
  remove_outdated_checkpoints(dir_);
  EXPECT_FALSE(has("earlier"));
  for (const char* key : {"earlier-but-used", "current", "later"}) EXPECT_TRUE(has(key)) << key;
}

TEST_F(CheckpointCleanup, RecognizesTheCacheOfAnEarlierRelease) {
  EXPECT_FALSE(has_only_outdated_checkpoints(dir_));
  add("earlier", kCheckpointFormatVersion - 1);
  EXPECT_TRUE(has_only_outdated_checkpoints(dir_));
  add("current", kCheckpointFormatVersion);
  EXPECT_FALSE(has_only_outdated_checkpoints(dir_));
}

}  // namespace checkpoint_cleanup_test
}  // namespace o2lab
