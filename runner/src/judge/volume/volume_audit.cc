// SPDX-License-Identifier: GPL-2.0-or-later
// The audits fsck_clean and deleted_files_gone, which read the volumes from the host.
#include <fmt/ranges.h>

#include "base/text/count_text.h"
#include "base/text/strings.h"
#include "cluster/volume_disks.h"
#include "judge/audits/audit_checks.h"
#include "judge/audits/audit_table.h"
#include "judge/failure/finding_id.h"
#include "judge/fencing/sbd_record.h"
#include "judge/volume/image_baseline.h"
#include "stack/file_systems.h"
#include "stack/mkfs_command.h"

namespace o2lab {

namespace {

bool had_gfs2_journal_replay(AuditContext& context, int volume) {
  const std::string of_volume = fmt::format(":{}.", gfs2_name_of(context.topology, volume));
  return !context
              .timeline([&](const Event& event) {
                if (!event.is(event_type::kConsoleLine)) return false;
                const std::string text = event.fields.value("text", "");
                return contains(text, of_volume) && contains(text, ": Journal replayed in ");
              })
              .empty();
}

bool was_any_volume_mounted(AuditContext& context) {
  return !context
              .timeline([](const Event& event) {
                if (!event.is(event_type::kConsoleLine)) return false;
                const std::string text = event.fields.value("text", "");
                return contains(text, "ocfs2: Mounting device") || contains(text, "first mount done");
              })
              .empty();
}

/// Records the damage as a finding, unless the user's image had it before the case.
void report_damage(AuditContext& context, AuditResult& result, int volume, const std::string& damage) {
  if (damage.empty()) return;
  const std::string original = matching_damage_of_image(context, volume, damage);
  if (original.empty()) return result.findings.push_back(damage);
  result.outcome = AuditResult::Outcome::skip;
  result.looked_at += fmt::format("; volume {} is not judged: its image is damaged", volume);
  result.missing_evidence =
      "the image was damaged before the case, which hides new damage of the same kinds: " +
      first_line(original);
}

/// Runs `check`, which throws ErrorKind::check for a damaged volume.
void report_damage_thrown_by(AuditContext& context, AuditResult& result, int volume,
                             const std::function<void()>& check) {
  try {
    check();
  } catch (const Error& error) {
    if (error.kind() != ErrorKind::check) throw;
    report_damage(context, result, volume, error.what());
  }
}

void fsck_after_crash(AuditContext& context, AuditResult& result, Deadline until) {
  result.looked_at = format_count_with_noun(context.topology.volumes, "volume") + ", as the crash left them";
  for (int volume = 0; volume < context.topology.volumes; ++volume) {
    const VolumeImage image = volume_image(*context.cluster, volume);
    // A volume that the case has turned into an sbd disk has no file system to check. The case formats the
    // volume again only if it ends normally.
    if (is_sbd_disk(image.path()))
      result.looked_at += fmt::format("; volume {} is a disk of sbd", volume);
    else
      report_damage_thrown_by(context, result, volume, [&] { audit_crashed_volume(image.disk(), until); });
  }
}

}  // namespace

void audit_fsck(AuditContext& context, AuditResult& result) {
  if (context.late_deadline) return fsck_after_crash(context, result, *context.late_deadline);
  result.looked_at = format_count_with_noun(context.topology.volumes, "volume");
  for (int volume = 0; volume < context.topology.volumes; ++volume) {
    const VolumeImage image = volume_image(*context.cluster, volume);
    VolumeCheckResult faults;
    report_damage_thrown_by(context, result, volume, [&] { faults = check_volume(image.path()); });
    const VolumeCheckResult& earlier = context.unrecovered_before_rejoin[volume];
    faults.dirty_journals.insert(earlier.dirty_journals.begin(), earlier.dirty_journals.end());
    for (const std::string& orphan : split_lines(earlier.orphans))
      if (!contains(faults.orphans, orphan)) faults.orphans += orphan + "\n";
    context.fsck_results.push_back(faults);
    report_damage(context, result, volume, faults.damage);
    if (!faults.crash_inconsistencies.empty()) {
      const std::string found = fmt::format("volume {}: {}", volume, faults.crash_inconsistencies);
      if (had_gfs2_journal_replay(context, volume))
        result.looked_at += fmt::format("; {}, after a death", found);
      else if (check_original_image(context, volume).crash_inconsistencies == faults.crash_inconsistencies)
        result.looked_at += fmt::format("; {}, as in its image", found);
      else
        result.findings.push_back(found);
    }
    if (faults.dirty_journals.empty()) continue;
    if (!was_any_volume_mounted(context) &&
        check_original_image(context, volume).dirty_journals == faults.dirty_journals)
      continue;
    if (context.volumes_expected_clean.count(volume) > 0)
      result.findings.push_back(fmt::format(
          "volume {}: the journals of slots {} need a replay, although its nodes have unmounted it", volume,
          fmt::join(faults.dirty_journals, " ")));
    else if (file_system_of(context.topology).fsck_needs_replay)
      // fsck.gfs2 -n cannot distinguish damage from changes that are still in a journal.
      report_damage_thrown_by(context, result, volume,
                              [&] { audit_crashed_volume(image.disk(), fsck_deadline(image.path())); });
  }
}

void audit_deleted_files(AuditContext& context, AuditResult& result) {
  const FileSystemTraits& file_system = file_system_of(context.topology);
  int judged = 0;
  std::string notes;
  for (int volume = 0; volume < std::ssize(context.fsck_results); ++volume) {
    const VolumeCheckResult& faults = context.fsck_results[static_cast<size_t>(volume)];
    if (!faults.dirty_journals.empty()) {
      notes += fmt::format("; volume {} is not judged: a journal needs a replay", volume);
    } else if (file_system.keeps_orphans_of_dead_nodes && !faults.orphans.empty() &&
               (context.any_node_died || had_gfs2_journal_replay(context, volume))) {
      notes += fmt::format("; {}: GFS2 frees the deleted files of a lost node only when it needs the space",
                           faults.orphans);
    } else if (!faults.orphans.empty() &&
               has_only_original_orphans(faults.orphans, check_original_image(context, volume).orphans)) {
      result.missing_evidence = "the image had its deleted files before the case";
      notes += fmt::format("; volume {} has only the deleted files of its image", volume);
    } else {
      ++judged;
      if (!faults.orphans.empty()) result.findings.push_back(kOrphansHeading + faults.orphans);
    }
  }
  result.looked_at =
      fmt::format("{} of {}{}", file_system.orphan_location, format_count_with_noun(judged, "volume"), notes);
  if (judged < context.topology.volumes) result.outcome = AuditResult::Outcome::skip;
}

}  // namespace o2lab
