// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/node_exec.h"

#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <memory>
#include <mutex>
#include <thread>

#include "base/error.h"
#include "base/shell_words.h"
#include "ssh/ssh_stream.h"

namespace o2lab {

namespace {

constexpr Duration kConnectLimit = 20s;

void write_all(int fd, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t n = ::write(fd, bytes.data(), bytes.size());
    if (n < 0 && errno == EAGAIN) {
      pollfd writable{fd, POLLOUT, 0};
      ::poll(&writable, 1, -1);
    } else if (n < 0 && errno != EINTR) {
      fail_errno("write what a node prints");
    }
    if (n > 0) bytes.remove_prefix(static_cast<size_t>(n));
  }
}

/// Prints the output of one node.
class Output {
 public:
  /// `together`: mutex that keeps the lines of several nodes apart; null if there is only one node.
  Output(const std::string& node, std::mutex* together)
      : lines_{PrefixedLines(node + ": "), PrefixedLines(node + ": ")}, together_(together) {}
  void pass(std::string_view bytes, bool is_error) {
    if (together_ == nullptr) return write_all(fd_of(is_error), bytes);
    print(lines_.at(is_error ? 1 : 0).feed(bytes), is_error);
  }
  void finish() {
    if (together_ == nullptr) return;
    for (const bool is_error : {false, true}) print(lines_.at(is_error ? 1 : 0).finish(), is_error);
  }

 private:
  static int fd_of(bool is_error) { return is_error ? STDERR_FILENO : STDOUT_FILENO; }
  void print(const std::string& text, bool is_error) {
    const std::lock_guard lock(*together_);
    write_all(fd_of(is_error), text);
  }
  std::array<PrefixedLines, 2> lines_;
  std::mutex* together_;
};

int status_of(const CommandResult& result) {
  if (result.signal.empty()) return result.exit_status;
  fmt::print(stderr, "o2lab: {}: the command was ended by signal {}\n", result.node, result.signal);
  return kNoConnection;
}

int run_on_one(SshStream& stream, Output& output, const NodeCommand& wanted, const StopFd& gone) {
  int status = kNoConnection;
  std::string wrong;
  try {
    const Duration to_connect = std::min(wanted.limit.value_or(kConnectLimit), kConnectLimit);
    status = status_of(stream.run(to_connect, wanted.limit, gone));
  } catch (const Error& error) {
    wrong = error.what();
    if (error.kind() == ErrorKind::timeout && wanted.limit) status = kTimedOut;
  } catch (const std::exception& error) {
    wrong = error.what();
  }
  try {
    output.finish();
  } catch (const std::exception&) {
    // Nobody reads the output any more, which was reported already.
  }
  if (!wrong.empty()) fmt::print(stderr, "o2lab: {}\n", wrong);
  return status;
}

/// dropbear does not end a command when its channel is closed, so the node itself ends it, shortly after the
/// client has stopped waiting.
std::string limited_on_node(const NodeCommand& wanted) {
  if (!wanted.limit) return wanted.command;
  return shell_line({"exec", "timeout", "--kill-after=1",
                     fmt::format("{:.1f}", to_seconds(*wanted.limit) + 0.5), "sh", "-c", wanted.command});
}

/// False for a background job, which the kernel would stop if it read from the terminal.
bool may_read_stdin() {
  return ::isatty(STDIN_FILENO) == 0 || ::tcgetpgrp(STDIN_FILENO) == ::getpgrp();
}

/// Sends stdin to the nodes until it ends, or until `over` is raised because all commands have ended.
void pass_input(std::vector<std::unique_ptr<SshStream>>& streams, const StopFd& over) {
  std::array<char, 32768> buffer{};
  for (;;) {
    std::array<pollfd, 2> ready{{{STDIN_FILENO, POLLIN, 0}, {over.get(), POLLIN, 0}}};
    if (::poll(ready.data(), ready.size(), -1) < 0 && errno != EINTR) return;
    if (ready[1].revents != 0) return;
    if (ready[0].revents == 0) continue;
    const ssize_t n = ::read(STDIN_FILENO, buffer.data(), buffer.size());
    if (n < 0 && (errno == EINTR || errno == EAGAIN)) continue;
    if (n <= 0) return;
    for (const auto& stream : streams) stream->feed({buffer.data(), static_cast<size_t>(n)});
  }
}

}  // namespace

std::string PrefixedLines::feed(std::string_view bytes) {
  std::string out;
  for (size_t end = bytes.find('\n'); end != std::string_view::npos; end = bytes.find('\n')) {
    out += prefix_ + open_;
    out += bytes.substr(0, end + 1);
    open_.clear();
    bytes.remove_prefix(end + 1);
  }
  open_ += bytes;
  if (open_.size() >= kMaxLine) out += finish();
  return out;
}

std::string PrefixedLines::finish() {
  return open_.empty() ? "" : feed("\n");
}

std::map<int, int> exec_on_nodes(const NodeCommand& wanted, const StopFd& gone) {
  std::mutex together;
  std::vector<std::unique_ptr<SshStream>> streams;
  std::vector<Output> outputs;
  outputs.reserve(wanted.nodes.size());
  for (const SshTarget& node : wanted.nodes) {
    Output& output =
        outputs.emplace_back(node.node, wanted.nodes.size() > 1 || wanted.prefixed ? &together : nullptr);
    streams.push_back(std::make_unique<SshStream>(
        node, limited_on_node(wanted),
        [&output](std::string_view bytes, bool is_error) { output.pass(bytes, is_error); }));
  }
  std::map<int, int> codes;
  for (const SshTarget& node : wanted.nodes) codes[node.number] = kNoConnection;
  std::atomic<size_t> left = streams.size();
  const StopFd over;
  std::vector<std::jthread> threads;
  for (size_t i = 0; i < streams.size(); ++i)
    threads.emplace_back([&, i] {
      codes.at(wanted.nodes[i].number) = run_on_one(*streams[i], outputs[i], wanted, gone);
      if (--left == 0) over.raise();
    });
  if (wanted.input && may_read_stdin()) pass_input(streams, over);
  for (const auto& stream : streams) stream->end_input();
  threads.clear();  // waits for them
  return codes;
}

}  // namespace o2lab
