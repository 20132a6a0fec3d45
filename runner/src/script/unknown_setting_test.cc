// SPDX-License-Identifier: GPL-2.0-or-later
#include "script/unknown_setting.h"

#include <gmock/gmock.h>

#include "script/script_header.h"

namespace o2lab {
namespace unknown_setting_test {

size_t warnings_of(const std::string& text) {
  return read_header("a.sh", parse_script(text)).warnings.size();
}

TEST(UnknownSetting, NearMissNamesTheSetting) {
  for (const auto& [line, meant] : std::vector<std::pair<std::string, std::string>>{
           {"# Hearbeat: global", "Heartbeat: global"},
           {"# HEARTBEAT: global (two regions)", "Heartbeat: global"},
           {"# Heartbeat = global", "Heartbeat: global"},
           {"# DiskImag: no-such.img", "DiskImage: no-such.img"},
           {"# Mount options: noatime", "Mount: noatime"},
           {"# Pakages: lvm2 strace fio gdb", "Packages: lvm2 strace fio gdb"},
           {"# Timout: 5m", "Timeout: 5m"},
           {"# Kernal: 6.1", "Kernel: 6.1"},
           {"# Number of nodes: 2", "Nodes: 2"},
           {"# Links: 2", "CorosyncLinks: 2"}}) {
    EXPECT_EQ(unknown_setting_warning(line, false, "#"), "did you mean `# " + meant + "`?");
    EXPECT_EQ(warnings_of(line + "\ntrue\n"), 1U) << line;
  }
}

TEST(UnknownSetting, GuessGetsAWarningOnlyInTheHeader) {
  for (const std::string line : {"Until: booted", "Fence delay: 20 s", "NFS: 3", "RAM: 1G", "token: 3000",
                                 "o2net.idle_timeout = 10s", "Mkfs: -b 1024 -C 4096", "Hearbeat: gobal"}) {
    EXPECT_EQ(warnings_of("# " + line + "\n# Nodes: 2\ntrue\n"), 1U) << line;
    EXPECT_EQ(warnings_of("#   " + line + "\n# Nodes: 2\ntrue\n"), 0U) << line;
    EXPECT_EQ(warnings_of("# Nodes: 2\ntrue\n# " + line), 0U) << line;
  }
  EXPECT_EQ(warnings_of("# Fencing: slow\ntrue\n"), 1U);
}

TEST(UnknownSetting, DocumentationGetsNone) {
  for (const std::string line :
       {"SPDX-License-Identifier: MIT", "shellcheck source=lab/nfs.bash", "Usage: a.sh DIR", "TODO: shorten",
        "Reported-by: syzbot", "Thread: https://example.org/1", "https://example.org/?id=1",
        "Right: both nodes keep their locks", "the second mount: fails", "Seen: twice.",
        "Modules linked in: ocfs2", "Images: damaged"})
    EXPECT_EQ(warnings_of("# Nodes: 2\n# " + line + "\ntrue\n"), 0U) << line;
}

}  // namespace unknown_setting_test
}  // namespace o2lab
