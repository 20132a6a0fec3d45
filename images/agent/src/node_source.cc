// SPDX-License-Identifier: GPL-2.0-or-later
#include "node_source.h"

#include <arpa/inet.h>
#include <corosync/cmap.h>
#include <netdb.h>

#include <cstdlib>

namespace o2member {

namespace {

class Cmap : NonCopyable {
 public:
  Cmap() {
    const cs_error_t error = cmap_initialize(&handle_);
    if (error != CS_OK)
      throw Failure(Ocf::installed,
                    std::string("corosync does not answer (") + cs_strerror(error) + "): is it running?");
  }
  ~Cmap() override { cmap_finalize(handle_); }

  std::string text(const std::string& key) const {
    char* value = nullptr;
    if (!cmap_key_exists(cmap_get_string(handle_, key.c_str(), &value), key)) return {};
    const std::unique_ptr<char, void (*)(void*)> owner(value, std::free);
    return value;
  }

  std::optional<uint32_t> number(const std::string& key) const {
    uint32_t value = 0;
    if (!cmap_key_exists(cmap_get_uint32(handle_, key.c_str(), &value), key)) return std::nullopt;
    return value;
  }

 private:
  cmap_handle_t handle_ = 0;
};

bool is_ip_address(const std::string& text) {
  in6_addr buffer{};
  return ::inet_pton(AF_INET, text.c_str(), &buffer) == 1 ||
         ::inet_pton(AF_INET6, text.c_str(), &buffer) == 1;
}

}  // namespace

bool cmap_key_exists(int error, const std::string& key) {
  if (error == CS_OK) return true;
  if (error == CS_ERR_NOT_EXIST) return false;
  fail("cannot read the corosync cmap key " + key + ": " + cs_strerror(static_cast<cs_error_t>(error)));
}

ClusterNodes corosync_nodes(int link_number) {
  const Cmap cmap;
  ClusterNodes all;
  all.cluster = cmap.text("totem.cluster_name");
  all.token_timeout_ms = cmap.number("runtime.config.totem.token").value_or(0);
  const auto local_position = cmap.number("nodelist.local_node_pos");
  for (uint32_t position = 0;; ++position) {
    const std::string node = "nodelist.node." + std::to_string(position) + ".";
    const auto id = cmap.number(node + "nodeid");
    if (!id) break;
    ClusterNode entry{.name = cmap.text(node + "name"),
                      .id = *id,
                      .address = cmap.text(node + "ring" + std::to_string(link_number) + "_addr")};
    // Like Pacemaker, use ring0_addr as the node's name if it has no name and ring0_addr is a host name.
    const std::string first = cmap.text(node + "ring0_addr");
    if (entry.name.empty() && !is_ip_address(first)) entry.name = first;
    entry.is_corosync_member = cmap.text("runtime.members." + std::to_string(*id) + ".status") == "joined";
    if (position == local_position) all.local_node_id = *id;
    all.nodes.push_back(std::move(entry));
  }
  return all;
}

std::optional<Names> corosync_members() {
  try {
    Names members;
    for (const ClusterNode& node : corosync_nodes(0).nodes)
      if (node.is_corosync_member) members.insert(node.name);
    return members;
  } catch (const Failure&) {
    return std::nullopt;
  }
}

std::string resolve_ipv4(const std::string& host) {
  addrinfo hints{};
  hints.ai_family = AF_INET;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (::getaddrinfo(host.c_str(), nullptr, &hints, &found) != 0) return {};
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owner(found, ::freeaddrinfo);
  char text[INET_ADDRSTRLEN] = {};
  const void* address = &reinterpret_cast<const sockaddr_in*>(found->ai_addr)->sin_addr;
  return ::inet_ntop(AF_INET, address, text, sizeof text) == nullptr ? "" : text;
}

}  // namespace o2member
