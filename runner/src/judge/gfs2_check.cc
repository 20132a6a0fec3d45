// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/gfs2_check.h"

#include <algorithm>
#include <array>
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
  return line.empty() || line.starts_with("jid=") ||
         has_any(line, {"Initializing fsck", "Validating ", "resource group check: ", " passed)", "Starting ",
                        "Reconciling bitmaps", " completed in ", "fsck.gfs2 complete", "percent complete",
                        "Recovering journals", "Journal recovery complete", "Writing changes to disk",
                        "not replaying due to the -n option"});
}

bool is_about_statfs(const std::string& line) {
  return has_any(line, {"statfs file", "statfs values"}) || line.starts_with("blocks:") ||
         line.starts_with("free:") || line.starts_with("dinodes:");
}

bool follows_from_leaked_blocks(const std::string& line) {
  return is_about_statfs(line) || line == "Fixed." ||
         has_any(line, {"but FSCK saw 0 (free)", "Bitmap at block ", " count inconsistent: is ",
                        "Resource group counts ", "RGs: Consistent: "});
}

RunOutput fsck_gfs2(const char* answer, const fs::path& image, Deadline until) {
  if (find_program("fsck.gfs2").empty())
    fail(ErrorKind::environment, "fsck.gfs2: not found in PATH: install gfs2-utils");
  return run_program({"fsck.gfs2", answer, image.native()}, until);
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
  std::istringstream in(fsck_output);
  for (std::string raw; std::getline(in, raw);) {
    const std::string line = trimmed(raw);
    int journal = 0;
    if (line.ends_with(" is dirty") && std::sscanf(line.c_str(), "Journal #%*d (\"journal%d", &journal) == 1)
      out.dirty_journals.insert(journal);
    else if (!is_progress(line) && !(leaks && follows_from_leaked_blocks(line)) && ++found <= kMost)
      out.damage += line + "\n";
  }
  if (found > kMost) out.damage += fmt::format("and {} more\n", found - kMost);
  return out;
}

bool only_statfs_is_wrong(const std::string& damage) {
  std::istringstream in(damage);
  bool any = false;
  for (std::string line; std::getline(in, line); any = true)
    if (!is_about_statfs(line)) return false;
  return any;
}

VolumeFaults check_gfs2_volume(const fs::path& image) {
  const RunOutput output = fsck_gfs2("-n", image, Deadline::of_host(120s));
  VolumeFaults out = gfs2_faults_in(output.out, false);
  // What a journal has not put in place yet looks like damage.
  if (output.status.ok() || !out.dirty_journals.empty() || (out.damage.empty() && !out.orphans.empty()))
    out.damage.clear();
  else
    out.damage =
        fmt::format("{}: fsck.gfs2 -n: {}: {}", image.filename().native(), output.status.text(), out.damage);
  return out;
}

std::string gfs2_damage_after_replay(const fs::path& copy, Deadline until) {
  const RunOutput output = fsck_gfs2("-y", copy, until);
  return output.status.ok() ? "" : gfs2_faults_in(output.out, true).damage;
}

}  // namespace o2lab
