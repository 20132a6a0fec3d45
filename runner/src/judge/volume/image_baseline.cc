// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/volume/image_baseline.h"

#include <algorithm>
#include <set>

#include "base/text/pattern.h"
#include "base/text/strings.h"
#include "cluster/volume_disks.h"
#include "stack/file_systems.h"
#include "storage/user_image.h"

namespace o2lab {

namespace {

/// Returns the problem codes of fsck.ocfs2, and any other line without its numbers.
std::set<std::string> kinds_of_damage(const std::string& damage) {
  static const Pattern code(R"(\[[A-Z_0-9]+\])"),
      variable(R"(^\S+\.img: fsck[^:]*: (exit \d+: )?|^and \d+ more$|\S+\.img\S*|0x[0-9a-f]+|\d+)");
  std::set<std::string> kinds;
  for (const std::string& line : split_lines(damage)) {
    const std::string start = line.substr(0, 500);
    const auto match = code.find_first(start);
    kinds.insert(match ? match->groups[0] : variable.replace_all(start, ""));
  }
  kinds.erase("");
  return kinds;
}

bool is_from_image(const AuditContext& context, int volume) {
  return volume == 0 && !context.topology.requirements.disk_image.empty();
}

std::string damage_thrown_by(const std::function<void()>& check) try {
  check();
  return "";
} catch (const Error& error) {
  if (error.kind() != ErrorKind::check) throw;
  return error.what();
}

std::string damage_after_replay(const SharedDisk& disk) {
  return damage_thrown_by([&] { audit_crashed_volume(disk, fsck_deadline(disk.path())); });
}

}  // namespace

VolumeCheckResult check_original_image(const AuditContext& context, int volume) {
  if (!is_from_image(context, volume)) return {};
  const SharedDisk copy(context.case_dir / "original.img", context.topology.disk_size);
  UserImage(context.topology.requirements.disk_image).copy_to(copy, 0);
  VolumeCheckResult out;
  if (std::string error = damage_thrown_by([&] { out = check_volume(copy.path()); }); !error.empty())
    out.damage = std::move(error);
  if (!out.dirty_journals.empty() ||
      (context.late_deadline && file_system_of(context.topology).fsck_needs_replay))
    out.damage = damage_after_replay(copy);
  return out;
}

std::string matching_damage_of_image(const AuditContext& context, int volume, const std::string& damage) {
  const VolumeCheckResult original = check_original_image(context, volume);
  if (has_only_original_damage(damage, original.damage)) return original.damage;
  if (original.dirty_journals.empty() || context.late_deadline ||
      !file_system_of(context.topology).fsck_needs_replay)
    return "";
  // After a replay, fsck.gfs2 words its findings differently and allows for what a crash leaves behind.
  const std::string replayed = damage_after_replay(volume_image(*context.cluster, volume).disk());
  if (has_only_original_damage(replayed, original.damage)) return original.damage;
  return replayed.empty() ? "it was saved while it was mounted" : "";
}

bool has_only_original_orphans(const std::string& orphans, const std::string& original) {
  return std::ranges::all_of(split_lines(orphans), [&](const std::string& line) {
    return contains(original + "\n", line.substr(line.find(':') + 1) + "\n");
  });
}

bool has_only_original_damage(const std::string& damage, const std::string& original) {
  return !original.empty() && std::ranges::includes(kinds_of_damage(original), kinds_of_damage(damage));
}

bool is_image_too_large_to_read(const AuditContext& context) {
  // `o2work sums` reads at most this much of each file.
  constexpr uint64_t kReadPerFile = 16 << 20;
  constexpr uint64_t kMaxFiles = 2000, kMaxBytes = 512 << 20;
  if (context.topology.requirements.disk_image.empty()) return false;
  for (Node* node : context.cluster->running_nodes()) {
    const std::vector<std::string> sizes =
        split_lines(node->run(fmt::format("find /mnt -xdev -printf '%s\\n' | head -n {}", kMaxFiles),
                              context.deadline_in(120s).left())
                        .out);
    uint64_t bytes = 0;
    for (const std::string& size : sizes)
      bytes += std::min(parse_number<uint64_t>(size).value_or(0), kReadPerFile);
    if (sizes.size() >= kMaxFiles || bytes > kMaxBytes) return true;
  }
  return false;
}

}  // namespace o2lab
