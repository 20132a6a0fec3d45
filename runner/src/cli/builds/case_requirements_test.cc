// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/builds/case_requirements.h"

#include <gmock/gmock.h>

#include "base/files/paths.h"
#include "base/files/temporary_dir.h"
#include "kernel/kernel_ref.h"

namespace o2lab::case_requirements_test {

TEST(ModuleThatDebianLacks, SkipsOnlyAShippedCaseOnAnotherVersion) {
  const TemporaryDir dir(testing::TempDir());
  RunOptions run;
  run.repository = dir.path();
  const fs::path kernel = KernelRef("stock").dir(run.repository);
  fs::create_directories(kernel);
  for (const char* name : {"vmlinux", "modules.erofs", "release", "config"}) write_file(kernel / name, "x");
  write_file(kernel / "build.json", R"({"flavour": "stock", "source": {"kind": "debian", "base": "6.1"}})");
  fs::create_directory(run.repository / "kernel-config");
  write_file(run.repository / "kernel-config/add-modules.sh",
             "#!/bin/sh\necho \"kernel: error: no module $2\" >&2; exit 2\n", 0755);
  CaseSpec spec;
  spec.suite = "Bug";
  spec.name = "GlobalHeartbeatIgnoresNvme";
  spec.requirements.modules = {"nvme_loop"};
  EXPECT_THAT(unmet_requirement_reason(run, spec, "stock"), testing::HasSubstr("no module nvme_loop"));
  CaseSpec of_user = spec;
  of_user.name = "OfAUser";
  EXPECT_EQ(unmet_requirement_reason(run, of_user, "stock"), "");
  write_file(kernel / "build.json", R"({"flavour": "stock", "source": {"kind": "debian", "base": "6.12"}})");
  EXPECT_EQ(unmet_requirement_reason(run, spec, "stock"), "");
}

}  // namespace o2lab::case_requirements_test
