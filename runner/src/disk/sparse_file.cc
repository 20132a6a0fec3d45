// SPDX-License-Identifier: GPL-2.0-or-later
#include "disk/sparse_file.h"

#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/sendfile.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "base/error.h"

namespace o2lab {

namespace {

constexpr size_t kComparedBlockBytes = 4096;
constexpr size_t kComparedChunkBytes = 1 << 20;

/// Copies the bytes from `offset` to `end`. In the target, they are `shift` bytes closer to the start.
void copy_range(int from, int to, off_t offset, off_t end, off_t shift) {
  off_t in = offset;
  while (in < end) {
    off_t out = in - shift;
    const auto left = static_cast<size_t>(end - in);
    ssize_t n = ::copy_file_range(from, &in, to, &out, left, 0);
    // copy_file_range() fails across file systems, on some file systems and in some containers. After a real
    // I/O error, sendfile() fails too.
    if (n < 0 && ::lseek(to, out, SEEK_SET) == out) n = ::sendfile(to, from, &in, left);
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) fail_errno("copy");
    if (n == 0) fail(ErrorKind::infra, "the file was truncated while it was being copied");
  }
}

off_t size_of_open_file(int file) {
  const off_t size = ::lseek(file, 0, SEEK_END);
  if (size < 0) fail_errno("lseek(SEEK_END)");
  return size;
}

/// Returns the first offset from `offset` on that is not in a hole, or `end` if there is none.
off_t next_data_offset(int file, off_t offset, off_t end) {
  if (file < 0) return end;
  const off_t data = ::lseek(file, offset, SEEK_DATA);
  if (data < 0 && errno != ENXIO) fail_errno("lseek(SEEK_DATA)");
  return data < 0 ? end : data;
}

/// Fills all of `buffer` with the bytes at `offset`.
void fill_buffer_from(int file, off_t offset, std::string& buffer) {
  for (size_t done = 0; done < buffer.size();) {
    const ssize_t n = ::pread(file, &buffer[done], buffer.size() - done, offset + static_cast<off_t>(done));
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) fail_errno("read");
    if (n == 0) fail(ErrorKind::infra, "the file is truncated");
    done += static_cast<size_t>(n);
  }
}

void visit_changed_blocks(off_t offset, std::string_view now, std::string_view before,
                          const RangeVisitor& visit) {
  for (size_t begin = 0; begin < now.size();) {
    size_t end = begin;
    while (end < now.size() &&
           now.substr(end, kComparedBlockBytes) != before.substr(end, kComparedBlockBytes))
      end += kComparedBlockBytes;
    if (end > begin) visit(offset + static_cast<off_t>(begin), now.substr(begin, end - begin));
    begin = end + kComparedBlockBytes;
  }
}

}  // namespace

void copy_sparse_file(int from, int to, off_t start, off_t size) {
  if (start == 0 && ::ioctl(to, FICLONE, from) == 0) return;
  if (::ftruncate(to, size) != 0) fail_errno("ftruncate");
  for (off_t at = start; at < start + size;) {
    const off_t data = ::lseek(from, at, SEEK_DATA);
    if (data < 0 && errno == ENXIO) return;
    if (data < 0) fail_errno("lseek(SEEK_DATA)");
    const off_t hole = ::lseek(from, data, SEEK_HOLE);
    if (hole < 0) fail_errno("lseek(SEEK_HOLE)");
    copy_range(from, to, data, hole, start);
    at = hole;
  }
}

void write_at(int file, off_t offset, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t n = ::pwrite(file, bytes.data(), bytes.size(), offset);
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) fail_errno("write");
    bytes.remove_prefix(static_cast<size_t>(n));
    offset += n;
  }
}

void for_each_changed_range(int file, int base, const RangeVisitor& visit) {
  constexpr auto kChunk = static_cast<off_t>(kComparedChunkBytes);
  const off_t size = size_of_open_file(file);
  std::string now;
  std::string before;
  for (off_t at = 0; at < size; at += kChunk) {
    const off_t data = std::min(next_data_offset(file, at, size), next_data_offset(base, at, size));
    if (data >= size) return;
    at = data - data % kChunk;
    now.resize(static_cast<size_t>(std::min(kChunk, size - at)));
    before.resize(now.size());
    fill_buffer_from(file, at, now);
    if (base >= 0) fill_buffer_from(base, at, before);
    visit_changed_blocks(at, now, before, visit);
  }
}

void write_without_zeros(int from, const fs::path& to) try {
  const UniqueFd copy(::open(to.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!copy) fail_errno("create");
  if (::ftruncate(copy.get(), size_of_open_file(from)) != 0) fail_errno("ftruncate");
  for_each_changed_range(from, -1,
                         [&](off_t offset, std::string_view bytes) { write_at(copy.get(), offset, bytes); });
} catch (const Error& error) {
  fail(ErrorKind::infra, "{}: {}", to.native(), error.what());
}

}  // namespace o2lab
