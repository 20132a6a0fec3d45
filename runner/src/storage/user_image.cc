// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/user_image.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstring>

#include "base/error.h"
#include "disk/sparse_file.h"
#include "storage/storage.h"

namespace o2lab {

namespace {

constexpr std::array<uint64_t, 4> kImageBlockSizes{4096, 2048, 1024, 512};
/// A dump has a header block, the saved blocks in order, and a map with one bit for each block of the volume
/// (include/ocfs2/image.h of ocfs2-tools). The map is padded to a multiple of this size.
constexpr uint64_t kDumpMapUnit = 4096;
constexpr uint64_t kDumpMagic = 0x72a3d45f;

uint64_t image_number(std::string_view bytes, size_t offset, size_t size) {
  uint64_t value = 0;
  while (size-- > 0) value = value << 8U | static_cast<uint8_t>(bytes.at(offset + size));
  return value;
}

std::string image_text(std::string_view bytes, size_t offset, size_t size) {
  const std::string_view field = bytes.substr(offset, size);
  return std::string(field.substr(0, field.find('\0')));
}

uint64_t dump_map_bytes(uint64_t blocks) {
  return ((blocks - 1) / (8 * kDumpMapUnit) + 1) * kDumpMapUnit;
}

bool has_only_zeros(std::string_view bytes) {
  return bytes.front() == '\0' && bytes.substr(1) == bytes.substr(0, bytes.size() - 1);
}

}  // namespace

UserImage::UserImage(const fs::path& file)
    : file_(file), fd_(::open(file.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK)) {
  struct stat status {};
  if (!fd_ || ::fstat(fd_.get(), &status) != 0)
    reject(fmt::format("cannot be read: {}", std::strerror(errno)));
  if (!S_ISREG(status.st_mode)) reject("not a regular file: save the volume with o2image or dd");
  file_bytes_ = static_cast<uint64_t>(status.st_size);
  if (image_number(read(0, 4), 0, 4) == kDumpMagic) {
    read_dump_header();
  } else if (std::ranges::any_of(kImageBlockSizes,
                                 [&](uint64_t block) { return read_ocfs2_superblock(0, block); }) ||
             read_gfs2_superblock()) {
    if (file_bytes_ % 512 != 0) reject("the image is truncated: it ends inside a sector: copy it again");
    volume_bytes_ = std::max(volume_bytes_, file_bytes_);
  } else {
    reject(unknown_format_error());
  }
  if (volume_bytes_ > kMaxDiskBytes)
    reject(fmt::format("the volume has {} GiB, and the lab's limit is {} TiB", volume_bytes_ >> 30,
                       kMaxDiskBytes >> 40));
}

void UserImage::reject(const std::string& cause) const {
  fail(ErrorKind::input, "{}: {}", file_.native(), cause);
}

std::string UserImage::read(uint64_t offset, size_t length) const {
  std::string bytes(length, '\0');
  for (size_t done = 0; done < length && offset + done < file_bytes_;) {
    const ssize_t n = ::pread(fd_.get(), &bytes[done], length - done, static_cast<off_t>(offset + done));
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0) reject(fmt::format("cannot be read: {}", n < 0 ? std::strerror(errno) : "it became shorter"));
    done += static_cast<size_t>(n);
  }
  return bytes;
}

void UserImage::read_dump_header() {
  constexpr size_t kVersion = 24, kBlocks = 32, kBlockSize = 40, kDumpedBlocks = 48, kMapUnit = 56;
  const std::string header = read(0, 64);
  const uint64_t blocks = image_number(header, kBlocks, 8), block = image_number(header, kBlockSize, 8);
  dumped_blocks_ = image_number(header, kDumpedBlocks, 8);
  if (image_number(header, kVersion, 8) != 1 || std::ranges::count(kImageBlockSizes, block) == 0 ||
      image_number(header, kMapUnit, 8) != kDumpMapUnit || dumped_blocks_ == 0 || dumped_blocks_ > blocks ||
      blocks > 1ULL << 48)
    reject("the header of the o2image dump is damaged: copy or create the dump again");
  const uint64_t complete = (1 + dumped_blocks_) * block + dump_map_bytes(blocks);
  if (file_bytes_ < complete)
    reject(fmt::format("the o2image dump is truncated: it has {} of {} bytes: copy or create it again",
                       file_bytes_, complete));
  if (!read_ocfs2_superblock(block, block) || volume_bytes_ != blocks * block)
    reject("the superblock in the o2image dump is damaged: copy or create the dump again");
}

bool UserImage::read_ocfs2_superblock(uint64_t start, uint64_t block) {
  // Offsets in struct ocfs2_dinode, and OCFS2_FEATURE_INCOMPAT_* (fs/ocfs2/ocfs2_fs.h).
  constexpr size_t kClusters = 0x14, kIncompat = 0xe0, kClusterBits = 0xfc, kSlots = 0x100, kStack = 0x160,
                   kStackFlags = 0x164, kClusterName = 0x168, kGroupHeader = 64;
  constexpr uint64_t kLocalMount = 0x8, kHasClusterInfo = 0x80 | 0x4000;
  const std::string super = read(start + 2 * block, 512);
  if (!super.starts_with("OCFSV2")) return false;
  const uint64_t clusters = image_number(super, kClusters, 4), bits = image_number(super, kClusterBits, 4),
                 features = image_number(super, kIncompat, 4);
  if (clusters == 0 || bits < 12 || bits > 20)
    reject(
        "the OCFS2 superblock has no valid size: restore a backup superblock in a copy with fsck.ocfs2 -r");
  block_bytes_ = block;
  volume_bytes_ = clusters << bits;
  // A file of `o2image -r` ends with the last metadata, which is at least the descriptor of the last group.
  const uint64_t per_group = (block - kGroupHeader) * 8;
  if (dumped_blocks_ == 0 && file_bytes_ <= ((clusters - 1) / per_group * per_group) << bits)
    reject(fmt::format("the image is truncated: it has {} of {} bytes: copy it again", file_bytes_,
                       volume_bytes_));
  identity_ = {.file_system = "ocfs2",
               .is_local = (features & kLocalMount) != 0,
               .slots = image_number(super, kSlots, 2)};
  if (identity_.is_local) return true;
  const bool has_info = (features & kHasClusterInfo) != 0;
  identity_.stack = has_info ? image_text(super, kStack, 4) : "o2cb";
  if (has_info) identity_.cluster = image_text(super, kClusterName, 16);
  if (identity_.stack == "o2cb")
    identity_.heartbeat = has_info && (image_number(super, kStackFlags, 1) & 1U) != 0 ? "global" : "local";
  return true;
}

bool UserImage::read_gfs2_superblock() {
  // Offsets in struct gfs2_sb (include/uapi/linux/gfs2_ondisk.h), whose numbers are big-endian.
  constexpr size_t kSuperblock = 64 << 10, kBlockBits = 43, kLockProtocol = 96, kLockTable = 160;
  const std::string super = read(kSuperblock, 512);
  const uint64_t bits = image_number(super, kBlockBits, 1);
  if (!super.starts_with("\x01\x16\x19\x70") || bits < 9 || bits > 16) return false;
  block_bytes_ = 1ULL << bits;
  // Each resource group has its end, and the distance to the next one (struct gfs2_rgrp). Both are 0 on
  // volumes from before Linux 4.16.
  constexpr size_t kType = 4, kSkip = 36, kFirstData = 48, kDataBlocks = 56, kGroupType = 2,
                   kSearchedBytes = 16 << 20;
  const auto field = [&](uint64_t block, size_t offset, size_t size) {
    std::string bytes = read((block << bits) + offset, size);
    std::ranges::reverse(bytes);
    return image_number(bytes, 0, size);
  };
  uint64_t group = (kSuperblock >> bits) + 1;
  while (group << bits < kSearchedBytes && field(group, kType, 4) != kGroupType) ++group;
  for (uint64_t skip = 1; skip > 0 && field(group, kType, 4) == kGroupType; group += skip) {
    skip = field(group, kSkip, 4);
    if (std::max(group + skip + 1, field(group, kFirstData, 8) + field(group, kDataBlocks, 4)) >
        file_bytes_ >> bits)
      reject("the image is truncated: it ends before its last resource group does: copy it again");
  }
  identity_ = {.file_system = "gfs2", .lock_protocol = image_text(super, kLockProtocol, 64)};
  identity_.set_lock_table(image_text(super, kLockTable, 64));
  return true;
}

std::string UserImage::unknown_format_error() const {
  struct Format {
    size_t offset;
    std::string_view magic;
    const char* error;
  };
  static constexpr Format kFormats[] = {
      {0, "\x1f\x8b", "the file is compressed: unpack it with gunzip"},
      {0, "BZh", "the file is compressed: unpack it with bunzip2"},
      {1, "7zXZ", "the file is compressed: unpack it with unxz"},
      {0, "\x28\xb5\x2f\xfd", "the file is compressed: unpack it with unzstd"},
      {257, "ustar", "the file is an archive: unpack it with tar"},
      {0, "QFI\xfb", "the image has the format qcow2: convert it with qemu-img convert -O raw"},
      {0, "\x01\x17\x19\x70", "the file is a dump of GFS2: write it to an image with gfs2_edit restoremeta"},
      {0, "LUKS", "the image is encrypted: save the opened device instead"},
      {512, "LABELONE", "the image is a physical volume of LVM: save the logical volume instead"},
      {510, "\x55\xaa", "the image has a partition table: save only the partition with the volume"}};
  for (const Format& format : kFormats)
    if (read(format.offset, format.magic.size()) == format.magic) return format.error;
  return file_bytes_ == 0 ? "the file is empty" : "neither an o2image dump nor a raw image of OCFS2 or GFS2";
}

void UserImage::copy_dump(const Writer& write, const std::function<void()>& poll) const {
  constexpr const char* kDamaged =
      "the block map of the o2image dump is damaged: copy or create the dump again";
  const uint64_t blocks = volume_bytes_ / block_bytes_, map_start = (1 + dumped_blocks_) * block_bytes_;
  uint64_t copied = 0;
  for (uint64_t at = 0; at < dump_map_bytes(blocks); at += kDumpMapUnit) {
    const std::string map = read(map_start + at, kDumpMapUnit);
    if (has_only_zeros(map)) continue;
    poll();
    for (size_t byte = map.find_first_not_of('\0'); byte != std::string::npos;
         byte = map.find_first_not_of('\0', byte + 1))
      for (unsigned bit = 0; bit < 8; ++bit) {
        if ((static_cast<uint8_t>(map[byte]) & (1U << bit)) == 0) continue;
        const uint64_t block = (at + byte) * 8 + bit;
        if (block >= blocks || ++copied > dumped_blocks_) reject(kDamaged);
        const std::string bytes = read(copied * block_bytes_, block_bytes_);
        if (!has_only_zeros(bytes)) write(block * block_bytes_, bytes);
      }
  }
  if (copied != dumped_blocks_) reject(kDamaged);
}

void UserImage::copy_to(const SharedDisk& disk, uint64_t offset, const std::function<void()>& poll) const {
  if (offset + volume_bytes_ > disk.size()) reject("the volume is larger than its disk");
  const UniqueFd target(::open(disk.path().c_str(), O_WRONLY | O_CLOEXEC));
  if (!target) fail_errno(fmt::format("open {}", disk.path().native()));
  const Writer write = [&](uint64_t at, std::string_view bytes) {
    try {
      write_at(target.get(), static_cast<off_t>(offset + at), bytes);
    } catch (const Error& error) {
      fail(ErrorKind::environment, "cannot copy {} to {}: {}: choose another directory with --results",
           file_.native(), disk.path().native(), error.what());
    }
  };
  if (dumped_blocks_ > 0) return copy_dump(write, poll);
  for_each_changed_range(fd_.get(), -1, [&](off_t at, std::string_view bytes) {
    poll();
    write(static_cast<uint64_t>(at), bytes);
  });
}

}  // namespace o2lab
