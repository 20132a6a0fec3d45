// SPDX-License-Identifier: GPL-2.0-or-later
// Checks that nothing is allocated between the loss of a node and the removal of its link. Memory may be low
// at that moment, and reclaim may be waiting for the blocked volume.

#include <atomic>
#include <new>

#include "test/testing.h"

namespace {
std::atomic<long> allocations{0};
}

void* operator new(size_t size) {
  ++allocations;
  if (void* memory = std::malloc(size)) return memory;
  throw std::bad_alloc();
}
void* operator new(size_t size, const std::nothrow_t& /*tag*/) noexcept {
  ++allocations;
  return std::malloc(size);
}
void operator delete(void* memory) noexcept {
  std::free(memory);
}
void operator delete(void* memory, size_t /*size*/) noexcept {
  std::free(memory);
}

namespace o2member {
namespace {

struct LoopbackActions : NoOpActions {
  Message last;
  int unlinked = 0;
  uint32_t request_id = 0;
  bool unlink(uint32_t /*node*/) override {
    ++unlinked;
    return true;
  }
  bool send(const Message& message) override {
    const Message::Bytes bytes = message.encode();
    Message::decode(bytes.data(), bytes.size(), last);
    return ++sends % 2 == 0;
  }
  int sends = 0;
  bool fence(uint32_t /*node*/, uint32_t id, Clock::time_point /*missed*/) override {
    request_id = id;
    return true;
  }
};

TEST(MembershipMemory, NothingIsAllocatedFromLossToRemoval) {
  LoopbackActions actions;
  MembershipProtocol protocol(actions, 1, {.rejoin = Milliseconds(0)});
  const NodeSet both(0b110);
  protocol.start(both, both, 77);
  protocol.on_quorum_change(true, {});
  protocol.on_view_change(both, both, {}, {}, {});
  const long before = allocations;
  protocol.on_view_change(NodeSet(0b010), {}, {}, NodeSet(0b100), {});
  ASSERT_NE(actions.request_id, 0U);
  protocol.on_fence_result(2, actions.request_id, true, {});
  protocol.tick({});
  ASSERT_EQ(actions.last.type, Message::Type::fence_succeeded);
  protocol.on_message(1, actions.last, {});
  EXPECT_EQ(actions.unlinked, 1);
  EXPECT_EQ(allocations, before);
}

}  // namespace
}  // namespace o2member
