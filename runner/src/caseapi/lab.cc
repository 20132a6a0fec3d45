// SPDX-License-Identifier: GPL-2.0-or-later
#include "caseapi/lab.h"

#include <algorithm>

#include "base/time/pass_time.h"
#include "cluster/volume_disks.h"
#include "fault/fault_effect.h"
#include "judge/clock_lag.h"
#include "judge/fencing/fence_interval.h"
#include "judge/notice_interrupt.h"
#include "stack/o2cb_events.h"
#include "stack/o2cb_script.h"

namespace o2lab {

namespace {

/// Returns the fields of the event that records an expected node death.
nlohmann::json expected_death_fields(Cause cause, Window window, const Topology& topology) {
  return {{"cause", name_of(cause)},
          {"hz", topology.hz},
          {"from_ns", Duration(window.not_before).count()},
          {"to_ns", Duration(window.within).count()}};
}

/// Returns the heartbeat region for a disk fault that selects or spares it.
HeartbeatRegion known_heartbeat_region(Lab& lab, int volume) {
  try {
    if (HeartbeatRegion region = lab.heartbeat_region(volume); region.bytes() > 0) return region;
  } catch (const Error& error) {
    if (error.kind() != ErrorKind::check) throw;  // the node has no such region
  }
  fail(
      ErrorKind::input,
      "a disk fault cannot select or spare the heartbeat region of volume {}, because no disk heartbeat has run on it: {}",
      volume,
      lab.has_disk_heartbeat() ? "start the heartbeat first" : "in user mode, omit --heartbeat and --data");
}

}  // namespace

Undo::~Undo() {
  try {
    now();
  } catch (const std::exception& error) {
    if (failed_) failed_(error);
  }
}

void Undo::now() {
  if (auto undo = std::exchange(undo_, nullptr)) undo();
}

Undo Lab::fault_guard(std::function<void()> undo) {
  const auto capture_state_then_undo = [this, undo = std::move(undo)] {
    hub_.before_release();
    undo();
  };
  return Undo(capture_state_then_undo, [this](const std::exception& error) {
    // Cluster::heal() removes any remaining fault after the case, so this handler only records the failure.
    events_.add(0, event_type::kFaultRemovalFailed, {{"error", error.what()}});
    const auto* known = dynamic_cast<const Error*>(&error);
    if (known != nullptr && known->kind() == ErrorKind::node_gone) return;
    notice_interrupt(record_);
    record_.fail(FailureClass::infra, fmt::format("a fault could not be undone: {}", error.what()));
  });
}

ExpectedFence ExpectedFence::or_by(Cause cause) && {
  lab_->oracle().allow_cause(expectation_index_, cause);
  return std::move(*this);
}

Death ExpectedFence::wait() {
  const auto before = lab_->oracle().expectation(expectation_index_);
  const Duration limit = before.since + before.window.within + FenceOracle::kWaitAfterWindow - Clock::now();
  try {
    lab_->wait_until(fmt::format("the end of {} by {}", interval_name_, name_of(before.cause)), limit, [&] {
      const auto expectation = lab_->oracle().expectation(expectation_index_);
      return PredicateResult{expectation.met.has_value(), "it still runs"};
    });
  } catch (const Error& error) {
    if (error.kind() == ErrorKind::timeout) {
      lab_->record().fail(FailureClass::timeout,
                          FenceOracle::missing(lab_->oracle().expectation(expectation_index_), error.what()));
      lab_->oracle().mark_reported(expectation_index_);
    }
    throw;
  }
  const auto expectation = lab_->oracle().expectation(expectation_index_);
  const Death& death = *expectation.met;
  lab_->interval(fence_interval_name(death.node, name_of(expectation.cause)), death.at - expectation.since,
                 expectation.window);
  if (!expectation.allows(death.cause))
    fail(ErrorKind::check, "node {} died by {} where {} was expected: {}", death.node, name_of(death.cause),
         name_of(expectation.cause), death.detail);
  return death;
}

Lab::Lab(const CaseSpec& spec, Cluster& cluster, O2cb& o2cb, WaitHub& hub, EventLog& events,
         FenceOracle& oracle, CaseRecord& record, bool no_faults, uint64_t seed, const Schedule* replayed,
         const KnownBugPolicy* known_bugs)
    : spec_(spec),
      cluster_(cluster),
      o2cb_(o2cb),
      stack_(stack_of(cluster.topology()).make({cluster, hub, o2cb})),
      hub_(hub),
      events_(events),
      oracle_(oracle),
      record_(record),
      faults_disabled_(no_faults),
      seed_(seed),
      replayed_schedule_(replayed),
      known_bug_policy_(known_bugs) {
  // On the other stacks, the case or a cluster manager decides when a node is dead.
  if (!stack_of(topology()).runs_any_case) return;
  const StackBounds bounds = stack_->bounds();
  events_.add(0, event_type::kStackBounds,
              {{"from_ns", bounds.dead_earliest.count()},
               {"to_ns", bounds.dead_latest.count()},
               {"volumes", spec.volumes}});
}

O2cb& Lab::o2cb() {
  if (!has_o2cb())
    fail(ErrorKind::input, "{}.{} uses o2cb, but the stack {} has no o2cb: use lab.stack() in the case",
         spec_.suite, spec_.name, topology().stack);
  return o2cb_;
}

Schedule Lab::make_schedule(int rounds) {
  return use_schedule(o2lab::make_schedule(seed_, spec_.nodes, rounds, topology().numbers));
}

Schedule Lab::use_schedule(const Schedule& own) {
  Schedule schedule = replayed_schedule_ != nullptr ? *replayed_schedule_ : own;
  if (schedule.steps.empty() != own.steps.empty())
    fail(ErrorKind::input, "{}.{} needs a schedule with {}: use the schedule.json of a run of this case",
         spec_.suite, spec_.name, own.steps.empty() ? "rounds" : "steps");
  if (schedule.nodes != spec_.nodes)
    fail(ErrorKind::input, "the schedule is for {} nodes, but {}.{} has {}", schedule.nodes, spec_.suite,
         spec_.name, spec_.nodes);
  record_.schedule(schedule);
  events_.add(0, event_type::kCaseSchedule, to_json(schedule));
  return schedule;
}

std::vector<Node*> Lab::nodes(const NodeSet& numbers) {
  std::vector<Node*> out;
  for (const int number : numbers) out.push_back(&node(number));
  return out;
}

void Lab::step(const std::string& text) {
  record_.set_step(text);
  events_.add(0, event_type::kCaseStep, {{"text", text}});
}

ExpectedFence Lab::expect_fence(Node& node, Cause cause, Window window) {
  events_.add(node.number(), event_type::kExpectedDeath, expected_death_fields(cause, window, topology()));
  return ExpectedFence(this, oracle_.expect(node.number(), cause, window, Clock::now()), node.name());
}

void Lab::expect_fence_of_one(const NodeSet& nodes, Cause cause, Window window) {
  nlohmann::json fields = expected_death_fields(cause, window, topology());
  fields["one_of"] = nodes;
  for (const int number : nodes) events_.add(number, event_type::kExpectedDeath, fields);
  oracle_.expect_one_of(nodes, cause, window, Clock::now());
}

TimePoint Lab::kill(Node& node) {
  return kill(std::vector<Node*>{&node});
}

TimePoint Lab::kill(const std::vector<Node*>& nodes) {
  return power_off_as("kill", nodes);
}

TimePoint Lab::power_off_as(const char* fault_name, const std::vector<Node*>& nodes) {
  const TimePoint at = Clock::now();
  if (faults_disabled_) return at;
  for (const Node* node : nodes) {
    oracle_.expect(node->number(), Cause::host_power, within(30s), at);
    events_.add(node->number(), event_type::kPowerCut, {{"name", fault_name}});
  }
  on_each(nodes, [](Node& node) { node.power_off(); });
  return at;
}

WriteCache::Loss Lab::cut_power(double probability) {
  power_off_as("power-cut", survivors());
  WriteCache::Loss sum;
  if (faults_disabled_) return sum;
  int disk = 0;
  for (const WriteCache::Loss& loss : cluster_.cut_disk_power(probability, seed_)) {
    events_.add(0, event_type::kDiskPowerCut,
                {{"disk", fmt::format("shared{}", disk++)},
                 {"unflushed", loss.writes},
                 {"lost", loss.lost},
                 {"torn", loss.torn}});
    sum.writes += loss.writes;
    sum.lost += loss.lost;
    sum.torn += loss.torn;
  }
  return sum;
}

void Lab::restart(Node& node) {
  stack_->wait_may_boot(node);
  cluster_.boot({&node});
  stack_->configure({&node});
}

void Lab::configure_rebooted(Node& node) {
  cluster_.wait_booted({&node});
  stack_->configure({&node});
}

void Lab::restart_upgraded(Node& node) {
  cluster_.upgrade(node);
  restart(node);
}

Undo Lab::hang_disk(Node& node, int volume) {
  if (faults_disabled_) return Undo(nullptr);
  if (begins_with_disk_heartbeat(spec_)) {
    wait_heartbeat_write(node, volume);
    oracle_.restart_window(node.number());
  }
  return fault_disk(node, disk_hang().of_volume(volume));
}

Undo Lab::fault_disk(const std::vector<Node*>& nodes, const DiskFault& requested) {
  if (faults_disabled_) return Undo(nullptr);
  DiskFault fault = requested;
  if (!has_o2cb() && fault.range == DiskFault::Range::but_heartbeat) fault.range = DiskFault::Range::all;
  if (!has_o2cb() && fault.range != DiskFault::Range::all)
    fail(ErrorKind::input,
         "the stack {} has no disk heartbeat, so a fault cannot target the heartbeat region",
         topology().stack);
  const int path = fault.rule.path, paths = storage_of(topology()).paths;
  if (path != 0 && paths == 1)
    fail(ErrorKind::input,
         "the storage set-up \"{}\" has only one path, so a fault cannot name one: use \"multipath\"",
         topology().storage);
  if (path < 0 || path > paths) fail(ErrorKind::input, "path {}: each node has paths 1 to {}", path, paths);
  const HeartbeatRegion region =
      fault.range == DiskFault::Range::all ? HeartbeatRegion{} : known_heartbeat_region(*this, fault.volume);
  const bool fails = action_info(fault.rule.action).effect == DiskAction::Effect::fails;
  std::vector<std::pair<int, int>> rules;
  for (const Node* node : nodes) {
    if (fails) {
      // No I/O error may reach the file system while one path works.
      std::multiset<int>& failing = failing_paths_[{node->number(), fault.volume}];
      failing.insert(path);
      if (failing.contains(0) || std::ssize(std::set<int>(failing.begin(), failing.end())) == paths)
        record_.expect_io_errors(node->number());
    }
    // A separate seed per node and volume gives each disk path its own jitter.
    const uint64_t seed = seed_ + static_cast<uint64_t>(node->number() * 16 + fault.volume);
    rules.emplace_back(
        node->number(),
        cluster_.path(node->number(), fault.volume).set(rule_of(fault, region, seed), name_of(fault.range)));
  }
  std::string text = action_info(fault.rule.action).command;
  for (const Node* node : nodes) text += " " + node->name();
  text += fmt::format(", {} of volume {}, {}", operations_of(fault.rule), fault.volume, name_of(fault.range));
  return counting_guard({text, "disk request"}, [this, volume = fault.volume, rules, fails, path] {
    AffectedCount sum = 0;
    for (const auto& [number, rule] : rules) {
      if (std::multiset<int>& failing = failing_paths_[{number, volume}]; fails)
        failing.erase(failing.find(path));
      // The count comes first, because nbdkit may abort when it releases the requests of a dead node.
      const AffectedCount count = cluster_.path(number, volume).affected_requests(rule);
      sum = sum && count ? AffectedCount(*sum + *count) : std::nullopt;
      cluster_.end_disk_fault(number, volume, rule);
    }
    return sum;
  });
}

Undo Lab::apply_link_policy(const std::vector<std::pair<int, int>>& links, const LinkPolicy& requested) {
  static_assert(LinkPolicy{}.port == o2cb_script::kPort);
  if (faults_disabled_) return Undo(nullptr);
  LinkPolicy policy = requested;
  if (policy.port == LinkPolicy{}.port) policy.port = stack_of(topology()).port;
  cluster_.network().set_seed(seed_);
  std::string text = text_of(policy) + ":";
  for (const auto& [from, to] : links) text += fmt::format(" {}->{}", from, to);
  const nlohmann::json fields = {{"text", text}, {"links", links}, {"policy", policy}};
  events_.add(0, event_type::kNetworkFault, fields);
  const auto count_frames = [this, links, policy] {
    uint64_t sum = 0;
    for (const auto& [from, to] : links)
      sum += frames_affected_by(policy, cluster_.network().pair_stats(from, to));
    return sum;
  };
  const uint64_t before = count_frames();
  const size_t fault = link_faults_.begin(links, policy);
  return counting_guard({text, policy.reset ? "TCP segment" : "frame"},
                        [this, fault, fields, count_frames, before] {
                          link_faults_.end(fault);
                          events_.add(0, event_type::kNetworkFaultOver, fields);
                          return AffectedCount(count_frames() - before);
                        });
}

Undo Lab::cut(const NodeSet& one, const NodeSet& other) {
  return degrade_both_ways(one, other, {.drop = true});
}

Undo Lab::cut_one_way(const NodeSet& from, const NodeSet& to) {
  return degrade(from, to, {.drop = true});
}

Undo Lab::reset_connections(int from, int to) {
  return apply_link_policy({{from, to}}, {.reset = true});
}

Undo Lab::degrade(const NodeSet& from, const NodeSet& to, const LinkPolicy& policy) {
  std::vector<std::pair<int, int>> links;
  for (const int a : from)
    for (const int b : to)
      if (a != b) links.emplace_back(a, b);
  return apply_link_policy(links, policy);
}

Undo Lab::degrade_both_ways(const NodeSet& one, const NodeSet& other, const LinkPolicy& policy) {
  // The set removes duplicates, which occur when `one` and `other` overlap.
  std::set<std::pair<int, int>> links;
  for (const int a : one)
    for (const int b : other)
      if (a != b) links.insert({{a, b}, {b, a}});
  return apply_link_policy({links.begin(), links.end()}, policy);
}

void Lab::add_nodes(Node& on, int first, int last) {
  for (int number = first; number <= last; ++number)
    on.sh(fmt::format(
        "set -e; cd {0}/node; mkdir node{1}; cd node{1}; echo {2} > ipv4_port; echo {3} > ipv4_address; echo {4} > num",
        o2cb_script::cluster_dir(topology()), number, o2cb_script::kPort, o2cb_script::address(number),
        topology().numbers.number_of(number)));
}

void Lab::wait_until(const std::string& what, Duration limit, const WaitHub::Predicate& predicate) {
  hub_.wait(what, Deadline::in(limit), predicate);
}

Event Lab::wait_event(const std::string& what, size_t position, Duration limit,
                      const std::function<bool(const Event&)>& wanted) {
  std::optional<Event> found;
  hub_.wait(what, Deadline::in(limit), [&] {
    const std::vector<Event> events = events_.since(position, wanted);
    if (!events.empty()) found = events.front();
    return PredicateResult{found.has_value(), "no such event"};
  });
  return *found;
}

void Lab::let_pass(const std::string& why, Duration time) {
  step(why);
  sleep_interruptibly_until(hub_, why, Clock::now() + time);
}

void Lab::interval(const std::string& name, Duration measured, Window window) {
  const Interval interval = make_interval(name, measured, window.not_before, window.within);
  record_.interval(interval);
  events_.add(0, event_type::kIntervalMeasured,
              {{"name", name}, {"seconds", to_seconds(measured)}, {"ok", interval.ok}});
  if (interval.ok) return;
  Finding finding;
  finding.kind = FindingKind::interval;
  finding.at = Clock::now();
  finding.expected = fmt::format("{} to {}", human(window.not_before), human(window.within));
  finding.seen = human(measured);
  finding.explaining_lag = lag_to_miss_bounds(measured, window.not_before, window.within);
  finding.text = fmt::format("{}: {} is outside {}", name, finding.seen, finding.expected);
  record_.fail(FailureClass::expectation, std::move(finding));
}

void Lab::expect_report(ReportKind kind, const std::string& text) {
  record_.expect_report(kind, text);
}

std::unique_ptr<Appender> Lab::append(Node& node, const std::string& file, Duration pause) {
  auto writer =
      std::make_unique<Appender>(node, hub_, file, pause > Duration::zero() ? pause : default_write_pause());
  record_.add_acked(writer->acked());
  return writer;
}

Duration Lab::default_write_pause() const {
  // With corosync the nodes are rarely idle, so the lab can hardly fast-forward its clock. A longer pause
  // between writes would save no time there, and a fixed pause is used.
  return has_o2cb() ? std::max<Duration>(100ms, topology().dead_time() / 160) : 200ms;
}

std::unique_ptr<FileLock> Lab::lock(Node& node, const std::string& file, LockKind kind) {
  return std::make_unique<FileLock>(node, hub_, file, kind);
}

void Lab::check_appended(Node& reader, const Appender& writer) {
  const RecordCheck check = check_records(reader, writer.file(), writer.node());
  if (check.clean && check.last >= writer.acknowledged()) return;
  fail_with_data_corruption(fmt::format(
      "{} as {} reads it: record {} was acknowledged to node {}, the last one there is {}: {}", writer.file(),
      reader.name(), writer.acknowledged(), writer.node(), check.last, check.text));
}

void Lab::fail_with_data_corruption(const std::string& text) {
  Finding finding{text};
  finding.kind = FindingKind::check;
  finding.of_data = true;
  record_.fail(FailureClass::expectation, std::move(finding));
}

Event Lab::wait_node_event(int observer, int node, const std::string& what, size_t position, Duration limit) {
  require_o2cb_events({&this->node(observer)});
  return wait_event(fmt::format("node {} to see node {} {}", observer, node, what), position, limit,
                    [&](const Event& event) {
                      return event.node == observer && event.is(event_type::kMembershipChange) &&
                             event.fields.value("class", "") == "global" &&
                             event.fields.value("event", "") == what &&
                             event.fields.value("node", "") == std::to_string(node);
                    });
}

}  // namespace o2lab
