// SPDX-License-Identifier: GPL-2.0-or-later
// Audits that query the running nodes, and the audit of the host.
#include <fmt/ranges.h>

#include <algorithm>
#include <sstream>

#include "base/error.h"
#include "base/text/count_text.h"
#include "base/text/strings.h"
#include "base/time/lab_clock.h"
#include "cluster/volume_disks.h"
#include "judge/audits/audit_checks.h"
#include "judge/audits/audit_compare.h"
#include "ssh/script_message.h"
#include "stack/file_systems.h"
#include "stack/stack.h"

namespace o2lab {

namespace {

/// `purpose` is a noun phrase that replaces the script in error messages.
std::map<int, std::string> run_on_running_nodes(Cluster& cluster, const char* purpose,
                                                const std::string& script, Duration limit = 60s) {
  std::map<int, std::string> out;
  const std::vector<Node*> nodes = cluster.running_nodes();
  for (const Node* node : nodes) out[node->number()];
  try {
    on_each(nodes, [&](Node& node) { out.at(node.number()) = node.sh(script, limit); });
  } catch (const Error& error) {
    throw Error(error.kind(), replace_script_in_message(error.what(), script, purpose));
  }
  return out;
}

/// Returns the timeout for one command on a node, given the deadline `until` of the whole audit.
Duration query_timeout(Deadline until) {
  return std::clamp<Duration>(until.left(), 1s, 60s);
}

/// Returns a script that runs `command` for each mounted volume, with $device and $dir set.
std::string script_for_each_volume(const std::string& command) {
  return "while read -r device dir type rest; do [ $type != ocfs2 ] && [ $type != gfs2 ] || { " + command +
         "; }; done < /proc/mounts";
}

}  // namespace

void audit_membership_views_agree(AuditResult& result, Cluster& cluster, WaitHub& hub, Deadline until) {
  hub.wait(
      "the nodes' views of each other to agree", until,
      [&] {
        const NodeComparisonResult views = compare_membership_views(
            run_on_running_nodes(cluster, "the query of the membership",
                                 stack_of(cluster.topology()).views_script, query_timeout(until)),
            cluster.topology().numbers);
        result.looked_at = views.summary_of_compared_items;
        result.missing_evidence = views.missing_evidence;
        return PredicateResult{views.mismatches.empty(), views.mismatches};
      },
      250ms, WaitHub::Ask::polled);
}

void audit_file_contents_agree(AuditResult& result, Cluster& cluster, WaitHub& hub, Deadline until,
                               Duration node_limit, const std::string& omitted_mount) {
  // The script prints a line "V MOUNTPOINT" for each volume, followed by its files and their attributes.
  const std::string script = script_for_each_volume(
      "[ $dir != '" + omitted_mount + "' ] || continue; echo \"V $dir\"; o2work sums --facts $dir || exit");
  // A failed write or clone, or a direct write with coherency=buffered, updates the file times only on the
  // local node.
  const FileTimes times = FileTimes::differ;
  std::string wrong;
  // Retry, because a writer that the case has just stopped may still be in its last system call.
  const auto contents_match = [&] {
    wrong.clear();
    const NodeComparisonResult contents = compare_file_listings(
        run_on_running_nodes(cluster, "the listing of the files", script, node_limit), times);
    wrong = contents.mismatches;
    result.looked_at = contents.summary_of_compared_items;
    if (contents.summary_of_compared_items.empty()) {
      result.outcome = AuditResult::Outcome::skip;
      result.looked_at = omitted_mount.empty() ? "no volume is mounted on several nodes"
                                               : "no volume besides the omitted " + omitted_mount;
    }
    return PredicateResult{wrong.empty(), wrong};
  };
  try {
    hub.wait("every node to read the same", until, contents_match, 500ms, WaitHub::Ask::polled);
  } catch (const Error& error) {
    // If the time ran out but the last comparison found a difference, report the difference.
    if (error.kind() != ErrorKind::timeout || wrong.empty()) throw;
    fail(ErrorKind::check, "{}", wrong);
  }
}

void audit_acknowledged_writes(AuditResult& result, Cluster& cluster,
                               const std::vector<std::shared_ptr<const AckedFile>>& files, Deadline until) {
  if (files.empty()) {
    result.outcome = AuditResult::Outcome::skip;
    result.looked_at = "no writer with acknowledged records";
    return;
  }
  int64_t records = 0;
  size_t checked = 0;
  std::map<std::string, Node*> readers;  // by mount point
  for (const auto& [node, text] :
       run_on_running_nodes(cluster, "the query of the mounts", script_for_each_volume("echo $device $dir"),
                            query_timeout(until))) {
    std::istringstream in(text);
    for (std::string device, mount; in >> device >> mount;)
      readers.try_emplace(mount + "/", &cluster.node(node));
  }
  for (const auto& file : files) {
    const auto reader = std::find_if(readers.begin(), readers.end(), [&](const auto& candidate) {
      return file->file.starts_with(candidate.first);
    });
    if (reader == readers.end() || file->acknowledged == 0) continue;
    const RecordCheck check = check_records(*reader->second, file->file, file->node, query_timeout(until));
    ++checked;
    records += file->acknowledged;
    if (!check.clean || check.last < file->acknowledged)
      result.findings.push_back(fmt::format(
          "{} as {} reads it: record {} was acknowledged to node{}, the last one there is {}: {}", file->file,
          reader->second->name(), file->acknowledged.load(), file->node, check.last, check.text));
  }
  result.looked_at = fmt::format("{} acknowledged records in {} files", records, checked);
  if (checked > 0) return;
  result.outcome = AuditResult::Outcome::skip;
  result.looked_at = "no volume with acknowledged records is mounted";
}

void audit_journals_replayed(AuditResult& result, Cluster& cluster, WaitHub& hub, Deadline until,
                             std::set<int>& mounted) {
  const std::string mounts = script_for_each_volume(
      "for disk in /dev/shared*; do [ ! $disk -ef $device ] || echo ${disk#/dev/shared}; done");
  hub.wait(
      "the journals of dead nodes to be replayed", until,
      [&] {
        std::map<int, size_t> mounts_of;
        for (const auto& [node, text] :
             run_on_running_nodes(cluster, "the query of the mounts", mounts, query_timeout(until))) {
          std::istringstream in(text);
          for (int volume = 0; in >> volume;) ++mounts_of[volume];
        }
        std::string remaining;
        for (const auto& [volume, nodes] : mounts_of) {
          mounted.insert(volume);
          // A wait counts as idle time, so the nodes would run through many heartbeats while the host reads.
          const BusyScope busy;
          std::set<int> dirty;
          try {
            dirty = dirty_journals(volume_image(cluster, volume).path());
          } catch (const Error& error) {
            if (error.kind() != ErrorKind::check) throw;
            // A node may have been writing the block, so only a lasting error is a finding.
            remaining += fmt::format("{}; ", error.what());
          }
          if (dirty.size() > nodes)
            remaining +=
                fmt::format("volume {}: the journals of slots {} are dirty, but {} nodes have it mounted; ",
                            volume, fmt::join(dirty, " "), nodes);
        }
        // GFS2 grants no lock until the journals of all lost nodes are replayed.
        if (const std::string& script = file_system_of(cluster.topology()).replay_pending_script;
            !script.empty())
          for (const auto& [node, text] :
               run_on_running_nodes(cluster, "the query of the journals", script, query_timeout(until)))
            if (text.find('1') != std::string::npos)
              remaining += fmt::format("node{} still waits for a replay; ", node);
        result.looked_at = fmt::format("{} mounted volumes", mounts_of.size());
        return PredicateResult{remaining.empty(), remaining};
      },
      // Each check of a volume at an offset copies the volume.
      cluster.volume_offset() == 0 ? 250ms : 3000ms, WaitHub::Ask::polled);
}

void wait_for_gfs2_deletes(Cluster& cluster, WaitHub& hub) {
  if (!file_system_of(cluster.topology()).defers_deletes) return;
  // Iopen glocks (type 5) with delete work: the flags e and E, or P in Linux 6.1 (gflags2str() in
  // fs/gfs2/glock.c).
  const std::string pending =
      "cat /sys/kernel/debug/gfs2/*/glocks 2>/dev/null | grep -m 1 '^G:.* n:5/[^ ]* f:[^ ]*[eEP]'; :";
  // A timeout is not an error here, because GFS2 requeues the delete work of an inode for as long as the
  // inode is in use.
  const Deadline until = Deadline::in(30s);
  hub.wait(
      "GFS2 to finish its deferred deletes", Deadline::at(until.when() + 120s),
      [&] {
        for (const auto& [node, glock] : run_on_running_nodes(cluster, "the query of the glocks", pending))
          if (!glock.empty()) return PredicateResult{until.passed(), fmt::format("node{}: {}", node, glock)};
        return PredicateResult{true, ""};
      },
      1s, WaitHub::Ask::polled);
}

void audit_no_lock_resources_left(AuditResult& result, Cluster& cluster, WaitHub& hub) {
  hub.wait(
      "the lock manager to be empty", Deadline::in(20s),
      [&] {
        std::string remaining;
        const auto outputs = run_on_running_nodes(cluster, "the query of the lock manager",
                                                  stack_of(cluster.topology()).lockspaces_script);
        for (const auto& [node, text] : outputs)
          if (!text.empty()) remaining += fmt::format("node{}: domain and lock resources: {}", node, text);
        result.looked_at = format_count_with_noun(outputs.size(), "node");
        return PredicateResult{remaining.empty(), remaining};
      },
      250ms, WaitHub::Ask::polled);
}

void audit_host_cleanup(AuditResult& result, const fs::path& runtime_dir, const fs::path& case_dir) {
  size_t processes = 0;
  std::error_code error;
  for (const auto& entry : fs::directory_iterator("/proc", error)) {
    const std::string pid = entry.path().filename();
    if (pid.find_first_not_of("0123456789") != std::string::npos) continue;
    std::string command = read_file_or_empty(entry.path() / "cmdline");
    std::replace(command.begin(), command.end(), '\0', ' ');
    ++processes;
    if (command.find(runtime_dir.native() + "/") != std::string::npos)
      result.findings.push_back(fmt::format("process {} is left: {}", pid, command.substr(0, 200)));
  }
  size_t files = 0;
  for (const auto& entry : fs::directory_iterator(runtime_dir, error)) {
    ++files;
    if (entry.is_socket(error))
      result.findings.push_back(fmt::format("socket {} is left", entry.path().native()));
  }
  for (const auto& entry : fs::directory_iterator(case_dir, error)) {
    ++files;
    if (entry.path().extension() == ".img")
      result.findings.push_back(fmt::format("shared disk {} is left", entry.path().native()));
  }
  for (const std::string& line : split_lines(read_file_or_empty("/proc/self/mountinfo")))
    for (const fs::path& dir : {runtime_dir, case_dir})
      if (line.find(" " + dir.native()) != std::string::npos)
        result.findings.push_back("a mount is left: " + line);
  result.looked_at = fmt::format("{} processes, {} files", processes, files);
}

}  // namespace o2lab
