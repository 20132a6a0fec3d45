// SPDX-License-Identifier: GPL-2.0-or-later
#include "triage/log_file.h"

#include <archive.h>
#include <fcntl.h>

#include <algorithm>
#include <cstring>
#include <memory>

#include "base/error.h"
#include "base/line_splitter.h"
#include "base/text/user_text.h"
#include "base/text/valid_text.h"

namespace o2lab {

namespace {

constexpr size_t kLogBlockBytes = 64 << 10;

UniqueFd open_log(const std::string& name) {
  if (name == "-") return UniqueFd(::fcntl(0, F_DUPFD_CLOEXEC, 0));
  std::error_code ignored;
  const fs::file_status status = fs::status(name, ignored);
  if (fs::is_directory(status)) fail(ErrorKind::input, "{}: is a directory: name the log files in it", name);
  if (fs::is_block_file(status) || fs::is_character_file(status))
    fail(ErrorKind::input, "{}: is a device, not a log: give the output of dmesg or journalctl", name);
  UniqueFd fd(::open(name.c_str(), O_RDONLY | O_CLOEXEC));
  if (!fd) fail(ErrorKind::input, "{}: {}", name, std::strerror(errno));
  return fd;
}

/// Tolerates the noise of a serial line, Latin-1, and the runs of NULs that a crash leaves in a text log.
bool has_binary_data(std::string_view block) {
  size_t characters = 0, control = 0, invalid = 0;
  while (!block.empty()) {
    const auto byte = static_cast<unsigned char>(block[0]);
    const size_t length = byte == 0 ? block.find_first_not_of('\0') : decode_first_utf8_char(block).length;
    ++characters;
    if (length == 0) ++invalid;
    if (byte < '\a' || (byte > '\r' && byte < ' ' && byte != '\033')) ++control;
    block.remove_prefix(std::clamp<size_t>(length, 1, block.size()));
  }
  return control > 2 + characters / 25 || invalid > 2 + characters / 4;
}

void require_text(const std::string& name, std::string_view start) {
  constexpr size_t kTarMagicOffset = 257;
  if (start.starts_with("LPKSHHRH"))
    fail(ErrorKind::input, "{}: is a binary journal: convert it with `journalctl --file`", name);
  if (start.starts_with("PK\3\4") ||
      (start.find('\0') < kTarMagicOffset && start.find("ustar", kTarMagicOffset) == kTarMagicOffset))
    fail(ErrorKind::input, "{}: is an archive: unpack it, and name the log files in it", name);
  if (has_binary_data(start) || start.starts_with("\177ELF") || start.starts_with("%PDF-"))
    fail(ErrorKind::input, "{}: is a binary file, not a log: give the output of dmesg or journalctl", name);
}

/// Converts the blocks of a file to lines.
class LogDecoder {
 public:
  LogDecoder(std::string name, const std::function<void(std::string_view)>& on_line)
      : name_(std::move(name)),
        splitter_([&on_line](const StampedLine& line) { on_line(line.text); }, kMaxLogLineBytes) {}

  void feed(std::string block) {
    if (std::exchange(is_first_block_, false)) consume_byte_order_mark(block);
    if (!utf16_mark_.empty()) block = convert_utf16(block);
    if (!has_text_) require_text(name_, block);
    if (block.find('\0') != std::string::npos) std::erase(block, '\0');
    has_text_ = has_text_ || block.find_first_not_of(" \t\r\n") != std::string::npos;
    if (block.find('\n') == std::string::npos) std::ranges::replace(block, '\r', '\n');
    splitter_.feed(block, {});
  }
  void finish() { splitter_.finish(); }
  bool has_text() const { return has_text_; }

 private:
  void consume_byte_order_mark(std::string& block) {
    if (block.starts_with("\xEF\xBB\xBF")) block.erase(0, 3);
    if (block.starts_with("\xFF\xFE") || block.starts_with("\xFE\xFF")) utf16_mark_ = block.substr(0, 2);
    block.erase(0, utf16_mark_.size());
  }

  /// Keeps a character that the block boundary has split for the next block.
  std::string convert_utf16(const std::string& block) {
    undecoded_ += block;
    size_t size = undecoded_.size() / 2 * 2;
    if (size > 0 && (undecoded_[size - (utf16_mark_ == "\xFF\xFE" ? 1 : 2)] & 0xFC) == 0xD8) size -= 2;
    std::string text = normalize_user_text(utf16_mark_ + undecoded_.substr(0, size));
    undecoded_.erase(0, size);
    return text;
  }

  std::string name_, utf16_mark_, undecoded_;
  LineSplitter splitter_;
  bool is_first_block_ = true, has_text_ = false;
};

}  // namespace

void read_log_lines(const std::string& name, const std::function<void(std::string_view)>& on_line) {
  const UniqueFd fd = open_log(name);
  const std::unique_ptr<::archive, int (*)(::archive*)> in(::archive_read_new(), ::archive_read_free);
  // archive_read_support_filter_all() would start external programs, and take some mails for uuencoded files.
  for (const auto enable : {::archive_read_support_filter_gzip, ::archive_read_support_filter_bzip2,
                            ::archive_read_support_filter_xz, ::archive_read_support_filter_zstd,
                            ::archive_read_support_format_raw, ::archive_read_support_format_empty})
    enable(in.get());
  ::archive_entry* entry = nullptr;
  int status = ::archive_read_open_fd(in.get(), fd.get(), kLogBlockBytes);
  if (status == ARCHIVE_OK) status = ::archive_read_next_header(in.get(), &entry);

  LogDecoder decoder(name, on_line);
  std::string block(kLogBlockBytes, '\0');
  while (status == ARCHIVE_OK) {
    const la_ssize_t size = ::archive_read_data(in.get(), block.data(), block.size());
    if (size > 0)
      decoder.feed(block.substr(0, static_cast<size_t>(size)));
    else
      status = size == 0 ? ARCHIVE_EOF : ARCHIVE_FATAL;
  }
  decoder.finish();
  if (status != ARCHIVE_EOF) {
    const char* cause = ::archive_error_string(in.get());
    fail(ErrorKind::input, "{}: cannot be read to its end ({}): get a complete copy", name,
         cause == nullptr ? "damaged data" : cause);
  }
  if (!decoder.has_text())
    fail(ErrorKind::input, "{}: is empty: give the output of dmesg or journalctl", name);
}

}  // namespace o2lab
