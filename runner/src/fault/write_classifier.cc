// SPDX-License-Identifier: GPL-2.0-or-later
#include "fault/write_classifier.h"

#include <cinttypes>
#include <cstdio>

#include "base/error.h"
#include "base/process/process.h"
#include "base/text/strings.h"
#include "disk/debugfs_command.h"
#include "net/tcp_segment.h"

namespace o2lab {

namespace {

/// mh_type of struct gfs2_meta_header.
const char* class_of_gfs2_block(uint32_t type) {
  enum : uint32_t { kResourceGroup = 2, kBitmap = 3, kInode = 4, kLogHeader = 8, kLogDescriptor = 9 };
  if (type == kResourceGroup || type == kBitmap) return "allocator";
  if (type == kLogHeader) return "commit";
  if (type == kLogDescriptor) return "journal";
  return type == kInode ? "inode" : "data";
}

}  // namespace

std::vector<DiskArea> read_ocfs2_areas(const fs::path& image, uint64_t offset) {
  constexpr const char* kScript = R"({ echo stats -h
debugfs.ocfs2 -R 'ls //' "$0" | grep -oE 'journal:[0-9]+|slot_map|heartbeat' | sed 's,^,stat //,'
} | debugfs.ocfs2 -f /dev/stdin "$0")";
  const ProgramResult output = run_program(debugfs_command(image, kScript), Deadline::in_host_time(60s));
  std::vector<DiskArea> out;
  unsigned block_bits = 0, cluster_bits = 0, depth = 0;
  std::string write_class;
  for (const std::string& line : split_lines(output.out)) {
    std::sscanf(line.c_str(), " Block Size Bits: %u Cluster Size Bits: %u", &block_bits, &cluster_bits);
    std::sscanf(line.c_str(), " Tree Depth: %u", &depth);
    if (contains(line, "Flags: Valid System"))
      write_class = contains(line, "Journal") ? "journal" : contains(line, "Heartbeat") ? "" : "slot-map";
    if (uint64_t clusters = 0, block = 0;
        depth == 0 && std::sscanf(line.c_str(), " %*u %*u %" SCNu64 " %" SCNu64, &clusters, &block) == 2) {
      const uint64_t begin = offset + (block << block_bits);
      out.push_back({begin, begin + (clusters << cluster_bits), write_class});
    }
  }
  if (out.empty())
    fail(ErrorKind::input, "a trigger on writes needs a formatted volume: {}", last_line(output.out));
  return out;
}

std::string classify_write(const WatchedWrite& write, const std::vector<DiskArea>& areas) {
  constexpr uint32_t kJbd2Magic = 0xc03b3998, kJbd2CommitBlock = 2, kGfs2Magic = 0x01161970;
  // OCFS2_LOCAL_ALLOC_FL, OCFS2_BITMAP_FL and OCFS2_DEALLOC_FL in i_flags of struct ocfs2_dinode
  constexpr uint32_t kAllocatorFlags = 0x40 | 0x80 | 0x800, kFlagsOffset = 0x2c;
  const uint32_t magic = read_be32(write.head, 0), type = read_be32(write.head, 4);
  for (const DiskArea& area : areas)
    if (write.offset >= area.begin && write.offset < area.end)
      return magic == kJbd2Magic && type == kJbd2CommitBlock ? "commit" : area.write_class;
  if (magic == kGfs2Magic) return class_of_gfs2_block(type);
  const std::string_view signature(reinterpret_cast<const char*>(write.head.data()), 7);
  if (signature == "INODE01")
    return (read_le32(write.head, kFlagsOffset) & kAllocatorFlags) != 0 ? "allocator" : "inode";
  return signature == "GROUP01" ? "allocator" : "data";
}

}  // namespace o2lab
