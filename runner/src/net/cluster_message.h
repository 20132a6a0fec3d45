// SPDX-License-Identifier: GPL-2.0-or-later
// The messages of the two lock managers: o2dlm on o2net, and fs/dlm on TCP.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "net/frame.h"

namespace o2lab {

struct ClusterMessage {
  int from = 0, to = 0;   ///< node numbers
  std::string kind = {};  ///< the kernel's name, such as BEGIN_RECO; a reply has the kind of its request
  bool is_reply = false;
  std::map<std::string, std::string> fields = {};  ///< a reply also has the fields of its request
  int status = 0;                                  ///< of a reply; negative for an error
  /// Pairs a request with its reply. It is empty for a message that gets no reply.
  std::optional<uint32_t> id = {};
  uint32_t begin = 0, end = 0;  ///< TCP sequence numbers

  bool operator==(const ClusterMessage&) const = default;
  /// Returns the value of a field, or an empty string.
  std::string field(const std::string& key) const;
  /// Returns a text such as "FINALIZE_RECO dead=4 stage=1".
  std::string text() const;
};

struct MessageProtocol {
  const char* name;
  uint16_t port;
  size_t header_bytes;
  /// Returns the length of the packet that starts with this header, or 0 if the header is invalid.
  size_t (*packet_length)(Frame header);
  /// Returns nothing for a packet of the transport, such as a keepalive.
  std::optional<ClusterMessage> (*decode)(Frame packet);
  /// The keys of the fields that each kind of message can have.
  std::map<std::string, std::vector<std::string>> keys_by_kind = {};
};
const MessageProtocol& o2net_protocol();
const MessageProtocol& dlm_protocol();
/// Returns null if no lock manager uses this TCP port.
const MessageProtocol* protocol_on_port(uint16_t port);

/// Returns NL, PR, EX and so on. Both lock managers number the modes alike.
std::string lock_mode_name(int mode);
/// Returns a lock name as one printable word. OCFS2's dentry locks are spelled as in debugfs.
std::string printable_lock_name(Frame name);

}  // namespace o2lab
