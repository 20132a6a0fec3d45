// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "host.h"
#include "xml.h"

namespace o2member {

/// A resource ocf:o2lab:o2member as Pacemaker's configuration (the CIB) has it.
struct ManagedVolume {
  std::string id;         ///< what a location constraint has to name: the clone, or the resource itself
  std::string primitive;  ///< the resource that the agent is run for
  std::string device;
  std::string directory;  ///< without a slash at the end
  std::string options;
  bool cloned = false;
  bool has_constraint = false;  ///< where it runs follows from what is asked for by hand
  bool start_blocked = false;   ///< made by hand, and its constraint may still be missing

  /// Name of the node attribute by which a node is asked for or left out by hand: "mounted", "unmounted".
  std::string request_attribute() const { return "o2member-" + id; }
  std::string constraint() const { return id + "-by-hand"; }
  /// Id of the attributes that keep a new one from starting anywhere.
  std::string start_block_id() const { return id + "-making"; }
  /// The constraint by which it runs where it is asked for by hand, and on no other node.
  std::string opt_in_constraint() const;
  /// The one by which it does not run where it has been unmounted by hand.
  std::string opt_out_constraint() const;
};

std::vector<ManagedVolume> managed_volumes(const Xml& cib);

/// An action of a resource that has failed on a node and that nobody has cleaned up.
struct FailedAction {
  std::string task;    ///< start, stop, monitor, …
  std::string reason;  ///< the agent's own word, or Pacemaker's
  std::string key;     ///< of this run of the action and no other
};

/// What Pacemaker shows of a node and a resource.
struct CrmStatus {
  std::string blocker;  ///< why nothing can be started on the node at all; empty: nothing of the kind
  std::vector<FailedAction> failures;
};

/// What is asked of Pacemaker by hand, through its own tools. Throws Failure where they fail.
class Crm {
 public:
  explicit Crm(Host& host) : host_(host) {}

  /// Pacemaker's name for this machine; nothing when it does not run here.
  std::optional<std::string> own_node();
  /// Its whole configuration and state.
  Xml cib();
  std::vector<ManagedVolume> volumes() { return managed_volumes(cib()); }
  /// Whether it was made; false when there is one of its id.
  bool create(const std::string& section, const std::string& xml);
  /// What is gone already counts as removed.
  void remove(const std::string& xml) { run({"cibadmin", "--delete", "--xml-text", xml}); }
  /// An attribute that lasts until the node's manager stops; an empty value is none.
  std::string attribute(const std::string& node, const std::string& name);
  void set_attribute(const std::string& node, const std::string& name, const std::string& value);
  /// Without the failures that were there `before`.
  CrmStatus query_status(const std::string& primitive, const std::string& node, const CrmStatus& before = {});
  /// Forgets what has failed, so that it may be tried again.
  void cleanup(const std::string& primitive, const std::string& node) {
    run({"crm_resource", "--cleanup", "--resource", primitive, "--node", node});
  }
  /// The other resources that would stop on `node`, or leave it, if `id` was not allowed there any more.
  Names dependent_resources(const std::string& id, const std::string& node);

 private:
  std::string cib_text() { return run({"cibadmin", "--query"}); }
  std::string run(const std::vector<std::string>& argv);
  Host& host_;
};

}  // namespace o2member
