// SPDX-License-Identifier: GPL-2.0-or-later
// Helpers that all unit tests share.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>

#include "membership.h"

namespace o2member {

using std::chrono::seconds;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::StartsWith;

/// Runs `work`. Returns the text of the Failure that it throws, or an empty string.
inline std::string error_of(const std::function<void()>& work) {
  try {
    work();
    return {};
  } catch (const Failure& failure) {
    return failure.what();
  }
}

inline bool is_readable_in_a_minute(int descriptor) {
  pollfd ready{descriptor, POLLIN, 0};
  return ::poll(&ready, 1, 60'000) == 1;
}

/// A fixture with a temporary directory.
class DirectoryTest : public testing::Test {
 protected:
  DirectoryTest() { EXPECT_NE(::mkdtemp(dir_.data()), nullptr); }
  ~DirectoryTest() override { std::filesystem::remove_all(dir_); }
  std::string make_fifo(const char* name = "/fifo") const {
    EXPECT_EQ(::mkfifo((dir_ + name).c_str(), 0600), 0);
    return dir_ + name;
  }
  std::string dir_ = "/tmp/o2member-XXXXXX";
};

inline NodeSet set_of(std::initializer_list<size_t> nodes) {
  NodeSet set;
  for (const size_t node : nodes) set.set(node);
  return set;
}

/// A base for test actions: links succeed without any effect.
struct NoOpActions : MembershipActions {
  bool link(uint32_t /*node*/) override { return true; }
  bool unlink(uint32_t /*node*/) override { return true; }
  bool is_recovering_node(uint32_t /*node*/) override { return false; }
  void send_usage_query(uint64_t /*number*/) override {}
};

}  // namespace o2member
