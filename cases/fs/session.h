// SPDX-License-Identifier: GPL-2.0-or-later
// A shell or an xfs_io that keeps running on a node, with its open files, between the commands of a case.
#pragma once

#include <mutex>

#include "base/text/strings.h"
#include "caseapi/lab.h"

namespace o2lab {

class Session {
 public:
  /// Starts bash, with these functions:
  ///   in_kernel PATTERN: waits until the kernel stack of the last background job matches the pattern.
  ///   It fails if the job ends, and prints the stack and fails after 30 s.
  static std::unique_ptr<Session> bash(Lab& lab, Node& node) {
    auto out = std::make_unique<Session>(lab, node, "bash", "echo end-of-output");
    out->run(R"(exec {idle}<> <(:)
in_kernel() { local end=$((SECONDS + 30)); until [[ $(</proc/$!/stack) == *$1* ]]; do
  [ -e /proc/$! ] || return; ((SECONDS < end)) || { cat /proc/$!/stack; return 1; }; read -t 0.02 -u $idle || :; done; })");
    return out;
  }
  static std::unique_ptr<Session> xfs_io(Lab& lab, Node& node, const std::string& file) {
    // xfs_io cannot print a text, but it names a command that it does not know.
    auto out = std::make_unique<Session>(lab, node, "stdbuf -oL xfs_io -f " + file, "end-of-output");
    out->run("");  // skips the warning about the terminal
    return out;
  }

  Session(Lab& lab, Node& node, const std::string& program, std::string print_end)
      : lab_(lab),
        name_(node.name()),
        print_end_(std::move(print_end)),
        process_(node.start("exec " + program + " 2>&1",
                            [this](const StampedLine& line) { receive(line.text); })) {}

  /// Sends commands without waiting for them.
  void send(const std::string& commands) {
    last_commands_ = commands;
    process_->write(commands + "\n" + print_end_ + "\n");
  }
  /// Waits for the commands of send(), and returns their standard output and standard error.
  std::string output(Duration limit = 60s) {
    lab_.wait_until(fmt::format("{} to run `{}`", name_, shorten(last_commands_)), limit, [&] {
      const std::lock_guard lock(mutex_);
      return PredicateResult{is_complete_, output_};
    });
    const std::lock_guard lock(mutex_);
    is_complete_ = false;
    return std::exchange(output_, {});
  }
  std::string run(const std::string& commands, Duration limit = 60s) {
    send(commands);
    return output(limit);
  }
  /// Runs commands that print nothing unless they fail. Any output ends the case.
  void run_silent(const std::string& commands, Duration limit = 60s) {
    if (const std::string text = run(commands, limit); !text.empty())
      fail(ErrorKind::check, "{}: `{}`: {}", name_, shorten(commands), text);
  }
  /// Ends the program, which closes its files.
  void end() {
    process_->close_stdin();
    process_->wait(Deadline::in(60s));
  }

 private:
  void receive(std::string_view line) {
    constexpr std::string_view kPrompt = "xfs_io> ";
    while (line.starts_with(kPrompt)) line.remove_prefix(kPrompt.size());
    std::unique_lock lock(mutex_);
    if (!contains(line, "end-of-output")) {
      output_.append(line).append("\n");
      return;
    }
    is_complete_ = true;
    lock.unlock();
    lab_.hub().notify();
  }

  Lab& lab_;
  const std::string name_, print_end_;
  std::string last_commands_;
  std::mutex mutex_;
  std::string output_;
  bool is_complete_ = false;
  std::unique_ptr<RemoteProcess> process_;  // declared last, because its thread uses the members above
};

}  // namespace o2lab
