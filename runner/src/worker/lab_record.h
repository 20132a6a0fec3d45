// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <sys/types.h>

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "base/fd.h"

namespace o2lab {

/// What commands in other terminals need to reach a running lab. Stored in $XDG_STATE_HOME/o2lab/labs/ID.json
/// while its nodes are up.
struct LabRecord {
  struct NodeEntry {
    int number = 0;
    uint16_t ssh_port = 0;  ///< on 127.0.0.1
  };
  std::string id;
  pid_t pid = 0;  ///< of the runner
  unsigned long long start_time = 0;
  pid_t supervisor =
      0;  ///< supervisor of the runner, set by PublishedLab; when it has exited, nothing of the lab is left
  unsigned long long supervisor_start_time = 0;
  std::string started;   ///< wall time
  std::string what;      ///< "up three-node", "run Fencing.DiskHung"
  std::string kernel;    ///< name and description; empty if an older o2lab wrote the record
  std::string cluster;   ///< ClusterSettings::setup(); empty likewise
  bool by_hand = false;  ///< started by `o2lab up`, so `o2lab down` may end it
  bool kept = false;     ///< a case has failed, and the nodes stay up for inspection (--keep)
  fs::path repository;   ///< checkout of the lab; empty if an older o2lab wrote the record
  fs::path events;       ///< its timeline
  fs::path run_dir;
  fs::path user_key;
  std::string host_public;
  std::vector<NodeEntry> nodes;
};

/// The lines of `o2lab up` and `o2lab status` with the kernel and the cluster set-up of the lab.
std::string setup_of_lab(const LabRecord& lab);

/// Writes the record atomically; the destructor deletes it.
class PublishedLab {
 public:
  explicit PublishedLab(LabRecord record);
  ~PublishedLab();
  PublishedLab(const PublishedLab&) = delete;
  PublishedLab& operator=(const PublishedLab&) = delete;

 private:
  fs::path file_;
};

/// Returns the labs whose runner is alive, oldest first, and deletes the records of dead ones.
std::vector<LabRecord> running_labs();
/// Returns the lab named `id`. Empty: the only lab of this checkout that is open to the user, that is, which
/// `o2lab up` or --keep has left running. Throws an input error that lists the existing labs.
LabRecord find_lab(const std::string& id, const fs::path& repository);
/// As find_lab(), for a look at the nodes: if this checkout has only one lab, it may also be that of a run.
LabRecord lab_to_enter(const std::string& id, const fs::path& repository);
/// True if the lab belongs to this checkout, or its record does not name one.
bool is_of(const LabRecord& lab, const fs::path& repository);
/// Finds a node by "node2" or "2"; throws an input error if the lab has no such node.
LabRecord::NodeEntry find_node(const LabRecord& lab, const std::string& name);
/// Writes a configuration file for ssh(1), scp(1) and similar programs, with the nodes as hosts node1, node2,
/// …, and returns its path.
fs::path ssh_config(const LabRecord& lab);

}  // namespace o2lab
