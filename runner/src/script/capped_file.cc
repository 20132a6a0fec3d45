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
      bytes_kept_at_each_end_(kept_bytes),
      hole_end_offset_(kept_bytes) {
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
  for (const uint64_t end = size(); read_offset_ < end;) {
    const std::string block = read(read_offset_, std::min(end, read_offset_ + kBlock), kBlock);
    if (block.empty()) break;
    read_offset_ += block.size();
    for (std::string_view rest = block; !rest.empty();) {
      const size_t newline = rest.find('\n');
      partial_line_ += rest.substr(0, std::min(newline, kMaxLineBytes - partial_line_.size()));
      if (newline == std::string_view::npos) break;
      on_line(partial_line_);
      partial_line_.clear();
      rest.remove_prefix(newline + 1);
    }
  }
  return read_offset_;
}

void CappedFile::punch_hole_between_head_and_tail(uint64_t size) {
  if (size <= hole_end_offset_ + bytes_kept_at_each_end_) return;
  // If the file system cannot punch holes, the space is freed only by shrink_to_head_and_tail().
  ::fallocate(fd_.get(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
              static_cast<off_t>(bytes_kept_at_each_end_),
              static_cast<off_t>(size - 2 * bytes_kept_at_each_end_));
  hole_end_offset_ = size - bytes_kept_at_each_end_;
}

void CappedFile::shrink_to_head_and_tail() noexcept {
  const uint64_t whole = size();
  if (whole <= 2 * bytes_kept_at_each_end_) return;
  const std::string end = fmt::format("\n[o2lab: {} bytes omitted]\n", whole - 2 * bytes_kept_at_each_end_) +
                          read(0, whole, bytes_kept_at_each_end_);
  const ssize_t written =
      ::pwrite(fd_.get(), end.data(), end.size(), static_cast<off_t>(bytes_kept_at_each_end_));
  [[maybe_unused]] const int ignored =
      ::ftruncate(fd_.get(), static_cast<off_t>(bytes_kept_at_each_end_) + std::max<ssize_t>(written, 0));
}

}  // namespace o2lab
