// SPDX-License-Identifier: GPL-2.0-or-later
#include "vm/memory_dump.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>

#include "base/files/temporary_dir.h"
#include "base/wait.h"
#include "vm/fake_hypervisor_for_test.h"

namespace o2lab {
namespace memory_dump_test {

using testing::ElementsAre;
using testing::HasSubstr;

class MemoryDump : public testing::Test {
 protected:
  MemoryDump() {
    for (int node = 1; node <= 3; ++node) {
      NodeSpec spec;
      spec.name = fmt::format("n{}", node);
      owned_.push_back(fake_.create(spec));
      domains_[node] = owned_.back().get();
    }
  }
  size_t position(const std::string& call) const {
    const std::vector<std::string> calls = fake_.calls();
    return static_cast<size_t>(std::find(calls.begin(), calls.end(), call) - calls.begin());
  }

  FakeHypervisor fake_;
  std::vector<std::unique_ptr<Domain>> owned_;
  std::map<int, Domain*> domains_;
  const TemporaryDir dir_{testing::TempDir()};
};

TEST_F(MemoryDump, AllNodesArePausedBeforeTheFirstDump) {
  const MemoryDumpResults dumps = dump_memory(domains_, dir_.path());
  EXPECT_TRUE(dumps.error_by_node.empty());
  size_t last_suspend = 0;
  size_t first_dump = SIZE_MAX;
  size_t last_dump = 0;
  size_t first_resume = SIZE_MAX;
  for (const char* node : {"n1", "n2", "n3"}) {
    last_suspend = std::max(last_suspend, position(std::string("suspend ") + node));
    first_dump = std::min(first_dump, position(std::string("dump_memory ") + node));
    last_dump = std::max(last_dump, position(std::string("dump_memory ") + node));
    first_resume = std::min(first_resume, position(std::string("resume ") + node));
  }
  EXPECT_LT(last_suspend, first_dump);
  EXPECT_LT(last_dump, first_resume);
  for (int node = 1; node <= 3; ++node)
    EXPECT_EQ(read_file(dir_.path() / memory_dump_name(node)), fmt::format("memory of n{}", node));
}

TEST_F(MemoryDump, FailingNodeDoesNotAffectTheOthers) {
  fake_.fail_next("n2", "dump_memory");
  const MemoryDumpResults dumps = dump_memory(domains_, dir_.path());
  ASSERT_EQ(dumps.error_by_node.size(), 1U);
  EXPECT_THAT(dumps.error_by_node.at(2), HasSubstr("cannot dump_memory it"));
  EXPECT_TRUE(fs::exists(dir_.path() / "node1.vmcore"));
  EXPECT_FALSE(fs::exists(dir_.path() / "node2.vmcore"));
  EXPECT_TRUE(fs::exists(dir_.path() / "node3.vmcore"));
  EXPECT_LT(position("resume n2"), fake_.calls().size()) << "a node whose dump failed was left paused";
}

TEST_F(MemoryDump, ANodeThatCannotBeStoppedIsNotDumped) {
  fake_.fail_next("n1", "suspend");
  const MemoryDumpResults dumps = dump_memory(domains_, dir_.path());
  EXPECT_EQ(dumps.error_by_node.count(1), 1U);
  EXPECT_EQ(position("dump_memory n1"), fake_.calls().size());
  EXPECT_EQ(position("resume n1"), fake_.calls().size());
}

TEST_F(MemoryDump, EndedNodeHasNoDump) {
  fake_.end("n3", DomainEvent::Reason::crashed);
  const MemoryDumpResults dumps = dump_memory(domains_, dir_.path());
  EXPECT_THAT(dumps.error_by_node.at(3), HasSubstr("not running"));
  EXPECT_TRUE(fs::exists(dir_.path() / "node1.vmcore"));
}

TEST_F(MemoryDump, DiskFaultsAreBypassedOnlyWhileAllNodesArePaused) {
  std::atomic<bool> lifted = false;
  std::vector<size_t> calls;
  // Like QEMU: the vCPUs have stopped, but suspend() still waits for a disk.
  fake_.in_suspend([&](const std::string& domain) {
    if (domain != "n2") return;
    WaitHub().wait("the disk", Deadline::in(10s), [&] { return PredicateResult{lifted.load(), "it hangs"}; });
  });
  const MemoryDumpResults dumps = dump_memory(domains_, dir_.path(), [&](bool on) {
    for (const auto& [node, domain] : domains_) EXPECT_TRUE(domain->is_paused()) << node;
    lifted = on;
    calls.push_back(fake_.calls().size());
  });
  EXPECT_TRUE(dumps.error_by_node.empty());
  ASSERT_EQ(calls.size(), 2U);
  EXPECT_LE(calls[1], position("resume n2"));
  EXPECT_FALSE(lifted);
}

TEST_F(MemoryDump, AlreadyPausedNodeStaysPaused) {
  domains_.at(2)->suspend();
  const MemoryDumpResults dumps = dump_memory(domains_, dir_.path());
  EXPECT_TRUE(dumps.error_by_node.empty());
  EXPECT_TRUE(domains_.at(2)->is_paused());
  EXPECT_FALSE(domains_.at(1)->is_paused());
}

}  // namespace memory_dump_test
}  // namespace o2lab
