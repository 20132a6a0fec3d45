// SPDX-License-Identifier: GPL-2.0-or-later
#include "caseapi/trigger_engine.h"

#include <poll.h>

#include <csignal>

#include "base/clock_deadline.h"
#include "base/count_text.h"
#include "base/lab_clock.h"
#include "base/signals.h"
#include "caseapi/recovery_master.h"
#include "cluster/volume_disks.h"
#include "fault/write_classifier.h"

namespace o2lab {

namespace {

std::string matches_text(const TriggerTable::Entry& entry) {
  return format_count_with_noun(entry.matches,
                                entry.fault.trigger.is_write() ? "matching write" : "matching message");
}

std::string firing_text(const TriggerTable::Entry& entry) {
  const ClusterMessage& message = *entry.fired_at;
  const FaultTrigger& trigger = entry.fault.trigger;
  if (trigger.is_write())
    return fmt::format("dies before {} write {} of node{}", message.kind, trigger.occurrence, message.from);
  return fmt::format("{} {} from node{} to node{}",
                     entry.fault.is_hold()                           ? "held:"
                     : trigger.moment == FaultTrigger::Moment::after ? "dies after"
                                                                     : "dies before",
                     message.text(), message.from, message.to);
}

}  // namespace

TriggerEngine::TriggerEngine(Lab& lab, bool is_disabled)
    : lab_(lab), is_disabled_(is_disabled), table_([this](size_t index) { on_fire(index); }) {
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
  const size_t count = table_.entries().size();
  lock.unlock();
  lab_.hub().notify();
  for (size_t index = 0; index < count; ++index) TriggeredFault(*this, index).release();
  // No trigger can fire any more. The victims stay isolated until their threads have powered them off.
  threads_.clear();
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
  else if (!lab_.has_o2cb() && lab_.topology().dlm_protocol != "tcp")
    fail(ErrorKind::input, "fault {}: the lab decodes fs/dlm only over TCP, not over SCTP", fault.text());
  prepare_recovery_master(lab_, fault.trigger.recovery_master);
  lab_.events().add(0, event_type::kTriggerArmed, {{"text", fault.text()}});
  const std::lock_guard lock(mutex_);
  const size_t index = table_.add(fault);
  if (is_closing_) table_.release(index);
  return {*this, index};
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
  Node& node = lab_.node(entry.node());
  if (!entry.fault.is_hold()) {
    if (std::exchange(killed_incarnations_[node.number()], node.incarnation()) == node.incarnation() ||
        !node.running()) {
      lab_.record().fail(FailureClass::expectation,
                         fmt::format("fault {}: {} was already dead when the trigger fired",
                                     entry.fault.text(), node.name()));
      completed_kills_.insert(index);
      return;
    }
    // The power cut takes up to 0.2 s, in which the node would go on writing to the disk.
    if (const pid_t pid = node.domain().pid(); pid <= 0 || ::kill(pid, SIGSTOP) != 0)
      lab_.record().expect_io_errors(node.number());
  }
  // The audit dead_nodes_rejoin can repeat only the mounts that the lab has made.
  const bool rejoins =
      !entry.fault.is_hold() && entry.fault.trigger.is_in_section && lab_.spec().ready == Ready::mounted;
  lab_.events().add(node.number(), event_type::kTriggerFired,
                    {{"text", firing_text(entry)}, {"kills", !entry.fault.is_hold()}, {"rejoins", rejoins}});
  threads_.emplace_back([this, index, entry] { execute(index, entry); });
}

void TriggerEngine::execute(size_t index, const TriggerTable::Entry& entry) noexcept {
  try {
    const BusyScope busy;
    lab_.hub().notify();
    if (!entry.fault.is_hold()) {
      const NodeRole& role = entry.fault.trigger.recovery_master;
      const int master = role.resolve(entry.fired_at->from, entry.fired_at->to);
      lab_.kill(lab_.node(entry.node()));
      announce_death(lab_, *this, entry.node(), master != 0 ? NodeRole(master) : role);
    } else if (entry.fault.hold_time) {
      wait_at_most(*entry.fault.hold_time);
      TriggeredFault(*this, index).release();
    }
  } catch (const std::exception& error) {
    if (pollfd stop{stop_signal_fd(), POLLIN, 0}; ::poll(&stop, 1, 0) > 0) lab_.record().mark_interrupted();
    const auto* known = dynamic_cast<const Error*>(&error);
    const bool is_infra = known == nullptr || known->kind() == ErrorKind::infra;
    if (!lab_.record().failed())
      lab_.record().fail(is_infra ? FailureClass::infra : FailureClass::expectation,
                         fmt::format("fault {}: {}", entry.fault.text(), error.what()));
  }
  {
    const std::lock_guard lock(mutex_);
    completed_kills_.insert(index);
  }
  lab_.hub().notify();
}

void TriggerEngine::wait_at_most(Duration time, const std::function<bool()>& is_done) {
  const Deadline end = Deadline::in(time);
  const ClockDeadline punctual(end.when());
  // The lab's hub would throw once the case has failed, but a fault must still end then.
  WaitHub().wait("the next step of a fault", Deadline::at(end.when() + 1h), [&] {
    return PredicateResult{is_closing_ || end.passed() || (is_done && is_done()), ""};
  });
}

void TriggerEngine::begin_section() {
  const std::lock_guard lock(mutex_);
  if (std::exchange(has_section_, true))
    fail(ErrorKind::input, "a case can mark only one section for the sweep");
  table_.is_in_section = true;
}

std::optional<size_t> TriggerEngine::fired_section_entry() {
  const std::lock_guard lock(mutex_);
  for (size_t index = 0; index < table_.entries().size(); ++index)
    if (const auto& entry = table_.entries()[index];
        entry.fired_at && entry.fault.trigger.is_in_section && !entry.fault.is_hold())
      return index;
  return std::nullopt;
}

int TriggerEngine::section_victim() {
  const std::optional<size_t> index = fired_section_entry();
  const std::lock_guard lock(mutex_);
  return index ? table_.entries()[*index].node() : 0;
}

int TriggerEngine::end_section() {
  {
    const std::lock_guard lock(mutex_);
    if (!std::exchange(table_.is_in_section, false))
      fail(ErrorKind::input, "sweep_end: no section is open: call sweep_begin first");
  }
  const std::optional<size_t> index = fired_section_entry();
  return index ? TriggeredFault(*this, *index).wait(0s) : 0;
}

void TriggerEngine::record_section() {
  if (lab_.spec().volumes > 0 && lab_.spec().ready != Ready::booted) watch_writes();
  const std::lock_guard lock(mutex_);
  table_.recording.emplace();
}

std::optional<std::vector<ClusterMessage>> TriggerEngine::recording() {
  const std::lock_guard lock(mutex_);
  return has_section_ && !table_.is_in_section ? table_.recording : std::nullopt;
}

bool TriggeredFault::has_fired() const {
  const std::lock_guard lock(engine_->mutex_);
  return engine_->table_.entries()[index_].fired_at.has_value();
}

bool TriggeredFault::is_over() const {
  const std::lock_guard lock(engine_->mutex_);
  const TriggerTable::Entry& entry = engine_->table_.entries()[index_];
  return entry.is_released || (!entry.fault.is_hold() && engine_->completed_kills_.contains(index_));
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
    return PredicateResult{entry.fault.is_hold() || engine_->completed_kills_.contains(index_),
                           "its trigger has fired"};
  });
  return entry.node();
}

void TriggeredFault::release() const {
  Lab& lab = engine_->lab_;
  std::unique_lock lock(engine_->mutex_);
  const TriggerTable::Entry& entry = engine_->table_.entries()[index_];
  const bool was_holding = entry.fired_at && entry.fault.is_hold() && !entry.is_released;
  const std::vector<TriggerTable::Bytes> frames = engine_->table_.release(index_);
  lock.unlock();
  if (!was_holding) return;
  lab.events().add(entry.node(), event_type::kMessageReleased, {{"text", firing_text(entry)}});
  for (const TriggerTable::Bytes& frame : frames) lab.cluster().network().inject_frame(entry.node(), frame);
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

int Lab::sweep_section(const std::function<void()>& steps) {
  triggers().begin_section();
  try {
    steps();
  } catch (const Error& error) {
    // The death of any other node fails the case by itself.
    if (error.kind() != ErrorKind::node_gone || triggers().section_victim() == 0) throw;
  }
  return triggers().end_section();
}

}  // namespace o2lab
