// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/guest_memory.h"

#include <archive.h>
#include <archive_entry.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cstring>
#include <memory>

#include "base/error.h"
#include "base/files/archive.h"
#include "disk/sparse_file.h"

namespace o2lab {

namespace {

/// A file of changes is a zstd stream: this header, each ChangedRange followed by its bytes, and an empty
/// range. Numbers are in the host's byte order, because each host has its own checkpoints.
struct ChangesHeader {
  uint64_t memory_bytes = 0;
  uint64_t has_base = 0;
};

struct ChangedRange {
  uint64_t offset = 0;
  uint64_t bytes = 0;
};

using ArchiveHandle = std::unique_ptr<::archive, int (*)(::archive*)>;

[[noreturn]] void fail_zstd_stream(::archive* stream, const fs::path& file) {
  const int number = stream == nullptr ? ENOMEM : archive_errno(stream);
  const char* text = number > 0 ? std::strerror(number) : archive_error_string(stream);
  fail(ErrorKind::infra, "{}: {}", file.native(), text == nullptr ? "the file is damaged" : text);
}

class ZstdWriter {
 public:
  explicit ZstdWriter(const fs::path& file) : file_(file) {
    ::archive* stream = stream_.get();
    const std::unique_ptr<archive_entry, void (*)(archive_entry*)> entry(archive_entry_new(),
                                                                         archive_entry_free);
    if (stream == nullptr || !entry) fail_zstd_stream(nullptr, file_);
    archive_entry_set_filetype(entry.get(), AE_IFREG);
    if (archive_write_add_filter_zstd(stream) != ARCHIVE_OK ||
        archive_write_set_filter_option(stream, "zstd", "compression-level", "1") != ARCHIVE_OK ||
        archive_write_set_format_raw(stream) != ARCHIVE_OK ||
        archive_write_open_filename(stream, file.c_str()) != ARCHIVE_OK ||
        archive_write_header(stream, entry.get()) != ARCHIVE_OK)
      fail_zstd_stream(stream, file_);
  }

  void write(const void* bytes, size_t size) {
    if (archive_write_data(stream_.get(), bytes, size) != static_cast<la_ssize_t>(size))
      fail_zstd_stream(stream_.get(), file_);
  }

  void close() {
    if (archive_write_close(stream_.get()) != ARCHIVE_OK) fail_zstd_stream(stream_.get(), file_);
  }

 private:
  fs::path file_;
  ArchiveHandle stream_{archive_write_new(), archive_write_free};
};

class ZstdReader {
 public:
  explicit ZstdReader(const fs::path& file) : file_(file) {
    constexpr size_t kBlockBytes = 1 << 17;
    ::archive* stream = stream_.get();
    archive_entry* entry = nullptr;
    if (stream == nullptr || archive_read_support_filter_zstd(stream) != ARCHIVE_OK ||
        archive_read_support_format_raw(stream) != ARCHIVE_OK ||
        archive_read_open_filename(stream, file.c_str(), kBlockBytes) != ARCHIVE_OK ||
        archive_read_next_header(stream, &entry) != ARCHIVE_OK)
      fail_zstd_stream(stream, file_);
  }

  void read(void* bytes, size_t size) {
    if (archive_read_data(stream_.get(), bytes, size) != static_cast<la_ssize_t>(size))
      fail(ErrorKind::infra, "{}: the file is truncated or damaged", file_.native());
  }

 private:
  fs::path file_;
  ArchiveHandle stream_{archive_read_new(), archive_read_free};
};

}  // namespace

GuestMemory::GuestMemory(uint64_t bytes) : bytes_(bytes), fd_(::memfd_create("o2lab-guest", MFD_CLOEXEC)) {
  if (!fd_ || ::ftruncate(fd_.get(), static_cast<off_t>(bytes)) != 0)
    fail_errno(fmt::format("create {} MiB of guest memory", bytes >> 20));
}

fs::path GuestMemory::path() const {
  // getpid() would be wrong if /proc belongs to another PID namespace.
  return "/proc" / fs::read_symlink("/proc/self") / "fd" / std::to_string(fd_.get());
}

void GuestMemory::save_image(const fs::path& image) const {
  write_without_zeros(fd_.get(), image);
}

void GuestMemory::load_image(const fs::path& image) {
  const UniqueFd from = open_to_read(image);
  const auto size = static_cast<off_t>(bytes_);
  try {
    if (::lseek(from.get(), 0, SEEK_END) != size) fail(ErrorKind::infra, "expected {} bytes", bytes_);
    copy_sparse_file(from.get(), fd_.get(), 0, size);
  } catch (const Error& error) {
    fail(ErrorKind::infra, "{}: {}", image.native(), error.what());
  }
}

void GuestMemory::save_changes(const fs::path& base, const fs::path& changes) const {
  const UniqueFd base_fd = base.empty() ? UniqueFd() : open_to_read(base);
  ZstdWriter out(changes);
  const ChangesHeader header{bytes_, base.empty() ? 0U : 1U};
  out.write(&header, sizeof header);
  for_each_changed_range(fd_.get(), base_fd.get(), [&](off_t offset, std::string_view bytes) {
    const ChangedRange range{static_cast<uint64_t>(offset), bytes.size()};
    out.write(&range, sizeof range);
    out.write(bytes.data(), bytes.size());
  });
  const ChangedRange end;
  out.write(&end, sizeof end);
  out.close();
}

void GuestMemory::load_changes(const fs::path& base, const fs::path& changes) {
  ZstdReader in(changes);
  ChangesHeader header;
  in.read(&header, sizeof header);
  if (header.memory_bytes != bytes_)
    fail(ErrorKind::infra, "{}: the file is not for {} bytes of memory", changes.native(), bytes_);
  if (header.has_base != 0) load_image(base);
  std::string bytes;
  for (ChangedRange range; in.read(&range, sizeof range), range.bytes != 0;) {
    if (range.offset > bytes_ || range.bytes > bytes_ - range.offset)
      fail(ErrorKind::infra, "{}: the file is damaged", changes.native());
    bytes.resize(range.bytes);
    in.read(bytes.data(), bytes.size());
    write_at(fd_.get(), static_cast<off_t>(range.offset), bytes);
  }
}

}  // namespace o2lab
