// SPDX-License-Identifier: GPL-2.0-or-later
#include "caseapi/trigger_engine.h"

#include <algorithm>
#include <csignal>

#include "base/text/count_text.h"
#include "base/time/clock_deadline.h"
#include "base/time/lab_clock.h"
#include "caseapi/recovery_master.h"
#include "caseapi/task_parks.h"
#include "cluster/volume_disks.h"
#include "fault/write_classifier.h"
#include "judge/notice_interrupt.h"
#include "kernel/sleep_module.h"

namespace o2lab {

namespace {

bool has_crashed(const CaseRecord& record, int node) {
  CaseResult result;
  record.copy_to(result);
  return std::ranges::any_of(result.kernel_reports, [&](const CaseKernelReport& one) {
    return one.node == node && (one.kind == "oops" || one.kind == "bug" || one.kind.ends_with("_lockup"));
  });
}

/// How long the sender of a held message can go on before the requests of its rivals arrive.
constexpr Duration kRivalsDelay = 5s;
constexpr Duration kUntilReleased = 24h * 365;

std::string matches_text(const TriggerTable::Entry& entry) {
  if (entry.fault.trigger.is_place()) return entry.fired_at ? "a task was parked" : "no task was parked";
  return format_count_with_noun(entry.matches,
                                entry.fault.trigger.is_write() ? "matching write" : "matching message");
}

std::string firing_text(const TriggerTable::Entry& entry) {
  const ClusterMessage& message = *entry.fired_at;
  const FaultTrigger& trigger = entry.fault.trigger;
  if (trigger.is_place()) return "parked: " + message.kind;
  if (trigger.is_write())
    return fmt::format("dies before {} write {} of node{}", message.kind, trigger.occurrence, message.from);
  return fmt::format("{} {} from node{} to node{}",
                     entry.fault.resets                              ? "connection reset before"
                     : entry.fault.stalls()                          ? "held:"
                     : trigger.moment == FaultTrigger::Moment::after ? "dies after"
                                                                     : "dies before",
                     message.text(), message.from, message.to);
}

}  // namespace

TriggerEngine::TriggerEngine(Lab& lab, bool is_disabled)
    : lab_(lab),
      is_disabled_(is_disabled),
      table_(
          lab.cluster().size(), [this](size_t index) { on_fire(index); }, lab.topology().numbers) {
  if (is_disabled_) return;
  lab_.cluster().network().set_frame_filter([this](int from, Frame frame) {
    const std::lock_guard lock(mutex_);
    reconnect_if_restarted(from);
    return table_.filter_frame(from, frame);
  });
}

TriggerEngine::~TriggerEngine() {
  const bool has_failed = std::uncaught_exceptions() > 0 || lab_.record().failed();
  std::unique_lock lock(mutex_);
  is_closing_ = true;
  lab_.hub().notify();
  // A hold that fires meanwhile may add entries.
  for (size_t index = 0; index < table_.entries().size(); ++index) {
    lock.unlock();
    release_entry(index);
    lock.lock();
  }
  lock.unlock();
  // No trigger can fire any more. The victims stay isolated until their threads have powered them off.
  threads_.clear();
  allowances_.clear();
  watchers_.clear();
  lab_.cluster().network().set_frame_filter({});
  for (const TriggerTable::Entry& entry : table_.entries())
    if (!entry.fired_at && entry.fault.must_fire && !has_failed)
      lab_.record().fail(FailureClass::expectation, fmt::format("the trigger never fired: fault {}: {}",
                                                                entry.fault.text(), matches_text(entry)));
}

TriggeredFault TriggerEngine::arm(const ArmedFault& fault) {
  fault.validate(lab_.has_o2cb() ? o2net_protocol() : dlm_protocol(), lab_.cluster().size());
  if (fault.trigger.is_write())
    watch_writes();
  else if (fault.trigger.is_place() && !can_park_tasks(lab_))
    fail(ErrorKind::input, "fault park: the nodes lack its module: add `# Modules: {0}`, or --modules {0}",
         kSleepModule);
  else if (!fault.trigger.is_place() && !lab_.has_o2cb() && lab_.topology().dlm_protocol != "tcp")
    fail(ErrorKind::input, "fault {}: the lab decodes fs/dlm only over TCP, not over SCTP", fault.text());
  prepare_recovery_master(lab_, fault.trigger.recovery_master);
  lab_.events().add(0, event_type::kTriggerArmed, {{"text", fault.text()}});
  std::unique_lock lock(mutex_);
  const size_t index = table_.add(fault);
  if (is_closing_) table_.release(index);
  const bool starts_now = !is_closing_ && (!fault.trigger.is_in_section || table_.is_in_section);
  lock.unlock();
  if (fault.trigger.is_place() && starts_now) start_park(index);
  return {*this, index};
}

void TriggerEngine::start_park(size_t index) {
  if (is_disabled_) return;
  std::unique_lock lock(mutex_);
  const TriggerTable::Entry& entry = table_.entries()[index];
  lock.unlock();
  Node& node = lab_.node(entry.fault.trigger.sender);
  size_t position = lab_.events().position();
  if (!node.running() || !arm_park(node, entry.fault.trigger)) {
    if (!entry.fault.must_fire) return;
    fail(ErrorKind::input, "fault {}: {}", entry.fault.text(),
         node.running()
             ? "the loaded modules have no such place: `o2lab sweep --disturb park --list` prints places"
             : "the node is off");
  }
  lock.lock();
  parked_incarnations_[index] = node.incarnation();
  run_in_background(index, [this, index, position, &entry]() mutable {
    wait_at_most(kUntilReleased, [&] {
      const size_t from = std::exchange(position, lab_.events().position());
      const std::vector<Event> lines = lab_.events().since(from, [&](const Event& event) {
        return event.node == entry.fault.trigger.sender && event.is(event_type::kConsoleLine);
      });
      const std::lock_guard fire_lock(mutex_);
      for (const Event& line : lines)
        if (const auto task = parked_task_in(line.fields.value("text", ""))) table_.fire_park(index, *task);
      return entry.fired_at || entry.is_released;
    });
  });
}

void TriggerEngine::watch_writes() {
  if (is_disabled_) return;
  Cluster& cluster = lab_.cluster();
  if (cluster.plan().volumes == 0) fail(ErrorKind::input, "a trigger on writes needs a shared volume");
  std::call_once(writes_watched_, [&] {
    const BusyScope busy;
    std::vector<DiskArea> areas;
    if (lab_.topology().file_system == "ocfs2")
      areas = read_ocfs2_areas(volume_image(cluster, 0).path(), cluster.volume_offset());
    for (int node = 1; node <= cluster.size(); ++node)
      if (cluster.path(node).alive())
        watchers_.emplace_back(cluster.path(node), [this, node, areas](const WatchedWrite& write) {
          const std::lock_guard lock(mutex_);
          reconnect_if_restarted(node);
          return table_.allows_write(node, classify_write(write, areas));
        });
  });
}

void TriggerEngine::reconnect_if_restarted(int node) {
  if (table_.isolated_nodes.contains(node) && lab_.node(node).incarnation() != killed_incarnations_[node])
    table_.isolated_nodes.erase(node);
}

bool TriggerEngine::is_alive(const Node& node) {
  const std::lock_guard lock(mutex_);
  return node.running() && node.incarnation() != killed_incarnations_[node.number()];
}

void TriggerEngine::on_fire(size_t index) {
  const TriggerTable::Entry& entry = table_.entries()[index];
  const ArmedFault& fault = entry.fault;
  Node& node = lab_.node(entry.node());
  if (fault.kills()) {
    if (std::exchange(killed_incarnations_[node.number()], node.incarnation()) == node.incarnation() ||
        !node.running()) {
      lab_.record().fail(
          FailureClass::expectation,
          fmt::format("fault {}: {} was already dead when the trigger fired", fault.text(), node.name()));
      completed_faults_.insert(index);
      return;
    }
    // The power cut takes up to 0.2 s, in which the node would go on writing to the disk.
    if (const pid_t pid = node.domain().pid(); pid <= 0 || ::kill(pid, SIGSTOP) != 0)
      lab_.record().expect_io_errors(node.number());
  }
  // Outside a section, a case declares the fences of a hold itself.
  if (fault.trigger.is_place() || (fault.stalls() && fault.trigger.is_in_section))
    allowances_.try_emplace(index, lab_, entry.fired_at->from, entry.fired_at->to);
  // The audit dead_nodes_rejoin can repeat only the mounts that the lab has made.
  const bool rejoins = fault.kills() && fault.trigger.is_in_section && lab_.spec().ready == Ready::mounted;
  lab_.events().add(node.number(), event_type::kTriggerFired,
                    {{"text", firing_text(entry)},
                     {"disturbance", fault.disturbance()},
                     {"kills", fault.kills()},
                     {"rejoins", rejoins}});
  run_in_background(index, [this, index, entry] { execute(index, entry); });
}

void TriggerEngine::execute(size_t index, const TriggerTable::Entry& entry) {
  const ClusterMessage& message = *entry.fired_at;
  const Undo complete([&] {
    const std::lock_guard lock(mutex_);
    if (!entry.fault.stalls()) completed_faults_.insert(index);
  });
  lab_.hub().notify();
  if (entry.fault.kills()) {
    const NodeRole& role = entry.fault.trigger.recovery_master;
    const int master = role.resolve(message.from, message.to);
    lab_.kill(lab_.node(entry.node()));
    announce_death(lab_, *this, entry.node(), master != 0 ? NodeRole(master) : role);
  } else if (entry.fault.resets) {
    // If data is in transit towards the sender, it ignores its reset. The receiver then answers with a real
    // one.
    lab_.cluster().network().inject_frame(message.from, entry.reset_for_receiver);
    lab_.cluster().network().inject_frame(message.to, entry.reset_for_sender);
  } else if (entry.fault.hold_time) {
    wait_at_most(*entry.fault.hold_time, [&] {
      const std::lock_guard lock(mutex_);
      return table_.entries()[index].is_released;
    });
    TriggeredFault(*this, index).release();
  }
}

void TriggerEngine::run_in_background(size_t index, std::function<void()> work) {
  threads_.emplace_back([this, text = table_.entries()[index].fault.text(), work = std::move(work)] {
    try {
      const BusyScope busy;
      work();
    } catch (const std::exception& error) {
      notice_interrupt(lab_.record());
      const auto* known = dynamic_cast<const Error*>(&error);
      const bool is_infra = known == nullptr || known->kind() == ErrorKind::infra;
      if (!lab_.record().failed())
        lab_.record().fail(is_infra ? FailureClass::infra : FailureClass::expectation,
                           fmt::format("fault {}: {}", text, error.what()));
    }
    lab_.hub().notify();
  });
}

void TriggerEngine::release_entry(size_t index) {
  std::unique_lock lock(mutex_);
  const TriggerTable::Entry& entry = table_.entries()[index];
  if (entry.is_released) return;
  const bool was_stalling = entry.fired_at && entry.fault.stalls();
  const std::vector<TriggerTable::Bytes> frames = table_.release(index);
  const auto park = parked_incarnations_.extract(index);
  lock.unlock();
  if (Node* node = park ? &lab_.node(entry.fault.trigger.sender) : nullptr;
      node != nullptr && node->running() && node->incarnation() == park.mapped()) {
    try {
      // A node that has locked up keeps the lab clock from jumping, and a new connection would then wait for
      // twenty minutes.
      release_park(*node, !has_crashed(lab_.record(), node->number()));
    } catch (const Error& error) {
      notice_interrupt(lab_.record());
      // The task may still wait, so whatever hangs from now on says nothing about the kernel.
      lab_.record().tolerate_reports("hung task: ");
      if (!lab_.record().failed())
        lab_.record().fail(FailureClass::infra,
                           fmt::format("cannot end the park on {}: {}", node->name(), error.what()));
      lab_.events().add(node->number(), event_type::kFaultRemovalFailed, {{"error", error.what()}});
    }
  }
  if (was_stalling)
    lab_.events().add(entry.node(), event_type::kMessageReleased,
                      {{"text", firing_text(entry)}, {"disturbance", entry.fault.disturbance()}});
  for (const TriggerTable::Bytes& frame : frames) lab_.cluster().network().inject_frame(entry.node(), frame);

  lock.lock();
  const bool holds_rival = std::ranges::any_of(
      entry.rival_holds, [&](size_t rival) { return table_.entries()[rival].fired_at.has_value(); });
  const auto finish = [this, index, &entry] {
    for (const size_t rival : entry.rival_holds) release_entry(rival);
    const std::lock_guard finish_lock(mutex_);
    allowances_.erase(index);
    if (entry.fault.stalls() || !entry.fired_at) completed_faults_.insert(index);
  };
  // A request that is sent from now on would not be late.
  for (const size_t rival : entry.rival_holds)
    if (!table_.entries()[rival].fired_at) table_.release(rival);
  if (holds_rival && !is_closing_)
    return run_in_background(index, [this, finish] {
      wait_at_most(kRivalsDelay);
      finish();
    });
  lock.unlock();
  finish();
}

void TriggerEngine::wait_at_most(Duration time, const std::function<bool()>& is_done) {
  const Deadline end = Deadline::in(time);
  const ClockDeadline punctual(end.when());
  // The lab's hub would throw once the case has failed, but a fault must still end then.
  WaitHub().wait("the next step of a fault", Deadline::at(end.when() + 1h), [&] {
    return PredicateResult{is_closing_ || end.passed() || (is_done && is_done()), ""};
  });
}

bool TriggeredFault::has_fired() const {
  const std::lock_guard lock(engine_->mutex_);
  return engine_->table_.entries()[index_].fired_at.has_value();
}

bool TriggeredFault::is_over() const {
  const std::lock_guard lock(engine_->mutex_);
  return engine_->completed_faults_.contains(index_);
}

std::string TriggeredFault::status() const {
  const std::lock_guard lock(engine_->mutex_);
  const TriggerTable::Entry& entry = engine_->table_.entries()[index_];
  return fmt::format("fault {}: {}", entry.fault.text(), matches_text(entry));
}

int TriggeredFault::wait(Duration limit) const {
  std::unique_lock lookup(engine_->mutex_);
  const TriggerTable::Entry& entry = engine_->table_.entries()[index_];
  lookup.unlock();
  Lab& lab = engine_->lab_;
  lab.wait_until("the trigger of fault " + entry.fault.text(), limit, [&] {
    const std::lock_guard lock(engine_->mutex_);
    return PredicateResult{entry.fired_at.has_value(), matches_text(entry)};
  });
  lab.wait_until("the end of fault " + entry.fault.text(), lab.stack().bounds().dead_latest + 5min, [&] {
    const std::lock_guard lock(engine_->mutex_);
    return PredicateResult{entry.fault.stalls() || engine_->completed_faults_.contains(index_),
                           "its trigger has fired"};
  });
  return entry.node();
}

void TriggeredFault::release() const {
  engine_->release_entry(index_);
}

TriggeredFault reset_at(Lab& lab, const FaultTrigger& trigger) {
  return lab.triggers().arm({.trigger = trigger, .resets = true});
}

TriggeredFault park_at(Lab& lab, const FaultTrigger& trigger) {
  if (!trigger.is_place()) fail(ErrorKind::input, "park_at() needs a trigger from at_place()");
  return lab.triggers().arm({trigger});
}

TriggerEngine& Lab::triggers() {
  std::call_once(triggers_created_,
                 [this] { triggers_ = std::make_shared<TriggerEngine>(*this, faults_disabled_); });
  return *triggers_;
}

TriggeredFault Lab::kill_at(const FaultTrigger& trigger, const NodeRole& victim) {
  return triggers().arm({trigger, NodeRole::named(victim.name())});
}

TriggeredFault Lab::hold_at(const FaultTrigger& trigger) {
  return triggers().arm({trigger});
}

}  // namespace o2lab
