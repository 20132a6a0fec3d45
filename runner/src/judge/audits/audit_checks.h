// SPDX-License-Identifier: GPL-2.0-or-later
// The individual checks of nodes, volumes and the host that run at the end of a case. The table in
// audit_table.cc determines when each check runs.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "base/clock.h"
#include "base/fd.h"
#include "cluster/cluster.h"
#include "judge/audit_result.h"
#include "stack/o2cb.h"
#include "workload/workload.h"

namespace o2lab {

/// Lets GFS2 finish deletes that it has deferred. An unmount cancels them, which would leave unlinked inodes
/// on a healthy volume. Does nothing for OCFS2.
void wait_for_gfs2_deletes(Cluster& cluster, WaitHub& hub);
/// Unmounts every OCFS2 volume on all running nodes in parallel. Throws ErrorKind::check if an unmount fails.
void unmount_all(Cluster& cluster);

/// Returns the names of leaked lock resources, keyed by the node that leaks them. If the target of a
/// migration is leaving the domain, it refuses the migration ("not joined! lockres"), and
/// dlm_migrate_lockres() in fs/ocfs2/dlm/dlmmaster.c then leaks the resource. This is a known kernel bug.
/// `console` is the console output of the refusing nodes.
std::map<int, std::set<std::string>> locks_leaked_by_refused_migration(const std::string& console);
/// Reads all console logs in `dir`, and returns for each node the lock resources that it has leaked because a
/// migration was refused (a known o2dlm bug).
std::map<int, std::set<std::string>> locks_leaked_in_console_logs(const fs::path& dir);

/// Returns the entries of /sys/kernel/debug/kmemleak whose backtrace passes through a cluster module or
/// configfs. Up to `refused` leaked lock resources are tolerated (see locks_leaked_by_refused_migration()).
std::string kmemleak_entries_of_cluster_modules(const std::string& kmemleak, size_t refused = 0);

/// Checks the nodes whose kernel has kmemleak (mm/kmemleak.c) for memory leaked by the cluster modules, and
/// throws ErrorKind::check with the leak report. Takes at least 6 s, because kmemleak reports only objects
/// older than 5 s. Stores the full output as nodeN.kmemleak.
void audit_kernel_memory_leaks(Cluster& cluster, WaitHub& hub);

/// Problems found on an unmounted volume.
struct VolumeCheckResult {
  std::string damage;  ///< output of fsck.ocfs2 -fn; empty if the volume is clean
  /// One line for each file in the orphan directories. Such a file is deleted, but its space is not freed.
  /// The text is empty while a journal still needs a replay, because the replay frees these files. For GFS2
  /// the text is one line about the unlinked inodes.
  std::string orphans;
  /// Slots whose journal needs a replay. A clean unmount leaves no dirty journal, because the node first
  /// replays the journals of dead nodes.
  std::set<int> dirty_journals;
  /// GFS2 only: known inconsistencies that a node's death can leave. They are tolerated after a journal
  /// replay, and count as damage otherwise.
  std::string crash_inconsistencies{};
  /// OCFS2 only: the end of fsck's output, which tells a known abort from others after CHECK_ABORTED. It is
  /// not part of `damage`, because the record of a bug of fsck would then match any damage before the abort.
  std::string last_fsck_lines{};
};
/// Name of the audit that reports VolumeCheckResult::orphans.
inline constexpr const char* kDeletedFilesAuditName = "deleted_files_gone";
/// Returns the slots whose journal needs a replay, because a node has the volume mounted, or has died and was
/// not recovered. The result is empty for a GFS2 volume. Throws ErrorKind::check if a journal cannot be read.
std::set<int> dirty_journals(const fs::path& image);
/// Returns one line for each inode in the orphan directories of OCFS2, such as "shared0.img: orphan_dir:0002
/// has inode 523 of 4194304 bytes".
std::string list_orphan_inodes(const fs::path& image, const std::set<int>& omitted_slots = {});
/// Runs fsck on the host, read-only, on the disk image of an unmounted volume.
VolumeCheckResult check_volume(const fs::path& image);
/// Returns the deadline for one run of fsck, which is later for an image with more data.
Deadline fsck_deadline(const fs::path& image);
/// Checks a volume whose nodes were powered off without unmounting. Replays the journals in a copy of the
/// disk and runs fsck.ocfs2 -fn on the copy. Throws ErrorKind::timeout if the deadline `until` passes.
void audit_crashed_volume(const SharedDisk& disk, Deadline until);

// The following audits run at the end of every case. Each audit records in `result` what it checked and
// found, or why it was skipped. If an audit throws ErrorKind::check or ErrorKind::timeout, the message
// becomes its finding.

/// Checks that the members of each DLM domain agree about the membership. Each member must have all members
/// in its domain map, see their heartbeat and be connected to them. Retries until the deadline `until`,
/// because the views may differ while the cluster detects a death.
void audit_membership_views_agree(AuditResult& result, Cluster& cluster, WaitHub& hub, Deadline until);
/// Checks that all nodes that mount a volume read the same files and contents from it. Throws
/// ErrorKind::check if the nodes still disagree at the deadline `until`. `node_limit` is the time that one
/// node may take to read all files.
void audit_file_contents_agree(AuditResult& result, Cluster& cluster, WaitHub& hub, Deadline until,
                               Duration node_limit, const std::string& omitted_mount = "");
/// Checks that every record that a writer had synced and acknowledged is in its file, complete and exactly
/// once.
void audit_acknowledged_writes(AuditResult& result, Cluster& cluster,
                               const std::vector<std::shared_ptr<const AckedFile>>& files, Deadline until);
/// The name under which results list the audit that checks that the journals of dead nodes were replayed.
inline constexpr const char* kJournalsReplayedAuditName = "journals_replayed";
/// Waits until every dead node has been recovered, so that only the nodes that have a volume mounted have a
/// dirty journal. Adds the mounted volumes to `mounted`.
void audit_journals_replayed(AuditResult& result, Cluster& cluster, WaitHub& hub, Deadline until,
                             std::set<int>& mounted);
/// Checks, after all volumes are unmounted, that no node has an o2dlm domain left, and so no lock resource.
void audit_no_lock_resources_left(AuditResult& result, Cluster& cluster, WaitHub& hub);
/// Checks that a stopped lab left nothing on this host: no process whose command line names `runtime_dir`, no
/// socket in it, no shared disk in `case_dir`, no mount in either.
void audit_host_cleanup(AuditResult& result, const fs::path& runtime_dir, const fs::path& case_dir);

/// Time limits for the audits that run after a case has failed. The first limits all queries to the nodes
/// together, the second limits a single audit, and the third limits fsck.
inline constexpr Duration kLateQueriesTimeout = 16s;
inline constexpr Duration kLateAuditTimeout = 6s;
inline constexpr Duration kLateFsckTimeout = 12s;

/// Runs one audit after the case has failed, by calling `check` with the audit's deadline. Only proven
/// problems become findings: an exception of ErrorKind::check, or findings that `check` adds before it
/// returns. If a node does not answer or its state does not settle in time, the result is "skip" with the
/// reason. Never throws.
AuditResult run_audit_after_failure(const std::string& name, Deadline round_deadline,
                                    const std::function<void(AuditResult&, Deadline)>& check,
                                    Duration audit_timeout = kLateAuditTimeout);

/// Maps the inode numbers of a volume's OCFS2 system files to their names. The system directory itself is
/// named ".".
using SystemFiles = std::map<uint64_t, std::string>;
/// Parses the output of `debugfs.ocfs2 -R 'ls -l //'`.
SystemFiles parse_system_directory_listing(const std::string& listing);

/// Returns the problems in the output of `fsck.ocfs2 -fn` that a crash does not explain, or an empty string.
/// After ten lines, only new kinds of damage are listed. Orphaned files are ignored, because a node that
/// crashes after deleting an open file leaves one. Without `files`, the result also includes fsck's false
/// positives about system files.
std::string extract_damage_from_fsck_output(const std::string& fsck_output, const SystemFiles& files = {});

}  // namespace o2lab
