// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/audits/audit_checks.h"

#include <fmt/ranges.h>
#include <sys/stat.h>

#include <algorithm>
#include <cinttypes>
#include <cstdio>
#include <map>
#include <set>
#include <sstream>

#include "base/error.h"
#include "base/process/process.h"
#include "base/shell_words.h"
#include "base/text/strings.h"
#include "base/text/valid_text.h"
#include "disk/debugfs_command.h"
#include "judge/volume/gfs2_check.h"
#include "judge/volume/miscounted_references.h"
#include "judge/volume/preallocation.h"
#include "kernel/kernel_abilities.h"
#include "ssh/remote_shell.h"

namespace o2lab {

namespace {

constexpr const char* kKmemleakPath = "/sys/kernel/debug/kmemleak";
constexpr const char* kKmemleakEntryPrefix = "unreferenced object ";
/// The kernel function that allocates a lock resource. It makes two allocations: the resource and its name.
constexpr const char* kLockResourceAllocFunction = "dlm_new_lockres";
constexpr size_t kAllocationsPerLockResource = 2;

/// Returns the space that a sparse file takes.
uint64_t allocated_bytes_of(const fs::path& image) {
  struct stat status {};
  return ::stat(image.c_str(), &status) == 0 ? static_cast<uint64_t>(status.st_blocks) * 512 : 0;
}

/// Throws ErrorKind::infra if the tool or one of its libraries is missing, which says nothing about the
/// volume.
ProgramResult run_ocfs2_tool(const std::vector<std::string>& command, Deadline until) {
  constexpr int kCannotExecute = 126, kNotFound = 127;
  ProgramResult result = run_program(command, until);
  if (result.status.code == kCannotExecute || result.status.code == kNotFound)
    fail(ErrorKind::infra, "ocfs2-tools do not work on this host: {}", to_truncated_line(result.out));
  return result;
}

/// Runs fsck.ocfs2 with a memory limit. With enough memory, fsck caches and locks the whole volume, which is
/// slower. The check itself needs only a few bits per cluster, and some bytes for each block of metadata.
ProgramResult run_fsck(std::vector<std::string> command, const fs::path& image, Deadline until) {
  const uint64_t size = fs::file_size(image);
  const std::string limit = fmt::format(
      "--as={}",
      (128 << 20) + std::min(size / 128, size / 8192 + allocated_bytes_of(image) / 8 + (64 << 20)));
  command.insert(command.begin(), {"prlimit", limit});
  return run_ocfs2_tool(command, until);
}

std::string run_debugfs_ocfs2(const fs::path& image, const std::string& request) {
  return run_ocfs2_tool(
             debugfs_command(image, shell_line({"exec", "debugfs.ocfs2", "-R", request}) + " \"$0\""),
             Deadline::in_host_time(60s))
      .out;
}

std::string list_directory(const fs::path& image, const std::string& dir) {
  return run_debugfs_ocfs2(image, "ls -l " + dir);
}

/// Runs fsck.ocfs2 without repairs, and removes the reports that the files on the volume disprove.
ProgramResult run_read_only_fsck(const fs::path& image, Deadline until) {
  const DebugfsQuery debugfs = [&](const std::string& request) { return run_debugfs_ocfs2(image, request); };
  ProgramResult result = run_fsck({"fsck.ocfs2", "-fn", image.native()}, image, until);
  result.out = without_accepted_preallocation(result.out, debugfs);
  // The count takes one request for each file, and disproves nothing unless it is complete.
  std::string recounted = without_miscounted_references(
      result.out, [&](const std::string& request) { return until.passed() ? "" : debugfs(request); });
  if (!until.passed()) result.out = std::move(recounted);
  return result;
}

/// Returns the damage that an fsck run shows. fsck.ocfs2 1.8.7 -n exits with 0 and prints "All passes
/// succeeded" even for a damaged volume, so the repair prompts in its output are the only sign of damage.
std::string damage_reported_by_fsck(const fs::path& image, const ProgramResult& output) {
  std::string damage = extract_damage_from_fsck_output(output.out);
  // The names of the system files are looked up only if fsck has reported a problem, because most volumes
  // have none.
  if (!damage.empty())
    damage = extract_damage_from_fsck_output(output.out,
                                             parse_system_directory_listing(list_directory(image, "//")));
  // The rest of the volume is unchecked, so an excuse for the reported problems must not make the check pass.
  constexpr int kOperationalError = 8;
  if (!damage.empty() && (output.status.signal != 0 || output.status.code >= kOperationalError))
    damage += fmt::format("[CHECK_ABORTED] fsck.ocfs2 ended early: {}\n", output.status.text());
  if (!damage.empty() || output.status.ok()) return damage;
  // All problem lines are false positives, and would be taken for the cause of the failure.
  damage = output.status.text() + ": ";
  for (const std::string& line : split_lines(output.out))
    if (!line.starts_with("[")) damage += line + "\n";
  return damage;
}

/// Returns true if this line of fsck.ocfs2 (1.8.7 and later) reports a normal state as a problem.
bool is_fsck_false_positive(const std::string& line, const SystemFiles& files) {
  const auto file = [&](const char* format) -> std::string {
    uint64_t inode = 0;
    if (std::sscanf(line.c_str(), format, &inode) != 1) return {};
    const auto found = files.find(inode);
    return found == files.end() ? "" : found->second;
  };
  if (line.starts_with("[INODE_ORPHANED]")) return true;
  // With blocks smaller than 4 KiB the system directory does not fit into its inode, and mkfs.ocfs2 creates
  // no index for it.
  if (line.starts_with("[DX_TREE_MISSING]")) return file("[DX_TREE_MISSING] Directory %" SCNu64) == ".";
  // The kernel preallocates quota files.
  if (line.starts_with("[INODE_SPARSE_SIZE]"))
    return file("[INODE_SPARSE_SIZE] Inode %" SCNu64).starts_with("aquota.");
  // When the first extended attribute is removed, the kernel does not raise the start offset of the
  // name/value area. A start offset above the first attribute is real damage, because the next attribute
  // would overwrite it.
  const size_t claim = line.find("free space start at ");
  unsigned claimed = 0, first = 0;
  return line.starts_with("[XATTR_FREE_START_INVALID]") && claim != std::string::npos &&
         std::sscanf(line.c_str() + claim, "free space start at %u , but fsck believes it is %u", &claimed,
                     &first) == 2 &&
         claimed < first;
}

}  // namespace

std::string list_orphan_inodes(const fs::path& image, const std::set<int>& omitted_slots) {
  constexpr std::string_view kOrphanDir = "orphan_dir:";
  std::string out;
  for (const auto& [dir, name] : parse_system_directory_listing(list_directory(image, "//"))) {
    if (!name.starts_with(kOrphanDir) || omitted_slots.contains(std::atoi(name.c_str() + kOrphanDir.size())))
      continue;
    for (const std::string& line : split_lines(list_directory(image, "//" + name))) {
      std::istringstream words(line);
      std::string mode, links, user, group;
      uint64_t inode = 0, size = 0;
      if (words >> inode >> mode >> links >> user >> group >> size && !line.ends_with(" .") &&
          !line.ends_with(" .."))
        out += fmt::format("{}: {} has inode {} of {} bytes\n", image.filename().native(), name, inode, size);
    }
  }
  return out;
}

std::set<int> dirty_journals(const fs::path& image) {
  if (is_gfs2_volume(image)) return {};
  constexpr std::string_view kJournal = "journal:";
  // One debugfs.ocfs2 examines all journals. Each further process would add 20 ms to the end of every case.
  std::vector<std::string> command =
      debugfs_command(image, R"(printf 'stat <%s>\n' "$@" | debugfs.ocfs2 -f /dev/stdin "$0")");
  std::map<uint64_t, int> slots;  // by inode number
  const std::string listing = list_directory(image, "//");
  for (const auto& [inode, name] : parse_system_directory_listing(listing)) {
    if (!name.starts_with(kJournal)) continue;
    slots[inode] = std::atoi(name.c_str() + kJournal.size());
    command.push_back(std::to_string(inode));
  }
  if (slots.empty())
    fail(ErrorKind::check, "{}: debugfs.ocfs2 lists no journal\n{}", image.filename().native(),
         to_truncated_line(listing));
  const ProgramResult output = run_program(command, Deadline::in_host_time(60s));
  // debugfs.ocfs2 repeats each command that it reads, even for a damaged volume.
  if (!contains(output.out, "stat <") && output.status.signal == 0)
    fail(ErrorKind::infra, "debugfs.ocfs2 does not work on this host ({}): {}", output.status.text(),
         to_truncated_line(output.out));
  std::set<int> out;
  std::set<int> unread;
  for (const auto& entry : slots) unread.insert(entry.second);
  uint64_t inode = 0;
  std::string error;
  for (const std::string& line : split_lines(output.out)) {
    if (error.empty() && (line.starts_with("open: ") || line.starts_with("stat: "))) error = "\n" + line;
    if (std::sscanf(line.c_str(), " Inode: %" SCNu64, &inode) == 1 || !contains(line, "Journal Flags:") ||
        !slots.contains(inode))
      continue;
    unread.erase(slots.at(inode));
    if (contains(line, "Dirty")) out.insert(slots.at(inode));
  }
  if (!unread.empty())
    fail(ErrorKind::check, "{}: debugfs.ocfs2 cannot read the journals of slots {} ({}){}",
         image.filename().native(), fmt::join(unread, " "), output.status.text(), error);
  return out;
}

void unmount_all(Cluster& cluster) {
  const std::vector<Node*> nodes = cluster.running_nodes();
  on_each(nodes, [](Node& node) { node.sh("umount -i -a -t ocfs2,gfs2", 60s); });
}

std::map<int, std::set<std::string>> locks_leaked_by_refused_migration(const std::string& console) {
  std::map<int, std::set<std::string>> out;
  constexpr std::string_view begin = "not joined! lockres ";
  constexpr std::string_view end = ", master ";
  for (const std::string& line : split_lines(console)) {
    const size_t name = line.find(begin);
    const size_t master = name == std::string::npos ? name : line.find(end, name);
    if (master == std::string::npos) continue;
    const size_t from = name + begin.size();
    out[std::atoi(line.c_str() + master + end.size())].insert(line.substr(from, master - from));
  }
  return out;
}

std::map<int, std::set<std::string>> locks_leaked_in_console_logs(const fs::path& dir) {
  std::string all;
  std::error_code ignored;
  for (const fs::directory_entry& entry : fs::directory_iterator(dir, ignored))
    if (entry.path().extension() == ".console") all += read_file_or_empty(entry.path()) + "\n";
  return locks_leaked_by_refused_migration(all);
}

std::string kmemleak_entries_of_cluster_modules(const std::string& kmemleak, size_t refused) {
  std::string cluster_leaks;
  std::string resources;
  size_t allocations = 0;
  for (size_t begin = kmemleak.find(kKmemleakEntryPrefix); begin != std::string::npos;) {
    const size_t next = kmemleak.find(kKmemleakEntryPrefix, begin + 1);
    const std::string entry = kmemleak.substr(begin, next == std::string::npos ? next : next - begin);
    const auto has = [&](const char* text) { return contains(entry, text); };
    if (has(kLockResourceAllocFunction)) {
      resources += entry;
      ++allocations;
    } else if (has("[ocfs2") || has("[gfs2]") || has("[dlm]") || has("configfs_")) {
      cluster_leaks += entry;
    }
    begin = next;
  }
  return allocations > refused * kAllocationsPerLockResource ? resources + cluster_leaks : cluster_leaks;
}

void audit_kernel_memory_leaks(Cluster& cluster, WaitHub& hub) {
  std::vector<Node*> nodes = cluster.running_nodes();
  std::erase_if(nodes, [](const Node* node) { return !abilities_of(node->kernel()).has_kmemleak; });
  if (nodes.empty()) return;
  // kmemleak reports only unreferenced objects older than 5 s (MSECS_MIN_AGE in mm/kmemleak.c).
  const TimePoint aged = Clock::now() + 6s;
  hub.wait("kmemleak's minimum age of 5 s to pass", Deadline::at(aged + 10s), [&] {
    return PredicateResult{Clock::now() >= aged, "not yet"};
  });
  auto refused = locks_leaked_in_console_logs(cluster.plan().log_dir);
  for (const Node* node : nodes) refused[node->number()];  // the threads below must not insert
  on_each(nodes, [&](Node& node) {
    const std::string all =
        node.sh(fmt::format("echo scan > {0} && echo scan > {0} && cat {0}", kKmemleakPath), 300s);
    if (all.empty()) return;
    write_file(cluster.plan().log_dir / (node.name() + ".kmemleak"), all);
    const std::string leaks = kmemleak_entries_of_cluster_modules(all, refused[node.number()].size());
    if (!leaks.empty()) fail(ErrorKind::check, "{}: kmemleak: {}", node.name(), leaks);
  });
}

Deadline fsck_deadline(const fs::path& image) {
  return Deadline::in_host_time(120s + static_cast<int64_t>(allocated_bytes_of(image) >> 30) * 120s);
}

VolumeCheckResult check_volume(const fs::path& image) {
  if (is_gfs2_volume(image)) return check_gfs2_volume(image);
  const ProgramResult output = run_read_only_fsck(image, fsck_deadline(image));
  VolumeCheckResult out{damage_reported_by_fsck(image, output), {}, {}};
  out.last_fsck_lines = shorten_to_end(output.out);
  if (!out.damage.empty())
    out.damage = fmt::format("{}: fsck.ocfs2 -fn: {}", image.filename().native(), out.damage);
  const auto has_line = [&](const char* text) { return contains(output.out, text); };
  // In read-only mode (-n), fsck.ocfs2 shows that orphaned inodes exist only by printing this line.
  if (has_line("Skipping journal replay")) {
    try {
      out.dirty_journals = dirty_journals(image);
    } catch (const Error& error) {
      if (error.kind() != ErrorKind::check) throw;
      if (!out.damage.empty() && !out.damage.ends_with('\n')) out.damage += '\n';
      out.damage += error.what();
    }
  } else if (has_line("Skipping orphan dir replay")) {
    out.orphans = list_orphan_inodes(image);
  }
  return out;
}

void audit_crashed_volume(const SharedDisk& disk, Deadline until) {
  SharedDisk copy(disk.path().native() + ".replayed", disk.size());
  copy.fill_from(disk.path());
  if (is_gfs2_volume(copy.path())) {
    if (const std::string damage = gfs2_damage_after_replay(copy.path(), until); !damage.empty())
      fail(ErrorKind::check, "{}: fsck.gfs2 -y on a copy: {}", disk.path().filename().native(), damage);
    return;
  }
  // Even with -y, fsck.ocfs2 asks whether another node uses the volume. It cannot recover slots without a
  // running cluster, but by then it has replayed the journals.
  run_fsck({"sh", "-c", "echo y | fsck.ocfs2 -Fy \"$0\"", copy.path().native()}, copy.path(), until);
  const std::string damage = damage_reported_by_fsck(copy.path(), run_read_only_fsck(copy.path(), until));
  if (!damage.empty())
    fail(ErrorKind::check, "{}: fsck.ocfs2 -fn after replaying its journals: {}",
         disk.path().filename().native(), damage);
}

AuditResult run_audit_after_failure(const std::string& name, Deadline round_deadline,
                                    const std::function<void(AuditResult&, Deadline)>& check,
                                    Duration audit_timeout) {
  AuditResult result;
  result.name = name;
  const TimePoint begun = Clock::now();
  const auto skip = [&](const std::string& reason) {
    result.outcome = AuditResult::Outcome::skip;
    result.looked_at = "after the failure: " + reason;
    result.findings.clear();
  };
  if (round_deadline.passed()) {
    skip("no time was left for it");
    return result;
  }
  try {
    check(result, Deadline::at(std::min(round_deadline.when(), begun + audit_timeout)));
  } catch (const Error& error) {
    result.timed_out = error.kind() == ErrorKind::timeout;
    if (error.kind() == ErrorKind::check)
      result.findings.emplace_back(error.what());
    else
      skip(error.what());
  } catch (const std::exception& error) {
    skip(error.what());
  }
  result.took = Clock::now() - begun;
  return result;
}

SystemFiles parse_system_directory_listing(const std::string& listing) {
  SystemFiles out;
  for (const std::string& line : split_lines(listing)) {
    std::istringstream words(line);
    uint64_t inode = 0;
    // The entries "." and ".." have the same inode number. try_emplace() keeps the name ".".
    if (words >> inode) out.try_emplace(inode, line.substr(line.rfind(' ') + 1));
  }
  return out;
}

std::string extract_damage_from_fsck_output(const std::string& fsck_output, const SystemFiles& files) {
  // Each problem line starts with its code: "[CLUSTER_ALLOC_BIT] Cluster 5 is …".
  constexpr size_t kMaxLines = 10, kMaxWordingsPerCode = 2;
  std::string out;
  size_t found = 0, omitted = 0;
  std::map<std::string, std::set<std::string>> wordings_by_code;
  for (const std::string& line : split_lines(fsck_output)) {
    if (!line.starts_with("[") || is_fsck_false_positive(line, files)) continue;
    // Every kind of damage is listed. Otherwise a known bug with many lines would hide another bug.
    // CLUSTER_ALLOC_BIT has two wordings: for a leaked cluster, and for a free one that holds data.
    std::string wording = line;
    std::erase_if(wording, [](char c) { return c >= '0' && c <= '9'; });
    std::set<std::string>& wordings = wordings_by_code[line.substr(0, line.find(']'))];
    const bool is_new_kind = wordings.size() < kMaxWordingsPerCode && wordings.insert(wording).second;
    if (++found <= kMaxLines || is_new_kind)
      out += line + "\n";
    else
      ++omitted;
  }
  if (omitted > 0) out += fmt::format("and {} more\n", omitted);
  return out;
}

}  // namespace o2lab
