// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/bench/peer_cloud.h"

#include <fmt/format.h>
#include <unistd.h>

#include "cluster/tcp_port.h"
#include "ssh/ssh_connection.h"

namespace o2lab {

namespace {

// The cloud image needs about 13 s of CPU time to boot without KVM. The timeout is much longer, because the
// host may be busy.
constexpr Duration kCloudBootTimeout = 180s;
constexpr Duration kCloudSshTimeout = 60s;

}  // namespace

fs::path cloud_image_dir(const fs::path& repository) {
  return repository / "build/image/cloud";
}

std::string cloud_image_error(const fs::path& repository) {
  const fs::path image = cloud_image_dir(repository);
  if (!fs::exists(image / "image.json")) return "the cloud image is not built: run `make bench-peers`";
  if (::access((image / "user_key").c_str(), R_OK) != 0)
    return fmt::format("{}: not readable: another user built the image", (image / "user_key").native());
  return {};
}

std::vector<std::string> cloud_image_qemu_command(const fs::path& image, const QemuMachineConfig& machine,
                                                  uint16_t port) {
  std::vector<std::string> out = minimal_qemu_command(machine);
  for (const std::string& argument :
       {std::string("-kernel"), (image / "vmlinuz").native(), std::string("-initrd"),
        (image / "initrd.img").native(), std::string("-append"),
        std::string("root=LABEL=cloud ro console=ttyS0"), std::string("-drive"),
        fmt::format("file={},format=raw,if=none,id=root,snapshot=on", (image / "disk.img").native()),
        std::string("-device"), std::string("virtio-blk-pci,drive=root"), std::string("-netdev"),
        fmt::format("user,id=net,restrict=on,hostfwd=tcp:127.0.0.1:{}-:22", port), std::string("-device"),
        std::string("virtio-net-pci,netdev=net")})
    out.push_back(argument);
  return out;
}

bool is_sshd_started_line(const std::string& line) {
  const size_t started = line.find("Started ");
  return started != std::string::npos &&
         line.find("OpenBSD Secure Shell server", started) != std::string::npos;
}

Duration boot_and_time_cloud_image(const fs::path& image, const QemuMachineConfig& machine,
                                   const StopFd& stop) {
  const TcpPort port;
  StandaloneQemu qemu("cloud", cloud_image_qemu_command(image, machine, port.number()), machine.runtime_dir,
                      stop, is_sshd_started_line);
  // SSH connects only after the console shows that sshd has started. If the guest refuses a connection,
  // QEMU's user-mode network retries only seconds later, which would inflate the boot time.
  qemu.wait_for_expected_console_line(kCloudBootTimeout);
  SshTarget target;
  target.node = "cloud";
  target.port = port.number();
  target.private_key = image / "user_key";
  target.host_public_key = read_file(image / "host_key.pub");
  const Deadline deadline = Deadline::in(kCloudSshTimeout);
  const auto shell = SshConnection::connect(target, deadline, stop);
  shell->run("true", deadline);
  return Clock::now() - qemu.start_time();
}

}  // namespace o2lab
