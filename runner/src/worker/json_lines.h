// SPDX-License-Identifier: GPL-2.0-or-later
// The protocol between the worker pool and its worker processes.
#pragma once

#include <mutex>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>

namespace o2lab {

/// Exchanges messages as lines of JSON over a stream socket. A worker uses these messages:
///
///   at startup      sends {"ready": RunResult without cases} or {"error": text, "kind": ErrorKind}
///   for each trial  receives {"trial": Trial}
///                   sends {"doing": progress text} periodically
///                   sends {"stays": true} when --keep holds a failed case for inspection
///                   sends {"verdict": CaseResult, "excused": bool} before it shrinks the faults of a failure
///                   sends {"result": CaseResult, "broken": the reason why no further case can run}
///   at end of file  sends {"totals": RunResult::host}
class JsonLines {
 public:
  explicit JsonLines(int fd) : fd_(fd) {}
  /// Returns false if the other side has closed the connection. Thread-safe.
  bool send(const nlohmann::json& message) const;
  /// Waits for data and reads it; returns false at the end of the stream.
  bool read_more();
  /// Returns the next complete message; empty if there is none yet. Skips lines that are not JSON.
  std::optional<nlohmann::json> next_message();

 private:
  int fd_;
  std::string buffer_;
  mutable std::mutex send_mutex_;
};

}  // namespace o2lab
