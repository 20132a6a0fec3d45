// SPDX-License-Identifier: GPL-2.0-or-later
#include "script/capped_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

#include "base/error.h"

namespace o2lab {

CappedFile::CappedFile(const fs::path& path, uint64_t kept_bytes)
    : fd_(::open(path.c_str(), O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0644)),
      kept_(kept_bytes),
      released_(kept_bytes) {
  if (!fd_) fail_errno(fmt::format("create {}", path.native()));
}

uint64_t CappedFile::size() const {
  struct stat status {};
  return ::fstat(fd_.get(), &status) == 0 ? static_cast<uint64_t>(status.st_size) : 0;
}

std::string CappedFile::read(uint64_t from, uint64_t to, uint64_t max) const {
  if (from >= to) return {};
  std::string out(std::min(to - from, max), '\0');
  const ssize_t count = ::pread(fd_.get(), out.data(), out.size(), static_cast<off_t>(to - out.size()));
  out.resize(static_cast<size_t>(std::max<ssize_t>(count, 0)));
  return out;
}

uint64_t CappedFile::read_new_lines(const std::function<void(std::string_view)>& on_line) {
  constexpr uint64_t kBlock = 1 << 16;
  for (const uint64_t end = size(); read_ < end;) {
    const std::string block = read(read_, std::min(end, read_ + kBlock), kBlock);
    if (block.empty()) break;
    read_ += block.size();
    for (std::string_view rest = block; !rest.empty();) {
      const size_t newline = rest.find('\n');
      partial_line_ += rest.substr(0, std::min(newline, kMaxLine - partial_line_.size()));
      if (newline == std::string_view::npos) break;
      on_line(partial_line_);
      partial_line_.clear();
      rest.remove_prefix(newline + 1);
    }
  }
  return read_;
}

void CappedFile::release_middle(uint64_t size) {
  if (size <= released_ + kept_) return;
  // If the file system cannot punch holes, the space is freed only by cut_middle().
  ::fallocate(fd_.get(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, static_cast<off_t>(kept_),
              static_cast<off_t>(size - 2 * kept_));
  released_ = size - kept_;
}

void CappedFile::cut_middle() noexcept {
  const uint64_t whole = size();
  if (whole <= 2 * kept_) return;
  const std::string end =
      fmt::format("\n[o2lab: {} bytes omitted]\n", whole - 2 * kept_) + read(0, whole, kept_);
  const ssize_t written = ::pwrite(fd_.get(), end.data(), end.size(), static_cast<off_t>(kept_));
  [[maybe_unused]] const int ignored =
      ::ftruncate(fd_.get(), static_cast<off_t>(kept_) + std::max<ssize_t>(written, 0));
}

}  // namespace o2lab
