// SPDX-License-Identifier: GPL-2.0-or-later
#include "vm/qmp_monitor.h"

#include <libvirt/libvirt-qemu.h>

#include <cstdlib>
#include <memory>

#include "base/error.h"
#include "base/text/valid_text.h"
#include "vm/libvirt_connection.h"

namespace o2lab {

nlohmann::json QmpMonitor::execute(const char* command, const nlohmann::json& arguments, int fd) const {
  const std::string text = json_text(nlohmann::json{{"execute", command}, {"arguments", arguments}});
  char* reply = nullptr;
  const int result = fd < 0 ? virDomainQemuMonitorCommand(domain_, text.c_str(), &reply, 0)
                            : virDomainQemuMonitorCommandWithFiles(domain_, text.c_str(), 1, &fd, nullptr,
                                                                   nullptr, &reply, 0);
  const std::unique_ptr<char, decltype(&std::free)> owned(reply, &std::free);
  if (result < 0) fail_libvirt(who_, fmt::format("{} in QEMU", command), domain_);
  const nlohmann::json parsed = nlohmann::json::parse(reply, nullptr, false);
  if (!parsed.contains("return"))
    fail(ErrorKind::infra, "{}: QEMU rejected {}: {}", who_, command,
         parsed.contains("error") ? parsed["error"].value("desc", reply) : reply);
  return parsed["return"];
}

}  // namespace o2lab
