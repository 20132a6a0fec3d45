// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/bench/peer_cloud.h"

#include <gmock/gmock.h>

#include "base/files/temporary_dir.h"

namespace o2lab {
namespace peer_cloud_test {

using testing::Contains;
using testing::HasSubstr;

TEST(CloudCommand, HasTheSameMachineAndNoNetwork) {
  const auto command = cloud_image_qemu_command(
      "/i", {.memory_bytes = 256ULL << 20, .vcpus = 1, .accel = Accel::tcg, .runtime_dir = {}}, 2201);
  for (const char* word : {"tcg", "256", "/i/vmlinuz", "/i/initrd.img",
                           "file=/i/disk.img,format=raw,if=none,id=root,snapshot=on",
                           "user,id=net,restrict=on,hostfwd=tcp:127.0.0.1:2201-:22"})
    EXPECT_THAT(command, Contains(word));
}

TEST(SshServerStarted, RecognisesSystemdLineWithAndWithoutColours) {
  EXPECT_TRUE(is_sshd_started_line(
      "[\033[0;32m  OK  \033[0m] Started \033[0;1;39mssh.service\033[0m - OpenBSD Secure Shell server."));
  EXPECT_TRUE(is_sshd_started_line("[  OK  ] Started ssh.service - OpenBSD Secure Shell server."));
  EXPECT_FALSE(is_sshd_started_line("         Starting ssh.service - OpenBSD Secure Shell server..."));
  EXPECT_FALSE(is_sshd_started_line("[  OK  ] Started systemd-logind.service - User Login Management."));
}

TEST(CloudImageError, ExplainsHowToBuildTheImage) {
  const TemporaryDir dir(fs::temp_directory_path());
  EXPECT_THAT(cloud_image_error(dir.path()), HasSubstr("run `make bench-peers`"));
  fs::create_directories(cloud_image_dir(dir.path()));
  for (const char* file : {"image.json", "user_key"}) write_file(cloud_image_dir(dir.path()) / file, "");
  EXPECT_EQ(cloud_image_error(dir.path()), "");
}

}  // namespace peer_cloud_test
}  // namespace o2lab
