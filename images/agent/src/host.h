// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <sys/types.h>

#include <chrono>
#include <ctime>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>

#include "text.h"

namespace o2member {

using Clock = std::chrono::steady_clock;
using Milliseconds = std::chrono::milliseconds;

/// By node.
using Timestamps = std::map<std::string, Clock::time_point, std::less<>>;

/// Exit codes of an OCF resource agent (OCF Resource Agent API 1.1, "Actions and exit status"). What
/// Pacemaker makes of a failure: 2 to 5 keep the resource off this node, 6 off every node.
enum class Ocf : int {
  success = 0,
  generic = 1,        ///< failed, may be tried again
  args = 2,           ///< the parameters do not fit this machine
  unimplemented = 3,  ///< no such action
  permission = 4,     ///< not root
  installed = 5,      ///< something that is needed is not on this machine
  configured = 6,     ///< the parameters are wrong by themselves, wherever they are read
  not_running = 7,    ///< cleanly stopped
};

/// What ended an action; the text says what, where, and what to do about it.
class Failure : public std::runtime_error {
 public:
  Failure(Ocf code, const std::string& text) : std::runtime_error(text), code_(code) {}
  Ocf code() const { return code_; }
  /// Whether trying again is of no use until somebody changes the configuration.
  bool is_config_error() const { return code_ == Ocf::configured || code_ == Ocf::args; }

 private:
  Ocf code_;
};

[[noreturn]] inline void fail(const std::string& text) {
  throw Failure(Ocf::generic, text);
}

/// Locks and notes: a reboot ends mounts and memberships with them.
inline const std::string kRunDir = "/run/o2member/";
inline constexpr int kCommandNotFound = 127;

struct CommandResult {
  int status = 0;      ///< exit code; kNoProgram; 128 + n: ended by signal n
  std::string output;  ///< stdout and stderr as they came

  std::string error_text(const std::string& command) const {
    return command + " ended with " + std::to_string(status) + ": " + trimmed(output);
  }
};

/// Base of what is neither copied nor moved: interfaces, and what holds something until it goes.
class NonCopyable {
 public:
  NonCopyable() = default;
  NonCopyable(const NonCopyable&) = delete;
  NonCopyable& operator=(const NonCopyable&) = delete;
  virtual ~NonCopyable() = default;
};
using Lock = std::unique_ptr<NonCopyable>;

/// The machine as the agent sees it: file calls, commands, time. Paths are absolute. Calls that return int
/// return 0 or an errno. link_target(), read(), is_directory() and list() throw Failure where something may
/// be there and cannot be looked at: that is not to be taken for nothing.
class Host : NonCopyable {
 public:
  virtual int make_directory(const std::string& path) = 0;
  virtual int remove_directory(const std::string& path) = 0;
  virtual int make_link(const std::string& target, const std::string& path) = 0;
  virtual int remove_file(const std::string& path) = 0;
  /// Nothing where there is no link.
  virtual std::optional<std::string> link_target(const std::string& path) = 0;
  /// One write(2) of the whole text to an existing file, or a new one.
  virtual int write(const std::string& path, const std::string& text) = 0;
  /// Puts a file of this text in the place of `path`, on disk and whole: at no time is there a part of it.
  virtual int replace(const std::string& path, const std::string& text) = 0;
  /// Nothing where there is no such file.
  virtual std::optional<std::string> read(const std::string& path) = 0;
  /// The same without blanks around it; empty where there is none.
  std::string read_trimmed(const std::string& path) { return trimmed(read(path).value_or("")); }
  enum class ReadFrom {
    disk,   ///< what is there now, whoever wrote it
    cache,  ///< what this machine has read before, as far as it keeps that: waits for no disk that hangs
  };
  /// Exactly `size` bytes at `offset`; nothing if there are fewer.
  virtual std::optional<std::string> read_at(const std::string& path, long offset, size_t size,
                                             ReadFrom from) = 0;
  /// Whether the disk itself answers a read within `limit`. Returns by then, also when it hangs.
  virtual bool disk_responds(const std::string& path, Milliseconds timeout) = 0;
  /// Without links, as the kernel shows it; `path` itself if it does not exist.
  virtual std::string real_path(const std::string& path) = 0;
  virtual bool is_directory(const std::string& path) = 0;
  /// Names in a directory; nothing where there is none.
  virtual std::optional<Names> list(const std::string& path) = 0;
  Names list_or_empty(const std::string& path) { return list(path).value_or(Names{}); }
  /// Number of a block device, links followed; nothing if it is none.
  virtual std::optional<dev_t> block_device(const std::string& path) = 0;

  /// Runs a program found in PATH to its end. Until then `meanwhile` is called again and again; it may run
  /// others, and must not throw.
  virtual CommandResult run(const std::vector<std::string>& argv,
                            const std::function<void()>& while_waiting) = 0;
  CommandResult run(const std::vector<std::string>& argv) {
    return run(argv, [] {});
  }
  /// Never signals init or the caller.
  virtual void signal(pid_t pid, int number) = 0;
  /// One lock of this name on the machine; nothing when somebody else has it until `limit` is over. Throws
  /// Failure where that cannot be known.
  virtual Lock lock(const std::string& name, Milliseconds timeout) = 0;

  virtual Clock::time_point now() = 0;
  /// Seconds since 1970, by a clock that may be set at any time.
  virtual std::time_t wall_time() = 0;
  /// Between two looks at something that tells nobody when it changes.
  virtual void pause(Milliseconds time) = 0;
  /// A line for the administrator; Pacemaker puts an agent's stderr into its log.
  virtual void log(const std::string& text) = 0;
  /// The same, and Pacemaker shows it as what ended the action (crm_mon: exit-reason).
  virtual void log_exit_reason(const std::string& text) = 0;
  /// Does `work`, and only says a Failure of it; false after one.
  bool try_or_log(const std::function<void()>& work, const std::string& prefix = "");
};

/// A line for the administrator, made without an allocation; cut at 255 bytes, and lost where it would have
/// to wait for a reader.
[[gnu::format(printf, 1, 2)]] void log_nonblocking(const char* format, ...);

/// Text of an errno with its name's sense, for messages.
std::string errno_text(int error);

/// The machine itself.
Host& system_host();

/// As execv(3) takes them.
std::vector<char*> to_argv(const std::vector<std::string>& words);

/// Why nobody could connect to this address; empty when somebody answers, if only to refuse.
std::string connect_error(const std::string& address, int port);

/// Tells whoever started this process as a service that it is ready, as sd_notify(3) has it. `socket`: a
/// path, or an abstract name after '@', as NOTIFY_SOCKET has it; nothing happens when it is empty. False: it
/// could not be told, and errno says why.
bool notify_ready(const std::string& socket);

}  // namespace o2member
