// SPDX-License-Identifier: GPL-2.0-or-later
#include "triage/shared_moment.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/strings.h"

namespace o2lab {
namespace {

std::string_view text_between(std::string_view message, std::string_view before, std::string_view after) {
  constexpr size_t kMaxBytes = 80;
  const size_t at = message.find(before);
  if (at == std::string_view::npos) return {};
  const std::string_view rest = message.substr(at + before.size(), kMaxBytes);
  return contains(rest, after) ? rest.substr(0, rest.find(after)) : std::string_view();
}

/// o2cb requires that a node has the name of its host. A log without host names often has it as its file
/// name.
std::string_view short_host_name(std::string_view name) {
  name.remove_prefix(name.rfind('/') + 1);
  return name.substr(0, name.find('.'));
}

std::optional<SharedMoment> o2net_handshake_in(std::string_view message, std::string_view host) {
  if (!contains(message, "o2net") || contains(message, "o longer")) return std::nullopt;
  for (const std::string_view words : {"onnected to node ", "ccepted connection from node "})
    if (const std::string_view peer = text_between(message, words, " (num "); !peer.empty()) {
      const auto [first, second] = std::minmax({short_host_name(host), short_host_name(peer)});
      return SharedMoment{SharedMoment::Kind::handshake,
                          fmt::format("the connection of {} and {}", first, second)};
    }
  return std::nullopt;
}

}  // namespace

std::optional<SharedMoment> shared_moment_in(std::string_view message, std::string_view host,
                                             const std::optional<FailoverEvent>& step) {
  using Step = FailoverEvent::Kind;
  using enum SharedMoment::Kind;
  if (const std::string_view ring = text_between(message, "new membership (", ")"); !ring.empty())
    return SharedMoment{membership, fmt::format("membership {}", ring)};
  if (!step) return o2net_handshake_in(message, host);
  if (const std::string_view generation = text_between(message, " generation ", " done"); !generation.empty())
    return SharedMoment{handshake, fmt::format("generation {} of {}", generation, step->volume)};
  if (!step->peer) return std::nullopt;
  const std::string member = fmt::format("node {}{}{}", static_cast<uint32_t>(*step->peer),
                                         step->volume.empty() ? "" : " in ", step->volume);
  if (step->kind == Step::node_down || step->kind == Step::member_removed)
    return SharedMoment{step->kind == Step::node_down ? loss : removal, "the loss of " + member};
  // A node that joins a lockspace of fs/dlm logs "add member" for the older members too.
  if (contains(message, " joins domain ")) return SharedMoment{handshake, "the join of " + member};
  return std::nullopt;
}

}  // namespace o2lab
