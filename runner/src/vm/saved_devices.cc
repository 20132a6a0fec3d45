// SPDX-License-Identifier: GPL-2.0-or-later
#include "vm/saved_devices.h"

#include <fcntl.h>
#include <libvirt/libvirt-qemu.h>

#include <cstdlib>
#include <memory>
#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/valid_text.h"
#include "base/wait.h"
#include "vm/libvirt_connection.h"

namespace o2lab {

namespace {

using nlohmann::json;

/// Timeout for saving or loading a node's device state. The state is about 3 MB, which takes 0.05 s on an
/// idle host.
constexpr Duration kDeviceStateTimeout = 60s;
constexpr const char* kQmpFdName = "o2lab-devices";

/// Sends commands to QEMU's monitor (qemu-qmp-ref(7)). libvirt's own save functions would also write the
/// memory.
class QmpMonitor {
 public:
  QmpMonitor(virDomainPtr domain, const std::string& who) : domain_(domain), who_(who) {}

  json execute(const char* command, const json& arguments = json::object(), int fd = -1) const {
    const std::string text = json_text(json{{"execute", command}, {"arguments", arguments}});
    char* reply = nullptr;
    const int result = fd < 0 ? virDomainQemuMonitorCommand(domain_, text.c_str(), &reply, 0)
                              : virDomainQemuMonitorCommandWithFiles(domain_, text.c_str(), 1, &fd, nullptr,
                                                                     nullptr, &reply, 0);
    const std::unique_ptr<char, decltype(&std::free)> owned(reply, &std::free);
    if (result < 0) fail_libvirt(who_, fmt::format("{} in QEMU", command), domain_);
    const json parsed = json::parse(reply, nullptr, false);
    if (!parsed.contains("return"))
      fail(ErrorKind::infra, "{}: QEMU rejected {}: {}", who_, command,
           parsed.contains("error") ? parsed["error"].value("desc", reply) : reply);
    return parsed["return"];
  }

  /// Transfers all state but the memory through `file`, open as `fd`; `command` is "migrate" or
  /// "migrate-incoming".
  void migrate(const char* command, const fs::path& file, int fd) const {
    execute("migrate-set-capabilities",
            {{"capabilities", {{{"capability", "x-ignore-shared"}, {"state", true}}}}});
    // QEMU 7.2 has no "file:" URI, and QEMU 11 does not accept a regular file for "fd:".
    const bool by_name = execute("query-version").at("qemu").at("major").get<int>() >= 9;
    if (!by_name) execute("getfd", {{"fdname", kQmpFdName}}, fd);
    execute(command, {{"uri", by_name ? "file:" + file.native() : std::string("fd:") + kQmpFdName}});
    // This wait uses its own WaitHub, which Ctrl-C does not interrupt. An interrupted run destroys the
    // domain, and that ends the wait.
    WaitHub().wait(
        fmt::format("{} of {}", command, who_), Deadline::in_host_time(kDeviceStateTimeout),
        [this] {
          const json state = execute("query-migrate");
          const std::string status = state.value("status", "none");
          if (status == "failed")
            fail(ErrorKind::infra, "{}: QEMU: {}", who_, state.value("error-desc", "migration failed"));
          return PredicateResult{status == "completed", status};
        },
        5ms, WaitHub::Ask::polled);
  }

 private:
  virDomainPtr domain_;
  const std::string& who_;
};

UniqueFd open_file(const std::string& who, const fs::path& file, int flags) {
  UniqueFd fd(::open(file.c_str(), flags | O_CLOEXEC, 0600));
  if (!fd) fail_errno(fmt::format("{}: open {}", who, file.native()));
  return fd;
}

}  // namespace

void save_devices(virDomainPtr domain, const std::string& who, const fs::path& file) {
  const UniqueFd fd = open_file(who, file, O_WRONLY | O_CREAT | O_TRUNC);
  QmpMonitor(domain, who).migrate("migrate", file, fd.get());
}

void load_devices(virDomainPtr domain, const std::string& who, const fs::path& file) {
  const UniqueFd fd = open_file(who, file, O_RDONLY);
  QmpMonitor(domain, who).migrate("migrate-incoming", file, fd.get());
}

}  // namespace o2lab
