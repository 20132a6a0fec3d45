// SPDX-License-Identifier: GPL-2.0-or-later
// The recordings of real cases in runner/testdata/dlm, which tests can change before they audit them.
#pragma once

#include <algorithm>
#include <functional>
#include <stdexcept>

#include "base/files/paths.h"
#include "base/files/temporary_dir.h"
#include "base/process/process.h"
#include "judge/dlm/dlm_wait_audit.h"
#include "report/events/run_events.h"

namespace o2lab {

struct DlmRecording {
  using Position = std::vector<DlmWireEvent>::iterator;
  std::vector<Event> timeline;
  std::vector<DlmWireEvent> traffic;
  SignsOfLife signs;

  explicit DlmRecording(const std::string& name) {
    const TemporaryDir dir(fs::temp_directory_path());
    run_program(
        {"tar", "-xf", repository_root() / "runner/testdata/dlm" / (name + ".tar.xz"), "-C", dir.path()},
        Deadline::in_host_time(60s));
    timeline = read_events(dir.path()).read(0, TimePoint::min(), TimePoint::max());
    read_dlm_capture(dir.path() / "network.pcapng",
                     [&](const DlmWireEvent& event) { traffic.push_back(event); });
    signs = read_signs_of_life(dir.path() / "network.pcapng");
    if (timeline.empty() || traffic.empty()) throw std::runtime_error("cannot read the recording " + name);
  }

  /// Returns the first packet of this kind from `from` on for which `wanted` is true.
  Position find(Position from, DlmKind kind, const std::function<bool(const DlmWireEvent&)>& wanted = {}) {
    const auto found = std::find_if(from, traffic.end(), [&](const DlmWireEvent& event) {
      return event.kind == DlmWireEvent::Kind::packet && event.packet.kind == kind &&
             (!wanted || wanted(event));
    });
    if (found == traffic.end()) throw std::runtime_error(std::string("the recording lacks ") + name_of(kind));
    return found;
  }
  Position find(DlmKind kind, const std::function<bool(const DlmWireEvent&)>& wanted = {}) {
    return find(traffic.begin(), kind, wanted);
  }

  DlmTraffic replay() const {
    return [this](const auto& visit) { std::ranges::for_each(traffic, visit); };
  }
  AuditResult audit_traffic() const { return audit_dlm_traffic(replay(), timeline); }
  AuditResult audit_waits() const {
    return audit_dlm_waits(timeline, replay(), [this] { return signs; });
  }
};

/// Returns the first lines of the findings, with N in place of each node's number.
inline std::vector<std::string> titles_of(const AuditResult& result) {
  std::vector<std::string> out;
  for (const std::string& finding : result.findings) {
    std::string& title = out.emplace_back(finding.substr(0, finding.find('\n')));
    for (size_t at = 0; (at = title.find("node", at)) != std::string::npos; at += 4)
      if (title[at + 4] >= '1' && title[at + 4] <= '9') title[at + 4] = 'N';
  }
  return out;
}

}  // namespace o2lab
