// SPDX-License-Identifier: GPL-2.0-or-later
// The registry of running labs, through which commands such as `o2lab shell` find the nodes.
#pragma once

#include <sys/types.h>

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "base/fd.h"

namespace o2lab {

/// The information that other commands need to reach a running lab. It is stored in
/// $XDG_STATE_HOME/o2lab/labs/ID.json while the nodes are up.
struct LabRecord {
  struct NodeEntry {
    int number = 0;
    uint16_t ssh_port = 0;  ///< the host port on 127.0.0.1 that is forwarded to the node's SSH
  };
  std::string id;
  pid_t pid = 0;  ///< the worker process
  unsigned long long start_time = 0;
  /// The worker's supervisor process, set by PublishedLab. Once it has exited, no process of the lab is left.
  pid_t supervisor = 0;
  unsigned long long supervisor_start_time = 0;
  std::string started_wall_time;    ///< wall clock time at which the lab started
  std::string activity;             ///< such as "up three-node" or "run Fencing.DiskHung"
  std::string kernel;               ///< kernel name and description; empty in older records
  std::string cluster_description;  ///< one line with the cluster's settings; empty in older records
  bool manual = false;              ///< started by `o2lab up`, so `o2lab down` may end it
  bool kept_after_failure = false;  ///< a case has failed, and the nodes stay up for inspection (--keep)
  fs::path repository;              ///< checkout of the lab; empty if an older o2lab wrote the record
  fs::path timeline_file;           ///< the file with the lab's timeline
  fs::path run_dir;
  fs::path log_dir;  ///< the directory with nodeN.console; empty in older records
  fs::path ssh_user_key_file;
  std::string ssh_host_public_key;
  std::vector<NodeEntry> nodes;

  /// Returns the directory with the sockets of the lab.
  fs::path runtime_dir() const { return ssh_user_key_file.parent_path(); }
  /// Returns whether the lab is left to the user, and so accepts faults and gdb.
  bool is_interactive() const { return manual || kept_after_failure; }
};

/// Returns the lines about the lab's kernel and cluster settings that `o2lab up` and `o2lab status` print.
std::string describe_lab_setup(const LabRecord& lab);

/// Registers a lab: the constructor writes the record atomically, and the destructor deletes it.
class PublishedLab {
 public:
  explicit PublishedLab(LabRecord record);
  ~PublishedLab();
  PublishedLab(const PublishedLab&) = delete;
  PublishedLab& operator=(const PublishedLab&) = delete;

 private:
  fs::path record_file_;
};

/// Returns the labs whose worker is alive, oldest first, and deletes the records of dead workers.
std::vector<LabRecord> running_labs();
/// Returns the ID of the lab that this worker process owns. Throws ErrorKind::infra if it has none.
std::string current_lab_id();
/// Returns the lab named `id`. If `id` is empty, returns the only lab of this checkout that `o2lab up` or
/// --keep has left running. If there is no unique match, throws ErrorKind::input with a message that lists
/// the running labs.
LabRecord find_lab(const std::string& id, const fs::path& repository);
/// Finds a running lab for commands that only inspect nodes. If `id` is empty and this checkout has exactly
/// one lab, that lab is chosen even while it runs a case. Otherwise the rules of find_lab() apply.
LabRecord find_lab_to_inspect(const std::string& id, const fs::path& repository);
/// Returns whether the lab belongs to this checkout. A record without a checkout matches any.
bool belongs_to_checkout(const LabRecord& lab, const fs::path& repository);
/// Finds a node by "node2" or "2"; throws ErrorKind::input if the lab has no such node.
LabRecord::NodeEntry find_node(const LabRecord& lab, const std::string& name);
/// Writes a configuration file for ssh(1), scp(1) and similar programs, with the nodes as hosts node1, node2,
/// …, and returns its path.
fs::path ssh_config(const LabRecord& lab);

}  // namespace o2lab
