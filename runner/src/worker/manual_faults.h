// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <list>
#include <mutex>

#include "caseapi/lab.h"
#include "fault/fault_request.h"

namespace o2lab {

/// How the user reaches a lab, for the commands that its answers suggest.
struct Caller {
  std::string program = "o2lab";
  std::string lab = {};  ///< as given by --lab
  /// "build/o2lab heal 1 --lab ID"
  std::string command(const std::string& words) const {
    return program + " " + words + (lab.empty() ? "" : " --lab " + lab);
  }
};

/// Faults that users and scripts inject into a running lab and remove later. All methods are thread-safe.
class ManualFaults {
 public:
  /// The destructor ends the remaining faults; `lab` must outlive this object.
  /// `mounts`: a node that boots again goes on to where the lab had brought it.
  ManualFaults(Lab& lab, bool mounts) : lab_(lab), mounts_(mounts) {}

  /// Injects a fault. Returns one line that says what is in force and how it ends. Throws an input error if
  /// the node is off or does not exist.
  std::string begin(const FaultRequest& request, const Caller& caller);
  /// Returns a line for each active fault.
  std::vector<std::string> held(const Caller& caller);
  /// Ends the fault with this number, or all (0); returns a line for each. Throws an input error if no active
  /// fault has this number.
  std::vector<std::string> heal(int number, const Caller& caller);
  /// Ends the faults whose time limit has passed.
  void end_expired();

 private:
  struct Held {
    int number;
    FaultRequest request;
    std::vector<Undo> undo;
    std::optional<TimePoint> until;
  };
  std::vector<Undo> set(const FaultRequest& request, const FaultKind& kind);
  void strike(const FaultRequest& request, Node& node);
  /// For a node that has booted again. Returns what the user has to know of it.
  std::string rejoin(Node& node, const Caller& caller);
  static std::string line_of(const Held& one, const Caller& caller);

  Lab& lab_;
  const bool mounts_;
  std::mutex mutex_;
  std::list<Held> held_;
  int last_ = 0;
};

}  // namespace o2lab
