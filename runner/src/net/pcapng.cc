// SPDX-License-Identifier: GPL-2.0-or-later
#include "net/pcapng.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <bit>
#include <cerrno>
#include <cstring>
#include <fstream>

#include "base/error.h"

namespace o2lab {

static_assert(std::endian::native == std::endian::little, "blocks are written in host order");

namespace {

constexpr size_t kWriteBufferBytes = 256 << 10;

constexpr uint32_t kBlockTypeSectionHeader = 0x0A0D0D0A;
constexpr uint32_t kBlockTypeInterfaceDescription = 1;
constexpr uint32_t kBlockTypeEnhancedPacket = 6;

constexpr uint16_t kEndOfOptions = 0;
constexpr uint16_t kOptionComment = 1;
constexpr uint16_t kOptionInterfaceName = 2;
constexpr uint16_t kOptionUserApplication = 4;
constexpr uint16_t kOptionTimestampResolution = 9;

constexpr uint16_t kLinkTypeEthernet = 1;

}  // namespace

PcapngWriter::PcapngWriter(const fs::path& file)
    : path_(file), fd_(::open(file.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644)) {
  if (!fd_) fail_errno(fmt::format("create {}", file.native()));
  const size_t block = begin_block(kBlockTypeSectionHeader);
  put32(0x1A2B3C4D);  // byte-order magic
  put16(1);           // version 1.0
  put16(0);
  put32(0xFFFFFFFF);  // section length unknown
  put32(0xFFFFFFFF);
  put_option(kOptionUserApplication, "o2lab");
  put_option(kEndOfOptions, {});
  end_block(block);
}

PcapngWriter::~PcapngWriter() {
  flush();
}

uint32_t PcapngWriter::add_interface(std::string_view name) {
  const size_t block = begin_block(kBlockTypeInterfaceDescription);
  put16(kLinkTypeEthernet);
  put16(0);
  put32(0);  // no snapshot length
  put_option(kOptionInterfaceName, name);
  put_option(kOptionTimestampResolution, std::string_view("\x09", 1));
  put_option(kEndOfOptions, {});
  end_block(block);
  return interface_count_++;
}

void PcapngWriter::add_frame(uint32_t interface, int64_t wall_ns, Frame frame, std::string_view comment) {
  const uint64_t stamp = static_cast<uint64_t>(wall_ns);
  const uint32_t length = static_cast<uint32_t>(frame.size());
  const size_t block = begin_block(kBlockTypeEnhancedPacket);
  put32(interface);
  put32(static_cast<uint32_t>(stamp >> 32));
  put32(static_cast<uint32_t>(stamp));
  put32(length);
  put32(length);
  put_padded(frame.data(), frame.size());
  if (!comment.empty()) {
    put_option(kOptionComment, comment);
    put_option(kEndOfOptions, {});
  }
  end_block(block);
  if (buffer_.size() >= kWriteBufferBytes) flush();
}

void PcapngWriter::flush() {
  std::string_view rest = buffer_;
  while (!rest.empty() && error_.empty()) {
    const ssize_t n = ::write(fd_.get(), rest.data(), rest.size());
    if (n >= 0)
      rest.remove_prefix(static_cast<size_t>(n));
    else if (errno != EINTR)
      error_ = fmt::format("write {}: {}", path_.native(), std::strerror(errno));
  }
  buffer_.clear();
}

void PcapngWriter::put16(uint16_t value) {
  buffer_.append(reinterpret_cast<const char*>(&value), sizeof value);
}

void PcapngWriter::put32(uint32_t value) {
  buffer_.append(reinterpret_cast<const char*>(&value), sizeof value);
}

void PcapngWriter::put_padded(const void* data, size_t size) {
  buffer_.append(static_cast<const char*>(data), size);
  buffer_.append((4 - size % 4) % 4, '\0');
}

void PcapngWriter::put_option(uint16_t code, std::string_view value) {
  value = value.substr(0, 0xFFFF);
  put16(code);
  put16(static_cast<uint16_t>(value.size()));
  if (!value.empty()) put_padded(value.data(), value.size());
}

size_t PcapngWriter::begin_block(uint32_t type) {
  const size_t start = buffer_.size();
  put32(type);
  put32(0);
  return start;
}

// A block carries its length twice, so that a file can be walked from its end too.
void PcapngWriter::end_block(size_t start) {
  const uint32_t length = static_cast<uint32_t>(buffer_.size() + 4 - start);
  std::memcpy(buffer_.data() + start + 4, &length, sizeof length);
  put32(length);
}

void read_pcapng(const fs::path& file, const std::function<void(int64_t, Frame, std::string_view)>& visit) {
  constexpr size_t kPacketHeaderWords = 5;
  std::ifstream in(file, std::ios::binary);
  std::vector<uint32_t> body;
  for (uint32_t head[2]; in.read(reinterpret_cast<char*>(head), sizeof head) && head[1] > sizeof head &&
                         head[1] <= 2 * kMaxFrameBytes;) {
    body.resize((head[1] - sizeof head) / 4);
    if (!in.read(reinterpret_cast<char*>(body.data()), std::ssize(body) * 4)) return;
    if (head[0] != kBlockTypeEnhancedPacket || body.size() <= kPacketHeaderWords) continue;
    const size_t option = kPacketHeaderWords + (size_t{body[3]} + 3) / 4;
    if (option >= body.size()) return;
    const std::string_view rest(reinterpret_cast<const char*>(body.data() + option + 1),
                                (body.size() - option - 1) * 4);
    visit(static_cast<int64_t>(uint64_t{body[1]} << 32 | body[2]),
          std::as_bytes(std::span(body).subspan(kPacketHeaderWords)).first(body[3]),
          rest.substr(0, body[option] >> 16));
  }
}

}  // namespace o2lab
