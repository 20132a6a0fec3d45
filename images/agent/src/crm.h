// SPDX-License-Identifier: GPL-2.0-or-later
// Reads and changes Pacemaker's configuration through its command-line tools, for the mount helpers and
// `o2member check`.
#pragma once

#include "host.h"
#include "xml.h"

namespace o2member {

/// An ocf:o2lab:o2member resource in Pacemaker's configuration (the CIB).
struct ManagedVolume {
  std::string id;         ///< the id for location constraints: of the clone, or else of the primitive
  std::string primitive;  ///< the id of the resource that runs the agent
  std::string device;
  std::string directory;  ///< without a trailing slash
  std::string options;
  bool cloned = false;
  bool has_constraint = false;  ///< the location constraint for manual mounts exists
  bool start_blocked = false;   ///< created by the mount helper, and kept stopped until its constraint exists

  /// Returns the name of the node attribute that records a manual request: "mounted" or "unmounted".
  std::string request_attribute() const { return "o2member-" + id; }
  std::string constraint() const { return id + "-by-hand"; }
  /// Returns the id of the meta attribute set that keeps a new resource stopped on all nodes.
  std::string start_block_id() const { return id + "-making"; }
  /// Returns the XML of a constraint that allows the resource only on nodes where it was mounted manually.
  std::string opt_in_constraint() const;
  /// Returns the XML of a constraint that bans the resource from nodes where it was unmounted manually.
  std::string opt_out_constraint() const;
};

std::vector<ManagedVolume> managed_volumes(const Xml& cib);

/// A resource action that has failed on a node and has not been cleaned up.
struct FailedAction {
  std::string task;    ///< start, stop, monitor, …
  std::string reason;  ///< the agent's exit reason, or else Pacemaker's status text
  std::string key;     ///< identifies this run of the action
};

/// The status of one resource on one node, from crm_mon.
struct CrmStatus {
  std::string blocker;  ///< why Pacemaker can start no resource on the node; empty if it can
  std::vector<FailedAction> failures;
};

/// Runs Pacemaker's command-line tools. Methods throw Failure if a tool fails.
class Crm {
 public:
  explicit Crm(Host& host) : host_(host) {}

  /// Returns Pacemaker's name for this node, or nullopt if Pacemaker does not run here.
  std::optional<std::string> own_node();
  /// Returns the whole CIB: configuration and status.
  Xml cib();
  std::vector<ManagedVolume> volumes() { return managed_volumes(cib()); }
  /// Adds an element to a section of the CIB. Returns false if its id exists already.
  bool create(const std::string& section, const std::string& xml);
  /// Deletes an element from the CIB. A missing element is not an error.
  void remove(const std::string& xml) { run({"cibadmin", "--delete", "--xml-text", xml}); }
  /// Returns a transient node attribute, which lasts until Pacemaker stops on the node. An empty value means
  /// that the attribute is not set.
  std::string attribute(const std::string& node, const std::string& name);
  void set_attribute(const std::string& node, const std::string& name, const std::string& value);
  /// Returns the current status, without the failures that `before` already contains.
  CrmStatus query_status(const std::string& primitive, const std::string& node, const CrmStatus& before = {});
  /// Clears the failure history, so that Pacemaker may try the resource again.
  void cleanup(const std::string& primitive, const std::string& node) {
    run({"crm_resource", "--cleanup", "--resource", primitive, "--node", node});
  }
  /// Returns the other resources that would stop on `node`, or move away, if `id` were banned from `node`.
  Names dependent_resources(const std::string& id, const std::string& node);

 private:
  std::string cib_text() { return run({"cibadmin", "--query"}); }
  std::string run(const std::vector<std::string>& argv);
  Host& host_;
};

}  // namespace o2member
