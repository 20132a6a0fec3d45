// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "host.h"
#include "xml.h"

namespace o2member {

/// Exit codes of Pacemaker's tools (crm_error(8)).
inline constexpr int kCrmDisconnected = 102;
inline constexpr int kCrmNoSuchObject = 105;
inline constexpr int kCrmExists = 108;

inline const std::vector<std::string> kShowNodes = {"crm_mon", "--one-shot", "--output-as=xml",
                                                    "--include=none,nodes,options,fencing"};

/// The id of a resource without the number of a clone's instance.
inline std::string without_instance(const std::string& id) {
  return id.substr(0, id.find(':'));
}

/// What the cluster manager knows of a node.
enum class NodeState {
  unknown,   ///< it does not say
  online,    ///< a member in good order
  down,      ///< proven: fenced with success, or shut down after the volume there had stopped
  detached,  ///< its manager was stopped and the volume was not: unmanaged, or in maintenance. It may still
             ///< write
  unclean,   ///< lost or failed, and not fenced yet: whatever ran there may still write
};

/// Why a node in this state may still write, and what to do about it.
std::string unconfirmed_reason(const std::string& node, NodeState state);

class ClusterManager : NonCopyable {
 public:
  /// Of each of `nodes`, all from one look: asking takes seconds on a busy machine. A fencing that ended
  /// before `since` was of an earlier life, and proves nothing.
  virtual std::map<std::string, NodeState> states_of(const Names& nodes, const Timestamps& since) = 0;
  std::map<std::string, NodeState> states_of(const Names& nodes) { return states_of(nodes, {}); }
  NodeState state_of(const std::string& node) { return states_of({node}).at(node); }
  /// Of `nodes`, all online, those that `resource` is known to have stopped on, or not to have run on since
  /// they are back. Empty `resource`: every o2member.
  virtual Names stopped_on(const Names& nodes, const std::string& resource) = 0;
  /// Of `nodes`, those where the last action of `resource` is a start that has failed.
  virtual Names start_failed_on(const Names& nodes, const std::string& resource) = 0;
  /// Of the nodes in `since`, those that were fenced after that, are online again, and run no o2member yet:
  /// the life that they had then is over.
  virtual Names rebooted_since(const Timestamps& since) = 0;
  /// What has to be true before `resource` may start, by its meta attribute `requires`, wherever that is set;
  /// empty where it is not, or no cluster manager runs here. Throws Failure where that cannot be known.
  virtual std::string requires_attribute(const std::string& resource) = 0;
};

/// Pacemaker, asked with crm_mon and, of nodes that are offline, with cibadmin.
class Pacemaker : public ClusterManager {
 public:
  /// `resource`: whose history proves an orderly end; empty: that of any o2member.
  explicit Pacemaker(Host& host, std::string resource = "") : host_(host), resource_(std::move(resource)) {}
  using ClusterManager::states_of;
  std::map<std::string, NodeState> states_of(const Names& nodes, const Timestamps& since) override;
  Names stopped_on(const Names& nodes, const std::string& resource) override;
  Names start_failed_on(const Names& nodes, const std::string& resource) override;
  Names rebooted_since(const Timestamps& since) override;
  std::string requires_attribute(const std::string& resource) override;
  /// Of all nodes that what crm_mon --output-as=xml has printed tells of.
  static std::map<std::string, NodeState> parse_node_states(const Xml& crm_mon_xml);
  /// The nodes that have no manager and of which `status`, that section of the CIB, remembers no o2member
  /// that runs: the history of `resource` there ends with a stop or with a probe that found nothing. Fencing
  /// erases it, but so does a cluster manager that is stopped everywhere: none at all counts where the node
  /// is among the `fenced`.
  static Names parse_inactive_nodes(const Xml& status, const Names& fenced, const std::string& resource = "");

 private:
  Names fenced_since(const Xml& crm_mon_xml, const Timestamps& since);
  /// An empty element, and said why, when the tool fails.
  Xml query(const std::vector<std::string>& argv);
  Host& host_;
  const std::string resource_;
};

/// When each node was last fenced with success, in seconds since 1970, by what crm_mon --output-as=xml has
/// printed; 0 where the time cannot be read.
std::map<std::string, std::time_t> parse_fence_times(const Xml& crm_mon_xml);

}  // namespace o2member
