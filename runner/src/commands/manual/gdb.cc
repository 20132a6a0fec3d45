// SPDX-License-Identifier: GPL-2.0-or-later
// `o2lab gdb` replaces itself with a gdb that is attached to a node. debug/gdb_session.h is the lab's side.
#include <fmt/ranges.h>
#include <unistd.h>

#include "base/error.h"
#include "base/files/installed.h"
#include "base/process/process.h"
#include "base/text/strings.h"
#include "cli/command.h"
#include "commands/manual/lab_state.h"
#include "debug/gdb_script.h"
#include "kernel/build_record.h"
#include "ssh/ssh_connection.h"
#include "worker/lab_control.h"

namespace o2lab {

namespace {

constexpr Duration kKernelLayoutTimeout = 20s;

/// Reads the load addresses from the node and returns the symbols. If the node does not answer, the symbols
/// of vmlinux are still of use.
GdbSymbols symbols_of_node(const SshTarget& node, const KernelBuild& kernel) {
  KernelLayout layout;
  bool answers = true;
  try {
    const StopFd never;
    const Deadline deadline = Deadline::in(kKernelLayoutTimeout);
    layout = parse_kernel_layout(
        SshConnection::connect(node, deadline, never)->run(kernel_layout_command(kernel), deadline).out);
  } catch (const Error&) {
    answers = false;
  }
  GdbSymbols symbols = gdb_symbols(kernel, layout);
  if (!layout.modules.empty()) return symbols;
  const std::string reason =
      answers ? fmt::format("{} has loaded no rebuilt module", node.node)
              : fmt::format("{} does not answer SSH, so the addresses of its modules are unknown", node.node);
  if (symbols.names.empty())
    fail(ErrorKind::input,
         "gdb: {}, and the vmlinux of the kernel {} has no symbols: {}start the lab with --kernel lab",
         reason, kernel_name_for_users(kernel.flavour),
         answers ? "run `modprobe ocfs2` on the node, or " : "");
  symbols.warnings.push_back(reason);
  return symbols;
}

/// Returns the gdb commands that select the source from which the kernel was built.
std::string source_commands_for(const LabRecord& lab, const KernelBuild& kernel,
                                std::vector<std::string>& warnings) {
  const fs::path copy = lab.runtime_dir() / ("source-" + build_record_of(kernel).hash);
  const ProgramResult result = run_program(
      {repository_root() / "kernel-config/debug-sources.sh", kernel.dir, copy}, Deadline::in(120s));
  if (result.status.ok()) return result.out;
  warnings.push_back(fmt::format("gdb may show the text of wrong source lines for the kernel {}: {}",
                                 kernel_name_for_users(kernel.flavour), last_line(result.out)));
  return "";
}

int run_gdb(const std::string& name, const std::string& id, const std::vector<std::string>& gdb_arguments) {
  const fs::path gdb = find_program("gdb");
  if (gdb.empty()) fail(ErrorKind::environment, "gdb: not found: install it with `sudo apt install gdb`");
  const LabRecord lab = find_lab(id, repository_root());
  const LabRecord::NodeEntry node = find_node(lab, name);
  if (!lab.is_interactive())
    fail(ErrorKind::input, "gdb: lab {} is running a case: use a lab started with `{} up` or held by --keep",
         lab.id, invoked_program_name());
  if (report_if_node_powered_off(lab, node.number, id)) return exit_code(ErrorKind::input);
  const GdbAccess access = request_gdb_access(lab.runtime_dir(), node.number);
  const KernelBuild kernel = read_kernel(access.kernel_dir, access.kernel_name, "start the lab again");
  if (!has_symbol_files(kernel))
    fail(ErrorKind::input, "gdb: the kernel {} has no symbols in {}: build it on this host with `{}`",
         kernel_name_for_users(kernel.flavour), kernel.dir.native(), kernel_build_command(kernel.flavour));
  GdbSymbols symbols = symbols_of_node(ssh_target(lab, node), kernel);
  const fs::path script = lab.runtime_dir() / fmt::format("node{}.gdbinit", node.number);
  const std::string source_commands = source_commands_for(lab, kernel, symbols.warnings);
  write_file(script, gdb_script(symbols, source_commands, access.socket), 0600);
  for (const std::string& warning : symbols.warnings) fmt::print(stderr, "o2lab: warning: {}\n", warning);
  fmt::print(stderr, "o2lab: symbols: {}\no2lab: all nodes are stopped while gdb shows its prompt\n",
             symbols.names.empty() ? "none" : fmt::format("{}", fmt::join(symbols.names, " ")));
  std::vector<const char*> argv{"gdb", "-q", "-x", script.c_str()};
  for (const std::string& argument : gdb_arguments) argv.push_back(argument.c_str());
  argv.push_back(nullptr);
  ::execv(gdb.c_str(), const_cast<char* const*>(argv.data()));
  fail_errno("exec gdb");
}

}  // namespace

int gdb_command(Args& args) {
  std::string name, id;
  std::vector<std::string> gdb_arguments;
  args.add("NODE", name, "node1, node2, … or 1, 2, …").required();
  args.add("ARG", gdb_arguments, "Arguments for gdb, after --");
  add_lab_id_option(args, id);
  args.set_help_footer(
      R"(gdb gets the symbols and the source of the rebuilt modules. Whenever gdb stops the node, the other nodes and the
lab's clock stop too, so no node is fenced. The lab continues when gdb ends, however it ends.

  o2lab gdb node1
  o2lab gdb node1 -- -ex 'break ocfs2_mknod' -ex continue)");
  if (!args.parse()) return 0;
  return run_gdb(name, id, gdb_arguments);
}

}  // namespace o2lab
