// SPDX-License-Identifier: GPL-2.0-or-later
#include "vm/libvirt_connection.h"

#include <libvirt/virterror.h>
#include <pwd.h>
#include <unistd.h>

#include <cctype>
#include <cerrno>
#include <cstdlib>
#include <mutex>
#include <pugixml.hpp>

#include "base/process/private_variable.h"
#include "base/text/strings.h"

namespace o2lab {

LibvirtEventLoop::LibvirtEventLoop() {
  static std::once_flag registered;
  std::call_once(registered, [] {
    if (virEventRegisterDefaultImpl() < 0) fail_libvirt("libvirt", "start its event loop");
  });
  thread_ = std::jthread([](const std::stop_token& stop) {
    while (!stop.stop_requested()) virEventRunDefaultImpl();
  });
}

LibvirtEventLoop::~LibvirtEventLoop() {
  thread_.request_stop();
  // An expired timer wakes the event loop, so that it sees the stop request.
  const int timer = virEventAddTimeout(
      0, [](int id, void*) { virEventRemoveTimeout(id); }, nullptr, nullptr);
  if (timer < 0) thread_.detach();
}

void redirect_libvirt_messages(const fs::path& log_file) {
  virSetErrorFunc(nullptr, [](void*, virErrorPtr) {});
  ::setenv("LIBVIRT_LOG_OUTPUTS", fmt::format("3:file:{}", log_file.native()).c_str(), 0);
}

void keep_nodes_in_own_cgroup() {
  // As root, libvirt registers each domain with systemd-machined, which moves QEMU into machine.slice. No
  // setting turns that off, but libvirt does without machined if it cannot connect to the system bus. Its
  // fallback creates no cgroup either, because qemu.conf allows no controller.
  set_private_variable("DBUS_SYSTEM_BUS_ADDRESS", "unix:path=/dev/null");
}

namespace {

std::string qemu_conf_for_root() {
  // libvirt looks up its compiled-in user, libvirt-qemu, before it reads qemu.conf. That user must exist even
  // though qemu.conf selects root.
  if (::getpwnam("libvirt-qemu") == nullptr)
    fail(
        ErrorKind::environment,
        "libvirt, run as root, needs a user libvirt-qemu: run `make deps`, or run o2lab as an ordinary user");
  // QEMU runs as root because, on hosts where only root may open /dev/kvm, libvirt would otherwise discard
  // its cache of QEMU's capabilities at every check. The other settings turn off work that temporary guests
  // do not need.
  return "user = \"root\"\ngroup = \"root\"\ndynamic_ownership = 0\nremember_owner = 0\nsecurity_driver = \"none\"\n"
         "namespaces = []\ncgroup_controllers = []\n";
}

}  // namespace

void prepare_embedded_driver_root(const fs::path& root, const fs::path& shared_cache) {
  std::error_code error;
  fs::create_directories(shared_cache, error);
  if (!error) fs::create_directories(root / "etc", error);
  if (!error) fs::create_directory_symlink(shared_cache, root / "cache", error);
  if (error)
    fail(ErrorKind::environment, "{}: cannot be prepared for libvirt: {}", root.native(), error.message());
  // Send QEMU's output directly to a file. By default libvirt would start the daemon virtlogd for that, which
  // outlives the run.
  std::string conf = "stdio_handler = \"file\"\n";
  if (::geteuid() == 0) conf += qemu_conf_for_root();
  write_file(root / "etc/qemu.conf", conf);
}

std::string embedded_driver_uri(const fs::path& root) {
  std::string uri = "qemu:///embed?root=";
  for (const char c : root.native()) {
    if (std::isalnum(static_cast<unsigned char>(c)) != 0 ||
        std::string_view("/-_.~").find(c) != std::string_view::npos)
      uri += c;
    else
      uri += fmt::format("%{:02x}", static_cast<unsigned>(static_cast<unsigned char>(c)));
  }
  return uri;
}

ConnectionHandle open_connection(const std::string& uri) {
  ConnectionHandle connection(virConnectOpen(uri.c_str()));
  if (!connection) {
    const char* message = virGetLastErrorMessage();
    fail(ErrorKind::environment, "{}: cannot connect: {}", uri, message);
  }
  return connection;
}

namespace {

bool is_host_resource_errno(int number) {
  switch (number) {
    case EACCES:
    case EPERM:
    case ENOMEM:
    case ENOSPC:
    case EADDRINUSE:
    case EMFILE:
    case ENFILE:
      return true;
    default:
      return false;
  }
}

/// Returns whether the domain has ended. The check overwrites this thread's last libvirt error.
bool domain_has_ended(virDomainPtr domain) {
  const int active = virDomainIsActive(domain);
  const virErrorPtr error = virGetLastError();
  return active == 0 || (active < 0 && error != nullptr && error->code == VIR_ERR_NO_DOMAIN);
}

}  // namespace

QemuUser qemu_user(virConnectPtr connection) {
  QemuUser out{{}, ::geteuid(), ::getegid()};
  const std::unique_ptr<char, decltype(&std::free)> text(virConnectGetCapabilities(connection), &std::free);
  if (!text) fail_libvirt("libvirt", "query its capabilities");
  pugi::xml_document capabilities;
  capabilities.load_string(text.get());
  for (const auto& found : capabilities.select_nodes("/capabilities/host/secmodel/model"))
    if (const std::string model = found.node().text().get(); model != "none")
      out.security_models.push_back(model);
  return out;
}

ErrorKind kind_of_libvirt_error(int code, int number, const std::string& message) {
  switch (code) {
    case VIR_ERR_NO_DOMAIN:
      return ErrorKind::node_gone;
    case VIR_ERR_SYSTEM_ERROR:
      return is_host_resource_errno(number) ? ErrorKind::environment : ErrorKind::infra;
    case VIR_ERR_NO_MEMORY:
    case VIR_ERR_CONFIG_UNSUPPORTED:  // by the installed QEMU
    case VIR_ERR_ACCESS_DENIED:
    case VIR_ERR_AUTH_FAILED:
    case VIR_ERR_AUTH_CANCELLED:
    case VIR_ERR_AUTH_UNAVAILABLE:
      return ErrorKind::environment;
    default:
      break;
  }
  for (const char* text :
       {"Could not set up host forwarding rule", "Address already in use", "Cannot allocate memory",
        "cannot set up guest memory", "No space left on device", "Permission denied",
        "o2lab clock: "})  // the last is printed by runner/qemu-clock/
    if (contains(message, text)) return ErrorKind::environment;
  return ErrorKind::infra;
}

void fail_libvirt(const std::string& who, const std::string& what, virDomainPtr domain) {
  const virErrorPtr error = virGetLastError();
  std::string message = error != nullptr && error->message != nullptr ? error->message : "no reason given";
  const int code = error != nullptr ? error->code : 0;
  const int number = error != nullptr ? error->int1 : 0;
  for (char& c : message)
    if (c == '\n') c = ' ';
  while (!message.empty() && message.back() == ' ') message.pop_back();
  // When a domain ends during a call, libvirt reports one of many errors, mostly without a specific code.
  const ErrorKind kind = domain != nullptr && domain_has_ended(domain)
                             ? ErrorKind::node_gone
                             : kind_of_libvirt_error(code, number, message);
  fail(kind, "{}: cannot {}: {}", who, what, message);
}

}  // namespace o2lab
