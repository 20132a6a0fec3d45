// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/bench/peer_vng.h"

#include <gmock/gmock.h>

#include <cstdlib>

#include "base/error.h"
#include "base/files/temporary_dir.h"

namespace o2lab {
namespace peer_vng_test {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsSupersetOf;
using testing::Not;

/// Sets an environment variable and restores it on destruction.
class Environment {
 public:
  Environment(const char* name, const std::string& value) : name_(name) {
    if (const char* before = std::getenv(name)) before_ = before;
    ::setenv(name, value.c_str(), 1);
  }
  ~Environment() {
    if (before_)
      ::setenv(name_, before_->c_str(), 1);
    else
      ::unsetenv(name_);
  }

 private:
  const char* name_;
  std::optional<std::string> before_;
};

QemuMachineConfig machine(Accel accel) {
  return {.memory_bytes = 256ULL << 20, .vcpus = 1, .accel = accel, .runtime_dir = {}};
}

/// Creates the files of a built kernel that load_kernel() reads.
fs::path build_kernel(const fs::path& repository, const std::string& flavour, const std::string& config) {
  fs::path dir = repository / "build/kernel" / flavour;
  fs::create_directories(dir);
  for (const char* file : {"vmlinux", "modules.erofs"}) write_file(dir / file, "");
  write_file(dir / "build.json", "{}");
  write_file(dir / "release", "6.1.0-test\n");
  write_file(dir / "config", config);
  return dir;
}

TEST(VngCommand, UsesTheSameMachine) {
  EXPECT_THAT(virtme_ng_command("/p/vng", "/k/vmlinuz", machine(Accel::tcg), false),
              ElementsAre("/p/vng", "--run", "/k/vmlinuz", "--cpus", "1", "--memory", "256M", "--disable-kvm",
                          "--force-9p", "--", "true"));
}

TEST(VngCommand, UsesKvmAndVirtiofsIfAvailable) {
  const auto command = virtme_ng_command("/p/vng", "/k/vmlinuz", machine(Accel::kvm), true);
  EXPECT_THAT(command, Not(Contains("--disable-kvm")));
  EXPECT_THAT(command, Not(Contains("--force-9p")));
}

TEST(VngCanBoot, Needs9pOrVirtiofs) {
  EXPECT_TRUE(virtme_ng_can_boot("CONFIG_SMP=y\nCONFIG_9P_FS=m\n"));
  EXPECT_TRUE(virtme_ng_can_boot("CONFIG_VIRTIO_FS=y\n"));
  EXPECT_FALSE(virtme_ng_can_boot("# CONFIG_9P_FS is not set\nCONFIG_9P_FS_POSIX_ACL=y\n"));
  EXPECT_FALSE(virtme_ng_can_boot(""));
}

TEST(KernelForVng, IsTheSelectedKernelIfPossible) {
  const TemporaryDir dir(fs::temp_directory_path());
  const fs::path build = build_kernel(dir.path(), "lab", "CONFIG_9P_FS=y\n");
  const VirtmeNgKernel kernel = kernel_for_virtme_ng(dir.path(), "lab");
  EXPECT_EQ(kernel.flavour, "lab");
  EXPECT_EQ(kernel.image, fs::canonical(build) / "vmlinux");
  EXPECT_EQ(kernel.unavailable_reason, "");
}

TEST(KernelForVng, IsDebiansKernelOtherwise) {
  const TemporaryDir dir(fs::temp_directory_path());
  const Environment cache("XDG_CACHE_HOME", dir.path() / "cache");
  build_kernel(dir.path(), "lab", "");
  build_kernel(dir.path(), "stock", "CONFIG_9P_FS=m\n");
  const fs::path image = dir.path() / "cache/o2lab/kernel/stock/6.1.0-test/boot/vmlinuz-6.1.0-test";
  EXPECT_THAT(kernel_for_virtme_ng(dir.path(), "lab").unavailable_reason,
              HasSubstr("vmlinuz-6.1.0-test: cannot be read"));
  fs::create_directories(image.parent_path());
  write_file(image, "");
  const VirtmeNgKernel kernel = kernel_for_virtme_ng(dir.path(), "lab");
  EXPECT_EQ(kernel.flavour, "stock");
  EXPECT_EQ(kernel.image, image);
  EXPECT_EQ(kernel.unavailable_reason, "");
}

TEST(KernelForVng, ExplainsHowToBuildAMissingKernel) {
  const TemporaryDir dir(fs::temp_directory_path());
  build_kernel(dir.path(), "lab", "");
  EXPECT_THAT(kernel_for_virtme_ng(dir.path(), "lab").unavailable_reason,
              HasSubstr("run `make bench-peers`"));
}

TEST(FindVng, UsesTheVariable) {
  const TemporaryDir dir(fs::temp_directory_path());
  const fs::path program = dir.path() / "vng";
  const Environment path("PATH", dir.path());
  const Environment unnamed("VNG", "");
  EXPECT_EQ(find_virtme_ng(), "");
  write_file(program, "", 0755);
  EXPECT_EQ(find_virtme_ng(), program);
  const Environment named("VNG", dir.path() / "none");
  EXPECT_THROW(find_virtme_ng(), Error);
}

}  // namespace peer_vng_test
}  // namespace o2lab
