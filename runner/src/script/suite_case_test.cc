// SPDX-License-Identifier: GPL-2.0-or-later
#include "script/suite_case.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/files/temporary_dir.h"
#include "base/refusal_for_test.h"
#include "caseapi/topology_file.h"
#include "script/suite_nodes.h"
#include "suite/suite_image.h"

namespace o2lab {
namespace suite_case_test {

using testing::HasSubstr;

std::string refused(const std::string& given) {
  return input_error_of([&] { suite_directory(given); });
}

TEST(SuiteCase, RejectsAnUnusableDirectory) {
  const TemporaryDir dir(testing::TempDir());
  EXPECT_THAT(refused(dir.path()), HasSubstr("the directory is empty"));
  write_file(dir.path() / "run", "");
  EXPECT_EQ(refused(dir.path()), "accepted");
  EXPECT_THAT(refused(dir.path() / "run"), HasSubstr("not a directory"));
  EXPECT_THAT(refused(dir.path() / "none"), HasSubstr("No such file"));
  EXPECT_THAT(refused("/usr/bin"), HasSubstr("copy it to another place"));
}

TEST(SuiteCase, RejectsPathsThatWouldHideSystemDirectoriesOnNodes) {
  for (const char* taken : {"/", "/root", "/etc", "/usr/lib/ltp", "/dev/shm/x", "/mnt/data/ltp", "/mnt1"})
    EXPECT_NE(suite_path_error(taken), "") << taken;
  for (const char* free :
       {"/root/ltp", "/home/me/xfstests", "/opt/ltp", "/mntdata/x", "/usr/local/ltp", "/tmp/x"})
    EXPECT_EQ(suite_path_error(free), "") << free;
}

TEST(SuiteCase, HasTheNodesOfTheTopology) {
  const TemporaryDir dir(testing::TempDir());
  const fs::path file = dir.path() / "small.toml";
  write_file(file, topology_text_with_suite_image(
                       "[cluster]\nname = \"lab\"\nnodes = 2\nfence_method = \"reset\"\n[node]\n"
                       "image = \"default\"\nmemory = \"256 MiB\"\nvcpus = 1\n[disk]\n"
                       "size = \"512 MiB\"\nvolumes = 2\nslots = 4\n[heartbeat]\n"
                       "dead_threshold = 4\n[o2net]\nidle_timeout = \"4 s\"\n"
                       "keepalive_delay = \"1 s\"\nreconnect_delay = \"1 s\"\n"));
  const SuiteProgram program{"/x/my-suite 2", "./run", true};
  EXPECT_EQ(register_suite(program, file), "Suite.MySuite2");
  const CaseSpec& spec = find_case("Suite.MySuite2")->spec;
  EXPECT_EQ(spec.nodes, 2);
  EXPECT_EQ(spec.volumes, 2);
  EXPECT_EQ(find_topology(effective_topology_name(spec, "")).image, "suite");
  EXPECT_THAT(suite_command(program, 2, 2), HasSubstr("cd '/x/my-suite 2'"));
  EXPECT_THAT(suite_command(program, 2, 2),
              HasSubstr("O2LAB_NODE=2 O2LAB_NODES=2 O2LAB_HOSTS='node1 node2' "));
}

TEST(SuiteCase, MpiFindsAllNodes) {
  const std::string script = install_suite_script("/x/my suite", "KEY", 3);
  EXPECT_THAT(script, HasSubstr("'node1\nnode2\nnode3'"));
  EXPECT_THAT(script, HasSubstr("/etc/openmpi/openmpi-default-hostfile")) << "Open MPI 4";
  EXPECT_THAT(script, HasSubstr("/etc/openmpi/prte-default-hostfile")) << "Open MPI 5";
}

}  // namespace suite_case_test
}  // namespace o2lab
