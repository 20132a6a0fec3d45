// SPDX-License-Identifier: GPL-2.0-or-later
// Turns a program into single calls for `o2work calls`, and parses their results.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "fuzz/program.h"

namespace o2lab {

struct FuzzCall {
  FuzzOperation operation;
  /// Adjacent calls with the same group other than 0 run at the same time, each node's in order.
  int group = 0;
  std::string text = {};  ///< the text argument of mount, mark and quota
  /// A call that waits across a death is started, may be asked whether it has returned, and is joined. The
  /// result of a peek is EAGAIN or success.
  enum class Stage { whole, start, peek, join } stage = Stage::whole;
  int ticket = 0;  ///< connects the stages of a call
};

struct FuzzCallResult {
  int error = 0;
  int64_t started_ns = 0;  ///< the node's wall clock before the call
  std::vector<int64_t> values = {};
  bool was_held = false;  ///< the disk path has caught the request of a held-write
};

/// Returns the calls of one part of a program, which runs in directory number `directory`. Files are opened
/// on first use. AIO writes stay in flight until a call depends on them. The last calls check every file,
/// from the cache and then from the disk or from another node.
std::vector<FuzzCall> expand_program(const std::vector<FuzzOperation>& operations, const FuzzVolume& volume,
                                     int64_t directory);

/// Returns the input line of `o2work calls`, with its newline.
std::string executor_line(const FuzzCall& call);

/// Returns the calls at the start of `calls` that can be sent without waiting for a result in between. A call
/// that the lab takes part in, such as a power cut, is a batch of its own.
std::span<const FuzzCall> first_batch(std::span<const FuzzCall> calls);

/// Parses the output of `o2work calls`.
class FuzzResultParser {
 public:
  /// Returns a result unless the line is continued.
  std::optional<FuzzCallResult> feed(std::string_view line);

 private:
  std::vector<int64_t> numbers_;
};

}  // namespace o2lab
