// SPDX-License-Identifier: GPL-2.0-or-later
#include "disk/shared_disk.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "base/error.h"
#include "base/files/paths.h"
#include "disk/sparse_file.h"
#include "disk/write_cache.h"

namespace o2lab {

namespace {

constexpr uint64_t kDiskSectorBytes = 512;
constexpr uint64_t kMinFreeBytes = 64 << 20;

void check_free_space(const fs::path& file, uint64_t bytes) {
  const fs::path folder = file.has_parent_path() ? file.parent_path() : fs::path(".");
  const uint64_t left = free_bytes(folder);
  if (left < std::min(bytes, kMinFreeBytes))
    fail(ErrorKind::environment,
         "no room for the shared disk in {}: {} MiB left, {} MiB needed: free some space or set TMPDIR",
         folder.native(), left >> 20, (std::min(bytes, kMinFreeBytes) + (1 << 20) - 1) >> 20);
}

}  // namespace

SharedDisk::SharedDisk(const fs::path& file, uint64_t bytes) : path_(file), size_(bytes) {
  if (bytes == 0 || bytes % kDiskSectorBytes != 0 || bytes > INT64_MAX)
    fail(ErrorKind::input, "shared disk of {} bytes: must be a positive multiple of {}", bytes,
         kDiskSectorBytes);
  check_free_space(file, bytes);
  ::unlink(WriteCache::undo_file(file).c_str());
  fd_ = UniqueFd(::open(file.c_str(), O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  if (!fd_) fail_errno(fmt::format("create {}", file.native()));
  if (::ftruncate(fd_.get(), static_cast<off_t>(bytes)) != 0) {
    const int number = errno;
    ::unlink(file.c_str());
    if (number == EFBIG)
      fail(
          ErrorKind::environment,
          "{}: the host's file system cannot hold a file of {} GiB: use a smaller disk, or --results on XFS or Btrfs",
          file.native(), bytes >> 30);
    errno = number;
    fail_errno(fmt::format("make {} {} bytes large", file.native(), bytes));
  }
}

SharedDisk::~SharedDisk() {
  ::unlink(WriteCache::undo_file(path_).c_str());
  if (!keep_file_) ::unlink(path_.c_str());
}

std::vector<std::byte> SharedDisk::read(uint64_t offset, size_t length) const {
  if (offset > size_ || length > size_ - offset)
    fail(ErrorKind::input,
         "cannot read {} bytes at offset {}: the range exceeds the {} bytes of the shared disk {}", length,
         offset, size_, path_.native());
  std::vector<std::byte> out(length);
  for (size_t done = 0; done < length;) {
    const ssize_t n = ::pread(fd_.get(), out.data() + done, length - done, static_cast<off_t>(offset + done));
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) fail_errno(fmt::format("read {}", path_.native()));
    if (n == 0) fail(ErrorKind::infra, "{} became shorter than {} bytes", path_.native(), size_);
    done += static_cast<size_t>(n);
  }
  return out;
}

void SharedDisk::grow(uint64_t bytes) {
  if (::ftruncate(fd_.get(), static_cast<off_t>(bytes)) != 0)
    fail_errno(fmt::format("make {} {} bytes large", path_.native(), bytes));
  size_ = bytes;
}

void SharedDisk::fill_from(const fs::path& image, uint64_t offset) {
  const UniqueFd from(::open(image.c_str(), O_RDONLY | O_CLOEXEC));
  if (!from) fail_errno(fmt::format("open {}", image.native()));
  if (::lseek(from.get(), 0, SEEK_END) != static_cast<off_t>(offset + size_))
    fail(ErrorKind::infra, "the disk image {} must have {} bytes, the size of the shared disk {}",
         image.native(), offset + size_, path_.native());
  try {
    copy_sparse_file(from.get(), fd_.get(), static_cast<off_t>(offset), static_cast<off_t>(size_));
  } catch (const Error& error) {
    fail(ErrorKind::infra, "copy {} to {}: {}", image.native(), path_.native(), error.what());
  }
}

}  // namespace o2lab
