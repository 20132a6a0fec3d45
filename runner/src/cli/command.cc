// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/command.h"

#include <algorithm>
#include <charconv>
#include <fstream>

#include "base/files/installed.h"
#include "base/leftovers.h"
#include "base/process/signals.h"
#include "base/process/supervisor.h"
#include "base/shell_words.h"
#include "base/text/valid_text.h"
#include "caseapi/case_library.h"
#include "caseapi/case_shapes.h"
#include "cli/cases/selection.h"
#include "cli/remote_host.h"
#include "cli/with_option.h"
#include "kernel/builds.h"
#include "kernel/kernel_argument.h"
#include "kernel/kernel_request.h"
#include "report/formats/terminal_text.h"
#include "run/admission.h"
#include "run/run_trials.h"
#include "script/script_case.h"

namespace o2lab {

namespace {

constexpr const char* kHostOptionsHeading = "Host";

/// Validates --jobs, which must be "auto" or 1 to kMaxWorkers, and replaces "auto" by 0. Returns an error
/// message, or an empty string.
std::string jobs_option_error(std::string& text) {
  if (text == "auto") {
    text = "0";
    return {};
  }
  int number = 0;
  const char* end = std::from_chars(text.data(), text.data() + text.size(), number).ptr;
  return *end == '\0' && number >= 1 && number <= kMaxWorkers
             ? ""
             : fmt::format("{}: must be 1 to {}, or auto", text, kMaxWorkers);
}

}  // namespace

std::optional<OriginalCommandLine> original_client_command() {
  const char* value = std::getenv(kOriginalCommandVariable);
  if (value == nullptr) return std::nullopt;
  try {
    return nlohmann::json::parse(value).get<OriginalCommandLine>();
  } catch (const nlohmann::json::exception& error) {
    fail(ErrorKind::input, "{}: {}", kOriginalCommandVariable, error.what());
  }
}

void print_fatal_error(const Error& error) {
  print_remark("{}", error.what());
  if (const char* file = std::getenv(kErrorFileVariable))
    std::ofstream(file) << json_text(nlohmann::json{{"kind", name_of(error.kind())}, {"text", error.what()}});
}

int run_supervised(const std::function<int(const StopFd&)>& command) {
  for (const std::string& leftover : sweep_leftovers()) print_remark("{}", leftover);
  return run_under_supervisor([&] {
    const StopSignalHandler signals;
    const auto with_signal_code = [&](int code) {
      return signals.first_signal_received() != 0 ? 128 + signals.first_signal_received() : code;
    };
    try {
      const int code = command(signals.stop());
      return code == kInterrupted ? with_signal_code(code) : code;
    } catch (const Error& error) {
      print_fatal_error(error);
      return with_signal_code(exit_code(error.kind()));
    }
  });
}

RunOptions default_run_options() {
  RunOptions out;
  out.repository = repository_root();
  out.flavour = default_kernel(out.repository);
  out.results_dir = fs::absolute(default_results_dir(out.repository));
  return out;
}

void normalize_run_options(RunOptions& run, CommandLine& line, bool supports_remote) {
  if (!supports_remote && parse_remote_host(run.libvirt_uri))
    fail(
        ErrorKind::input,
        "--connect {}: only `o2lab run` supports a remote host: log in to that host and run the command there",
        run.libvirt_uri);
  if (run.topology == kShortTimeoutsTopology) run.topology.clear();
  if (run.seed == 0) {
    run.seed = 1 + static_cast<uint64_t>(to_ns(Clock::now()) + wall_offset_ns()) % 999999;
    line.args.insert(std::find(line.args.begin(), line.args.end(), "--"),
                     {"--seed", std::to_string(run.seed)});
  }
  name_drawn_shape(line.args, run.seed);
  std::vector<std::string> argv = line.args;
  argv.insert(argv.begin(), line.program);
  run.command = shell_line(argv);
  run.command_args = line.args;
  for (const auto& [name, value] : kernel_request().build_variables())
    run.command.insert(0, fmt::format("{}={} ", name, shell_line({value})));
  if (line.shard.total > 1)
    run.command.insert(
        0, fmt::format("GTEST_TOTAL_SHARDS={} GTEST_SHARD_INDEX={} ", line.shard.total, line.shard.index));
  if (line.resumed) {
    run.command = line.resumed->command;
    run.command_args = line.resumed->args;
    run.topology = line.resumed->topology;
    run.results_dir = line.resumed->run_dir.parent_path();
    run.run_id = line.resumed->run_dir.filename();
  }
  if (const std::optional<OriginalCommandLine> typed = original_client_command()) {
    run.command = typed->command;
    run.command_args = typed->args;
  }
}

void load_cases() {
  load_cases_beside_program();
  register_scripts_of(repository_root());
  promote_cases_of_lab_test(repository_root());
  if (const fs::path own = user_cases_dir(); !own.empty()) compile_and_load_cases(own, repository_root());
}

std::string kernel_option_error(std::string& text) try {
  text = resolve_kernel_argument(text).name();
  return "";
} catch (const Error& error) {
  return error.what();
}

std::string kernel_of_variable(const std::string& otherwise) {
  std::string kernel = kernel_request().kernel;
  if (kernel.empty()) return otherwise;
  std::string error = kernel_option_error(kernel);
  if (error.empty()) error = flavour_error(repository_root(), kernel);
  if (!error.empty()) fail(ErrorKind::input, "KERNEL={}: {}", kernel_request().kernel, error);
  return kernel;
}

void apply_kernel_variable(Args& args, std::set<std::string> overriding_options) {
  overriding_options.insert({"--kernel", "--plan", "--resume", "--lab", "--help", "-h"});
  const auto overrides = [&](const std::string& word) {
    return overriding_options.contains(word.substr(0, word.find('=')));
  };
  std::vector<std::string>& words = args.arguments();
  CommandLine& line = args.command_line();
  if (line.resumed || std::any_of(words.begin(), std::ranges::find(words, "--"), overrides) ||
      kernel_of_variable("").empty())
    return;
  words.insert(words.begin() + 1, {"--kernel", kernel_request().kernel});
  line.args.insert(std::ranges::find(line.args, "--"), {"--kernel", kernel_request().kernel});
}

std::vector<std::string> warn_of_unused_variables(const std::vector<std::string>& kernels, SeriesUse use) {
  std::vector<std::string> warnings =
      kernel_request().unused_variable_warnings(repository_root(), kernels, use);
  for (const std::string& warning : warnings) print_remark("warning: {}", warning);
  return warnings;
}

void add_kernel_option(Args& args, std::string& kernel) {
  apply_kernel_variable(args);
  args.add(
          "--kernel", kernel,
          "Your kernel: a source tree, a built tree, .deb or .rpm files, or a directory with vmlinuz and modules. Debian's kernel: debian, or a version such as 7.3 or 6.1.0-18-amd64. With the lab's fixes and membership patches: patched, lab, debug, kasan or gcov; FLAVOUR@PART ends the series at that part, and FLAVOUR@none applies no patch. Variable: KERNEL")
      .shows_default(kernel_name_for_users(kernel))
      .checked_by(kernel_option_error);
  add_with_option_to_kernel(args, kernel);
}

void add_jobs_option(Args& args, int& jobs, const std::string& help) {
  args.add("-j,--jobs", jobs, help + ". auto: as many as this host has resources for")
      .checked_by(jobs_option_error, "N|auto")
      .shows_default(jobs == 0 ? "auto" : std::to_string(jobs));
}

void add_accel_option(Args& args, RunOptions& run, const char* help) {
  args.add_callback<std::string>(
          "--accel", [&run](const std::string& text) { run.accel = accel_from(text); }, help)
      .shows_default("auto")
      .group(kHostOptionsHeading);
}

void add_results_option(Args& args, fs::path& results, const char* help) {
  args.add("--results", results, help).shows_type("DIR").shows_default().checked_by([](std::string& text) {
    if (text.empty()) return "is empty";
    text = fs::absolute(text);
    return "";
  });
}

void add_host_options(Args& args, RunOptions& run) {
  add_accel_option(args, run);
  add_clock_option(args, run);
  args.add("--connect", run.libvirt_uri, "libvirt URI; default: embedded driver")
      .shows_type("URI")
      .group(kHostOptionsHeading);
  add_results_option(args, run.results_dir);
}

void add_run_options(Args& args, RunOptions& run) {
  args.add(
      "--topology", run.topology,
      "Cluster layout and timeouts: the name of a topology file in lab/topologies/ (three-node, …), or a path. kernel-defaults uses the kernel's default timeouts; short uses timeouts of a few seconds. auto, the default of `run`, `try` and `bisect`, is kernel-defaults for each case on the lab's clock, and otherwise the case's own. With --clock real, and with --connect to the local host, the default is short");
  add_kernel_option(args, run.flavour);
  add_accel_option(
      args, run,
      "QEMU accelerator: auto (KVM if it works, for the cases that are faster with it; for all after `o2lab doctor --compare` has passed), kvm or tcg");
  add_clock_option(args, run);
  args.add(
          "--connect", run.libvirt_uri,
          "libvirt URI: qemu:///session, qemu:///system; default: embedded driver. `o2lab run` also accepts a remote host: qemu+ssh://[USER@]HOST[:PORT], with a key from ssh-agent or ?keyfile=FILE")
      .shows_type("URI")
      .group(kHostOptionsHeading);
  add_results_option(args, run.results_dir);
}

void add_clock_option(Args& args, RunOptions& run) {
  args.add_callback<std::string>(
          "--clock",
          [&run](const std::string& text) {
            run.clock = parse_clock_speed(text);
            if (text == "skip") run.kvm_may_skip_time = true;
          },
          "Speed of the virtual clock (lab time) that the nodes, disks, network and checks share. auto: fast-forward while all nodes are idle, and run at the host's speed otherwise; skip: like auto, but KVM nodes fast-forward even if the host has not passed `o2lab doctor --compare`; N: run N times as fast as the host's clock; real: use the host's clock. Default: auto, but real for KVM nodes on such a host, and for `o2lab up`")
      .shows_type("auto|skip|real|N")
      .group(kHostOptionsHeading);
}

void add_history_dir_option(Args& args, fs::path& results) {
  add_results_option(
      args, results,
      "Results directory whose history is read. Each directory given to `o2lab run --results` has its own history");
}

void add_exec_options(Args& args, ExecOptions& options) {
  args.add_callback<double>(
          "--timeout",
          [&options](double seconds) {
            options.timeout = std::chrono::duration_cast<Duration>(std::chrono::duration<double>(seconds));
          },
          "Timeout for CMD in seconds. When it expires, CMD is terminated and the exit status is 124")
      .shows_type("SECONDS")
      .in_range(0.001, 1e8);
  args.add_flag("-n,--no-input", options.no_stdin,
                "Do not forward stdin to CMD, for example inside a loop that reads stdin");
}

void add_lab_id_option(Args& args, std::string& lab) {
  args.add(
          "--lab", lab,
          "ID of the lab, as shown by `o2lab status`. Default: the only lab of this checkout that `o2lab up` or --keep left running")
      .shows_type("ID");
}

}  // namespace o2lab
