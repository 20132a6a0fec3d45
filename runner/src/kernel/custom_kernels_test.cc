// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/custom_kernels.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/files/temporary_dir.h"
#include "base/refusal_for_test.h"
#include "kernel/kernel_ref.h"
#include "kernel/layers.h"
#include "kernel/mount_options.h"

namespace o2lab {
namespace custom_kernels_test {

using testing::HasSubstr;

/// A repository with a built flavour stock, whose build scripts only record how they were called.
class CustomKernels : public testing::Test {
 protected:
  CustomKernels() {
    const fs::path kernel = KernelRef("stock").dir(root_);
    fs::create_directories(kernel);
    for (const char* name : {"vmlinux", "modules.erofs", "release"}) write_file(kernel / name, "x");
    write_file(kernel / "config",
               "CONFIG_NR_CPUS=4\n# CONFIG_OFF is not set\nCONFIG_NFSD=m\nCONFIG_NFSD_V4=y\n");
    write_file(
        kernel / "build.json",
        R"({"flavour": "stock", "hash": "abc", "series": "none", "source": {"kind": "debian", "base": "7.3"}})");
    fs::create_directories(root_ / "kernel-config");
    write_file(root_ / "kernel-config/versions", "6.12 trixie 1\n6.1 bookworm 1\n");
    write_file(root_ / "kernel-config/build.sh", "#!/bin/sh\necho \"$KERNEL $KERNEL_SRC\" >\"$0.call\"\n",
               0755);
  }
  std::string with_options(const std::string& kernel, const KernelOptions& options) const {
    return build_kernel_with_options(root_, kernel, options, {"nbd"}, stop_, nullptr);
  }
  std::string last_build() const { return read_file_or_empty(root_ / "kernel-config/build.sh.call"); }

  const TemporaryDir dir_{testing::TempDir()};
  const fs::path root_ = dir_.path();
  const StopFd stop_;
};

TEST_F(CustomKernels, KernelThatHasTheOptionsIsKept) {
  EXPECT_EQ(with_options("stock@none", {{"CONFIG_NFSD", "m"}, {"CONFIG_OFF", "n"}, {"CONFIG_NR_CPUS", "4"}}),
            "stock@none");
  EXPECT_EQ(last_build(), "");
}

TEST_F(CustomKernels, OtherValueBuildsLabWithTheSameSourceAndVariant) {
  const KernelRef kernel(with_options("stock@05", {{"CONFIG_NFSD", "y"}}));
  EXPECT_TRUE(kernel.is_custom());
  EXPECT_EQ(kernel.variant(), "05");
  const std::string flavour = kernel.base().name();
  EXPECT_EQ(read_file(root_ / "build/flavours" / flavour), "base lab\nCONFIG_NFSD=y\nmodule nbd\n");
  EXPECT_EQ(last_build(), flavour + " 7.3\n");
  EXPECT_EQ(with_options("debian-6.1", {{"CONFIG_NFSD", "y"}}), flavour + "@none");
  EXPECT_EQ(last_build(), flavour + " 6.1\n");
  EXPECT_NE(with_options("stock", {{"CONFIG_OFF", "y"}}), flavour);
}

TEST_F(CustomKernels, MisspeltOptionDoesNotCountAsOff) {
  EXPECT_THAT(input_error_of([&] {
                with_options("stock", {{"CONFIG_OF", "n"}});
              }),
              HasSubstr("CONFIG_OF=n: the configuration of the kernel patched does not list"));
}

TEST_F(CustomKernels, MountOptionsAreGenericOrInAModule) {
  const KernelBuild kernel = load_kernel(root_, "stock");
  write_file(kernel.modules, std::string("commit=%u\0discard\0", 18));
  EXPECT_EQ(unknown_mount_option_error(
                kernel, {"noatime", "relatime", "nodiratime", "_netdev", "commit=5", "discard", "nodiscard"}),
            "");
  EXPECT_THAT(unknown_mount_option_error(kernel, {"ro", "noatim"}), HasSubstr("has no mount option noatim"));
}

TEST_F(CustomKernels, ReasonsNameTheOption) {
  const KernelBuild kernel = load_kernel(root_, "stock");
  EXPECT_EQ(unmet_option_reason(kernel, {{"CONFIG_OFF", "y"}}),
            "needs CONFIG_OFF=y, but the kernel patched has n");
  EXPECT_EQ(too_many_cpus_reason(kernel, 4), "");
  EXPECT_THAT(too_many_cpus_reason(kernel, 5), HasSubstr("CONFIG_NR_CPUS=5"));
}

TEST_F(CustomKernels, LayerChangesTheHashAndItsCopyNeedsNoScript) {
  const fs::path script = root_ / "kernel-config/add-modules.sh", built = root_ / "a layer";
  fs::create_directory(built);
  write_file(built / "hash", "123");
  write_file(script, "#!/bin/sh\necho 'layer is ready: " + built.native() + "'\n", 0755);
  const KernelBuild base = load_kernel(root_, "stock");
  LayerBuilder layers(root_, stop_, nullptr);
  EXPECT_EQ(&layers.with_modules(base, {}), &base);
  EXPECT_EQ(layers.with_modules(base, {"nbd"}).info.at("hash"), "abc+123");

  const fs::path copy = root_ / layers.directories().begin()->first;
  fs::create_directories(copy.parent_path());
  fs::rename(built, copy);
  fs::remove(script);
  EXPECT_EQ(LayerBuilder(root_, stop_, nullptr).with_modules(base, {"nbd"}).modules, copy / "modules.erofs");
}

}  // namespace custom_kernels_test
}  // namespace o2lab
