// SPDX-License-Identifier: GPL-2.0-or-later
// `o2lab doctor` checks that this host has the programs, disk space, kernels and image that a lab needs.
// With KVM, it also checks the lab's clock.
#include <fmt/format.h>
#include <unistd.h>

#include "base/error.h"
#include "base/files/installed.h"
#include "base/files/paths.h"
#include "base/process/host_limits.h"
#include "base/process/process.h"
#include "base/text/option_words.h"
#include "base/text/valid_text.h"
#include "cli/command.h"
#include "commands/host/accel_runs.h"
#include "commands/host/clock_check.h"
#include "commands/host/host_check_result.h"
#include "disk/nbdkit_disk_path.h"
#include "kernel/builds.h"
#include "kernel/node_builds.h"
#include "vm/accel.h"
#include "vm/kvm_approval.h"
#include "worker/preflight.h"

namespace o2lab {

namespace {

struct DoctorOptions {
  RunOptions run = default_run_options();
  bool json = false, compare = false;
  bool names_kernel = false;  ///< the command line has --kernel; the variable KERNEL does not count
  std::vector<std::string> patterns;
  int jobs = 0;
};

HostCheckResult check_program_installed(const std::string& name, const std::string& package) {
  const fs::path found = find_program(name);
  if (found.empty())
    return {CheckLevel::bad, name, fmt::format("not found: apt-get install {} (or `make deps`)", package)};
  return {CheckLevel::good, name, found.native()};
}

HostCheckResult check_nbdkit() try {
  const HostCheckResult found = check_program_installed("nbdkit", "nbdkit");
  const std::string problem = found.level == CheckLevel::good ? filter_load_error() : "";
  return problem.empty() ? found : HostCheckResult{CheckLevel::bad, "nbdkit", problem};
} catch (const Error& error) {
  return {CheckLevel::bad, "nbdkit", error.what()};
}

HostCheckResult check_free_space(const char* what, const fs::path& dir, uint64_t needed_bytes) {
  const uint64_t free = free_bytes(dir);
  const std::string text = fmt::format("{}: {} MiB free", dir.native(), free >> 20);
  if (free < needed_bytes)
    return {CheckLevel::bad, what,
            fmt::format("{}, {} MiB are needed: free up space, or choose another directory", text,
                        needed_bytes >> 20)};
  return {CheckLevel::good, what, text};
}

HostCheckResult check_kernel_build(const fs::path& root, const char* flavour, CheckLevel level_if_missing) {
  const std::string what = fmt::format("kernel {}", flavour);  // scripts look this name up in --json
  if (!kernel_is_built(root, flavour))
    return {has_build_recipes(root) ? CheckLevel::note : level_if_missing, what,
            "not built: " + kernel_build_command(flavour)};
  try {
    return {CheckLevel::good, what, load_kernel(root, flavour).release};
  } catch (const Error& error) {
    return {level_if_missing, what, error.what()};
  }
}

std::vector<HostCheckResult> check_host(const RunOptions& run, const KvmProbe& kvm) {
  const fs::path &root = run.repository, &results = run.results_dir;
  std::vector<HostCheckResult> out;
  out.push_back({kvm.usable ? CheckLevel::good : CheckLevel::note, "KVM",
                 kvm.usable ? kvm.reason : kvm.reason + "; TCG is used instead"});
  out.push_back(
      {CheckLevel::good, "resources",
       fmt::format("CPUs: {}, available memory: {} MiB", usable_cpu_count(), available_memory() >> 20)});
  out.push_back(check_program_installed("qemu-system-x86_64", "qemu-system-x86"));
  out.push_back(check_nbdkit());
  out.push_back(check_program_installed("fsck.ocfs2", "ocfs2-tools"));
  if (const std::string why = mtab_error(); !why.empty())
    out.push_back({CheckLevel::bad, "mount table", why});
  HostCheckResult gfs2 = check_program_installed("fsck.gfs2", "gfs2-utils");
  if (gfs2.level == CheckLevel::bad)
    gfs2 = {CheckLevel::note, gfs2.checked_item, gfs2.text + "; only GFS2 cases need it"};
  out.push_back(gfs2);
  out.push_back(check_program_installed("ssh", "openssh-client"));
  const fs::path driver = "/usr/lib/x86_64-linux-gnu/libvirt/connection-driver/libvirt_driver_qemu.so";
  out.push_back(fs::exists(driver)
                    ? HostCheckResult{CheckLevel::good, "libvirt", "embedded QEMU driver"}
                    : HostCheckResult{CheckLevel::bad, "libvirt",
                                      "no QEMU driver: apt-get install libvirt-daemon-driver-qemu"});
  const bool firmware = fs::exists("/usr/share/qemu/qboot.rom");
  out.push_back(
      {firmware ? CheckLevel::good : CheckLevel::bad, "firmware",
       firmware ? "/usr/share/qemu/qboot.rom" : "qboot.rom missing: apt-get install qemu-system-data"});
  out.push_back(check_free_space("cache", cache_dir(), 2ULL << 30));
  std::error_code ignored;
  fs::create_directories(results, ignored);
  out.push_back(check_free_space("results", results, 1ULL << 30));
  out.push_back(check_kernel_build(root, run.flavour.c_str(), CheckLevel::bad));
  out.push_back(check_kernel_build(root, "debug", CheckLevel::note));
  try {
    out.push_back({CheckLevel::good, "image", load_image(root, "default").dir.native()});
  } catch (const Error& error) {
    const bool run_builds_it = has_build_recipes(root) && !image_is_built(root, "default");
    out.push_back({run_builds_it ? CheckLevel::note : CheckLevel::bad, "image", error.what()});
  }
  return out;
}

/// A failure is only a note, because TCG remains.
void add_clock_checks(const RunOptions& run, const StopFd& stop, std::vector<HostCheckResult>& out) {
  const KvmApproval::State state = kvm_approval_of_this_host().state;
  if (state == KvmApproval::State::unsupported || lacks_requirement(out)) return;
  if (!kernel_is_built(run.repository, run.flavour) || !image_is_built(run.repository, "default")) {
    out.push_back({CheckLevel::note, "clock under KVM", "not checked: the kernel or the image is not built"});
    return;
  }
  bool has_failed = false;
  try {
    for (const ClockCheck& check : check_clock_under_kvm(run, stop)) {
      out.push_back({check.passed ? CheckLevel::good : CheckLevel::note, check.name,
                     (check.passed ? "" : "FAILED: ") + check.text, true});
      has_failed = has_failed || !check.passed;
    }
  } catch (const Error& error) {
    if (stop.raised()) throw;
    out.push_back({CheckLevel::bad, "clock under KVM", error.what()});
  }
  // A busy host may fail a check. A refusal would cancel the comparison of its next night.
  if (has_failed && state == KvmApproval::State::approved && run.flavour == kKnownGoodKernel)
    KvmApprovals::of_this_host().remove();
}

/// Returns the exit code.
int print_host_checks(const DoctorOptions& options, const std::vector<HostCheckResult>& checks) {
  fmt::print("{}", options.json ? json_text(host_checks_json(checks), 2) + "\n" : host_checks_text(checks));
  return lacks_requirement(checks) ? 3 : 0;
}

int check_kvm_host(const DoctorOptions& options, const KvmProbe& kvm, const StopFd& stop) {
  RunOptions on_nodes = options.run;
  if (!options.names_kernel && (options.compare || kernel_is_built(on_nodes.repository, kKnownGoodKernel)))
    on_nodes.flavour = kKnownGoodKernel;
  if (options.compare) return compare_accelerators(on_nodes, options.patterns, options.jobs, stop);
  std::vector<HostCheckResult> checks = check_host(options.run, kvm);
  add_clock_checks(on_nodes, stop, checks);
  const KvmApproval approval = kvm_approval_of_this_host();
  checks.push_back({approval.state == KvmApproval::State::approved ? CheckLevel::good : CheckLevel::note,
                    "--accel auto", approval.text()});
  return print_host_checks(options, checks);
}

}  // namespace

int doctor_command(Args& args) {
  DoctorOptions options;
  const Args::Option json = args.add_flag("--json", options.json, "Print JSON");
  const Args::Option compare =
      args.add_flag(
              "--compare", options.compare,
              "Run the default selection on Debian's kernel under KVM and under TCG, and print verdicts, fence times and CPU time side by side. If they agree and KVM is faster, --accel auto uses KVM for all cases, until the host's kernel, CPU or QEMU changes. Otherwise the exit code is 1. With --kernel, the result is only printed")
          .excludes(json);
  args.add("--cases", options.patterns, "Compare these cases instead, without approving the host")
      .shows_type("PATTERN")
      .needs(compare);
  add_jobs_option(args, options.jobs, "Compare N cases in parallel");
  options.names_kernel =
      option_value(args.arguments(), "--kernel") || option_value(args.arguments(), "--with");
  add_kernel_option(args, options.run.flavour);
  add_results_option(args, options.run.results_dir);
  if (!args.parse()) return 0;
  const KvmProbe kvm = probe_kvm();
  if (const std::string missing = kvm.usable ? missing_kvm_clock_feature() : kvm.reason;
      options.compare && !missing.empty())
    fail(ErrorKind::environment, "--compare: only TCG can skip idle time on this host: {}", missing);
  if (!kvm.usable) return print_host_checks(options, check_host(options.run, kvm));
  return run_supervised([&](const StopFd& stop) {
    const int code = check_kvm_host(options, kvm, stop);
    std::fflush(stdout);
    return code;
  });
}

}  // namespace o2lab
