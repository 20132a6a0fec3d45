// SPDX-License-Identifier: GPL-2.0-or-later
// Implements find_unused_dlm_objects() of lock_objects.h. The formats are in fs/dlm/debug_fs.c.
#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>

#include "base/text/strings.h"
#include "judge/locks/lock_objects.h"

namespace o2lab {

namespace {

struct Lkb {
  unsigned id = 0, remote_id = 0, flags = 0;
  bool is_master_copy() const { return (flags & 0x10000U) != 0; }
  bool is_from_userspace() const { return (flags & 0x1U) != 0; }
};

struct InactiveRsb {
  int master = 0, directory = 0, own_node = 0;
  unsigned long long toss_time = 0;
  /// The directory keeps such an rsb until the master has freed its own.
  bool is_directory_record() const { return directory == own_node && master != own_node; }
};

/// One lockspace on one node. The keys are the names as debugfs prints them: "str TEXT" or "hex 4e 30 …".
struct LockspaceDump {
  std::map<std::string, std::vector<Lkb>> active;
  std::map<std::string, InactiveRsb> inactive;
};
using Lockspace = std::map<int, LockspaceDump>;

LockspaceDump parse_lockspace(const std::string& all, const std::string* toss) {
  LockspaceDump out;
  std::vector<Lkb>* locks = nullptr;
  for (const std::string& line : split_lines(all)) {
    int name_start = 0;
    std::sscanf(line.c_str(), "rsb %*s %*d %*x %*x %*d %*d %*u %*d %n", &name_start);
    if (name_start > 0) locks = &out.active[line.substr(static_cast<size_t>(name_start))];
    if (Lkb lkb; locks != nullptr && std::sscanf(line.c_str(), "lkb %x %*d %x %*u %*u %*x %x", &lkb.id,
                                                 &lkb.remote_id, &lkb.flags) == 3)
      locks->push_back(lkb);
  }
  for (const std::string& line : split_lines(toss == nullptr ? "" : *toss)) {
    int name_start = 0;
    InactiveRsb rsb;
    std::sscanf(line.c_str(), "rsb %*s %*d %d %d %d %llu %*x %*d %n", &rsb.master, &rsb.directory,
                &rsb.own_node, &rsb.toss_time, &name_start);
    if (name_start > 0) out.inactive[line.substr(static_cast<size_t>(name_start))] = rsb;
  }
  return out;
}

/// Returns the name by which the debugfs files of OCFS2 or GFS2 list a resource.
std::string file_system_name_of(const std::string& printed) {
  constexpr size_t kDentryInodeOffset = 18, kDentryInodeEnd = 26;
  const std::vector<std::string> words = split_words(printed);
  if (words.size() == 3 && words[0] == "str")  // the type and the number of a glock
    return fmt::format("{}/{}", std::strtoul(words[1].c_str(), nullptr, 16), words[2]);
  if (printed.starts_with("str ")) return printed.substr(4);
  if (!printed.starts_with("hex 4e ") || words.size() <= kDentryInodeEnd) return printed;
  // A dentry lock has the parent as text, a NUL, and the inode in binary, of which the low half is shown.
  std::string name;
  for (size_t i = 1; i < kDentryInodeOffset; ++i)
    name += static_cast<char>(std::strtoul(words[i].c_str(), nullptr, 16));
  for (size_t i = kDentryInodeEnd - 3; i <= kDentryInodeEnd; ++i) name += words[i];
  return name;
}

/// The file systems do not list the locks with which they coordinate mounts and recovery.
bool is_coordination_lock(const std::string& name) {
  return name == "version_lock" || name.starts_with("1/");
}

bool has_process_copy(const Lockspace& lockspace, int master, const std::string& name, const Lkb& copy) {
  return std::ranges::any_of(lockspace, [&](const auto& entry) {
    const auto found = entry.second.active.find(name);
    return entry.first != master && found != entry.second.active.end() &&
           std::ranges::any_of(found->second, [&](const Lkb& lkb) {
             return !lkb.is_master_copy() && lkb.id == copy.remote_id;
           });
  });
}

bool other_node_has_rsb(const Lockspace& lockspace, int node, const std::string& name) {
  return std::ranges::any_of(lockspace, [&](const auto& entry) {
    return entry.first != node &&
           (entry.second.active.contains(name) || entry.second.inactive.contains(name));
  });
}

void add_unused_rsbs(const std::string& space, const Lockspace& lockspace, int node,
                     const LockObjectDumps& dumps, UnusedLockObjects& out) {
  const auto add = [&](const char* kind, const std::string& name, unsigned long long generation) {
    const std::string detail = fmt::format("{} on node{}", file_system_name_of(name), node);
    out.add(fmt::format("{} {} {} {}", space, kind, detail, generation), kind, detail);
  };
  std::optional<std::multiset<std::string>> wanted = dumps.at(node).file_system_locks(space);
  for (const auto& [name, locks] : lockspace.at(node).active) {
    if (locks.empty()) add("active rsb without locks", name, 0);
    const std::string known_as = file_system_name_of(name);
    for (const Lkb& lkb : locks) {
      if (lkb.is_from_userspace()) continue;  // may outlive its process on purpose
      if (lkb.is_master_copy()) {
        if (!has_process_copy(lockspace, node, name, lkb))
          add("stale copy of another node's lock", name, lkb.id);
      } else if (wanted && !is_coordination_lock(known_as)) {
        if (const auto found = wanted->find(known_as); found != wanted->end())
          wanted->erase(found);
        else
          add("lock that the file system has dropped", name, lkb.id);
      }
    }
  }
  const bool sees_all_inactive = std::ranges::all_of(
      lockspace, [&](const auto& entry) { return dumps.at(entry.first).find("toss " + space) != nullptr; });
  for (const auto& [name, rsb] : lockspace.at(node).inactive)
    if (!rsb.is_directory_record())
      add("inactive rsb not freed", name, rsb.toss_time);
    else if (sees_all_inactive && !other_node_has_rsb(lockspace, node, name))
      add("directory record without a master", name, 0);
}

/// A line is "LKB_ID MESSAGE_TYPE NODE NAME".
void add_waiters(const std::string& space, const std::string& text, int node, UnusedLockObjects& out) {
  for (const std::string& line : split_lines(text))
    if (const std::vector<std::string> words = split_words(line); words.size() >= 3)
      out.add(fmt::format("{} {} {}", space, node, line), "request without a reply",
              fmt::format("node{} waits for message type {} of lock {}", node, words[1], words[0]));
}

bool has_finished_recovery(const std::string* status) {
  constexpr unsigned long kDone = 0x40;  // DLM_RS_DONE
  return status != nullptr && (std::strtoul(status->c_str(), nullptr, 16) & kDone) != 0;
}

}  // namespace

UnusedLockObjects find_unused_dlm_objects(const LockObjectDumps& dumps) {
  UnusedLockObjects out;
  std::map<std::string, Lockspace> lockspaces;
  for (const auto& [node, sections] : dumps) {
    size_t rsbs = 0, lkbs = 0;
    for (const auto& [space, text] : sections.with_prefix("dlm")) {
      if (!has_finished_recovery(sections.find("recovery " + space)))
        return {.inconclusive_reason = "a lockspace is in recovery"};
      const LockspaceDump& dump = lockspaces[space][node] =
          parse_lockspace(text, sections.find("toss " + space));
      rsbs += dump.active.size() + dump.inactive.size();
      for (const auto& entry : dump.active) lkbs += entry.second.size();
      ++out.lockspaces;
      out.resources += dump.active.size();
    }
    for (const auto& [space, text] : sections.with_prefix("waiters")) add_waiters(space, text, node, out);
    out.add_slab_surplus(node, sections, "dlm_rsb", rsbs);
    out.add_slab_surplus(node, sections, "dlm_lkb", lkbs);
    out.add_slab_surplus(node, sections, "dlm_cb", 0);
  }
  for (const auto& [space, lockspace] : lockspaces)
    for (const auto& entry : lockspace) add_unused_rsbs(space, lockspace, entry.first, dumps, out);
  return out;
}

}  // namespace o2lab
