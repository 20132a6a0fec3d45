// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/printk_ring.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <optional>
#include <set>
#include <stdexcept>

#include "base/text/strings.h"
#include "console/console_line.h"

namespace o2lab {

namespace {

/// Throws std::out_of_range for an address outside the RAM.
std::string read_guest_bytes(int ram, uint64_t address, size_t size) {
  std::string out(size, '\0');
  if (::pread(ram, out.data(), size, static_cast<off_t>(address)) != static_cast<ssize_t>(size))
    throw std::out_of_range("address");
  return out;
}

/// The kernel keeps this text in a page of its own. After kexec, the RAM may have that of two kernels.
std::string find_vmcoreinfo(int ram) {
  constexpr off_t kPageBytes = 4096;
  constexpr std::string_view kStart = "OSRELEASE=";
  std::set<std::string> found;
  for (off_t at = ::lseek(ram, 0, SEEK_DATA); at >= 0; at = ::lseek(ram, at, SEEK_DATA))
    for (const off_t end = std::max(::lseek(ram, at, SEEK_HOLE), at + 1); at < end; at += kPageBytes) {
      if (read_guest_bytes(ram, static_cast<uint64_t>(at), kStart.size()) != kStart) continue;
      const std::string page = read_guest_bytes(ram, static_cast<uint64_t>(at), kPageBytes);
      if (std::string text = page.substr(0, page.find('\0')); contains(text, "\nSYMBOL(prb)="))
        found.insert(std::move(text));
      if (found.size() > 1) return "";
    }
  return found.size() == 1 ? *found.begin() : "";
}

/// The ring buffer of kernel/printk/printk_ringbuffer.h. Methods throw std::out_of_range if it is damaged.
class PrintkRing {
 public:
  struct Record {
    uint64_t time_us = 0;
    std::string text;
  };

  explicit PrintkRing(int ram) : ram_(ram), info_(find_vmcoreinfo(ram)) {
    const uint64_t ring = number_at(entry("SYMBOL(prb)", 16));
    descriptors_ = ring + offset("printk_ringbuffer.desc_ring");
    texts_ = ring + offset("printk_ringbuffer.text_data_ring");
  }

  uint64_t newest_id() const { return field(descriptors_, "prb_desc_ring.head_id"); }

  /// Returns nothing if the record is unfinished, overwritten or empty.
  std::optional<Record> record(uint64_t id) const {
    constexpr uint64_t kCommitted = 1ULL << 62, kFinalized = 2ULL << 62, kMaxTextBytes = 2048;
    const uint64_t index = id % power_of_two(descriptors_, "prb_desc_ring.count_bits");
    const uint64_t descriptor = field(descriptors_, "prb_desc_ring.descs") + index * entry("SIZE(prb_desc)");
    const uint64_t state = field(descriptor, "prb_desc.state_var");
    if (state != (id | kCommitted) && state != (id | kFinalized)) return std::nullopt;
    const uint64_t position = descriptor + offset("prb_desc.text_blk_lpos");
    const uint64_t begin = field(position, "prb_data_blk_lpos.begin"),
                   next = field(position, "prb_data_blk_lpos.next");
    const uint64_t size = power_of_two(texts_, "prb_data_ring.size_bits");
    // A block that would wrap around is stored at the start. Each block begins with the ID of its record.
    const uint64_t block =
        field(texts_, "prb_data_ring.data") + (begin / size == (next - 1) / size ? begin % size : 0);
    if (begin % 2 != 0 || number_at(block) != id) return std::nullopt;
    const uint64_t info = field(descriptors_, "prb_desc_ring.infos") + index * entry("SIZE(printk_info)");
    const uint64_t length = std::min(field(info, "printk_info.text_len") & 0xffff, kMaxTextBytes);
    return Record{field(info, "printk_info.ts_nsec") / 1000, bytes_at(block + sizeof id, length)};
  }

 private:
  uint64_t entry(const std::string& name, int base = 10) const {
    const size_t at = info_.find("\n" + name + "=");
    if (at == std::string::npos) throw std::out_of_range(name);
    return std::strtoull(info_.c_str() + at + name.size() + 2, nullptr, base);
  }
  uint64_t offset(const std::string& member) const { return entry("OFFSET(" + member + ")"); }
  std::string bytes_at(uint64_t address, size_t size) const {
    constexpr uint64_t kKernelImageStart = 0xffffffff80000000;
    if (address < kKernelImageStart) throw std::out_of_range("address");
    return read_guest_bytes(ram_, address - kKernelImageStart + entry("NUMBER(phys_base)"), size);
  }
  uint64_t number_at(uint64_t address) const {
    uint64_t out = 0;
    std::memcpy(&out, bytes_at(address, sizeof out).data(), sizeof out);
    return out;
  }
  uint64_t field(uint64_t object, const char* member) const { return number_at(object + offset(member)); }
  uint64_t power_of_two(uint64_t object, const char* member) const {
    return 1ULL << (field(object, member) % 32);
  }

  int ram_;
  std::string info_;
  uint64_t descriptors_ = 0, texts_ = 0;
};

}  // namespace

std::vector<std::string> read_printk_tail(int ram) try {
  constexpr uint64_t kSecondUs = 1'000'000, kMaxRecords = 1000, kMaxLines = 2000;
  const PrintkRing ring(ram);
  std::vector<std::string> out;
  uint64_t end_us = 0;
  for (uint64_t back = 0; back < kMaxRecords && out.size() < kMaxLines; ++back) {
    const std::optional<PrintkRing::Record> record = ring.record(ring.newest_id() - back);
    if (!record) continue;
    end_us = std::max(end_us, record->time_us);
    if (end_us - record->time_us > 5 * kSecondUs) break;
    std::vector<std::string> lines = split_lines(record->text);
    for (std::string& line : lines)
      line = fmt::format("[{:5}.{:06}] {}", record->time_us / kSecondUs, record->time_us % kSecondUs, line);
    out.insert(out.begin(), lines.begin(), lines.end());
  }
  return out;
} catch (const std::out_of_range&) {
  return {};
}

std::vector<std::string> lines_not_printed(const std::vector<std::string>& tail,
                                           const std::vector<std::string>& console) {
  const auto was_printed = [&](const std::string& line) {
    const std::string stamp = line.substr(0, line.find(']') + 1);
    const std::string_view body = parse_console_line(line).body;
    return std::ranges::any_of(console, [&](const std::string& printed) {
      return printed.ends_with(body) && (printed == body || contains(printed, stamp));
    });
  };
  return {std::find_if(tail.rbegin(), tail.rend(), was_printed).base(), tail.end()};
}

}  // namespace o2lab
