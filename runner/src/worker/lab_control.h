// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <functional>
#include <nlohmann/json.hpp>
#include <string>
#include <thread>

#include "worker/manual_faults.h"

namespace o2lab {

/// Accepts requests of `o2lab fault` and similar commands for a running lab, over a unix socket in its
/// runtime folder that only its user can open. Handles one request per connection, one at a time: {"fault":
/// FaultRequest}, {"faults": true} or {"heal": number}, each with "program" and "lab" of its Caller. The
/// answer is {"lines": […]} or {"error": text, "kind": ErrorKind}.
class LabControl {
 public:
  /// `before`: called before each request; may be empty. `mounts`: see ManualFaults.
  LabControl(const fs::path& runtime_dir, Lab& lab, std::function<void()> before = {}, bool mounts = false);
  ~LabControl();
  LabControl(const LabControl&) = delete;
  LabControl& operator=(const LabControl&) = delete;

 private:
  void serve();
  nlohmann::json answer(const nlohmann::json& request);

  ManualFaults faults_;
  const std::function<void()> before_;
  const fs::path file_;
  UniqueFd socket_;
  StopFd stop_;
  std::thread thread_;
};

/// Sends a request to the lab with this runtime folder. Returns the lines of the answer, or throws its error.
/// Throws an input error if the lab accepts no requests: only labs that are held open for the user do.
std::vector<std::string> ask_lab(const fs::path& runtime_dir, const nlohmann::json& request);

}  // namespace o2lab
