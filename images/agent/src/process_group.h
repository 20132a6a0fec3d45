// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <corosync/cpg.h>

#include "membership.h"

namespace o2member {

/// Asks corosync again as long as it answers that it is busy, which it is while the membership changes; the
/// last answer.
cs_error_t retry_while_busy(Host& host, Milliseconds timeout, const std::function<cs_error_t()>& call);

/// One of corosync's closed process groups: everything that is sent in it, and every change of who is in it,
/// reaches all in one order. What comes calls message() and changed() from dispatch(), on its thread.
class ProcessGroup : NonCopyable {
 public:
  explicit ProcessGroup(Host& host) : host_(host) {}
  ~ProcessGroup() override { disconnect(); }

  /// -1 while there is no connection.
  int descriptor() const;
  /// Handles what has come; false when corosync is gone, or something that it told could not be handled.
  bool dispatch();
  void disconnect();

 protected:
  /// Connects to corosync; the nodeid that this machine has there. Throws Failure.
  uint32_t open();
  /// Throws Failure.
  void join(const std::string& name);
  /// What the others then see as `left`; false where corosync does not take it within seconds.
  bool leave_group();
  /// False where it cannot be sent at the moment. Does not block and allocates nothing.
  bool multicast(const void* data, size_t size);

  virtual void on_message(uint32_t from, const void* data, size_t size) = 0;
  /// `left` have said good-bye, `lost` have not.
  virtual void on_view_change(const NodeSet& members, const NodeSet& joined, const NodeSet& left,
                              const NodeSet& lost) = 0;

 private:
  static void deliver_callback(cpg_handle_t handle, const cpg_name* group, uint32_t node, uint32_t pid,
                               void* data, size_t size);
  static void confchg_callback(cpg_handle_t handle, const cpg_name* group, const cpg_address* members,
                               size_t member_count, const cpg_address* gone, size_t gone_count,
                               const cpg_address* joined, size_t joined_count);

  template <typename Work>
  static void call_guarded(cpg_handle_t handle, const Work& work);

  Host& host_;
  cpg_handle_t handle_ = 0;
  cpg_name name_{};
  bool connected_ = false;
  bool failed_ = false;
};

/// What all watches of a cluster tell each other, whatever volumes they keep.
struct UsageQuery {
  enum class Type : uint8_t {
    query = 1,       ///< who does not keep this volume, and is no member of it?
    not_in_use = 2,  ///< the sender
  };
  Type type = Type::query;
  uint64_t id = 0;   ///< an answer's is that of its question
  std::string uuid;  ///< 32 capital hexadecimal digits

  static constexpr size_t kSize = 4 + 1 + 8 + 32;
  using Bytes = std::array<uint8_t, kSize>;
  Bytes encode() const;
  /// False for what is no such message.
  static bool decode(const void* data, size_t size, UsageQuery& query);
};

/// The group that every watch is in.
class WatchGroup : public ProcessGroup {
 public:
  using Handler = std::function<void(uint32_t from, const UsageQuery&)>;
  WatchGroup(Host& host, Handler handler) : ProcessGroup(host), handler_(std::move(handler)) {}

  /// Throws Failure.
  void connect();
  void send(const UsageQuery& query);

 private:
  void on_message(uint32_t from, const void* data, size_t size) override;
  /// Who is in a volume's group counts, not who is in this one.
  void on_view_change(const NodeSet&, const NodeSet&, const NodeSet&, const NodeSet&) override {}

  const Handler handler_;
};

}  // namespace o2member
