// SPDX-License-Identifier: GPL-2.0-or-later
// The part of TriggerEngine that handles the section of a sweep.
#include <algorithm>

#include "caseapi/task_parks.h"
#include "caseapi/trigger_engine.h"

namespace o2lab {

using Entry = TriggerTable::Entry;

std::vector<size_t> TriggerEngine::section_entries(const std::function<bool(const Entry&)>& is_wanted) {
  const std::lock_guard lock(mutex_);
  std::vector<size_t> out;
  for (size_t index = 0; index < table_.entries().size(); ++index)
    if (const Entry& entry = table_.entries()[index]; entry.fault.trigger.is_in_section && is_wanted(entry))
      out.push_back(index);
  return out;
}

void TriggerEngine::begin_section() {
  std::unique_lock lock(mutex_);
  if (std::exchange(has_section_, true))
    fail(ErrorKind::input, "a case can mark only one section for the sweep");
  const std::optional<std::vector<std::string>> functions = recorded_functions_;
  lock.unlock();
  if (functions) start_recording_places(lab_.survivors(), *functions);
  for (const size_t index : section_entries(
           [](const Entry& entry) { return entry.fault.trigger.is_place() && !entry.is_released; }))
    start_park(index);
  lock.lock();
  table_.is_in_section = true;
}

int TriggerEngine::section_victim() {
  const std::vector<size_t> kills =
      section_entries([](const Entry& entry) { return entry.fired_at && entry.fault.kills(); });
  const std::vector<int> fenced = lab_.oracle().permitted_deaths();
  const std::lock_guard lock(mutex_);
  return !kills.empty() ? table_.entries()[kills.front()].node() : fenced.empty() ? 0 : fenced.front();
}

std::vector<TriggeredFault> TriggerEngine::section_stalls() {
  std::vector<TriggeredFault> out;
  for (const size_t index : section_entries([](const Entry& entry) { return entry.fault.stalls(); }))
    out.emplace_back(*this, index);
  std::erase_if(out, [](const TriggeredFault& fault) { return fault.is_over(); });
  return out;
}

int TriggerEngine::end_section() {
  std::unique_lock lock(mutex_);
  if (!std::exchange(table_.is_in_section, false))
    fail(ErrorKind::input, "sweep_end: no section is open: call sweep_begin first");
  const bool records_places = recorded_functions_.has_value();
  entries_at_section_end_ = table_.entries().size();
  lock.unlock();
  if (records_places)
    on_each(lab_.survivors(), [&](Node& node) {
      const std::vector<PlaceVisits> places = finish_recording_places(node);
      const std::lock_guard append_lock(mutex_);
      recorded_places_.insert(recorded_places_.end(), places.begin(), places.end());
    });
  for (const size_t index :
       section_entries([](const Entry& entry) { return entry.fault.trigger.is_place() && !entry.fired_at; }))
    TriggeredFault(*this, index).release();
  for (const size_t index :
       section_entries([](const Entry& entry) { return entry.fired_at && entry.fault.hold_time; })) {
    const TriggeredFault stall(*this, index);
    lock.lock();
    const Duration limit = *table_.entries()[index].fault.hold_time + 5min;
    lock.unlock();
    lab_.wait_until("the end of a hold or park", limit, [&] {
      return PredicateResult{stall.is_over(), stall.status()};
    });
  }
  for (const size_t index :
       section_entries([](const Entry& entry) { return entry.fired_at && !entry.fault.stalls(); }))
    TriggeredFault(*this, index).wait(0s);
  return section_victim();
}

bool TriggerEngine::has_had_section() {
  const std::lock_guard lock(mutex_);
  return has_section_;
}

void TriggerEngine::forget_section() {
  for (const size_t index : section_entries([](const Entry& entry) { return !entry.is_released; }))
    if (index < entries_at_section_end_) release_entry(index);
  const std::lock_guard lock(mutex_);
  has_section_ = false;
}

void TriggerEngine::record_section(const std::vector<std::string>& functions) {
  if (lab_.spec().volumes > 0 && lab_.spec().ready != Ready::booted) watch_writes();
  const std::lock_guard lock(mutex_);
  table_.recording.emplace();
  if (can_park_tasks(lab_) && !is_disabled_) recorded_functions_ = functions;
}

std::optional<SectionRecording> TriggerEngine::recording() {
  const std::lock_guard lock(mutex_);
  if (!has_section_ || table_.is_in_section || !table_.recording) return std::nullopt;
  SectionRecording out{*table_.recording, recorded_places_};
  std::ranges::stable_sort(out.places, {}, [](const PlaceVisits& one) {
    return std::tuple(one.node, one.place.text(), one.task, one.via);
  });
  return out;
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
