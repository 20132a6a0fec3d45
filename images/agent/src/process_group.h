// SPDX-License-Identifier: GPL-2.0-or-later
// Wraps corosync's closed process groups (CPG), the transport of the membership protocol.
#pragma once

#include <corosync/cpg.h>

#include "membership.h"

namespace o2member {

/// Repeats `call` while it returns CS_ERR_TRY_AGAIN, which corosync does during a membership change. Returns
/// the last result.
cs_error_t retry_while_busy(Host& host, Milliseconds timeout, const std::function<cs_error_t()>& call);

/// A corosync process group, which delivers messages and view changes to all members in the same order.
/// dispatch() calls on_message() and on_view_change() on the calling thread.
class ProcessGroup : NonCopyable {
 public:
  explicit ProcessGroup(Host& host) : host_(host) {}
  ~ProcessGroup() override { disconnect(); }

  /// Returns the descriptor to poll, or -1 while disconnected.
  int descriptor() const;
  /// Handles pending events. Returns false if the connection to corosync is lost or a handler has thrown.
  bool dispatch();
  void disconnect();

 protected:
  /// Connects to corosync and returns this machine's nodeid. Throws Failure.
  uint32_t open();
  /// Joins the named group. Throws Failure.
  void join(const std::string& name);
  /// Leaves the group cleanly, so that the peers do not treat this node as lost. Returns false if corosync
  /// does not accept the request within 10 s.
  bool leave_group();
  /// Sends a message to all members of the group. Returns false if corosync does not accept the message now.
  /// Does not block or allocate memory.
  bool multicast(const void* data, size_t size);

  virtual void on_message(uint32_t from, const void* data, size_t size) = 0;
  /// Handles a membership change of the group. The nodes in `left` have called cpg_leave(), and the nodes in
  /// `lost` have disappeared without calling it.
  virtual void on_view_change(const NodeSet& members, const NodeSet& joined, const NodeSet& left,
                              const NodeSet& lost) = 0;

 private:
  static void deliver_callback(cpg_handle_t handle, const cpg_name* group, uint32_t node, uint32_t pid,
                               void* data, size_t size);
  static void confchg_callback(cpg_handle_t handle, const cpg_name* group, const cpg_address* members,
                               size_t member_count, const cpg_address* gone, size_t gone_count,
                               const cpg_address* joined, size_t joined_count);

  template <typename Work>
  static void call_catching_exceptions(cpg_handle_t handle, const Work& work);

  Host& host_;
  cpg_handle_t handle_ = 0;
  cpg_name name_{};
  bool connected_ = false;
  bool handler_failed_ = false;
};

/// A message that asks whether a node uses a volume, or the reply to it. It is sent in the process group that
/// all `o2member watch` daemons join, so that it also reaches the daemons that do not manage this volume.
struct UsageQuery {
  enum class Type : uint8_t {
    query = 1,       ///< asks every watch whether its node uses the volume
    not_in_use = 2,  ///< the sender neither manages the volume nor is a member of it
  };
  Type type = Type::query;
  uint64_t id = 0;   ///< a reply repeats the id of its query
  std::string uuid;  ///< the volume's UUID, as 32 uppercase hexadecimal digits

  static constexpr size_t kEncodedSize = 4 + 1 + 8 + 32;
  using Bytes = std::array<uint8_t, kEncodedSize>;
  Bytes encode() const;
  /// Returns false if the data is not a valid UsageQuery.
  static bool decode(const void* data, size_t size, UsageQuery& query);
};

/// The process group that every watch joins, regardless of its volumes. It carries UsageQuery messages.
class WatchGroup : public ProcessGroup {
 public:
  using Handler = std::function<void(uint32_t from, const UsageQuery&)>;
  WatchGroup(Host& host, Handler handler) : ProcessGroup(host), handler_(std::move(handler)) {}

  /// Connects to corosync and joins the group. Throws Failure.
  void connect();
  void send(const UsageQuery& query);

 private:
  void on_message(uint32_t from, const void* data, size_t size) override;
  /// Ignores membership changes of this group, because the members of a volume depend only on that volume's
  /// own process group.
  void on_view_change(const NodeSet&, const NodeSet&, const NodeSet&, const NodeSet&) override {}

  const Handler handler_;
};

}  // namespace o2member
