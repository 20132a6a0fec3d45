// SPDX-License-Identifier: GPL-2.0-or-later
// `o2lab console` prints what a node has written to its serial console.
#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <cstdio>

#include "base/error.h"
#include "base/process/process.h"
#include "cli/command.h"
#include "report/formats/json.h"
#include "worker/lab_record.h"

namespace o2lab {

namespace {

constexpr int kConsoleFollowPollMs = 200;

fs::path console_log_of(const LabRecord& lab, int node) {
  return (lab.log_dir.empty() ? lab.run_dir / kInteractiveLabDirName : lab.log_dir) /
         fmt::format("node{}.console", node);
}

/// Prints the rest of the file, without the carriage returns of the serial line.
void print_new_console_text(const UniqueFd& log) {
  std::string text = read_rest(log);
  std::erase(text, '\r');
  if (std::fwrite(text.data(), 1, text.size(), stdout) != text.size() || std::fflush(stdout) != 0)
    fail_errno("write the console text");
}

/// Prints new text until the lab ends. A lab that runs cases starts a new log for each case.
void follow_console(LabRecord lab, int node, UniqueFd log) {
  for (bool runs = true; runs;) {
    // Asking for no events still reports that the reader of a pipe has gone, as after `| grep -m1`.
    pollfd output{STDOUT_FILENO, 0, 0};
    if (::poll(&output, 1, kConsoleFollowPollMs) > 0) return;
    runs = process_is_running(lab.pid, lab.start_time);
    print_new_console_text(log);
    for (const LabRecord& current : running_labs()) {
      if (current.id != lab.id || current.log_dir == lab.log_dir) continue;
      UniqueFd next(::open(console_log_of(current, node).c_str(), O_RDONLY | O_CLOEXEC));
      if (!next) continue;
      log = std::move(next);
      lab = current;
    }
  }
}

}  // namespace

int console_command(Args& args) {
  std::string name, id;
  bool follow = false;
  args.add("NODE", name, "node1, node2, … or 1, 2, …").required();
  args.add_flag("-f,--follow", follow,
                "Keep printing new output, also across reboots, until Ctrl-C or the end of the lab");
  add_lab_id_option(args, id);
  args.set_help_footer(
      R"(The output covers all boots of the node in this lab. After the lab has ended, it is in the file nodeN.console
below the run directory.

  o2lab console node3 | tail
  o2lab console node1 --follow)");
  if (!args.parse()) return 0;
  const LabRecord lab = find_lab_to_inspect(id, repository_root());
  const int node = find_node(lab, name).number;
  const fs::path file = console_log_of(lab, node);
  UniqueFd log(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
  if (!log) fail_errno(fmt::format("open the console log {}", file.native()));
  print_new_console_text(log);
  if (follow) follow_console(lab, node, std::move(log));
  return 0;
}

}  // namespace o2lab
