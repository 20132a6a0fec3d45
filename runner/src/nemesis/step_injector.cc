// SPDX-License-Identifier: GPL-2.0-or-later
#include "nemesis/step_injector.h"

#include <algorithm>

#include "base/time/pass_time.h"
#include "fault/fault_table.h"
#include "model/observation.h"
#include "stack/o2cb_script.h"

namespace o2lab {

namespace {

using model::Action;
using model::elements_of;
using model::Verb;

/// Returns a command that reports whether the previous one has succeeded.
std::string report_result_command(model::Topic topic, int region) {
  return fmt::format("echo {}={} volume={} status=$? >/sys/kernel/tracing/trace_marker", kResultMarkerKey,
                     static_cast<int>(topic), region);
}

class StepInjector {
 public:
  explicit StepInjector(Lab& lab) : lab_(lab), cluster_dir_(o2cb_script::cluster_dir(lab.topology())) {}

  /// Returns false if the state of the node does not allow the change.
  bool apply(const model::Change& change) try {
    if (!change.ends) return begin(change, faults_[{change.node, change.id}]);
    const auto fault = faults_.extract({change.node, change.id});
    return fault && !fault.mapped().empty();
  } catch (const Error& error) {
    // The node may fence itself at any time. The model judges that.
    if (error.kind() != ErrorKind::node_gone) throw;
    return true;
  }

 private:
  bool begin(const model::Change& change, std::vector<Undo>& undo) {
    const Action& action = change.action;
    if (change.node == 0) {
      const NodeSet one = elements_of(action.nodes), other = elements_of(action.peers);
      const LinkPolicy policy = link_policy_of(*fault_request_of(action, 0));
      undo.push_back(
          (action.one_way ? lab_.degrade(one, other, policy) : lab_.degrade_both_ways(one, other, policy))
              .may_miss());
      return true;
    }
    Node& node = lab_.node(change.node);
    if (node.running() == (action.verb == Verb::power_on)) return false;
    std::optional<FaultRequest> fault = fault_request_of(action, change.node);
    if (action.verb == Verb::power_on) {
      power_on(node);
    } else if (fault) {
      const bool is_disk_fault = info_of(action.verb).target == model::VerbInfo::Target::disk;
      for (const int volume : is_disk_fault ? elements_of(action.regions) : std::set{0}) {
        fault->volume = volume;
        // The model judges a fault that meets no request like any other.
        Undo guard = lab_.inject(*fault).may_miss();
        if (fault_kind_of(*fault).has_duration()) undo.push_back(std::move(guard));
      }
    } else if (action.verb == Verb::use_region) {
      return use_region(node, *elements_of(action.regions).begin(), undo);
    } else {
      node.sh(fmt::format("cd {} || exit\n{}", cluster_dir_, command_for(action, node.number())));
    }
    return true;
  }

  /// Unlike Lab::restart(), this starts no global heartbeat.
  void power_on(Node& node) {
    std::erase_if(faults_, [&](const auto& fault) { return fault.first.first == node.number(); });
    lab_.cluster().boot({&node});
    lab_.o2cb().configure({&node});
  }

  /// Joins the lock domain of the region, as a mount does. Every member must have linked the node there.
  bool use_region(Node& node, int volume, std::vector<Undo>& undo) {
    const std::string uuid = lab_.o2cb().uuid(volume);
    const std::string has_link = fmt::format("test -L {}/heartbeat/{}/{}", cluster_dir_, uuid, node.name());
    const auto admits_node = [&](Node* peer) {
      return peer->running() && peer->run(has_link).ok() &&
             (peer == &node || lab_.o2cb().connected_nodes(*peer).contains(node.number()));
    };
    if (!admits_node(&node) || !std::ranges::all_of(lab_.nodes(lab_.o2cb().live_nodes(node)), admits_node))
      return false;
    node.sh("mkdir /dlm/" + uuid);
    undo.emplace_back([&node, uuid] {
      if (node.running()) node.sh("rmdir /dlm/" + uuid);
    });
    return true;
  }

  std::string command_for(const Action& action, int self) {
    const Topology& topology = lab_.topology();
    const auto set = [](const char* file, int64_t value) {
      return fmt::format("echo {1} >{0}; read -r now <{0}; [ $now = {1} ]; {2}", file, value,
                         report_result_command(model::Topic::setting, model::kAnyRegion));
    };
    switch (action.verb) {
      case Verb::set_threshold:
        return set("heartbeat/dead_threshold",
                   topology.dead_threshold + action.by / Topology::heartbeat_period);
      case Verb::set_idle_timeout:
        return set("idle_timeout_ms", (topology.idle_timeout + action.by) / 1ms);
      case Verb::set_keepalive_delay:
        return set("keepalive_delay_ms", (topology.keepalive_delay + action.by) / 1ms);
      case Verb::remove_peer:
      case Verb::add_peer:
        return peer_command(action, self);
      case Verb::start:
        return start_command(action);
      default:
        return region_command(action);
    }
  }

  std::string peer_command(const Action& action, int self) const {
    std::string out = "set -e\n";
    if (action.verb == Verb::remove_peer)
      out += "for region in heartbeat/*/; do [ ! -d \"$region\" ] || exit 0; done\n";
    for (const int peer : elements_of(action.peers & ~model::only(self)))
      out +=
          action.verb == Verb::remove_peer
              ? fmt::format("[ ! -d node/node{0} ] || rmdir node/node{0}\n", peer)
              : fmt::format(
                    "[ -d node/node{0} ] || (mkdir node/node{0}; cd node/node{0}; echo {1} >ipv4_port; echo {2} >ipv4_address; echo {3} >num)\n",
                    peer, o2cb_script::kPort, o2cb_script::address(peer),
                    lab_.topology().numbers.number_of(peer));
    return out;
  }

  /// The regions start in the background, because other actions overlap with a start. The command does not
  /// use ocfs2_hb_ctl, whose own reads of the volume would meet the disk faults first.
  std::string start_command(const Action& action) {
    std::string create, start;
    for (const int volume : elements_of(action.regions)) {
      const std::string dir = "heartbeat/" + lab_.o2cb().uuid(volume);
      const HeartbeatRegion region = lab_.heartbeat_region(volume);
      create += fmt::format(
          "[ -d {0} ] || {{ new{1}=1 && mkdir {0} && echo {2} >{0}/block_bytes && echo {3} >{0}/start_block && echo {4} >{0}/blocks; }} || exit\n",
          dir, volume, region.block_bytes,
          (region.start_byte - lab_.cluster().volume_offset()) / region.block_bytes, region.blocks);
      start += fmt::format(
          "if [ $new{1} ]; then {{ echo 3 3<>{2} >{0}/dev || {{ rmdir {0}; false; }}; {3}; }} </dev/null >/dev/null 2>&1 & fi\n",
          dir, volume, o2cb_script::device(volume), report_result_command(model::Topic::start, volume));
    }
    return create + start;
  }

  std::string region_command(const Action& action) {
    std::string out = "set -e\n";
    for (const int volume : elements_of(action.regions)) {
      const std::string dir = "heartbeat/" + lab_.o2cb().uuid(volume);
      if (action.verb == Verb::stop) out += fmt::format("[ ! -d {0} ] || rmdir {0}\n", dir);
      if (action.verb == Verb::link) out += fmt::format("[ -d {0} ] || mkdir {0}\n", dir);
      for (const int peer : elements_of(action.peers)) {
        if (action.verb == Verb::link)
          out += fmt::format("[ -L {0}/node{1} ] || ln -s $PWD/node/node{1} {0}/node{1}\n", dir, peer);
        if (action.verb == Verb::unlink)
          out += fmt::format("[ ! -L {0}/node{1} ] || rm {0}/node{1}\n", dir, peer);
      }
    }
    return out;
  }

  Lab& lab_;
  const std::string cluster_dir_;
  std::map<std::pair<int, int>, std::vector<Undo>> faults_;  ///< by Change::node and Change::id
};

}  // namespace

std::optional<FaultRequest> fault_request_of(const Action& action, int node) {
  FaultRequest out{.name = info_of(action.verb).name, .nodes = {node}};
  if (std::ranges::count(fault_kinds(), out.name, &FaultKind::name) == 0) return std::nullopt;
  const FaultKind& kind = fault_kind_of(out);
  if (kind.takes("--by")) out.by = action.by;
  if (kind.takes("--percent")) out.percent = action.percent;
  out.reads = kind.takes("--reads") && !action.writes;
  out.writes = kind.takes("--writes") && !action.reads;
  return out;
}

std::vector<model::Change> inject_step(Lab& lab, const model::Step& step, TimePoint began) {
  StepInjector injector(lab);
  std::vector<model::Change> made;
  TimePoint origin = Clock::now();
  for (model::Change change : plan_step(step)) {
    if (const TimePoint due = origin + change.earliest; due > Clock::now())
      sleep_interruptibly_until(lab.hub(), "the next action of the step", due);
    change.earliest = Clock::now() - began;
    if (!injector.apply(change)) continue;
    change.latest = Clock::now() - began;
    // A boot takes seconds, which must not shorten the faults that follow it.
    if (change.action.verb == Verb::power_on) origin += change.latest - change.earliest;
    made.push_back(change);
  }
  return made;
}

}  // namespace o2lab
