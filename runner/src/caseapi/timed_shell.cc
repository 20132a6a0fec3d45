// SPDX-License-Identifier: GPL-2.0-or-later
#include "caseapi/timed_shell.h"

#include "base/shell_words.h"
#include "base/text/strings.h"

namespace o2lab {

namespace {

// xfs_io buffers its standard output, but not its errors. The error about the unknown command "end" therefore
// marks the end of a command, and any earlier line is an error of that command. The first "end" skips the
// warnings that xfs_io prints when it starts without a terminal database.
constexpr const char* kTimedShellScript = R"bash(
coproc xfs { exec xfs_io 2>&1 >/dev/null; }
end_reply='command "end" not found'
echo end >&"${xfs[1]}"
while read -r reply <&"${xfs[0]}" && [[ $reply != "$end_reply" ]]; do :; done
io() {
  printf '%s\nend\n' "$*" >&"${xfs[1]}"
  read -r reply <&"${xfs[0]}"
  [[ $reply == "$end_reply" ]] || { echo "xfs_io: $reply" >&2; return 1; }
}
while read -r command; do
  started=${EPOCHREALTIME/./}
  eval "$command" >&2 || exit
  echo $((${EPOCHREALTIME/./} - started))
done)bash";

}  // namespace

TimedShell::TimedShell(Node& node, WaitHub& hub) : node_(node), hub_(hub) {
  process_ =
      node.start("exec " + shell_line({"bash", "-c", kTimedShellScript}), [this](const StampedLine& line) {
        if (const auto microseconds = parse_number<int64_t>(line.text)) {
          const std::lock_guard lock(mutex_);
          duration_ = std::chrono::microseconds(*microseconds);
        }
        hub_.notify();
      });
}

Duration TimedShell::run(const std::string& command) {
  process_->write(command + "\n");
  std::optional<Duration> duration;
  hub_.wait(fmt::format("{} to run {}", node_.name(), command), Deadline::in(60s), [&] {
    const bool ended = !process_->running();
    const std::lock_guard lock(mutex_);
    duration = std::exchange(duration_, std::nullopt);
    return PredicateResult{duration || ended, "still running"};
  });
  if (duration) return *duration;
  const CommandResult result = process_->wait(Deadline::in(10s));
  fail(ErrorKind::check, "{}: {}: {}: {}", node_.name(), command, result.status_text(),
       shorten_to_end(result.err));
}

}  // namespace o2lab
