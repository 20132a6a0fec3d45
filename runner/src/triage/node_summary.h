// SPDX-License-Identifier: GPL-2.0-or-later
// What the logs of one node show. The size of a summary is bounded, whatever the size of the logs.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "triage/kernel_message.h"

namespace o2lab {

struct LogEntry {
  std::string text;
  std::string file;  ///< file, line and time are those of the first occurrence
  uint64_t line = 0;
  std::string time;
  uint64_t count = 1;
};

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
  LogEntries errors;  ///< the first ERROR message of each function of OCFS2
  std::vector<SignatureMatch> matches;
};

}  // namespace o2lab
