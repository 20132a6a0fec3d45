// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/volume/gfs2_check.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <cinttypes>
#include <cstdio>
#include <fstream>
#include <set>

#include "base/error.h"
#include "base/process/process.h"
#include "base/text/pattern.h"
#include "base/text/strings.h"

namespace o2lab {

namespace {

// GFS2_MAGIC, and GFS2_SB_ADDR in bytes (include/uapi/linux/gfs2_ondisk.h).
constexpr uint64_t kGfs2Magic = 0x01161970;
constexpr uint64_t kGfs2SuperblockByteOffset = 64 << 10;

bool contains_any_of(const std::string& line, std::initializer_list<std::string_view> parts) {
  return std::any_of(parts.begin(), parts.end(), [&](std::string_view part) { return contains(line, part); });
}

bool is_fsck_progress_line(const std::string& line) {
  return line.empty() ||
         (line.starts_with("jid=") &&
          contains_any_of(line, {"Looking at journal", "Journal is clean", "Replaying journal",
                                 " revoke tags", ": Replayed ", ": Done"})) ||
         contains_any_of(line, {"Initializing fsck", "Validating ", "resource group check: ", " passed)",
                                "Starting ", "Reconciling bitmaps", " completed in ", "fsck.gfs2 complete",
                                "percent complete", "Recovering journals", "Journal recovery complete",
                                "Writing changes to disk", "not replaying due to the -n option"});
}

bool is_about_statfs(const std::string& line) {
  return contains_any_of(line, {"The statfs file ", " statfs values:"}) || line.starts_with("blocks:") ||
         line.starts_with("free:") || line.starts_with("dinodes:");
}

bool is_about_resource_group_counts(const std::string& line) {
  return line == "Fixed." ||
         contains_any_of(line, {" count inconsistent: is ", "Resource group counts ", "RGs: Consistent: "});
}

bool is_caused_by_leaked_blocks(const std::string& line) {
  return is_about_statfs(line) || is_about_resource_group_counts(line) ||
         contains_any_of(line,
                         {"but FSCK saw 0 (free)", "Bitmap at block ", " may need to be freed in pass 5 "});
}

/// Returns true if this line of fsck.gfs2 is only a consequence of `blocks`, which are allocated as inodes
/// but were never written. A directory entry that points to such a block produces other lines, for which the
/// result is false.
bool is_caused_by_unwritten_inodes(const std::string& line, const std::vector<uint64_t>& blocks) {
  for (const uint64_t block : blocks)
    for (const char* start : {"Found invalid inode at block", "Block", "Bitmap at block"})
      if (line.starts_with(fmt::format("{} {} (", start, block))) return true;
  return !blocks.empty() &&
         (is_about_resource_group_counts(line) || line == "The bitmap inconsistency was ignored." ||
          line == "The bitmap was fixed.");
}

/// Returns the numbers of blocks and inodes in a line. fsck.gfs2 prints each in decimal and in hexadecimal.
std::set<std::string> blocks_named_in(std::string line) {
  static const Pattern block(R"(([0-9]+)(?: \(|/)0x[0-9a-f]+\))");
  std::set<std::string> out;
  while (const std::optional<Pattern::Match> match = block.find_first(line)) {
    out.insert(match->groups.at(1));
    line = match->after;
  }
  return out;
}

/// Returns true if the damage is one inode without a name, and nothing but the blocks that it points to. A
/// crash during a create leaves that (cases/bugs/gfs2-crash-revives-old-inode). fsck does not say which inode
/// points to a free block, so all such blocks count as those of this inode, unless it is empty.
bool is_confined_to_one_nameless_inode(const std::vector<std::string>& damage) {
  const auto finds_inode = [](const std::string& line) {
    return line.starts_with("Found unlinked inode at ");
  };
  if (std::ranges::count_if(damage, finds_inode) != 1) return false;
  const std::set<std::string> inode = blocks_named_in(*std::ranges::find_if(damage, finds_inode));
  const auto names_any_of = [](const std::string& line, const std::set<std::string>& blocks) {
    return std::ranges::any_of(blocks_named_in(line),
                               [&](const std::string& one) { return blocks.contains(one); });
  };
  const bool may_have_blocks = std::ranges::count(damage, "Unlinked inode has zero size") == 0;
  std::set<std::string> affected = inode;
  for (const std::string& line : damage)
    if (names_any_of(line, inode) || (may_have_blocks && contains(line, " was 'free', should be ")))
      affected.merge(blocks_named_in(line));
  return std::ranges::all_of(damage, [&](const std::string& line) {
    return names_any_of(line, affected) || is_about_resource_group_counts(line) ||
           contains_any_of(line, {"Unlinked inode has zero size", "Unlinked inode left unlinked",
                                  "The bitmap inconsistency was ignored.", "The bitmap was fixed.",
                                  "Metadata type is ", "Invalid inode not deleted."});
  });
}

/// Blocks that the bitmaps mark as used, but that are not reachable from any directory entry.
struct UnreachableBlocks {
  uint64_t count = 0;
  std::vector<uint64_t> unlinked_inodes;  ///< the unlinked inodes among these blocks
};

UnreachableBlocks unreachable_blocks_in(const std::string& fsck_output) {
  constexpr int kData = 1, kUnlinked = 2;  // GFS2_BLKST_USED, GFS2_BLKST_UNLINKED
  UnreachableBlocks out;
  for (const std::string& line : split_lines(fsck_output)) {
    uint64_t block = 0;
    int state = 0;
    if (std::sscanf(line.c_str(), " Block %" SCNu64 " %*s bitmap says %d", &block, &state) != 2 ||
        !contains_any_of(line, {"but FSCK saw 0 (free)"}))
      continue;
    if (state == kData || state == kUnlinked) ++out.count;
    if (state == kUnlinked) out.unlinked_inodes.push_back(block);
  }
  return out;
}

/// Reads a big-endian number of `size` bytes; 0 past the end of the file.
uint64_t read_big_endian(std::istream& in, uint64_t offset, int size) {
  in.clear();
  in.seekg(static_cast<std::streamoff>(offset));
  uint64_t value = 0;
  for (int i = 0; i < size; ++i) value = value << 8U | static_cast<uint8_t>(in.get());
  return in ? value : 0;
}

/// Returns the number of blocks that these inodes own, including the inode blocks. A block without an inode
/// counts as 0.
uint64_t blocks_owned_by(const fs::path& image, const std::vector<uint64_t>& inodes) {
  // These constants are the byte offsets of gfs2_sb.sb_bsize, gfs2_meta_header.mh_type and
  // gfs2_dinode.di_blocks, and the value of GFS2_METATYPE_DI (include/uapi/linux/gfs2_ondisk.h).
  constexpr uint64_t kBlockSizeAt = kGfs2SuperblockByteOffset + 36, kTypeAt = 4, kInodeType = 4,
                     kBlocksAt = 64;
  std::ifstream in(image, std::ios::binary);
  const uint64_t block_size = read_big_endian(in, kBlockSizeAt, 4);
  uint64_t sum = 0;
  for (const uint64_t inode : inodes) {
    const uint64_t start = inode * block_size;
    if (read_big_endian(in, start, 4) == kGfs2Magic && read_big_endian(in, start + kTypeAt, 4) == kInodeType)
      sum += read_big_endian(in, start + kBlocksAt, 8);
  }
  return sum;
}

/// Runs fsck.gfs2 with `mode` (-n or -y). Throws unless fsck checked the whole volume, or stopped at a dirty
/// journal that -n does not let it replay.
ProgramResult fsck_gfs2(const std::string& mode, const fs::path& image, Deadline until) {
  if (find_program("fsck.gfs2").empty())
    fail(ErrorKind::environment, "fsck.gfs2: not found in PATH: install gfs2-utils");
  ProgramResult output = run_program({"fsck.gfs2", mode, image.native()}, until);
  if (!contains_any_of(output.out, {"fsck.gfs2 complete"}) &&
      !(mode == "-n" && contains_any_of(output.out, {" is dirty"})))
    fail(ErrorKind::check, "{}: fsck.gfs2 {} did not come to its end: {}: {}", image.filename().native(),
         mode, output.status.text(), parse_fsck_gfs2_output(output.out, false).damage);
  return output;
}

}  // namespace

bool is_gfs2_volume(const fs::path& image) {
  std::ifstream in(image, std::ios::binary);
  return read_big_endian(in, kGfs2SuperblockByteOffset, 4) == kGfs2Magic;
}

VolumeCheckResult parse_fsck_gfs2_output(const std::string& fsck_output, bool crashed,
                                         uint64_t unlinked_blocks) {
  // Further kinds of damage are listed too, so that many lines of one kind do not hide them.
  constexpr size_t kMaxLines = 10, kMaxKinds = 100;
  VolumeCheckResult out;
  const UnreachableBlocks unreachable = unreachable_blocks_in(fsck_output);
  const std::vector<uint64_t>& unlinked = unreachable.unlinked_inodes;
  if (!unlinked.empty())
    out.orphans = fmt::format("{} inodes are unlinked and not freed, the first in block {}", unlinked.size(),
                              unlinked.front());
  const bool leaks_tolerated = crashed || (!unlinked.empty() && unreachable.count <= unlinked_blocks);
  if (!leaks_tolerated && !unlinked.empty())
    out.damage = fmt::format("{} blocks are leaked beside the {} that unlinked inodes own\n",
                             unreachable.count - unlinked_blocks, unlinked_blocks);
  std::vector<std::string> damage = split_lines(out.damage);  // with the omitted lines
  size_t found = 0, omitted = 0;
  std::set<std::string> kinds;
  static const Pattern number("0x[0-9a-f]+|[0-9]+");
  std::vector<uint64_t> unwritten;
  bool wrong_statfs = false;
  for (const std::string& raw : split_lines(fsck_output)) {
    const std::string line = trimmed(raw);
    if (uint64_t block = 0; std::sscanf(line.c_str(), "Found invalid inode at block %" SCNu64, &block) == 1)
      unwritten.push_back(block);
    if (is_fsck_progress_line(line) || (leaks_tolerated && is_caused_by_leaked_blocks(line)) ||
        is_caused_by_unwritten_inodes(line, unwritten))
      continue;
    int journal = 0;
    if (line.ends_with(" is dirty") &&
        std::sscanf(line.c_str(), "Journal #%*d (\"journal%d", &journal) == 1) {
      out.dirty_journals.insert(journal);
    } else if (is_about_statfs(line)) {
      wrong_statfs = true;
    } else {
      damage.push_back(line);
      const bool is_new_kind = kinds.insert(number.replace_all(line, "")).second;
      if (++found <= kMaxLines || (is_new_kind && kinds.size() <= kMaxKinds))
        out.damage += line + "\n";
      else
        ++omitted;
    }
  }
  if (omitted > 0) out.damage += fmt::format("and {} more\n", omitted);
  if (is_confined_to_one_nameless_inode(damage)) out.damage += std::string(kDamageOfOneNamelessInode) + "\n";
  if (!unwritten.empty())
    out.crash_inconsistencies =
        fmt::format("block {} is marked as an inode and holds none", fmt::join(unwritten, ", "));
  else if (wrong_statfs)
    out.crash_inconsistencies = "the statfs file is wrong";
  return out;
}

VolumeCheckResult check_gfs2_volume(const fs::path& image) {
  const ProgramResult output = fsck_gfs2("-n", image, fsck_deadline(image));
  const uint64_t unlinked_blocks = blocks_owned_by(image, unreachable_blocks_in(output.out).unlinked_inodes);
  VolumeCheckResult out = parse_fsck_gfs2_output(output.out, false, unlinked_blocks);
  // Changes that are still in a journal look like damage to fsck.
  if (output.status.ok() || !out.dirty_journals.empty()) {
    out.damage.clear();
    out.crash_inconsistencies.clear();
  } else if (!out.damage.empty() || (out.orphans.empty() && out.crash_inconsistencies.empty())) {
    out.damage =
        fmt::format("{}: fsck.gfs2 -n: {}: {}", image.filename().native(), output.status.text(), out.damage);
  }
  if (!out.orphans.empty()) out.orphans = fmt::format("{}: {}", image.filename().native(), out.orphans);
  return out;
}

std::string gfs2_damage_after_replay(const fs::path& copy, Deadline until) {
  const ProgramResult output = fsck_gfs2("-y", copy, until);
  return output.status.ok() ? "" : parse_fsck_gfs2_output(output.out, true).damage;
}

}  // namespace o2lab
