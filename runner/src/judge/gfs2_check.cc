// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/gfs2_check.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cinttypes>
#include <cstdio>
#include <fstream>
#include <sstream>

#include "base/error.h"
#include "base/process.h"
#include "base/trimmed.h"

namespace o2lab {

namespace {

bool has_any(const std::string& line, std::initializer_list<std::string_view> parts) {
  return std::any_of(parts.begin(), parts.end(),
                     [&](std::string_view part) { return line.find(part) != std::string::npos; });
}

bool is_progress(const std::string& line) {
  return line.empty() ||
         (line.starts_with("jid=") &&
          has_any(line, {"Looking at journal", "Journal is clean", "Replaying journal", " revoke tags",
                         ": Replayed ", ": Done"})) ||
         has_any(line, {"Initializing fsck", "Validating ", "resource group check: ", " passed)", "Starting ",
                        "Reconciling bitmaps", " completed in ", "fsck.gfs2 complete", "percent complete",
                        "Recovering journals", "Journal recovery complete", "Writing changes to disk",
                        "not replaying due to the -n option"});
}

bool is_about_statfs(const std::string& line) {
  return has_any(line, {"The statfs file ", " statfs values:"}) || line.starts_with("blocks:") ||
         line.starts_with("free:") || line.starts_with("dinodes:");
}

bool is_about_counts(const std::string& line) {
  return line == "Fixed." ||
         has_any(line, {" count inconsistent: is ", "Resource group counts ", "RGs: Consistent: "});
}

bool follows_from_leaked_blocks(const std::string& line) {
  return is_about_statfs(line) || is_about_counts(line) ||
         has_any(line, {"but FSCK saw 0 (free)", "Bitmap at block "});
}

/// A name that leads to such a block has lines of its own, which do not begin like these.
bool follows_from_unwritten_inodes(const std::string& line, const std::vector<uint64_t>& blocks) {
  for (const uint64_t block : blocks)
    for (const char* start : {"Found invalid inode at block", "Block", "Bitmap at block"})
      if (line.starts_with(fmt::format("{} {} (", start, block))) return true;
  return !blocks.empty() && (is_about_counts(line) || line == "The bitmap inconsistency was ignored." ||
                             line == "The bitmap was fixed.");
}

/// Throws unless fsck has looked at the whole volume, or has met a dirty journal that it may not replay.
RunOutput fsck_gfs2(const std::string& answer, const fs::path& image, Deadline until) {
  if (find_program("fsck.gfs2").empty())
    fail(ErrorKind::environment, "fsck.gfs2: not found in PATH: install gfs2-utils");
  RunOutput output = run_program({"fsck.gfs2", answer, image.native()}, until);
  if (!has_any(output.out, {"fsck.gfs2 complete"}) && !(answer == "-n" && has_any(output.out, {" is dirty"})))
    fail(ErrorKind::check, "{}: fsck.gfs2 {} did not come to its end: {}: {}", image.filename().native(),
         answer, output.status.text(), gfs2_faults_in(output.out, false).damage);
  return output;
}

}  // namespace

bool is_gfs2_volume(const fs::path& image) {
  // GFS2_MAGIC at GFS2_SB_ADDR (include/uapi/linux/gfs2_ondisk.h).
  constexpr std::array<char, 4> kMagic{0x01, 0x16, 0x19, 0x70};
  std::array<char, 4> found{};
  std::ifstream in(image, std::ios::binary);
  return in.seekg(64 << 10).read(found.data(), found.size()) && found == kMagic;
}

VolumeFaults gfs2_faults_in(const std::string& fsck_output, bool crashed) {
  constexpr size_t kMost = 10;
  VolumeFaults out;
  if (has_any(fsck_output, {" bitmap says 2 "})) out.orphans = "inodes that are unlinked and not freed";
  const bool leaks = crashed || !out.orphans.empty();
  size_t found = 0;
  std::vector<uint64_t> unwritten;
  bool wrong_sums = false;
  std::istringstream in(fsck_output);
  for (std::string raw; std::getline(in, raw);) {
    const std::string line = trimmed(raw);
    if (uint64_t block = 0; std::sscanf(line.c_str(), "Found invalid inode at block %" SCNu64, &block) == 1)
      unwritten.push_back(block);
    if (is_progress(line) || (leaks && follows_from_leaked_blocks(line)) ||
        follows_from_unwritten_inodes(line, unwritten))
      continue;
    int journal = 0;
    if (line.ends_with(" is dirty") && std::sscanf(line.c_str(), "Journal #%*d (\"journal%d", &journal) == 1)
      out.dirty_journals.insert(journal);
    else if (is_about_statfs(line))
      wrong_sums = true;
    else if (++found <= kMost)
      out.damage += line + "\n";
  }
  if (found > kMost) out.damage += fmt::format("and {} more\n", found - kMost);
  if (!unwritten.empty())
    out.left_by_death =
        fmt::format("block {} is marked as an inode and holds none", fmt::join(unwritten, ", "));
  else if (wrong_sums)
    out.left_by_death = "the statfs file is wrong";
  return out;
}

VolumeFaults check_gfs2_volume(const fs::path& image) {
  const RunOutput output = fsck_gfs2("-n", image, Deadline::of_host(120s));
  VolumeFaults out = gfs2_faults_in(output.out, false);
  // What a journal has not put in place yet looks like damage.
  if (output.status.ok() || !out.dirty_journals.empty()) {
    out.damage.clear();
    out.left_by_death.clear();
  } else if (!out.damage.empty() || (out.orphans.empty() && out.left_by_death.empty())) {
    out.damage =
        fmt::format("{}: fsck.gfs2 -n: {}: {}", image.filename().native(), output.status.text(), out.damage);
  }
  return out;
}

std::string gfs2_damage_after_replay(const fs::path& copy, Deadline until) {
  const RunOutput output = fsck_gfs2("-y", copy, until);
  return output.status.ok() ? "" : gfs2_faults_in(output.out, true).damage;
}

}  // namespace o2lab
