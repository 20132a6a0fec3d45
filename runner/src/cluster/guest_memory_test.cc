// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/guest_memory.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <random>

#include "base/error.h"
#include "base/files/temporary_dir.h"
#include "disk/sparse_file.h"

namespace o2lab {
namespace guest_memory_test {

using testing::HasSubstr;
using testing::ThrowsMessage;

constexpr off_t kMiB = 1 << 20;
constexpr uint64_t kBytes = 8 * kMiB;

/// Writes to the memory through its path, as QEMU does.
void store(const GuestMemory& memory, off_t offset, const std::string& bytes) {
  const UniqueFd fd(::open(memory.path().c_str(), O_RDWR | O_CLOEXEC));
  write_at(fd.get(), offset, bytes);
}

std::string incompressible(size_t size) {
  std::mt19937_64 random(size);
  std::string out(size, '\0');
  for (char& byte : out) byte = static_cast<char>(random());
  return out;
}

class GuestMemoryTest : public testing::Test {
 protected:
  GuestMemoryTest() {
    store(memory_, kMiB - 4096, incompressible(2 * kMiB));
    store(memory_, 4 * kMiB, std::string(2 * kMiB, '\0'));
    memory_.save_image(base_);
  }
  bool restores_to_the_same_content() const {
    GuestMemory restored(kBytes);
    restored.load_changes(base_, changes_);
    return read_file(restored.path()) == read_file(memory_.path());
  }

  const TemporaryDir dir_{testing::TempDir()};
  const fs::path base_ = dir_.path() / "base";
  const fs::path changes_ = dir_.path() / "changes";
  GuestMemory memory_{kBytes};
};

TEST_F(GuestMemoryTest, ImageHasHolesForPagesOfZeros) {
  struct stat file {};
  ASSERT_EQ(::stat(base_.c_str(), &file), 0);
  EXPECT_LT(file.st_blocks * 512, 3 * kMiB);
  GuestMemory loaded(kBytes);
  loaded.load_image(base_);
  EXPECT_TRUE(read_file(loaded.path()) == read_file(memory_.path()));
}

TEST_F(GuestMemoryTest, ChangesHoldOnlyThePagesThatDifferFromTheBase) {
  store(memory_, 0, "first byte");
  store(memory_, 2 * kMiB - 3, "across two chunks");
  store(memory_, kMiB + 8192, std::string(4096, '\0'));
  store(memory_, 8 * kMiB - 4, "last");
  memory_.save_changes(base_, changes_);
  EXPECT_LT(fs::file_size(changes_), 6U * 4096);
  EXPECT_TRUE(restores_to_the_same_content());
}

TEST_F(GuestMemoryTest, HoleOverDataOfTheBaseIsAChange) {
  memory_ = GuestMemory(kBytes);
  memory_.save_changes(base_, changes_);
  EXPECT_TRUE(restores_to_the_same_content());
}

TEST_F(GuestMemoryTest, ChangesWithoutABaseAreComplete) {
  memory_.save_changes({}, changes_);
  fs::remove(base_);
  EXPECT_TRUE(restores_to_the_same_content());
}

TEST_F(GuestMemoryTest, DamagedFilesAreNamed) {
  store(memory_, 6 * kMiB, incompressible(kMiB));
  memory_.save_changes(base_, changes_);
  const auto load = [&] { GuestMemory(kBytes).load_changes(base_, changes_); };
  EXPECT_THAT([&] { GuestMemory(2 * kBytes).load_changes(base_, changes_); },
              ThrowsMessage<Error>(HasSubstr(changes_.native())));
  const std::string whole = read_file(changes_);
  for (const size_t size : {size_t{0}, size_t{10}, whole.size() / 2, whole.size() - 1}) {
    write_file(changes_, whole.substr(0, size));
    EXPECT_THAT(load, ThrowsMessage<Error>(HasSubstr(changes_.native()))) << size;
  }
  write_file(changes_, whole);
  fs::resize_file(base_, kMiB);
  EXPECT_THAT(load, ThrowsMessage<Error>(HasSubstr(base_.native())));
  fs::remove(base_);
  EXPECT_THAT(load, ThrowsMessage<Error>(HasSubstr(base_.native())));
}

TEST_F(GuestMemoryTest, FullDiskIsReported) {
  EXPECT_THAT([&] { memory_.save_changes(base_, "/dev/full"); },
              ThrowsMessage<Error>(HasSubstr("No space left")));
  EXPECT_THAT([&] { memory_.save_changes({}, "/dev/full"); },
              ThrowsMessage<Error>(HasSubstr("No space left")));
}

}  // namespace guest_memory_test
}  // namespace o2lab
