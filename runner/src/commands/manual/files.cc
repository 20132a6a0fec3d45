// SPDX-License-Identifier: GPL-2.0-or-later
// `o2lab cp` and `o2lab ssh-config` give access to the nodes' files through scp and other SSH tools.
#include <fmt/format.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "base/error.h"
#include "base/files/installed.h"
#include "base/process/child.h"
#include "base/process/process.h"
#include "base/shell_words.h"
#include "cli/command.h"
#include "commands/manual/lab_state.h"
#include "worker/lab_record.h"
#include "worker/script_link.h"
#include "worker/session_link.h"

namespace o2lab {

namespace {

struct FileCopyOptions {
  std::vector<std::string> paths;
  std::string lab;
};

bool is_node_path(const std::string& path) {
  const size_t colon = path.find(':');
  return colon != std::string::npos && path.find('/') > colon;
}

/// A copy to the host becomes a comment, because a repetition would overwrite the user's files.
std::string script_line_of_copy(const std::vector<std::string>& paths) {
  std::vector<std::string> words{"copy"};
  for (const std::string& path : paths)
    words.push_back(is_node_path(path) || path.empty() ? path : fs::absolute(path).native());
  return (is_node_path(paths.back()) ? "" : "# ") + shell_line(words);
}

int run_cp(const FileCopyOptions& options) {
  const std::vector<std::string>& paths = options.paths;
  if (paths.size() < 2)
    fail(ErrorKind::input, "cp: a source and a target are required, for example: {} cp steps.sh node1:/root/",
         invoked_program_name());
  if (std::none_of(paths.begin(), paths.end(), is_node_path))
    fail(ErrorKind::input,
         "cp: the source or the target must be on a node: write such a path as node1:/PATH");
  const LabRecord lab = find_lab_to_inspect(options.lab, repository_root());
  for (const std::string& path : paths)
    if (is_node_path(path) &&
        report_if_node_powered_off(lab, find_node(lab, path.substr(0, path.find(':'))).number, options.lab))
      return kExitCodeNoConnection;
  wait_while_stopped_by_gdb(lab);
  const fs::path scp = find_program("scp");
  if (scp.empty()) fail(ErrorKind::environment, "scp: not found: run `make deps`");
  const std::string config = ssh_config(lab).native();
  std::vector<const char*> argv{"scp", "-q", "-r", "-p", "-F", config.c_str(), "--"};
  for (const std::string& path : paths) argv.push_back(path.c_str());
  argv.push_back(nullptr);
  const auto exec_scp = [&]() -> int {
    const ScriptLink script;
    script.keep_across_exec();
    ::execv(scp.c_str(), const_cast<char* const*>(argv.data()));
    fail_errno("exec scp");
  };
  SessionLink session(lab, script_line_of_copy(paths));
  if (!session.is_connected()) return exec_scp();
  int status = 0;
  for (const pid_t child = fork_child(exec_scp); ::waitpid(child, &status, 0) < 0;)
    if (errno != EINTR) fail_errno("wait for scp");
  const int code = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
  session.end(code);
  return code;
}

int run_ssh_config(const FileCopyOptions& options) {
  fmt::print("{}", read_file(ssh_config(find_lab_to_inspect(options.lab, repository_root()))));
  return 0;
}

}  // namespace

int cp_command(Args& args) {
  FileCopyOptions options;
  args.add("PATH", options.paths,
           "Source paths, followed by the target path. Write a path on a node as node1:/PATH")
      .required();
  add_lab_id_option(args, options.lab);
  args.set_help_footer("  o2lab cp -- test.sh node1:/root/\n  o2lab cp node2:/var/log .");
  if (!args.parse()) return 0;
  return run_cp(options);
}

int ssh_config_command(Args& args) {
  FileCopyOptions options;
  add_lab_id_option(args, options.lab);
  args.set_help_footer("  o2lab ssh-config >lab.cfg && scp -F lab.cfg test.sh node1:/root/");
  if (!args.parse()) return 0;
  return run_ssh_config(options);
}

}  // namespace o2lab
