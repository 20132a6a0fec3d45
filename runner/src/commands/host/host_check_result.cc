// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/host/host_check_result.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/files/installed.h"

namespace o2lab {

namespace {

const char* level_label(CheckLevel level) {
  return level == CheckLevel::good ? "ok" : level == CheckLevel::note ? "note" : "MISSING";
}

CheckLevel level_with_label(const std::string& label) {
  for (const CheckLevel level : {CheckLevel::good, CheckLevel::note})
    if (label == level_label(level)) return level;
  return CheckLevel::bad;
}

/// The JSON output keeps the stored name of a kernel, because scripts look it up.
std::string item_for_users(const std::string& item) {
  const std::string prefix = "kernel ";
  return item.starts_with(prefix) ? prefix + kernel_name_for_users(item.substr(prefix.size())) : item;
}

}  // namespace

bool lacks_requirement(const std::vector<HostCheckResult>& checks) {
  return std::ranges::count(checks, CheckLevel::bad, &HostCheckResult::level) > 0;
}

std::string host_checks_text(const std::vector<HostCheckResult>& checks) {
  std::string out;
  for (const HostCheckResult& one : checks)
    out +=
        fmt::format("{:<8} {:<18} {}\n", level_label(one.level), item_for_users(one.checked_item), one.text);
  return out;
}

nlohmann::ordered_json host_checks_json(const std::vector<HostCheckResult>& checks) {
  nlohmann::ordered_json out = nlohmann::ordered_json::array();
  for (const HostCheckResult& one : checks) {
    out.push_back({{"what", one.checked_item}, {"state", level_label(one.level)}, {"text", one.text}});
    if (one.is_clock_check) out.back()["clock_check"] = true;
  }
  return out;
}

std::vector<HostCheckResult> host_checks_from_json(const nlohmann::json& checks) {
  std::vector<HostCheckResult> out;
  for (const nlohmann::json& one : checks)
    out.push_back({level_with_label(one.value("state", "")), one.value("what", ""), one.value("text", ""),
                   one.value("clock_check", false)});
  return out;
}

}  // namespace o2lab
