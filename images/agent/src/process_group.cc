// SPDX-License-Identifier: GPL-2.0-or-later
#include "process_group.h"

#include <sys/uio.h>

#include <algorithm>

namespace o2member {

namespace {

constexpr Milliseconds kRetryInterval{10};
constexpr Milliseconds kLeaveTimeout{10'000};

NodeSet to_node_set(const cpg_address* nodes, size_t count) {
  NodeSet set;
  for (size_t i = 0; i < count; ++i)
    if (nodes[i].nodeid < kMaxNodes) set.set(nodes[i].nodeid);
  return set;
}

constexpr uint32_t kUsageQueryMagic = 0x6f326d71;  // "o2mq"
constexpr const char* kWatchGroupName = "o2member";

}  // namespace

cs_error_t retry_while_busy(Host& host, Milliseconds timeout, const std::function<cs_error_t()>& call) {
  for (const auto deadline = host.now() + timeout;;) {
    const cs_error_t result = call();
    if (result != CS_ERR_TRY_AGAIN || host.now() >= deadline) return result;
    host.pause(kRetryInterval);
  }
}

// Calls an event handler and catches its exceptions, which must not propagate through corosync's C code.
// After an exception the event is lost, so dispatch() fails and the daemon reconnects, starting again from
// the links in configfs.
template <typename Work>
void ProcessGroup::call_catching_exceptions(cpg_handle_t handle, const Work& work) {
  void* context = nullptr;
  cpg_context_get(handle, &context);
  ProcessGroup& group = *static_cast<ProcessGroup*>(context);
  try {
    work(group);
  } catch (const std::exception& failure) {
    group.host_.log(failure.what());
    group.handler_failed_ = true;
  }
}

void ProcessGroup::deliver_callback(cpg_handle_t handle, const cpg_name* /*group*/, uint32_t node,
                                    uint32_t /*pid*/, void* data, size_t size) {
  call_catching_exceptions(handle, [&](ProcessGroup& group) { group.on_message(node, data, size); });
}

void ProcessGroup::confchg_callback(cpg_handle_t handle, const cpg_name* /*group*/,
                                    const cpg_address* members, size_t member_count, const cpg_address* gone,
                                    size_t gone_count, const cpg_address* joined, size_t joined_count) {
  const NodeSet view = to_node_set(members, member_count);
  NodeSet left;
  NodeSet lost;
  for (size_t i = 0; i < gone_count; ++i)
    if (gone[i].nodeid < kMaxNodes) (gone[i].reason == CPG_REASON_LEAVE ? left : lost).set(gone[i].nodeid);
  // A node that is still in the group is not reported as left or lost. A restarted daemon may rejoin before
  // corosync reports that its previous process has gone.
  call_catching_exceptions(handle, [&](ProcessGroup& group) {
    group.on_view_change(view, to_node_set(joined, joined_count), left & ~view, lost & ~view);
  });
}

int ProcessGroup::descriptor() const {
  int fd = -1;
  return connected_ && cpg_fd_get(handle_, &fd) == CS_OK ? fd : -1;
}

bool ProcessGroup::dispatch() {
  const cs_error_t error = cpg_dispatch(handle_, CS_DISPATCH_ALL);
  return (error == CS_OK || error == CS_ERR_TRY_AGAIN) && !handler_failed_;
}

void ProcessGroup::disconnect() {
  if (connected_) cpg_finalize(handle_);
  connected_ = false;
}

uint32_t ProcessGroup::open() {
  cpg_callbacks_t callbacks{.cpg_deliver_fn = deliver_callback, .cpg_confchg_fn = confchg_callback};
  if (const cs_error_t error = cpg_initialize(&handle_, &callbacks); error != CS_OK)
    fail(std::string("cannot connect to corosync's process group service: ") + cs_strerror(error));
  connected_ = true;
  handler_failed_ = false;
  cpg_context_set(handle_, this);
  uint32_t node_id = 0;
  cpg_local_get(handle_, &node_id);
  return node_id;
}

void ProcessGroup::join(const std::string& name) {
  name_.length = static_cast<uint32_t>(name.size());
  std::memcpy(name_.value, name.data(), name.size());
  if (const cs_error_t error = cpg_join(handle_, &name_); error != CS_OK)
    fail("cannot join the group " + name + ": " + cs_strerror(error));
}

bool ProcessGroup::leave_group() {
  return connected_ &&
         retry_while_busy(host_, kLeaveTimeout, [this] { return cpg_leave(handle_, &name_); }) == CS_OK;
}

// dispatch() detects a lost connection, so this function need not report one.
bool ProcessGroup::multicast(const void* data, size_t size) {
  const iovec part{const_cast<void*>(data), size};
  return connected_ && cpg_mcast_joined(handle_, CPG_TYPE_AGREED, &part, 1) == CS_OK;
}

UsageQuery::Bytes UsageQuery::encode() const {
  Bytes bytes{};
  std::memcpy(wire::put(bytes.data(), kUsageQueryMagic, type, id), uuid.data(),
              std::min<size_t>(uuid.size(), 32));
  return bytes;
}

bool UsageQuery::decode(const void* data, size_t size, UsageQuery& query) {
  if (size != kEncodedSize) return false;
  uint32_t magic = 0;
  const uint8_t* at = wire::get(data, magic, query.type, query.id);
  query.uuid.assign(at, at + 32);
  return magic == kUsageQueryMagic && (query.type == Type::query || query.type == Type::not_in_use) &&
         query.uuid.find_first_not_of("0123456789ABCDEF") == std::string::npos;
}

void WatchGroup::connect() {
  open();
  join(kWatchGroupName);
}

// A send error is ignored, because the protocol repeats its query.
void WatchGroup::send(const UsageQuery& query) {
  const UsageQuery::Bytes bytes = query.encode();
  multicast(bytes.data(), bytes.size());
}

void WatchGroup::on_message(uint32_t from, const void* data, size_t size) {
  UsageQuery query;
  if (UsageQuery::decode(data, size, query)) handler_(from, query);
}

}  // namespace o2member
