// SPDX-License-Identifier: GPL-2.0-or-later
// Runs the fuzzer's programs in a directory of the host, with one `o2work calls` for each node.
#pragma once

#include <linux/magic.h>
#include <sys/socket.h>
#include <sys/statfs.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <functional>

#include "base/error.h"
#include "base/files/installed.h"
#include "base/files/temporary_dir.h"
#include "base/line_splitter.h"
#include "base/text/strings.h"
#include "fuzz/generator.h"
#include "fuzz/target.h"

namespace o2lab {

/// A crash or an unmount only closes the files, which is a state that every crash may leave.
class HostFuzzTarget : public FuzzTarget {
 public:
  /// Changes the result of a call, to plant a bug.
  using Tamper = std::function<void(const FuzzOperation&, FuzzCallResult&)>;

  HostFuzzTarget() {
    const std::string program = path_in_program_dir("o2work"), dir = root_.path();
    for (Child& child : children_) {
      std::array<int, 2> ends{};
      if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) fail_errno("socketpair");
      child.socket = UniqueFd(ends[0]);
      const UniqueFd other_end(ends[1]);
      child.pid = ::fork();
      if (child.pid != 0) continue;
      ::dup2(ends[1], STDIN_FILENO);
      ::dup2(ends[1], STDOUT_FILENO);
      ::execl(program.c_str(), "o2work", "calls", dir.c_str(), nullptr);
      ::_exit(127);
    }
  }
  ~HostFuzzTarget() override {
    // This also removes immutable files.
    const std::string line = executor_line({{.kind = Op::empty_volume}});
    ::send(children_[0].socket.get(), line.data(), line.size(), MSG_NOSIGNAL);
    for (Child& child : children_) {
      ::shutdown(child.socket.get(), SHUT_WR);
      if (child.pid > 0) ::waitpid(child.pid, nullptr, 0);
    }
  }
  HostFuzzTarget(const HostFuzzTarget&) = delete;
  HostFuzzTarget& operator=(const HostFuzzTarget&) = delete;

  std::vector<FuzzFinding> start_volume(const FuzzVolume&) override {
    exchange({{.kind = Op::empty_volume}});
    return {};
  }
  std::vector<FuzzFinding> run(std::span<const FuzzCall> calls,
                               std::vector<FuzzCallResult>& results) override {
    for (const FuzzCall& call : calls) {
      const FuzzOperation& one = call.operation;
      for (int node = 1; node <= std::ssize(children_); ++node)
        if (one.kind == Op::power_cut ||
            ((one.kind == Op::kill || one.kind == Op::umount) && node == one.node))
          exchange({{.node = node, .kind = Op::end}});
      // These calls would affect the whole host.
      const bool is_skipped = one.kind == Op::syncfs || one.kind == Op::drop_caches || one.kind == Op::fill ||
                              (one.kind >= Op::fail_reads && one.kind <= Op::kill) || one.kind == Op::mount ||
                              one.kind == Op::umount || one.has(op_trait::kFailoverStep);
      results.push_back(is_skipped || is_doomed(calls.subspan(&call - calls.data()))
                            ? FuzzCallResult()
                            : exchange_with_owner_access(call));
      // The following calls would run in the root directory.
      if (one.kind == Op::begin && results.back().error != 0)
        fail(ErrorKind::infra, "cannot create a directory in {}", root_.path().native());
      if (one.kind == Op::end && one.argument != 0) results.back().values = {has_space ? 100 : 0};
      // ext4 returns ENOMEM for a stale handle while any process creates a file with that inode number.
      if (one.kind == Op::open_handle && results.back().error == ENOMEM) results.back().error = ESTALE;
      if (tamper && call.stage != FuzzCall::Stage::start) tamper(one, results.back());
    }
    return {};
  }
  std::vector<FuzzFinding> finish_volume(bool) override { return {}; }
  bool is_usable() const override { return true; }
  bool is_stand_in() const override { return true; }

  /// Returns whether the host's file system is expected to agree with the model in every detail. Others count
  /// the links of directories differently, for example, or have no direct I/O.
  bool is_ext4() const {
    struct statfs volume {};
    return ::statfs(root_.path().c_str(), &volume) == 0 && volume.f_type == EXT4_SUPER_MAGIC;
  }

  /// Returns the operations that the host does not have or does not permit.
  std::set<Op> unavailable_operations() {
    std::set<Op> out{Op::reflink, Op::defragment, Op::move_extents, Op::journal_data};
    const std::set<Op> basic{Op::write,   Op::read,     Op::stat,      Op::check, Op::close,     Op::fsync,
                             Op::remount, Op::truncate, Op::append,    Op::chmod, Op::unlink,    Op::link,
                             Op::rename,  Op::flock,    Op::power_cut, Op::kill,  Op::list_files};
    FuzzRunner runner(*this);
    const auto is_permitted = [&](const std::string& operations) {
      return runner.run(parse_fuzz_program("volume ocfs2\nnode1 truncate a size=1\n" + operations)).empty();
    };
    const bool is_privileged =
        ::geteuid() == 0 && is_ext4() && is_permitted("node1 chown a uid=1000\nnode1 access a") &&
        is_permitted("node1 immutable a on=1") && is_permitted("node1 save-handle a\nnode1 open-handle a");
    for (const FuzzOperationInfo& info : fuzz_operations())
      if (!basic.contains(info.kind) &&
          (!is_ext4() || ((info.traits & op_trait::kPrivileged) != 0 && !is_privileged)))
        out.insert(info.kind);
    return out;
  }

  Tamper tamper;
  bool has_space = true;

 private:
  struct Child {
    pid_t pid = -1;
    UniqueFd socket;
  };

  /// Returns whether the first call starts a process that would outlive its node, and keep the node's locks.
  static bool is_doomed(std::span<const FuzzCall> calls) {
    if (calls.front().stage != FuzzCall::Stage::start) return false;
    const auto end = std::ranges::find_if(calls, [&](const FuzzCall& call) {
      return call.operation.node == calls.front().operation.node &&
             (call.operation.kind == Op::kill || call.stage == FuzzCall::Stage::join);
    });
    return end->operation.kind == Op::kill;
  }

  /// The model assumes that the owner may always open a file, which holds only for root. So the owner keeps
  /// read and write permission, and two execute bits, which no program sets, record what was taken away.
  FuzzCallResult exchange_with_owner_access(FuzzCall call) {
    if (::geteuid() == 0 || call.stage == FuzzCall::Stage::peek) return exchange(call);
    const Op kind = call.operation.kind;
    if (int64_t& mode = call.operation.argument; kind == Op::chmod)
      mode |= 0600 | ((mode & 0400) == 0 ? 0100 : 0) | ((mode & 0200) == 0 ? 0010 : 0);
    FuzzCallResult result = exchange(call);
    if ((kind == Op::stat || kind == Op::check) && result.error == 0 && !result.values.empty()) {
      int64_t& mode = result.values.at(2);
      mode &= ~(((mode & 0100) != 0 ? 0500 : 0) | ((mode & 0010) != 0 ? 0210 : 0));
    }
    return result;
  }

  FuzzCallResult exchange(const FuzzCall& call) {
    const int socket = children_.at(static_cast<size_t>(call.operation.node - 1)).socket.get();
    const std::string request = executor_line(call);
    if (::send(socket, request.data(), request.size(), MSG_NOSIGNAL) < 0) fail_errno("send to o2work");
    FuzzResultParser parser;
    std::optional<FuzzCallResult> result;
    LineSplitter lines([&](const StampedLine& line) { result = parser.feed(line.text); });
    while (!result) {
      std::array<char, 4096> bytes{};
      const ssize_t count = ::read(socket, bytes.data(), bytes.size());
      if (count <= 0) fail(ErrorKind::infra, "o2work has exited after: {}", request);
      lines.feed({bytes.data(), static_cast<size_t>(count)}, {});
    }
    return *result;
  }

  TemporaryDir root_{fs::temp_directory_path()};
  std::array<Child, kMaxFuzzNodes> children_;
};

}  // namespace o2lab
