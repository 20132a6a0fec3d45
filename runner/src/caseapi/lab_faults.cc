// SPDX-License-Identifier: GPL-2.0-or-later
// The methods of Lab that inject the faults of the table in fault/fault_table.cc, and count their effects.
#include "caseapi/lab.h"
#include "caseapi/recovery_master.h"
#include "caseapi/trigger_engine.h"
#include "caseapi/unlock_sleeps.h"
#include "fault/fault_check.h"
#include "fault/node_fault.h"
#include "judge/fencing/cause_names.h"

namespace o2lab {

namespace {

bool was_fenced_since_death(const EventLog& events, int node) {
  const std::vector<Event> found = events.since(0, [&](const Event& event) {
    if (event.node != node) return false;
    return event.is(event_type::kNodeGone) ||
           (event.is(event_type::kPowerRequestCompleted) && event.fields.value("action", "") != "on" &&
            !event.fields.value("answer", "").starts_with("failed"));
  });
  return !found.empty() && found.back().is(event_type::kPowerRequestCompleted);
}

/// A command on a node can fail just before the oracle learns of the death that has caused the failure.
/// The wait is in lab time, so that it cannot reach a later fence. The clock skips nothing during a
/// power-off.
bool is_permission_used_soon(const FenceOracle& oracle, size_t permission) try {
  WaitHub().wait(
      "the fence of the booting node", Deadline::in(3s),
      [&] {
        return PredicateResult{oracle.has_used_permission(permission), "it was not fenced"};
      },
      20ms);
  return true;
} catch (const Error&) {
  return false;
}

}  // namespace

/// Executes one request with the function of its row.
class Lab::Injection final : public FaultRig {
 public:
  Injection(Lab& lab, const FaultKind& kind, const FaultRequest& request)
      : lab_(lab), kind_(kind), request_(request) {}

  Undo operator()(FaultKind::Command) const {
    fail(ErrorKind::input, "fault {}: only scripts and `o2lab fault` have this command", kind_.name);
  }

  Undo operator()(FaultKind::NodeAction action) {
    // Each node has its own guard, so that an error on one node leaves no fault on the others.
    const auto guards = std::make_shared<std::vector<Undo>>();
    const auto sum = std::make_shared<AffectedCount>(0);
    for (const int number : request_.nodes)
      if (const EndFault end = act_on(lab_.node(number), action))
        guards->push_back(lab_.fault_guard([end, sum] {
          const AffectedCount count = end();
          *sum = count && *sum ? AffectedCount(*count + **sum) : std::nullopt;
        }));
    return guard_of([guards, sum] {
      for (Undo& guard : *guards) guard.now();
      return *sum;
    });
  }

  Undo operator()(FaultKind::ClusterAction action) { return guard_of(action(*this, request_)); }

  Undo operator()(FaultKind::LinkAction policy_of) const {
    if (request_.corosync_link && lab_.topology().corosync_links == 1)
      fail(
          ErrorKind::input,
          "fault cut --link: the cluster has only one link: add `# CorosyncLinks: 2`, or dlm.links to the topology");
    const int node = request_.nodes.front();
    NodeSet peers(request_.nodes.begin() + 1, request_.nodes.end());
    if (peers.empty()) peers = numbers_of(lab_.nodes());
    return request_.one_way ? lab_.degrade({node}, peers, policy_of(request_))
                            : lab_.degrade_both_ways({node}, peers, policy_of(request_));
  }

  Undo operator()(DiskRule::Action) const {
    return lab_.fault_disk(lab_.nodes({request_.nodes.begin(), request_.nodes.end()}),
                           disk_fault_of(request_));
  }

  Undo operator()(Disturbance) const {
    return lab_.fault_guard([fault = lab_.triggers().arm(armed_fault_of(request_))] { fault.release(); });
  }

  Cluster& cluster() override { return lab_.cluster(); }
  EventLog& events() override { return lab_.events(); }

  void power_off(Node& node, const FaultRequest& request) override {
    if (request.trigger.recovery_master == NodeRole())
      lab_.power_off_as(kind_.name, {&node});
    else
      kill_with_recovery_master(lab_, node, request.trigger.recovery_master);
  }

  void boot(Node& node, bool before_fence) override {
    if (!before_fence || !lab_.topology().host_power) return lab_.restart(node);
    if (was_fenced_since_death(lab_.events(), node.number())) return boot_at_once(node);
    // The peers may still power the node off once for its previous death, during the boot or after it.
    FenceOracle& oracle = lab_.oracle();
    const size_t permission = oracle.permit_next_death(node.number(), Cause::host_power, Clock::now());
    const Undo limit_permission(
        [&] { oracle.end_permission(permission, Clock::now() + lab_.stack().bounds().dead_latest); });
    try {
      boot_at_once(node);
    } catch (const Error&) {
      if (!is_permission_used_soon(oracle, permission)) throw;
    }
  }

  void cut_all_power(double loss_probability) override { lab_.cut_power(loss_probability); }

  EndFault fault_power_switch(HostPower::Supply supply) override {
    if (!lab_.topology().host_power)
      fail(
          ErrorKind::input,
          "fault {}: no node of this cluster fences through the power switch: use the stack dlm, controld or pacemaker",
          kind_.name);
    return lab_.begin_power_switch_fault(supply);
  }

  EndFault sleep_after_unlocks(Node& node, std::optional<Duration> longest) override {
    return begin_unlock_sleeps(lab_, node, longest);
  }

 private:
  static constexpr Duration kDeathTimeout = 60s;

  void boot_at_once(Node& node) {
    lab_.cluster().boot({&node});
    lab_.stack().configure({&node});
  }

  Undo guard_of(EndFault end) const {
    return kind_.has_duration() ? lab_.counting_guard({.fault = {}, .unit = kind_.unit}, std::move(end))
                                : Undo(nullptr);
  }

  EndFault act_on(Node& node, FaultKind::NodeAction action) {
    if (kind_.death == nullptr) return action(*this, node, request_);
    if (node.running() && node.suspended())
      fail(ErrorKind::input, "fault {}: {} is paused: heal that fault first, or use kill", kind_.name,
           node.name());
    const Cause cause = cause_named(kind_.death);
    FenceOracle& oracle = lab_.oracle();
    if (kind_.report != nullptr) lab_.record().tolerate_reports(kind_.report);
    // A case may have declared this death itself, with a window of its own. A group of nodes waits for
    // another death.
    const std::optional<size_t> declared = oracle.pending_expectation(node.number());
    const size_t death = declared && oracle.expectation(*declared).one_of.empty()
                             ? *declared
                             : lab_.expect_fence(node, cause, within(kDeathTimeout)).expectation_index_;
    action(*this, node, request_);
    // The lab's hub would throw in a lab that --keep holds after a failure.
    WaitHub().wait(
        fmt::format("{} to stop after the fault {}", node.name(), kind_.name), Deadline::in(kDeathTimeout),
        [&] {
          return PredicateResult{!node.running() && oracle.expectation(death).met, "it still runs"};
        },
        20ms);
    return {};
  }

  Lab& lab_;
  const FaultKind& kind_;
  const FaultRequest& request_;
};

Undo Lab::inject(const FaultRequest& request) {
  const FaultKind& kind = check_fault_options(request);
  if (request.duration && !kind.has_trigger())
    fail(ErrorKind::input, "fault {}: in C++, the returned guard ends the fault: remove the duration",
         kind.name);
  if (faults_disabled_ && request.name != "power-on" && request.name != "disk-grow" && !kind.has_trigger())
    return Undo(nullptr);
  Injection injection(*this, kind, request);
  Undo guard = std::visit(injection, kind.action);
  if (guard.effect_) {
    guard.effect_->fault = text_of(request);
    guard.effect_->may_miss = request.may_miss;
  }
  return guard;
}

Undo Undo::may_miss() && {
  if (effect_) effect_->may_miss = true;
  return std::move(*this);
}

Undo Lab::counting_guard(FaultEffect effect, EndFault end) {
  const auto shared = std::make_shared<FaultEffect>(std::move(effect));
  Undo guard = fault_guard([this, shared, end = std::move(end), began = Clock::now()] {
    shared->lasted = Clock::now() - began;
    shared->count = end();
    shared->log_to(events_);
  });
  guard.effect_ = shared;
  return guard;
}

EndFault Lab::begin_power_switch_fault(HostPower::Supply supply) {
  const size_t position = events_.position();
  cluster_.host_power().set(supply);
  return [this, position, fault = power_switch_faults_.insert(power_switch_faults_.end(), supply)] {
    // A request that an earlier fault has held is only completed during this one.
    std::set<std::pair<int, std::string>> requests;
    for (const Event& event : events_.since(position, [](const Event& any) {
           return any.is(event_type::kPowerRequested) || any.is(event_type::kPowerRequestCompleted);
         }))
      requests.emplace(event.fields.value("by", 0), event.fields.value("id", ""));
    power_switch_faults_.erase(fault);
    cluster_.host_power().set(power_switch_faults_.empty() ? HostPower::Supply::works
                                                           : power_switch_faults_.back());
    return AffectedCount(requests.size());
  };
}

Undo Lab::fault_power_switch(HostPower::Supply supply) {
  if (faults_disabled_) return Undo(nullptr);
  return counting_guard({fmt::format("the power switch {}", name_of(supply)), "fence request"},
                        begin_power_switch_fault(supply));
}

Undo Lab::pause(Node& node) {
  return inject({.name = "pause", .nodes = {node.number()}});
}

Undo Lab::slow_cpu(Node& node, int percent) {
  return inject({.name = "cpu", .nodes = {node.number()}, .percent = percent});
}

Undo Lab::take_memory(Node& node, int left_mib) {
  return inject({.name = "memory", .nodes = {node.number()}, .left_mib = left_mib});
}

Undo Lab::step_clock(Node& node, std::chrono::seconds by) {
  return inject({.name = "clock", .nodes = {node.number()}, .by = by});
}

Undo Lab::drift_clock(Node& node, int percent) {
  return inject({.name = "clock-drift", .nodes = {node.number()}, .percent = percent});
}

void Lab::crash(Node& node) {
  inject({.name = "panic", .nodes = {node.number()}}).now();
}

void Lab::power_down(Node& node) {
  inject({.name = "power-down", .nodes = {node.number()}}).now();
}

void Lab::reboot(Node& node) {
  inject({.name = "reboot", .nodes = {node.number()}}).now();
}

void Lab::inject_nmi(Node& node) {
  inject({.name = "nmi", .nodes = {node.number()}}).now();
}

void Lab::signal(Node& node, const std::string& program, const std::string& signal) {
  if (!faults_disabled_) node_fault::signal(node, program, signal, events_);
}

TimePoint Lab::reset(Node& node) {
  const TimePoint at = Clock::now();
  inject({.name = "reset", .nodes = {node.number()}}).now();
  return at;
}

void Lab::expect_audit(const std::string& name, const std::string& text) {
  record_.expect_audit(name, text);
}

}  // namespace o2lab
