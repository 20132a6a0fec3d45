// SPDX-License-Identifier: GPL-2.0-or-later
#include "script/script_case.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/files/paths.h"
#include "base/files/temporary_dir.h"
#include "base/refusal_for_test.h"
#include "caseapi/case_stacks.h"
#include "script/script_header.h"

namespace o2lab {
namespace script_case_test {

using testing::HasSubstr;

std::string refused(std::string_view text) {
  return input_error_of([&] { script_spec("steps.sh", text); });
}

TEST(ScriptCase, ReadyManagedImpliesTheStackTopologyAndUserMode) {
  const CaseSpec spec = script_spec("a.sh", "# Ready: managed\n");
  EXPECT_EQ(spec.ready, Ready::managed);
  EXPECT_EQ(spec.topology, "stack-three-node");
  EXPECT_EQ(spec.heartbeat_mode, HeartbeatMode::user);
}

TEST(ScriptCase, HeaderSettingsFillTheSpec) {
  const CaseSpec spec = script_spec("x/lost-append.sh",
                                    "#!/bin/bash\n\n# Reported on the list: it goes like this.\n"
                                    "# Guards: an append is not lost\n#NODES : 5\n# ready: O2CB\n"
                                    "# Mode: user\n# Kernels: node1=stock node12=@none\nnode1 true\n");
  EXPECT_EQ(spec.guards, "an append is not lost");
  EXPECT_EQ(spec.nodes, 5);
  EXPECT_EQ(spec.ready, Ready::o2cb);
  EXPECT_EQ(spec.heartbeat_mode, HeartbeatMode::user);
  EXPECT_EQ(spec.kernels, (std::map<int, std::string>{{1, "stock"}, {12, "@none"}}));
}

TEST(ScriptCase, StorageIsASettingUnlessItIsPastedText) {
  EXPECT_EQ(script_spec("a.sh", "# Storage: 4K\n").storage, "4k");
  EXPECT_EQ(script_spec("a.sh", "# Storage: lvm\n").stack, "dlm");
  for (const char* pasted :
       {"# Storage: iSCSI\n", "# Storage: LVM on a SAN, 2 TB\n", "true\n# Storage: EMC VNX\n"})
    EXPECT_EQ(script_spec("a.sh", pasted).storage, "") << pasted;
  EXPECT_THAT(refused("# Storage: multipth\n"),
              HasSubstr("steps.sh:1: Storage: \"multipth\" is not a storage"));
  EXPECT_THAT(refused("true\n# Storage: lvm\n"), HasSubstr("this setting would be ignored"));
  for (const char* other : {"# Stack: o2cb\n", "# Mode: user\n"})
    EXPECT_THAT(refused(std::string("# Storage: lvm\n") + other), HasSubstr("use the stack dlm")) << other;
  EXPECT_THAT(refused("# Storage: 4k\n# Format: -b 1024\n"), HasSubstr("smaller than the sectors"));
}

TEST(ScriptCase, HeaderErrorsNameTheLine) {
  EXPECT_THAT(refused("# Nodes: many\n"),
              HasSubstr("steps.sh:1: Nodes: \"many\": use a number from 1 to 16"));
  EXPECT_THAT(refused("#!/bin/sh\n# Node: 3\n"), HasSubstr("steps.sh:2: Node: write Nodes"));
  EXPECT_THAT(refused("# Ready: up\n"),
              HasSubstr("use booted, configured, o2cb, heartbeat, mounted, pacemaker or managed"));
  for (const char* wrong : {"stock", "node1", "node1=", "node=stock", "node0=stock", "node1x=stock"})
    EXPECT_THAT(refused(std::string("# Kernels: ") + wrong + "\n"), HasSubstr("write node2=KERNEL")) << wrong;
}

TEST(ScriptCase, MisplacedOrMisspeltSettingIsRefused) {
  for (const char* text :
       {"set -eu\n# Fs: gfs2\n", "# Filesystem: gfs2\n", "# File system: gfs2\n", "## Fs: gfs2\n",
        "# Fs = gfs2\n", "# Fs=gfs2\n", "# Fs gfs2\n", "true\n  # fstype: gfs2\n"})
    EXPECT_THAT(refused(text),
                HasSubstr(": this setting would be ignored: write `# Fs: gfs2` above the first command"))
        << text;
  for (const char* text : {"# Nodes: 5\ntrue\n# Nodes: 2\n", "# Stakc: dlm\n", "# Kernal: debug\n",
                           "# Timout: 30\n", "true\n# Kernel: stock@none\n", "true\n# Format: -b 1024\n",
                           "# Stack: dml\n", "# Stack: dlm, controld\n", "# Fs: gfs2 please\n"})
    EXPECT_THAT(refused(text), HasSubstr("steps.sh:")) << text;
  EXPECT_EQ(script_spec("a.sh",
                        "#\xC2\xA0"
                        "Fs: gfs2\n")
                .file_system,
            "gfs2");
  EXPECT_EQ(script_spec("a.sh", "set -u\n# Guards: late\n").guards, "late");
}

TEST(ScriptCase, AdviceForAnIgnoredSettingIsAValidSetting) {
  for (const auto& [text, advice] : std::vector<std::pair<std::string, std::string>>{
           {"set -eu\n# Topology: kernel-defaults", "# Topology: kernel-defaults"},
           {"set -eu\n# Fs: gfs2  # needs dlm", "# Fs: gfs2"},
           {"set -eu\n# Nodes: 2 (node3 is not needed)", "# Nodes: 2"},
           {"set -eu\n# Timeout: 1800 seconds", "# Timeout: 1800 seconds"},
           {"set -eu\n# Timeout: 60s", "# Timeout: 60s"},
           {"set -eu\n# Kernel: debian", "# Kernel: debian"},
           {"set -eu\n# Kernel: debian-7.3", "# Kernel: debian-7.3"},
           {"# Topolgy: kernel-defaults", "# Topology: kernel-defaults"},
           {"# Filesystem: gfs2 (lock_dlm)", "# Fs: gfs2"},
       }) {
    EXPECT_THAT(refused(text), HasSubstr("write `" + advice + "` above")) << text;
    EXPECT_EQ(refused(advice), "accepted");
  }
}

TEST(ScriptCase, PastedTextStaysAComment) {
  for (const std::string line :
       {"# CPU: 1 PID: 42 Comm: sh", "# Stack: ffff888100a3c000 0000000000000246",
        "# Stack: ffff888100a3c000", "# Stack:", "# Stack: dlm_lock+0x1/0x2", "# FS: OCFS2 on iSCSI",
        "# FS:  00007f3a(0000) GS:ffff8881(0000)", "# Code: 48", "# Mode: 0644", "# Clock: 2400 MHz",
        "# Inodes: 12", "# Node 1", "# Kernel panic", "# Filesystem: ocfs2", "# Notes: see below"})
    for (const std::string& text : {line + "\ntrue\n", "true\n" + line + "\n"}) {
      const ScriptHeader header = read_header("a.sh", parse_script(text));
      EXPECT_TRUE(header.settings.empty() && header.warnings.empty()) << text;
    }
  for (const char* text : {"node1 '\n# Fs: gfs2\n'\n", "cat <<END\n# Fs: gfs2\nEND\n", "true\n#timeout=30\n",
                           "true\n# Node: 1\n", "true\n# Kernel: panics here\n"})
    EXPECT_EQ(refused(text), "accepted") << text;
  for (const char* text :
       {"# FS: GFS2 on iSCSI\n", "# Stack: corosync\n", "# fs=gfs2\n", "# FS: ext4\n", "# Stack: empty\n",
        "true\n# Topology: short\n", "true\n# Timeout: 30 minutes\n", "true\n# Fs: gfs2 is needed\n"})
    EXPECT_EQ(read_header("a.sh", parse_script(text)).warnings.size(), 1U) << text;
}

TEST(ScriptCase, FileSystemAloneChoosesItsStack) {
  const TemporaryDir dir(testing::TempDir());
  write_file(dir.path() / "on-gfs2.sh", "# Fs: gfs2\nnode1 true\n");
  const std::string name = register_script(dir.path() / "on-gfs2.sh");
  EXPECT_EQ(find_case(name)->spec.stack, "dlm");
  EXPECT_THAT(select_case_variants({{"dlm"}, {}}, {name}, false), testing::ElementsAre(name));
  EXPECT_THAT(select_case_variants({{}, {"gfs2"}}, {name}, false), testing::ElementsAre(name));
  EXPECT_THAT(refused("# Stack: o2cb\n# Fs: gfs2\n"), HasSubstr("gfs2 does not run on the stack o2cb"));
}

TEST(ScriptCase, EverySettingTakesRemarksAndUnits) {
  const CaseSpec spec = script_spec(
      "a.sh",
      "# Nodes: 2  # enough\n# Timeout: 5m (slow)\n# Fs: gfs2 # too\n# Memory: 1.5G\n# Guards: a (b) # c\n");
  EXPECT_EQ(spec.nodes, 2);
  EXPECT_EQ(spec.time_limit, 300s);
  EXPECT_EQ(spec.file_system, "gfs2");
  EXPECT_EQ(spec.requirements.memory, 1536ULL << 20);
  EXPECT_EQ(spec.guards, "a (b) # c");
}

TEST(ScriptCase, ContradictionsAreReported) {
  EXPECT_THAT(refused("# Stack: dlm\n# Mode: user\n"), HasSubstr("steps.sh:2: Mode: the stack dlm does not"));
  EXPECT_THAT(refused("# Clock: atuo\n"), HasSubstr("use auto or real"));
  EXPECT_EQ(read_header("a.sh", parse_script("# Nodes: 2\n# Nodes: 4\n")).warnings.size(), 1U);
}

TEST(ScriptCase, DefaultTopologyFollowsFromTheHeader) {
  for (const auto& [header, topology] :
       std::map<std::string, std::string>{{"# Nodes: 2\n", "two-node"},
                                          {"# Nodes: 8\n# Clock: auto\n", "sixteen-node"},
                                          {"# Clock: auto\n", "kernel-defaults"},
                                          {"# Clock: auto\n# Stack: dlm\n", "stack-kernel-defaults"},
                                          {"# Clock: auto\n# Topology: short\n", "three-node"},
                                          {"# Clock: auto\n# Topology: two-node\n", "two-node"}})
    EXPECT_EQ(effective_topology_name(script_spec("a.sh", header), kAutoTopology), topology) << header;
}

TEST(ScriptCase, NoKeyOfItsOwnTopologyIsIgnored) {
  const TemporaryDir dir(testing::TempDir());
  write_file(
      dir.path() / "mine (1).toml",
      "[cluster]\nnodes = 2\nstack = 'dlm'\nfence_method = 'panic'\n[disk]\nvolumes = 2\nformat = '-b 1024'\n");
  const CaseSpec spec = script_spec(dir.path() / "a.sh", "# Topology: mine (1).toml\n# Format: -C 8192\n");
  const Topology topology = topology_of_case(spec, kAutoTopology);
  EXPECT_EQ(spec.nodes, 2);
  EXPECT_EQ(spec.volumes, 2);
  EXPECT_EQ(topology.stack, "dlm");
  EXPECT_EQ(topology.fence_method, FenceMethod::panic);
  EXPECT_EQ(topology.format, "-b 1024 -C 8192");
}

TEST(ScriptCase, AllShippedScriptsLoad) {
  int count = 0;
  for (const fs::directory_entry& bug : fs::directory_iterator(repository_root() / "cases/bugs"))
    if (const fs::path script = bug.path() / "steps.sh"; fs::exists(script)) {
      EXPECT_EQ(input_error_of([&] { load_script(script); }), "accepted");
      EXPECT_TRUE(read_header(script, parse_script(read_file(script))).warnings.empty()) << script;
      ++count;
    }
  EXPECT_GT(count, 0);
}

TEST(ScriptCase, CaseNameIsDerivedFromTheFileName) {
  EXPECT_EQ(camel_case("lost-append_2"), "LostAppend2");
  EXPECT_EQ(camel_case("gr\xC3\xBC\xC3\x9F.e"), "GrE");
  const TemporaryDir dir(testing::TempDir());
  write_file(dir.path() / "one-step.sh", "node1 true\n");
  EXPECT_EQ(register_script(dir.path() / "one-step.sh"), "Script.OneStep");
  EXPECT_EQ(register_script(dir.path() / "one-step.sh"), "Script.OneStep") << "once";
  write_file(dir.path() / "one_step.sh", "node1 false\n");
  EXPECT_EQ(register_script(dir.path() / "one_step.sh"), "Script.OneStep2");
}

TEST(ScriptCase, FilesThatBashWouldMisreadAreRefused) {
  const TemporaryDir dir(testing::TempDir());
  write_file(dir.path() / "dos.sh", "node1 true\r\n");
  write_file(dir.path() / "empty.sh", "\n \n");
  write_file(dir.path() / "ignored.sh", "\n! node1 test -e /mnt/deleted\nnode1 true\n");
  write_file(dir.path() / "mac.sh", "# one comment\rnode1 false\r");
  EXPECT_NO_THROW(register_script(dir.path() / "dos.sh")) << "bash gets a copy with LF";
  EXPECT_THROW(register_script(dir.path() / "mac.sh"), Error);
  EXPECT_THROW(register_script(dir.path() / "empty.sh"), Error);
  EXPECT_THROW(register_script(dir.path() / "none.sh"), Error);
  EXPECT_THAT(input_error_of([&] { register_script(dir.path() / "ignored.sh"); }),
              HasSubstr("ignored.sh:2: bash ignores the result of `! COMMAND`: write `refuse COMMAND`"));
  write_file(dir.path() / "sources.sh", "source \"$(dirname \"$0\")/ignored.sh\"\n");
  EXPECT_THAT(input_error_of([&] { register_script(dir.path() / "sources.sh"); }),
              HasSubstr("ignored.sh:2: bash ignores"));
}

}  // namespace script_case_test
}  // namespace o2lab
