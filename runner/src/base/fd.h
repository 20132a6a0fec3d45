// SPDX-License-Identifier: GPL-2.0-or-later
// File descriptor ownership, unix sockets, and reading and writing whole files.
#pragma once

#include <filesystem>
#include <string>
#include <string_view>
#include <utility>

namespace o2lab {

namespace fs = std::filesystem;

/// Owns a file descriptor.
class UniqueFd {
 public:
  UniqueFd() = default;
  explicit UniqueFd(int fd) : fd_(fd) {}
  UniqueFd(UniqueFd&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  UniqueFd& operator=(UniqueFd&& other) noexcept;
  UniqueFd(const UniqueFd&) = delete;
  UniqueFd& operator=(const UniqueFd&) = delete;
  ~UniqueFd() { reset(); }
  int get() const { return fd_; }
  explicit operator bool() const { return fd_ >= 0; }
  int release() { return std::exchange(fd_, -1); }
  void reset();

 private:
  int fd_ = -1;
};

/// A stop request that poll(2) can wait for: an eventfd(2) that stays readable once raise() has been called.
class StopFd {
 public:
  StopFd();
  void raise() const;
  bool raised() const;
  int get() const { return fd_.get(); }

 private:
  UniqueFd fd_;
};

/// Listening unix stream socket (SOCK_CLOEXEC, non-blocking); an old socket at `path` is replaced. Path is at
/// most 107 bytes (unix(7)).
UniqueFd listen_unix(const fs::path& path, int backlog = 4);
/// Returns a stream socket that is connected to the unix socket `path`. Throws ErrorKind::infra if no process
/// listens there.
UniqueFd connect_unix(const fs::path& path);

/// Opens a file for reading and writing. Returns an invalid descriptor for a symbolic link or for a file of
/// another user.
UniqueFd open_if_owned(const fs::path& path);
inline UniqueFd open_own(const fs::path& p) {
  return open_if_owned(p);
}  ///< earlier name
/// Reads from the current position to the end of the file or to the first read error.
std::string read_rest(const UniqueFd& fd);
/// Returns the content of a file. Throws ErrorKind::infra if the file cannot be read.
std::string read_file(const fs::path& path);
/// Returns the content of a file, or an empty string if the file cannot be read.
std::string read_file_or_empty(const fs::path& path);
/// Replaces the file atomically, by renaming a temporary file in the same directory. Throws ErrorKind::infra
/// if writing fails, for example on a full disk.
void write_file(const fs::path& path, std::string_view text, unsigned mode = 0644);
/// Writes an output file that the user has named. An existing file is overwritten in place, as by the shell's
/// `>`: a device, FIFO or link is not replaced, and a file keeps its owner and mode. Throws ErrorKind::infra
/// if writing fails.
void write_output(const fs::path& path, std::string_view text);

}  // namespace o2lab
