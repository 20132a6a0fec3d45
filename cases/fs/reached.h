// SPDX-License-Identifier: GPL-2.0-or-later
// Proves with tracepoints that a case has reached the kernel code that it is written for.
#pragma once

#include <gtest/gtest.h>

#include "base/text/strings.h"
#include "caseapi/lab.h"

namespace o2lab {

/// Records tracepoints of OCFS2 on one node. It uses a trace buffer of its own, so that the events do not
/// fill the timeline.
class ReachedTracepoints {
 public:
  struct Tracepoint {
    std::string name;         ///< without the prefix "ocfs2_"
    std::string filter = {};  ///< in the syntax of the kernel's Documentation/trace/events.rst
    int min_hits = 1;
  };

  ReachedTracepoints(Node& node, std::vector<Tracepoint> tracepoints)
      : node_(node), tracepoints_(std::move(tracepoints)) {
    std::string script =
        fmt::format("set -e; [ ! -d {0} ] || rmdir {0}; mkdir {0}; cd {0}/events/ocfs2", kInstance);
    for (const Tracepoint& one : tracepoints_) {
      if (!one.filter.empty()) script += fmt::format("; echo '{}' >ocfs2_{}/filter", one.filter, one.name);
      script += fmt::format("; echo 1 >ocfs2_{}/enable", one.name);
    }
    node.sh(script);
  }

  /// Fails the case unless each tracepoint was hit often enough. Ends the recording.
  void expect_all() {
    EXPECT_EQ(missing_in(node_.sh(fmt::format("cat {0}/trace; rmdir {0}", kInstance))), "");
  }

  /// Waits until each tracepoint was hit often enough. Ends the recording.
  void wait_for_all(Lab& lab, Duration limit) {
    lab.wait_until(node_.name() + " to reach the tracepoints", limit, [&] {
      const std::string missing = missing_in(node_.sh(fmt::format("cat {}/trace", kInstance)));
      return PredicateResult{missing.empty(), missing};
    });
    node_.sh(fmt::format("rmdir {}", kInstance));
  }

 private:
  std::string missing_in(const std::string& trace) const {
    const std::vector<std::string> lines = split_lines(trace);
    std::string out;
    for (const Tracepoint& one : tracepoints_) {
      const std::string label = fmt::format(" ocfs2_{}:", one.name);
      const auto hits =
          std::ranges::count_if(lines, [&](const std::string& line) { return contains(line, label); });
      if (hits < one.min_hits)
        out += fmt::format("{} has reached ocfs2_{} {} of {} times. ", node_.name(), one.name, hits,
                           one.min_hits);
    }
    return out;
  }

  static constexpr const char* kInstance = "/sys/kernel/tracing/instances/reached";
  Node& node_;
  const std::vector<Tracepoint> tracepoints_;
};

}  // namespace o2lab
