// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/run/run_remote.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <set>

#include "base/error.h"
#include "base/files/installed.h"
#include "base/files/paths.h"
#include "base/files/sha256.h"
#include "base/files/temporary_dir.h"
#include "base/process/process.h"
#include "base/process/supervisor.h"
#include "base/shell_words.h"
#include "base/text/user_text.h"
#include "base/text/valid_text.h"
#include "caseapi/case_library.h"
#include "caseapi/case_stacks.h"
#include "caseapi/topology_file.h"
#include "cli/builds/case_requirements.h"
#include "cli/builds/inputs.h"
#include "cli/cases/selection.h"
#include "cli/regenerate_reports.h"
#include "commands/run/resume.h"
#include "commands/run/run.h"
#include "disk/nbdkit_disk_path.h"
#include "kernel/kernel_ref.h"
#include "report/formats/terminal_text.h"
#include "reproducer/reproducer_file.h"
#include "run/run_trials.h"
#include "stack/o2cb_import.h"
#include "vm/clock_library.h"
#include "worker/case_bundle.h"
#include "worker/host_info.h"

extern char** environ;

namespace o2lab {

namespace {

constexpr const char* kRemoteScriptName = "run.sh";
constexpr std::array<std::string_view, 5> kOptionsThatNameFiles{"--disk-image", "--topology", "--schedule",
                                                                "--plan", "--known-failures"};
/// Time limit for an interrupted remote run to write its reports and exit.
constexpr std::chrono::seconds kRemoteRunShutdownTimeout = 120s;
/// How long to wait for the remote host to return after the connection is lost, for example by a reboot.
constexpr Duration kRemoteHostRebootTimeout = 10min;
constexpr int kSshConnectionLostExitCode = 255;  // exit code of ssh(1)

std::string remote_launcher_script() {
  return R"sh(#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# `o2lab run --connect qemu+ssh://…` copies this script here and starts it. The run is stopped when stdin closes.
set -eu
unset CDPATH
cd "$(dirname -- "$0")"
here=$PWD
)sh" + host_check_script(kRemoteScriptName) +
         R"sh(exec 3<&0 9>lock
if ! flock -n 9; then
  echo "run.sh: $PWD: another run from the same source tree is in progress on this host: wait for it, or stop it" >&2
  exit 3
fi
bin/o2lab run "$@" 3<&- </dev/null &
lab=$!
{ cat; kill "$lab"; } <&3 >/dev/null 2>&1 9>&- &
code=0
wait "$lab" || code=$?
kill $! 2>/dev/null || : # the stdin watcher has already exited if the connection was closed
exit "$code"
)sh";
}

// One run on a remote host: uploads the files, runs the cases over SSH, and downloads the results.
class RemoteRun {
 public:
  RemoteRun(const RemoteHost& host, const RunArguments& options, const StopFd& stop)
      : host_(host),
        options_(options),
        stop_(stop),
        remote_work_dir_(fmt::format(".cache/o2lab/from/{}-{}", host_info().at("name"),
                                     sha256_of(options.run.repository.native()).substr(0, 8))),
        arguments_(remote_arguments(options.line.args)),
        staging_(options.run.results_dir) {}

  int run() {
    remove_at_exit(staging_.path(), {});
    stage_files();
    run_checked(ssh("mkdir -p " + remote_work_dir_ + "/results"), "cannot create the working directory");
    print_remark("{}: uploading the o2lab program, kernels and images (changed files only)", host_.name);
    run_checked(
        rsync({"--delete", "--exclude=/results", "--exclude=/lock", "--copy-links",
               (upload_tree_ / "").native(), remote_path("")}),
        "cannot upload the files for the run: check whether another run from this source tree is in progress there");
    if (!options_.resume_dir.empty())
      run_checked(rsync({options_.resume_dir, remote_path("results/")}), "cannot upload the run to resume");
    const int code = run_on_host();
    remote_run_started_ = true;
    if (code == kSshConnectionLostExitCode && !wait_for_host(kRemoteHostRebootTimeout))
      fail(ErrorKind::environment,
           "{}: the host is still unreachable: the next remote run will download the results of this one",
           host_.name);
    download_run_directories();
    if (code == kSshConnectionLostExitCode)
      fail(ErrorKind::environment, "{}: the connection was lost: continue with `{} run --resume`", host_.name,
           invoked_program_name());
    return stop_.raised() ? kInterrupted : code;
  }

 private:
  std::string remote_path(const char* what) const {
    const bool v6 = host_.name.find(':') != std::string::npos;
    return fmt::format("{}:{}/{}", v6 ? "[" + host_.name + "]" : host_.name, remote_work_dir_, what);
  }
  std::vector<std::string> ssh(const std::string& command) const {
    std::vector<std::string> out = host_.ssh_argv;
    out.insert(out.end(), {host_.name, command});
    return out;
  }
  /// Returns `command` wrapped in flock(1) on the lock file that run.sh holds on the remote host during a
  /// run. File transfers must not overlap with a run, which reads the uploaded files and writes results.
  std::string with_lock(const std::string& command) const {
    return fmt::format("flock -w {} {}/lock {}", remote_run_started_ ? kRemoteRunShutdownTimeout.count() : 0,
                       remote_work_dir_, command);
  }
  std::vector<std::string> rsync(const std::vector<std::string>& arguments) const {
    std::vector<std::string> out{"rsync", "--archive", "--compress", "--rsh=" + shell_line(host_.ssh_argv),
                                 "--rsync-path=" + with_lock("rsync")};
    out.insert(out.end(), arguments.begin(), arguments.end());
    return out;
  }

  /// Runs a program with this process's stdout and stderr, and waits for it to exit. Throws
  /// ErrorKind::environment with the text `failure` if the program fails. Ctrl-C also throws, but only before
  /// the remote run has started: afterwards the results must still be downloaded.
  void run_checked(const std::vector<std::string>& argv, const char* failure) const {
    Process process = Process::start({argv, {}, {}});
    while (!process.wait(Deadline::in(100ms)))
      if (stop_.raised() && !remote_run_started_) fail(ErrorKind::environment, "{}: interrupted", host_.name);
    if (const ExitStatus status = *process.poll(); !status.ok())
      fail(ErrorKind::environment, "{}: {} ({}: {})", host_.name, failure, argv[0], status.text());
  }

  /// Builds the directory to upload, as a tree of symbolic links.
  void stage_files() {
    const fs::path& repository = options_.run.repository;
    const auto add = [&](const fs::path& name, const fs::path& from) {
      fs::create_directories((upload_tree_ / name).parent_path());
      fs::create_symlink(fs::absolute(from), upload_tree_ / name);
    };
    add("bin/o2lab", fs::read_symlink("/proc/self/exe"));
    add("bin/nbdkit-o2lab-filter.so", nbdkit_filter_path());
    add("bin/qemu-o2lab-clock.so", clock_library());
    for (const fs::path& library : loaded_case_libraries()) add("bin/cases" / library.filename(), library);
    for (const char* name : {"lab", "cases", "kernel-config"}) add(name, repository / name);
    for (const auto& [flavour, hash] : make_run_request(options_).kernel_hashes)
      add(KernelRef(flavour).dir(), KernelRef(flavour).dir(repository));
    if (fs::exists(repository / "build/requests")) add("build/requests", repository / "build/requests");
    std::set<std::string> images{"default"};
    for (const RegisteredCase& one : all_cases())
      if (is_case_selected(options_, one))
        images.insert(
            topology_with_stack_of(one.spec, effective_topology_name(one.spec, options_.run.topology)).image);
    for (const std::string& image : images)
      if (image_is_built(repository, image))
        add(fs::path("build/image") / image, repository / "build/image" / image);
    for (const auto& [copy, dir] : build_layers_for_cases(options_.run, cases_selected_by(options_), stop_))
      add(copy, dir);
    for (const auto& [name, file] : arguments_.files_to_upload) add(name, file);
    write_file(upload_tree_ / kRemoteScriptName, remote_launcher_script(), 0755);
  }

  /// Runs the cases on the remote host and returns the exit code. Ctrl-C closes the stdin of run.sh, which
  /// then interrupts the remote run.
  int run_on_host() const {
    const OriginalCommandLine typed{options_.line.args, fs::current_path(), options_.run.command};
    std::vector<std::string> command{
        "env", fmt::format("{}={}", kOriginalCommandVariable, json_text(nlohmann::json(typed)))};
    command.push_back(fmt::format("{}={}", kInvokedNameEnvVar, program_invocation_name));
    for (char** variable = environ; *variable != nullptr; ++variable)
      if (std::string_view(*variable).starts_with("GTEST_")) command.emplace_back(*variable);
    command.push_back(remote_work_dir_ + "/" + kRemoteScriptName);
    if (!options_.resume_dir.empty()) {
      command.insert(command.end(),
                     {"--resume", "results/" + fs::path(options_.resume_dir).filename().native()});
    } else {
      command.insert(command.end(), {"--results", "results"});
      // The host has neither the files that --kernel names nor the default kernel of this checkout.
      if (options_.plan.empty()) command.insert(command.end(), {"--kernel", options_.run.flavour});
      if (!host_.remote_libvirt_uri.empty())
        command.insert(command.end(), {"--connect", host_.remote_libvirt_uri});
      command.insert(command.end(), arguments_.args.begin(), arguments_.args.end());
    }

    std::array<int, 2> ends{};
    if (::pipe2(ends.data(), O_CLOEXEC) != 0) fail_errno("pipe");
    const UniqueFd in(ends[0]);
    UniqueFd held_open(ends[1]);
    Process process = Process::start({ssh(shell_line(command)), {}, {}, in.get()});
    while (!process.wait(Deadline::in(100ms)) && !stop_.raised()) {
    }
    held_open.reset();
    const std::optional<ExitStatus> status = process.wait(Deadline::in(kRemoteRunShutdownTimeout));
    return status && status->signal == 0 ? status->code : kSshConnectionLostExitCode;
  }

  /// Polls the host every few seconds. Returns true if it becomes reachable within `limit`.
  bool wait_for_host(Duration limit) const {
    print_remark("{}: the connection is lost: trying to reconnect for {} min to download the results",
                 host_.name, std::chrono::duration_cast<std::chrono::minutes>(limit).count());
    const Deadline deadline = Deadline::in(limit);
    constexpr int every_ms = 5000;
    pollfd stop{stop_.get(), POLLIN, 0};
    while (!Process::start({ssh("true"), {}, "/dev/null"}).wait(deadline).value_or(ExitStatus{}).ok())
      if (deadline.passed() || ::poll(&stop, 1, every_ms) != 0) return false;
    return true;
  }

  /// Fetches all run directories from the other host, including those of runs whose connection was lost.
  void download_run_directories() const {
    const fs::path downloaded = staging_.path() / "results";
    run_checked(
        rsync({"--exclude=/latest", "--exclude=/.*", remote_path("results/"), (downloaded / "").native()}),
        "cannot download the run directory: the next remote run will download it");
    std::set<fs::path> runs;
    for (const fs::directory_entry& entry : fs::directory_iterator(downloaded))
      runs.insert(entry.path().filename());
    for (const fs::path& run : runs) {
      const fs::path local_dir = options_.run.results_dir / run;
      std::error_code is_new;  // set unless the run was sent to be resumed
      fs::rename(local_dir, staging_.path() / ("old-" + run.native()), is_new);
      fs::rename(downloaded / run, local_dir);
      update_latest_run_link(options_.run.results_dir, run);
      try {
        regenerate_reports(local_dir);
      } catch (const Error& error) {  // the run was interrupted before it had results
        print_remark("{}", error.what());
      }
      print_remark("{}: results downloaded: {}", host_.name, (local_dir / "index.html").native());
    }
    // The remote copy is deleted last, because the downloaded files stay in a temporary directory until the
    // renames above have succeeded.
    run_checked(ssh(with_lock("rm -rf " + remote_work_dir_ + "/results")),
                "cannot delete the remote copy of the run directory");
  }

  const RemoteHost& host_;
  const RunArguments& options_;
  const StopFd& stop_;
  const std::string remote_work_dir_;  ///< working directory on the remote host, relative to $HOME
  const RemoteArguments arguments_;
  const TemporaryDir staging_;
  const fs::path upload_tree_ = staging_.path() / "tree";
  bool remote_run_started_ = false;  ///< the remote run has started, so there are results to download
};

}  // namespace

RemoteArguments remote_arguments(const std::vector<std::string>& args) {
  RemoteArguments out;
  for (size_t i = 1; i < args.size(); ++i) {  // the first is "run"
    const size_t equals = args[i].find('=');
    const std::string name = args[i].substr(0, equals);
    const bool is_local_option = name == "--connect" || name == "--results" || name == "--kernel";
    std::error_code ignored;
    if (is_case_file(args[i]) && fs::is_regular_file(args[i], ignored)) {
      const fs::path sent = fs::path("given") / std::to_string(i) / fs::path(args[i]).filename();
      out.files_to_upload[sent] = args[i];
      for (const ScriptFile& used : files_used_by_case_file(args[i], read_user_text_file(args[i]))) {
        if (used.skip_reason.empty()) {
          out.files_to_upload[sent.parent_path() / used.name] = fs::path(args[i]).parent_path() / used.name;
          print_remark("{}: sent, because {} uses it", used.name, args[i]);
        } else {
          print_remark("{}: not sent, although {} uses it: {}", used.name, args[i], used.skip_reason);
        }
      }
      out.args.push_back(sent);
      continue;
    }
    if (!is_local_option && std::ranges::find(kOptionsThatNameFiles, name) == kOptionsThatNameFiles.end()) {
      out.args.push_back(args[i]);
      continue;
    }
    const bool value_is_next_argument = equals == std::string::npos && i + 1 < args.size();
    std::string value = value_is_next_argument ? args[++i] : args[i].substr(equals + 1);
    if (is_local_option) continue;
    std::error_code error;
    if (fs::is_regular_file(value, error)) {
      const fs::path sent = fs::path("given") / std::to_string(i) / fs::path(value).filename();
      out.files_to_upload[sent] = value;
      value = sent;
    } else if (name == "--topology" && !has_topology(value) && is_topology_path(value)) {
      for (const fs::path& file : topology_files_in(std::exchange(value, ""))) {
        const fs::path sent =
            fmt::format("given/{}/{}-{}", i, out.files_to_upload.size(), file.filename().native());
        out.files_to_upload[sent] = file;
        value += (value.empty() ? "" : ",") + sent.native();
      }
    }
    out.args.insert(out.args.end(), {name, value});
  }
  return out;
}

int run_remote(const RemoteHost& host, const RunArguments& options, const StopFd& stop) {
  reject_unknown_patterns(options.patterns);
  if (!options.against.empty())
    fail(
        ErrorKind::input,
        "--baseline builds kernels, which is not supported with a remote --connect: run the command on that host");
  if (!testing::GTEST_FLAG(output).empty())
    fail(
        ErrorKind::input,
        "--gtest_output is not supported, because its file would stay on the remote host {}: use junit.xml in the run directory instead",
        host.name);
  // The remote host needs the kernel of the run even if no case uses it, to choose the same kernels again.
  RunOptions scratch = options.run;
  assign_kernels_with_options(scratch, cases_selected_by(options), stop);
  build_for_arguments(options, stop);
  if (options.build_only) return 0;
  return RemoteRun(host, options, stop).run();
}

}  // namespace o2lab
