// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <mutex>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>

namespace o2lab {

/// Exchanges messages between Labs and the process of a lab, as lines of JSON over a stream socket.
///
/// A lab starts with {"ready": RunResult without cases} or {"error": text, "kind": ErrorKind}. It receives
/// {"trial": Trial} and answers {"result": CaseResult, "broken": reason why no further case can run}. Before
/// that, it sends {"doing": text} from time to time and, with --keep, {"stays": true} while the user can
/// inspect a failed case. At the end of the stream, it sends {"totals": RunResult::host}.
class JsonLines {
 public:
  explicit JsonLines(int fd) : fd_(fd) {}
  /// Returns false if the other side has closed the connection. Thread-safe.
  bool send(const nlohmann::json& message) const;
  /// Waits for data and reads it; returns false at the end of the stream.
  bool fill();
  /// Returns the next complete message; empty if there is none yet. Skips lines that are not JSON.
  std::optional<nlohmann::json> next();

 private:
  int fd_;
  std::string buffer_;
  mutable std::mutex sending_;
};

}  // namespace o2lab
