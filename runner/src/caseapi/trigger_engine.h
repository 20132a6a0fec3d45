// SPDX-License-Identifier: GPL-2.0-or-later
// Connects the triggers of a case to the switch and the disk paths, and executes their faults.
#pragma once

#include <atomic>
#include <list>
#include <mutex>
#include <thread>

#include "caseapi/triggers.h"
#include "disk/write_watcher.h"
#include "fault/trigger_table.h"

namespace o2lab {

/// All methods are thread-safe.
class TriggerEngine {
 public:
  /// With `is_disabled`, no trigger fires.
  TriggerEngine(Lab& lab, bool is_disabled);
  /// Delivers the held messages, and fails the case for each trigger that has not fired.
  ~TriggerEngine();
  TriggerEngine(const TriggerEngine&) = delete;
  TriggerEngine& operator=(const TriggerEngine&) = delete;

  /// True if the run injects no faults.
  bool is_disabled() const { return is_disabled_; }
  /// Throws ErrorKind::input for an impossible fault.
  TriggeredFault arm(const ArmedFault& fault);
  /// False from the moment at which a trigger hits the node, which is before the node is off.
  bool is_alive(const Node& node);
  /// Waits until `is_done` returns true, `time` has passed or the case ends.
  void wait_at_most(Duration time, const std::function<bool()>& is_done = {});

  /// Throws ErrorKind::input if the case has had its section.
  void begin_section();
  /// Waits until the victim of the section is off, and returns its number, or 0.
  int end_section();
  /// Returns the node that a trigger of the section has hit so far, or 0.
  int section_victim();
  /// Makes the engine record the messages and writes of the section.
  void record_section();
  /// Returns nothing unless a section has ended.
  std::optional<std::vector<ClusterMessage>> recording();
  /// Patterns for the names of the points that the sweep runs by default. Only the case's thread uses this.
  std::vector<std::string> section_focus = {"*"};

 private:
  friend class TriggeredFault;

  void watch_writes();
  /// These two need mutex_.
  void on_fire(size_t index);
  void reconnect_if_restarted(int node);
  void execute(size_t index, const TriggerTable::Entry& entry) noexcept;
  std::optional<size_t> fired_section_entry();

  Lab& lab_;
  const bool is_disabled_;
  std::atomic<bool> is_closing_ = false;
  std::once_flag writes_watched_;
  std::list<WriteWatcher> watchers_;

  std::mutex
      mutex_;  ///< the switch calls its filter with its own mutex, so never call the switch with this one
  TriggerTable table_;
  std::map<int, int> killed_incarnations_;  ///< by node
  std::set<size_t> completed_kills_;
  bool has_section_ = false;
  std::vector<std::jthread> threads_;
};

}  // namespace o2lab
