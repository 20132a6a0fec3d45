// SPDX-License-Identifier: GPL-2.0-or-later
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/refusal_for_test.h"
#include "caseapi/case_stacks.h"
#include "caseapi/settings.h"
#include "caseapi/topology_file.h"
#include "cluster/requirements_text.h"
#include "script/script_case.h"
#include "script/script_header.h"
#include "stack/corosync.h"
#include "stack/stack.h"

namespace o2lab {
namespace script_requirements_test {

using testing::ElementsAre;
using testing::HasSubstr;

constexpr const char* kEveryRequirement =
    "#!/bin/bash\n# Modules: dm-multipath, nfsd.ko\n# Packages: lvm2 g++\n# Packages: strace  # for the trace\n"
    "# Cmdline: preempt=full dyndbg=\"module dlm +p\"\n# Config: CONFIG_SECURITY_SMACK=y CONFIG_LSM=\"smack,bpf\"\n"
    "# Cpus: 2 (for the race)\n# Memory: 1 GiB\n# Mount: -o noatime, data=writeback\nnode1 true\n";

TEST(ScriptRequirements, HeaderFillsTheTopology) {
  const Topology topology = topology_of_case(script_spec("a.sh", kEveryRequirement), "");
  const Requirements& required = topology.requirements;
  EXPECT_THAT(required.modules, ElementsAre("dm_multipath", "nfsd"));
  EXPECT_THAT(required.packages, ElementsAre("g++", "lvm2", "strace"));
  EXPECT_THAT(required.cmdline, ElementsAre("preempt=full", "dyndbg=\"module dlm +p\""));
  EXPECT_EQ(required.config.at("CONFIG_LSM"), "\"smack,bpf\"");
  EXPECT_EQ(required.mount_options("acl"), "acl,noatime,data=writeback");
  EXPECT_EQ(topology.vcpus, 2);
  EXPECT_EQ(topology.memory, 1ULL << 30);
}

TEST(ScriptRequirements, TextForBundlesIsReadBack) {
  const Requirements required =
      script_spec(
          "a.sh",
          std::string("# DiskSize: 2T\n# DiskImage: my dump\n# Heartbeat: global\n# Service: o2cb\n") +
              kEveryRequirement)
          .requirements;
  EXPECT_EQ(requirements_as_text(required).size(), requirement_keys().size());
  EXPECT_EQ(requirements_from_text(requirements_as_text(required), "bundle"), required);
  EXPECT_THAT(input_error_of([] {
                requirements_from_text({{"Modules", "a; reboot"}}, "bundle");
              }),
              HasSubstr("bundle: Modules: \"a;\""));
}

TEST(ScriptRequirements, PastedLinesAreSilentComments) {
  for (const std::string line : {"# Modules linked in: ocfs2 ocfs2_dlm jbd2",
                                 "# CPU: 0 PID: 42 Comm: sh",
                                 "# CPU: 1",
                                 "#   CPUS: 8",
                                 "#   MEMORY: 16 GB",
                                 "# CPU(s): 4",
                                 "# Memory state around the buggy address:",
                                 "# Modules:",
                                 "# kernel config: https://example.org/x/.config",
                                 "# config: x86_64-defconfig",
                                 "# CONFIG_KASAN=y",
                                 "# CONFIG_KASAN is not set",
                                 "# Command line: root=/dev/sda",
                                 "# mount: /mnt: permission denied.",
                                 "# [ 1.5] Memory: 512M",
                                 "# modules nfsd",
                                 "#mount -o noatime",
                                 "# Modules: none",
                                 "# Packages: none needed",
                                 "# Mount: default"})
    for (const std::string& text : {line + "\ntrue\n", "true\n" + line + "\n"}) {
      const ScriptHeader header = read_header("a.sh", parse_script(text));
      EXPECT_TRUE(header.settings.empty() && header.warnings.empty()) << text;
    }
}

TEST(ScriptRequirements, DoubtfulLinesAreCommentsWithAWarning) {
  for (const std::string text :
       {"# Memory: 2014584K/2096600K available (14339K kernel code)\n", "# Modules: ocfs2(OE) jbd2\n",
        "# Config: https://example.org/x/.config\n", "# Cmdline: BOOT_IMAGE=/vmlinuz ro quiet\n",
        "# Cmdline: ./repro -t 5\n", "# Mount: fails on the second node\n", "# Mount: a;reboot\n",
        "# Package: ocfs2-tools\n", "# modules: nfsd\n", "true\n# Cpus: 2\n", "#   Memory: 16 GB\n",
        "#   Config: CONFIG_KASAN=y\n", "# Modules: are loaded by init\n",
        "# Cmdline: mkfs.ocfs2 -b 4096 /dev/sda\n", "# Mount: mount fails on /mnt\n"}) {
    const ScriptHeader header = read_header("a.sh", parse_script(text));
    EXPECT_TRUE(header.settings.empty()) << text;
    EXPECT_EQ(header.warnings.size(), 1U) << text;
  }
}

TEST(ScriptRequirements, MistakesNameTheLineAndTheRemedy) {
  for (const auto& [line, remedy] : std::vector<std::pair<const char*, const char*>>{
           {"# Cpus: 17", "a.sh:1: Cpus: \"17\": use a number from 1 to 16"},
           {"# Memory: 512", "a.sh:1: Memory: \"512\": use a size from 64 MiB to 64 GiB"},
           {"# Memory: 32M", "from 64 MiB"},
           {"# Memory: 2G per node", "use a size"},
           {"# Cmdline: preempt=full quiet", "\"quiet\": the lab decides"},
           {"# Packages: lvm2 LVM", "\"LVM\": use names of Debian packages"},
           {"# Packages: LVM2", "\"LVM2\": use names of Debian packages"},
           {"# Mount: noatime data=writeback", "use mount options with commas"},
           {"# Config: KASAN=y", "a.sh:1: Config: \"KASAN=y\": write CONFIG_NAME=y"},
           {"# Config: CONFIG_KASAN", "write CONFIG_NAME=y"}}) {
    const std::string text = line;
    EXPECT_THAT(input_error_of([&] { script_spec("a.sh", text); }), HasSubstr(remedy));
  }
}

TEST(Requirements, CaseAddsToTheTopologyFile) {
  const std::string file = "[cluster]\nnodes = 2\nstack = \"dlm\"\n[node]\nvcpus = 4\n";
  Topology topology = parse_topology(
      file + "modules = [\"nbd\"]\nconfig = [\"CONFIG_HZ=100\"]\n[disk]\nmount = [\"noatime\"]\n", "x.toml");
  topology.require({.modules = {"nfsd"}, .config = {{"CONFIG_HZ", "1000"}}, .mount = {"ro"}});
  EXPECT_EQ(requirements_as_text(topology.requirements),
            (std::map<std::string, std::string>{
                {"Config", "CONFIG_HZ=1000"}, {"Modules", "nbd nfsd"}, {"Mount", "noatime,ro"}}));
  EXPECT_EQ(topology.vcpus, 4);
  EXPECT_THAT(input_error_of([&] { parse_topology(file + "cmdline = [\"init=/bin/sh\"]\n", "x.toml"); }),
              HasSubstr("x.toml:6: node.cmdline: \"init=/bin/sh\": the lab decides how a node boots"));
}

TEST(Requirements, InvalidDeclarationIsReportedWithItsFile) {
  CaseSpec spec;
  spec.file = "mine.cc";
  spec.line = 7;
  NeedsPackages("LVM2")(spec);
  EXPECT_THAT(input_error_of([&] { topology_of_case(spec, ""); }),
              HasSubstr("mine.cc:7: Packages: \"LVM2\""));
}

TEST(Requirements, EveryStackMountsWithTheOptions) {
  for (const StackRow& row : stacks())
    for (const std::string& file_system : row.file_systems) {
      ClusterPlan plan;
      plan.topology.stack = row.name;
      plan.topology.file_system = file_system;
      plan.topology.require({.mount = {"nodiratime"}});
      std::string scripts;
      for (const StackStep& step : steps_until(plan, row.mounted))
        for (const auto& [node, script] : step.scripts) scripts += script;
      EXPECT_THAT(scripts, HasSubstr("nodiratime")) << row.name << " " << file_system;
    }
}

TEST(ScriptRequirements, CorosyncGetsASecondLink) {
  const auto topology = [](const char* text) { return topology_of_case(script_spec("a.sh", text), ""); };
  const Topology two = topology("# Fs: gfs2\n# CorosyncLinks: 2\n# DlmProtocol: SCTP\n");
  EXPECT_EQ(two.dlm_protocol, "sctp");
  EXPECT_THAT(stack_config::corosync(two, 2, 5s),
              HasSubstr("ring0_addr: 10.77.0.2\n    ring1_addr: 10.78.0.2\n  }"));
  EXPECT_EQ(topology("# Stack: pacemaker\n# CorosyncLinks: 2\n").corosync_links, 2);
  EXPECT_THAT(input_error_of([&] { topology("# CorosyncLinks: 3\n"); }), HasSubstr("from 1 to 2"));
  for (const char* text : {"# CorosyncLinks: 2\n", "# Stack: pacemaker\n# DlmProtocol: sctp\n"})
    EXPECT_THAT(input_error_of([&] { topology(text); }), HasSubstr("has no effect on the stack"));
}

}  // namespace script_requirements_test
}  // namespace o2lab
