// SPDX-License-Identifier: GPL-2.0-or-later
#include "debug/gdb_script.h"

#include <gmock/gmock.h>

#include "base/files/temporary_dir.h"

namespace o2lab::gdb_script_test {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

constexpr const char* kLayout =
    "ffffffff9a000000 T _stext\n"
    "ocfs2/build-id:aa11\n"
    "ocfs2/sections/.text:0xffffffffc0400000\n"
    "ocfs2/sections/.init.text:0xffffffffc0100000\n"
    "ocfs2/sections/.symtab:0xffffffffc0200000\n"
    "ocfs2/sections/.bss:0xffffffffc0500000\n"
    "ocfs2_dlm/build-id:ffff\n"
    "ocfs2_dlm/sections/.text:0xffffffffc0600000\n";

class GdbScript : public testing::Test {
 protected:
  void SetUp() override {
    kernel_.dir = dir_.path() / "my \"kernel\"";
    fs::create_directories(kernel_.dir / "modules/fs");
    kernel_.info = nlohmann::json::parse(R"({"modules": [{"name": "fs/ocfs2.ko", "build_id": "aa11"},
        {"name": "fs/ocfs2-dlm.ko", "build_id": "bb22"}, {"name": "fs/gfs2.ko", "build_id": "cc33"}]})");
  }
  void add_modules() const {
    for (const char* name : {"ocfs2.ko", "ocfs2-dlm.ko", "gfs2.ko"})
      write_file(kernel_.dir / "modules/fs" / name, "");
  }
  const TemporaryDir dir_{fs::temp_directory_path()};
  KernelBuild kernel_;
};

TEST_F(GdbScript, LoadsOnlyTheModulesThatTheNodeHasLoaded) {
  add_modules();
  EXPECT_THAT(kernel_layout_command(kernel_), HasSubstr("in gfs2 ocfs2 ocfs2_dlm;"));
  const GdbSymbols symbols = gdb_symbols(kernel_, parse_kernel_layout(kLayout));
  EXPECT_THAT(symbols.names, ElementsAre("ocfs2"));
  EXPECT_THAT(
      symbols.commands,
      HasSubstr(
          "my \\\"kernel\\\"/modules/fs/ocfs2.ko\" -s .bss 0xffffffffc0500000 -s .text 0xffffffffc0400000 DISCARD"));
  EXPECT_THAT(symbols.warnings, ElementsAre(HasSubstr("the loaded module ocfs2_dlm is not ")));
}

TEST_F(GdbScript, MovesVmlinuxToItsLoadAddress) {
  write_file(kernel_.dir / "vmlinux.debug", "");
  EXPECT_THAT(gdb_symbols(kernel_, parse_kernel_layout(kLayout)).commands,
              HasSubstr("= 0xffffffff9a000000 - "));
  const GdbSymbols without_ssh = gdb_symbols(kernel_, {});
  EXPECT_THAT(without_ssh.names, ElementsAre("vmlinux"));
  EXPECT_THAT(without_ssh.commands, Not(HasSubstr("kaslr")));
}

TEST_F(GdbScript, KernelWithoutSymbolFilesHasNoSymbols) {
  EXPECT_FALSE(has_symbol_files(kernel_));
  EXPECT_THAT(gdb_symbols(kernel_, parse_kernel_layout(kLayout)).names, IsEmpty());
  add_modules();
  EXPECT_TRUE(has_symbol_files(kernel_));
}

}  // namespace o2lab::gdb_script_test
