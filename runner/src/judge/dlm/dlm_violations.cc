// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/dlm/dlm_violations.h"

#include <fmt/format.h>

namespace o2lab {

void DlmViolations::add(const std::string& title, const std::vector<DlmWireEvent>& packets) {
  const DlmWireEvent& last = packets.back();
  add(title, packets, last.at, {last.from, last.to});
}

void DlmViolations::add(const std::string& title, const std::vector<DlmWireEvent>& packets, TimePoint at,
                        const std::vector<int>& nodes) {
  std::string key = title.substr(0, title.find('\n'));
  std::erase_if(key, [](char c) { return c >= '0' && c <= '9'; });
  if (!titles_.insert(key).second) return;
  std::string text = title;
  for (const DlmWireEvent& one : packets)
    if (one.kind == DlmWireEvent::Kind::packet)
      text += fmt::format("\n{:+8.3f} s  node{} -> node{}  {}", to_seconds(one.at - at), one.from, one.to,
                          one.packet.text());
  result_.findings.push_back(std::move(text));
  result_.wrong_since.push_back(at);
  result_.finding_nodes.push_back(nodes);
}

}  // namespace o2lab
