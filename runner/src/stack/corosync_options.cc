// SPDX-License-Identifier: GPL-2.0-or-later
#include "stack/corosync_options.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <map>

#include "base/text/strings.h"
#include "base/text/valid_text.h"

namespace o2lab {

namespace {

constexpr int kMaxCorosyncNumber = 600'000;

/// The words that each option takes. An option without words takes a number.
const std::map<std::string, std::vector<std::string>>& corosync_option_words() {
  static const auto options = [] {
    std::map<std::string, std::vector<std::string>> out{
        {"totem.link_mode", {"passive", "active", "rr"}},
        {"totem.cancel_token_hold_on_retransmit", {"yes", "no"}},
        {"quorum.auto_tie_breaker_node", {"lowest", "highest"}}};
    for (
        const std::string& name : split_words(
            "token_coefficient token_retransmit token_retransmits_before_loss_const token_warning hold join send_join consensus merge "
            "downcheck fail_recv_const seqno_unchanged_const window_size max_messages "
            "miss_count_const knet_pmtud_interval"))
      out["totem." + name];
    for (const char* name : {"two_node", "wait_for_all", "last_man_standing", "auto_tie_breaker",
                             "allow_downscale", "expected_votes_tracking"})
      out[fmt::format("quorum.{}", name)] = {"0", "1"};
    for (const char* name : {"quorum.last_man_standing_window", "quorum.expected_votes"}) out[name];
    return out;
  }();
  return options;
}

}  // namespace

bool is_corosync_option(const std::string& key) {
  return corosync_option_words().contains(key);
}

std::string corosync_option_error(const std::string& key, const std::string& value) {
  if (!is_corosync_option(key))
    return fmt::format(
        "the lab cannot set \"{}\": use a timeout of totem or an option of quorum, as in quorum.wait_for_all=1",
        to_truncated_line(key));
  const std::vector<std::string>& words = corosync_option_words().at(key);
  const int number = parse_number<int>(value).value_or(-1);
  if (words.empty() ? number >= 0 && number <= kMaxCorosyncNumber : std::ranges::count(words, value) > 0)
    return "";
  return fmt::format("{} is \"{}\": use {}", key, to_truncated_line(value),
                     words.empty() ? fmt::format("a number from 0 to {}", kMaxCorosyncNumber)
                                   : fmt::format("{}", fmt::join(words, " or ")));
}

std::string corosync_option_lines(const Topology& topology, const std::string& section) {
  std::string out;
  for (const auto& [key, value] : topology.corosync_options)
    if (key.starts_with(section + "."))
      out += fmt::format("  {}: {}\n", key.substr(section.size() + 1), value);
  return out;
}

Duration corosync_detection_latest(const Topology& topology, int nodes) {
  const auto time_of = [&](const char* key, Duration preset) -> Duration {
    const auto found = topology.corosync_options.find(key);
    return found == topology.corosync_options.end() ? preset
                                                    : parse_number<int>(found->second).value_or(0) * 1ms;
  };
  const Duration token = topology.token + time_of("totem.token_coefficient", 650ms) * std::max(nodes - 2, 0);
  return token + time_of("totem.consensus", token * 6 / 5);
}

}  // namespace o2lab
