// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/fd.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstring>
#include <random>

#include "base/error.h"
#include "base/files/file_writer.h"
#include "base/input_limits.h"

namespace o2lab {

UniqueFd& UniqueFd::operator=(UniqueFd&& other) noexcept {
  if (this != &other) {
    reset();
    fd_ = std::exchange(other.fd_, -1);
  }
  return *this;
}

void UniqueFd::reset() {
  if (fd_ >= 0) ::close(std::exchange(fd_, -1));
}

StopFd::StopFd() : fd_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  if (!fd_) fail_errno("eventfd");
}

void StopFd::raise() const {
  const uint64_t one = 1;
  // A failed write is ignored: the eventfd's counter cannot overflow in practice, and a full eventfd is
  // readable anyway.
  [[maybe_unused]] const auto n = ::write(fd_.get(), &one, sizeof one);
}

bool StopFd::raised() const {
  pollfd p{fd_.get(), POLLIN, 0};
  return ::poll(&p, 1, 0) > 0;
}

namespace {

sockaddr_un unix_socket_address(const fs::path& path) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  const std::string& text = path.native();
  if (text.size() >= sizeof address.sun_path)
    fail(ErrorKind::environment,
         "socket path {} is longer than {} bytes: use a shorter XDG_RUNTIME_DIR or TMPDIR", text,
         sizeof address.sun_path - 1);
  std::memcpy(address.sun_path, text.c_str(), text.size() + 1);
  return address;
}

UniqueFd unix_socket(int extra) {
  UniqueFd fd(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | extra, 0));
  if (!fd) fail_errno("socket(AF_UNIX)");
  return fd;
}

}  // namespace

UniqueFd listen_unix(const fs::path& path, int backlog) {
  const sockaddr_un address = unix_socket_address(path);
  UniqueFd fd = unix_socket(SOCK_NONBLOCK);
  ::unlink(path.c_str());
  if (::bind(fd.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
    fail_errno(fmt::format("bind {}", path.native()));
  if (::listen(fd.get(), backlog) != 0) fail_errno(fmt::format("listen {}", path.native()));
  return fd;
}

UniqueFd connect_unix(const fs::path& path) {
  const sockaddr_un address = unix_socket_address(path);
  UniqueFd fd = unix_socket(0);
  if (::connect(fd.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
    fail_errno(fmt::format("connect {}", path.native()));
  return fd;
}

UniqueFd open_if_owned(const fs::path& path) {
  UniqueFd fd(::open(path.c_str(), O_RDWR | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  struct stat info {};
  if (!fd || ::fstat(fd.get(), &info) != 0 || info.st_uid != ::geteuid()) fd.reset();
  return fd;
}

std::string read_rest(const UniqueFd& fd) {
  std::string out;
  read_within_limit(fd, fmt::format("/dev/fd/{}", fd.get()), size_limit::kAnyFile, out);
  return out;
}

std::string read_file(const fs::path& path) {
  return read_file_within_limit(path, size_limit::kAnyFile);
}

std::string read_file_or_empty(const fs::path& path) {
  std::string out;
  const UniqueFd fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!read_within_limit(fd, path, size_limit::kAnyFile, out)) out.clear();
  return out;
}

static void write_all(const UniqueFd& fd, std::string_view text, const fs::path& path) {
  while (!text.empty()) {
    const ssize_t n = ::write(fd.get(), text.data(), text.size());
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) fail_errno(fmt::format("write {}", path.native()));
    text.remove_prefix(static_cast<size_t>(n));
  }
}

AtomicFileWriter::AtomicFileWriter(fs::path path, unsigned mode)
    : path_(std::move(path)),
      temporary_path_(path_.parent_path() / fmt::format(".o2lab-{:08x}.new", std::random_device()())),
      fd_(::open(temporary_path_.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode)) {
  if (!fd_) fail_errno(fmt::format("create {}", path_.native()));
}

AtomicFileWriter::~AtomicFileWriter() {
  if (!temporary_path_.empty()) ::unlink(temporary_path_.c_str());
}

void AtomicFileWriter::write(std::string_view text) {
  write_all(fd_, text, path_);
}

void AtomicFileWriter::commit() {
  // NFS may not report a full disk until close().
  if (::close(fd_.release()) != 0) fail_errno(fmt::format("write {}", path_.native()));
  if (::rename(temporary_path_.c_str(), path_.c_str()) != 0)
    fail_errno(fmt::format("rename to {}", path_.native()));
  temporary_path_.clear();
}

void write_file(const fs::path& path, std::string_view text, unsigned mode) {
  AtomicFileWriter writer(path, mode);
  writer.write(text);
  writer.commit();
}

void write_output(const fs::path& path, std::string_view text) {
  std::error_code none;
  if (!fs::exists(fs::symlink_status(path, none))) return write_file(path, text);
  UniqueFd fd(::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_NOCTTY | O_CLOEXEC, 0644));
  if (fd) write_all(fd, text, path);
  if (!fd || ::close(fd.release()) != 0) fail_errno(fmt::format("write {}", path.native()));
}

}  // namespace o2lab
