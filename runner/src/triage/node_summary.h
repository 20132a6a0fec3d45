// SPDX-License-Identifier: GPL-2.0-or-later
// What the logs of one node show. The size of a summary is bounded, whatever the size of the logs.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "triage/kernel_message.h"
#include "triage/log_event.h"

namespace o2lab {

/// Entries in the order of their first occurrence.
class LogEntries {
 public:
  static constexpr size_t kMaxEntries = 100;

  /// Entries with the same key are counted as one.
  void add(const std::string& key, LogEntry entry) {
    if (const auto known = index_.find(key); known != index_.end()) {
      ++entries_[known->second].count;
    } else if (entries_.size() == kMaxEntries) {
      ++omitted_;
    } else {
      index_[key] = entries_.size();
      entries_.push_back(std::move(entry));
    }
  }
  const std::vector<LogEntry>& entries() const { return entries_; }
  uint64_t omitted() const { return omitted_; }

 private:
  std::vector<LogEntry> entries_;
  std::map<std::string, size_t> index_;
  uint64_t omitted_ = 0;
};

struct SignatureMatch {
  size_t signature = 0;  ///< index in the list that was given to LogScanner
  LogEntry evidence;
  std::string release;  ///< of the kernel of that boot; empty if unknown
};

struct NodeSummary {
  std::string name;  ///< the host name, or the file name if the log names no host
  std::vector<LoggedKernel> kernels;
  LogEntries reports, fences;
  LogEntries errors;          ///< the first of each kind of error message
  LogEntries unread;          ///< lines with the headline of a kernel report that was not understood
  std::optional<int> number;  ///< in the cluster
  std::map<LogTopic, std::map<uint64_t, LogEvent>> events;  ///< by topic and serial number
  std::map<std::string, int> peer_numbers;                  ///< by name
  uint64_t omitted_events = 0;
  std::vector<OpenCondition> open_conditions;
  std::vector<SignatureMatch> matches;
};

}  // namespace o2lab
