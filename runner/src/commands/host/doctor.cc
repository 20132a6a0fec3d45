// SPDX-License-Identifier: GPL-2.0-or-later
// `o2lab doctor` checks that this host has the programs, disk space, kernels and image that a lab needs.
#include <fmt/format.h>
#include <unistd.h>

#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/host_limits.h"
#include "base/installed.h"
#include "base/paths.h"
#include "base/process.h"
#include "base/valid_text.h"
#include "cli/command.h"
#include "disk/nbdkit_disk_path.h"
#include "kernel/builds.h"
#include "kernel/node_builds.h"
#include "vm/accel.h"
#include "worker/preflight.h"

namespace o2lab {

namespace {

struct DoctorOptions {
  fs::path results = default_run_options().results_dir;
  bool json = false;
};

enum class CheckLevel { good, note, bad };

struct HostCheckResult {
  CheckLevel level;
  std::string checked_item;
  std::string text;  ///< the result, with a remedy if the check failed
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
  const std::string what = fmt::format("kernel {}", flavour);
  if (!kernel_is_built(root, flavour))
    return {has_build_recipes(root) ? CheckLevel::note : level_if_missing, what,
            "not built: " + kernel_build_command(flavour)};
  try {
    return {CheckLevel::good, what, load_kernel(root, flavour).release};
  } catch (const Error& error) {
    return {level_if_missing, what, error.what()};
  }
}

std::vector<HostCheckResult> check_host(const fs::path& root, const fs::path& results) {
  std::vector<HostCheckResult> out;
  const KvmProbe kvm = probe_kvm();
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
  out.push_back(check_kernel_build(root, default_kernel(root).c_str(), CheckLevel::bad));
  out.push_back(check_kernel_build(root, "debug", CheckLevel::note));
  try {
    out.push_back({CheckLevel::good, "image", load_image(root, "default").dir.native()});
  } catch (const Error& error) {
    const bool run_builds_it = has_build_recipes(root) && !image_is_built(root, "default");
    out.push_back({run_builds_it ? CheckLevel::note : CheckLevel::bad, "image", error.what()});
  }
  return out;
}

const char* level_label(CheckLevel level) {
  return level == CheckLevel::good ? "ok" : level == CheckLevel::note ? "note" : "MISSING";
}

}  // namespace

static int run_doctor(const DoctorOptions& options) {
  const std::vector<HostCheckResult> checks = check_host(repository_root(), options.results);
  nlohmann::ordered_json out = nlohmann::ordered_json::array();
  bool bad = false;
  for (const HostCheckResult& result : checks) {
    bad = bad || result.level == CheckLevel::bad;
    out.push_back(
        {{"what", result.checked_item}, {"state", level_label(result.level)}, {"text", result.text}});
    if (!options.json)
      fmt::print("{:<8} {:<18} {}\n", level_label(result.level), result.checked_item, result.text);
  }
  if (options.json) fmt::print("{}\n", json_text(out, 2));
  return bad ? 3 : 0;
}

int doctor_command(Args& args) {
  DoctorOptions options;
  args.add_flag("--json", options.json, "Print JSON");
  if (!args.parse()) return 0;
  return run_doctor(options);
}

}  // namespace o2lab
