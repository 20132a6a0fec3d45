// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/process/host_limits.h"

#include <gtest/gtest.h>
#include <sched.h>
#include <unistd.h>

#include <thread>

#include "base/files/temporary_dir.h"

namespace o2lab::host_limits_test {

class CgroupLimitsTest : public testing::Test {
 protected:
  void put(const std::string& name, const std::string& text) const {
    fs::create_directories((dir_.path() / name).parent_path());
    write_file(dir_.path() / name, text + "\n");
  }
  CgroupLimits read(const std::string& membership) const {
    return read_cgroup_limits(membership, dir_.path());
  }

 private:
  const TemporaryDir dir_{testing::TempDir()};
};

TEST_F(CgroupLimitsTest, UnlimitedGroupHasNoLimits) {
  put("job/cpu.max", "max 100000");
  put("job/memory.max", "max");
  put("cpu/cpu.cfs_quota_us", "-1");
  put("cpu/cpu.cfs_period_us", "100000");
  const CgroupLimits limits = read("1:cpu:/\n0::/job\nnonsense\n");
  EXPECT_EQ(limits.cpus, std::nullopt);
  EXPECT_EQ(limits.free_memory, std::nullopt);
}

TEST_F(CgroupLimitsTest, TightestAncestorAppliesAndPageCacheIsFree) {
  put("slice/cpu.max", "250000 100000");
  put("slice/job:1/cpu.max", "800000 100000");
  put("slice/memory.max", "9000");
  put("slice/job:1/memory.max", "4000");
  put("slice/job:1/memory.current", "3000");
  put("slice/job:1/memory.stat", "anon 1000\nshmem 500\ninactive_file 1000\nactive_file 500");
  EXPECT_EQ(read("0::/slice/job:1\n").cpus, 3);
  EXPECT_EQ(read("0::/slice/job:1\n").free_memory, 2500U);
  put("slice/job:1/memory.high", "1000");
  EXPECT_EQ(read("0::/slice/job:1\n").free_memory, 0U);
}

TEST_F(CgroupLimitsTest, ReadsVersion1InAContainer) {
  put("cpu,cpuacct/cpu.cfs_quota_us", "50000");
  put("cpu,cpuacct/cpu.cfs_period_us", "100000");
  put("memory/memory.limit_in_bytes", "4000");
  put("memory/memory.usage_in_bytes", "3000");
  put("memory/memory.stat", "inactive_file 1\ntotal_inactive_file 2000");
  const CgroupLimits limits = read("4:memory:/docker/abc\n2:cpu,cpuacct:/docker/abc\n");
  EXPECT_EQ(limits.cpus, 1);
  EXPECT_EQ(limits.free_memory, 3000U);
}

TEST(HostLimits, FollowTheAffinityMask) {
  // Each thread has its own mask, so the other tests are not affected.
  std::thread([] {
    const int cpu = ::sched_getcpu();
    cpu_set_t mask;
    CPU_ZERO(&mask);
    CPU_SET(static_cast<size_t>(cpu), &mask);
    ASSERT_EQ(::sched_setaffinity(0, sizeof mask, &mask), 0);
    EXPECT_EQ(usable_cpu_count(), 1);
    EXPECT_EQ(restricted_cpu_list(), ::sysconf(_SC_NPROCESSORS_ONLN) > 1 ? std::to_string(cpu) : "");
  }).join();
}

}  // namespace o2lab::host_limits_test
