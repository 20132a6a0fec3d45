// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/commands.h"

namespace o2lab {

void add_run_options(CLI::App& app, Options& options) {
  app.add_option(
      "--topology", options.run.topology,
      "Topology file of lab/ (three-node, …) or a path. kernel-defaults: the kernel's own timeouts; short: "
      "timeouts of some seconds. Default: kernel-defaults for `run` and `bisect` where idle time is skipped, "
      "else short");
  app.add_option(
         "--kernel", options.run.flavour,
         "stock (Debian's ready-made kernel, with fs/ocfs2 of the series), lab, debug, kasan or gcov; "
         "FLAVOUR@PART has the series up to that part, FLAVOUR@none the source as it is")
      ->capture_default_str();
  app.add_option("--accel", options.accel, "auto (KVM where it works, found out by a probe), kvm or tcg")
      ->capture_default_str();
  add_clock_option(app, options);
  app.add_option(
      "--connect", options.run.connect,
      "libvirt URI: qemu:///session, qemu:///system; default: embedded driver. `o2lab run` also goes "
      "to another host: qemu+ssh://[USER@]HOST[:PORT], keys by ssh-agent or ?keyfile=FILE");
  app.add_option("--results", options.run.results, "Folder for run directories")->capture_default_str();
}

void add_stack_options(CLI::App& app, Options& options) {
  app.add_option(
         "--stack", options.stacks,
         "Cluster stack: o2cb, o2cb-user, pacemaker, or dlm (corosync and the kernel's DLM); for cases "
         "also several, with commas. Default: what the topology or each case says")
      ->delimiter(',')
      ->allow_extra_args(false);
  app.add_option("--fs", options.file_systems,
                 "File system: ocfs2, or on the stack dlm gfs2; for cases also both, with a comma")
      ->delimiter(',')
      ->allow_extra_args(false);
}

void add_clock_option(CLI::App& app, Options& options) {
  app.add_option_function<std::string>(
      "--clock", [&options](const std::string& text) { options.run.clock = pace_from(text); },
      "The time that nodes, disks, network and judge go by: auto: idle time is skipped, busy time passes as "
      "on the host; N: N times as fast as the host's; real. Default: auto where nodes run without KVM; "
      "`o2lab up` has real");
}

void add_history_option(CLI::App& command, Options& options) {
  command
      .add_option("--results", options.run.results,
                  "Folder of the runs meant: what `o2lab run --results` put elsewhere has a history there")
      ->capture_default_str();
}

void add_command_options(CLI::App& command, Options& options) {
  command
      .add_option_function<double>(
          "--timeout",
          [&options](double seconds) {
            options.limit = std::chrono::duration_cast<Duration>(std::chrono::duration<double>(seconds));
          },
          "Seconds that CMD may take; it is ended then, and the exit status is 124")
      ->check(CLI::Range(0.001, 1e8));
  command.add_flag("-n,--no-input", options.no_input,
                   "Leave stdin alone, as in a loop that reads it; CMD has none");
}

void add_lab_option(CLI::App& command, Options& options) {
  command.add_option("--lab", options.lab,
                     "Which lab, as `o2lab status` names it; default: the only one of this checkout that "
                     "`o2lab up` or --keep has left running");
}

}  // namespace o2lab
