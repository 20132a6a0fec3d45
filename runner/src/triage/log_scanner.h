// SPDX-License-Identifier: GPL-2.0-or-later
// Reads the logs of a real cluster in one pass, and summarises them by node.
#pragma once

#include "triage/node_scanner.h"

namespace o2lab {

class LogScanner {
 public:
  explicit LogScanner(const std::vector<LogSignature>& signatures) : index_(signatures) {}

  /// Returns a message if the file, or a part of it, could not be read. The lines that were read still count.
  std::optional<std::string> scan(const std::string& file);
  /// Returns the nodes about which the logs show something, sorted by name.
  std::vector<NodeSummary> summaries() const;

 private:
  void feed(const std::string& file, const LogLine& line);
  void end_boots();

  SignatureIndex index_;
  std::map<std::string, NodeScanner> nodes_;
  size_t host_count_ = 0;
};

}  // namespace o2lab
