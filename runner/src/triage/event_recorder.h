// SPDX-License-Identifier: GPL-2.0-or-later
// Collects the events of one node in bounded memory, folds repetitions, and tracks conditions that should
// end.
#pragma once

#include "triage/node_summary.h"

namespace o2lab {

class LogEventRecorder {
 public:
  explicit LogEventRecorder(NodeSummary& summary) : summary_(summary) {}

  void add(const MessageMeaning& message, const LogEntry& entry);
  /// Call it at the end of a boot or a file, with the time of the last line.
  void end_section(const std::string& last_time);

 private:
  struct Listed {
    LogTopic topic;
    uint64_t id;
    SubjectEffect effect;
  };
  struct Condition {
    OpenCondition open;
    bool is_listed = false;
    bool has_begun = true;
  };

  bool update_conditions(const MessageMeaning& message, const LogEntry& entry);
  bool fold_into(const Listed& earlier, const LogEntry& entry);
  void append(const MessageMeaning& message, const LogEntry& entry);

  NodeSummary& summary_;
  uint64_t section_ = 0, next_id_ = 0;
  std::map<std::string, Condition> conditions_;                  ///< by subject
  std::map<std::string, std::map<std::string, Listed>> recent_;  ///< by subject and text
};

}  // namespace o2lab
