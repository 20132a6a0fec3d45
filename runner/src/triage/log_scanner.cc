// SPDX-License-Identifier: GPL-2.0-or-later
#include "triage/log_scanner.h"

#include "base/error.h"
#include "triage/log_file.h"
#include "triage/mail_lines.h"

namespace o2lab {

std::optional<std::string> LogScanner::scan(const std::string& file) {
  const std::string name = file == "-" ? "stdin" : file;
  LineUnwrapper unwrapper([&](const LogLine& line) { feed(name, line); });
  std::optional<std::string> problem;
  try {
    read_log_lines(file, [&](std::string_view text) { unwrapper.feed(text); });
  } catch (const Error& error) {
    problem = error.what();
  }
  unwrapper.finish();
  end_boots();
  if (!problem && unwrapper.base64_line() != 0)
    problem = fmt::format("{}:{}: this part of the mail is in base64 and was not read: save it as a file",
                          name, unwrapper.base64_line());
  return problem;
}

void LogScanner::feed(const std::string& file, const LogLine& line) {
  // journalctl separates boots with these lines.
  if (line.message.starts_with("-- Boot ") || line.message == "-- Reboot --") end_boots();
  auto node = nodes_.find(line.host.empty() ? file : line.host);
  if (node == nodes_.end()) {
    const std::string name = line.host.empty()              ? file
                             : ++host_count_ > kMaxLogHosts ? "further hosts"
                                                            : line.host;
    node = nodes_.try_emplace(name, name, index_).first;
  }
  node->second.feed(file, line);
}

void LogScanner::end_boots() {
  for (auto& [name, node] : nodes_) node.end_boot();
}

std::vector<NodeSummary> LogScanner::summaries() const {
  std::vector<NodeSummary> out;
  for (const auto& [name, node] : nodes_) {
    const NodeSummary& one = node.summary();
    if (!one.kernels.empty() || !one.matches.empty() || !one.reports.entries().empty() ||
        !one.events.empty() || !one.open_conditions.empty() || !one.unread.entries().empty() ||
        !one.errors.entries().empty())
      out.push_back(one);
  }
  return out;
}

}  // namespace o2lab
