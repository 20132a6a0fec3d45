// SPDX-License-Identifier: GPL-2.0-or-later
// A test fixture with real disk paths.
#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/files/large_files_dir_for_test.h"
#include "base/files/paths.h"
#include "base/process/process.h"
#include "base/wait.h"
#include "disk/disk_log.h"
#include "disk/nbdkit_disk_path.h"
#include "disk/shared_disk.h"

namespace o2lab {

/// A shared disk of 64 MiB with real paths to it. Each path is an nbdkit with the o2lab filter, and qemu-io
/// acts as the node.
class DiskPathTest : public testing::Test {
 protected:
  static constexpr Duration kIoTimeout = 60s;

  void SetUp() override {
    for (const char* program : {"nbdkit", "qemu-io"})
      if (find_program(program).empty()) GTEST_SKIP() << program << " is not installed";
    disk_.emplace(folder_ / "shared0.raw", 64 << 20);
    start_paths();
  }
  void TearDown() override {
    end_paths();
    disk_.reset();
    fs::remove_all(folder_);
  }
  virtual void start_paths() = 0;
  virtual void end_paths() = 0;

  std::unique_ptr<NbdkitDiskPath> start(int node, uint32_t sector_bytes = 512) {
    return std::make_unique<NbdkitDiskPath>(
        NbdkitDiskPath::Options{.node = node,
                                .disk = 0,
                                .file = disk_->path(),
                                .sockets = folder_,
                                .log_file = folder_ / fmt::format("disk-node{}.log", node),
                                .messages = {},
                                .sector_bytes = sector_bytes},
        &log_);
  }
  static std::vector<std::string> qemu_io(const DiskPath& path, const std::vector<std::string>& commands,
                                          const std::string& export_name = "") {
    std::vector<std::string> argv{
        "qemu-io", "-t",  "none",
        "-f",      "raw", "nbd+unix:///" + export_name + "?socket=" + path.socket().native()};
    for (const std::string& command : commands) argv.insert(argv.end(), {"-c", command});
    return argv;
  }
  static ProgramResult io(const DiskPath& path, const std::vector<std::string>& commands) {
    return run_program(qemu_io(path, commands), Deadline::in(kIoTimeout));
  }
  Process io_in_background(const DiskPath& path, const std::vector<std::string>& commands) {
    return Process::start({qemu_io(path, commands), {}, folder_ / "behind.out"});
  }
  static std::vector<DiskRequest> writes(const DiskPath& path) {
    DiskLog log(path.log_file());
    log.refresh();
    EXPECT_EQ(log.skipped(), 0U);
    std::vector<DiskRequest> out;
    for (const DiskRequest& request : log.requests())
      if (request.changes_data()) out.push_back(request);
    return out;
  }
  static void wait_for_writes(const DiskPath& path, size_t count) {
    WaitHub().wait(
        "writes in the log", Deadline::in(kIoTimeout),
        [&] {
          const size_t seen = writes(path).size();
          return PredicateResult{seen >= count, fmt::format("{}", seen)};
        },
        5ms);
  }
  static void wait_for_held_requests(NbdkitDiskPath& path, size_t count) {
    WaitHub().wait(
        "held requests", Deadline::in(kIoTimeout),
        [&] {
          const size_t held = path.most_held_requests();
          return PredicateResult{held >= count, fmt::format("{}", held)};
        },
        5ms);
  }

  EventLog log_;
  const fs::path folder_ = make_dir_for_large_files();
  std::optional<SharedDisk> disk_;
};

}  // namespace o2lab
