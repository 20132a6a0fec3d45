// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/bench/bench_peers.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/error.h"
#include "base/files/installed.h"
#include "base/process/process.h"
#include "base/text/strings.h"
#include "commands/bench/bench_boot.h"
#include "commands/bench/peer_cloud.h"

namespace o2lab {

namespace {

constexpr Duration kTimedCommandTimeout = 300s;  ///< the commands take seconds on an unloaded host

constexpr Duration kStopPollInterval = 200ms;  ///< how often to check for Ctrl-C during a command
constexpr Duration kKillGracePeriod = 5s;

std::string last_output_line(const fs::path& file) {
  const std::string line = last_line(read_file_or_empty(file));
  return line.empty() ? "no output" : line;
}

}  // namespace

double time_command_in_seconds(const std::vector<std::string>& argv, const fs::path& out, Duration limit,
                               const StopFd& stop) {
  const TimePoint start = Clock::now();
  const Deadline deadline = Deadline::at(start + limit);
  Process process = Process::start({.argv = argv, .env = {}, .out = out});
  std::optional<ExitStatus> status;
  while (
      !(status = process.wait(Deadline::at(std::min(Clock::now() + kStopPollInterval, deadline.when()))))) {
    if (!stop.raised() && !deadline.passed()) continue;
    process.stop_group(kKillGracePeriod);
    if (stop.raised()) fail(ErrorKind::infra, "interrupted");
    fail(ErrorKind::infra, "{}: still running after {}: {}", argv[0], human(limit), last_output_line(out));
  }
  const double seconds = to_seconds(Clock::now() - start);
  if (!status->ok()) fail(ErrorKind::infra, "{}: {}: {}", argv[0], status->text(), last_output_line(out));
  return seconds;
}

OtherToolComparison::OtherToolComparison(std::string name, std::string peer, std::string missing,
                                         const StopFd& stop)
    : metric_{.name = std::move(name), .max_acceptable_value = 1.0, .unavailable_reason = std::move(missing)},
      other_tool_name_(std::move(peer)),
      stop_(stop) {}

std::string OtherToolComparison::measure(const std::function<double()>& ours,
                                         const std::function<double()>& theirs, bool record) {
  if (!metric_.unavailable_reason.empty()) return fmt::format("not compared with {}", other_tool_name_);
  double own = 0, other = 0;
  // o2lab and the other tool take turns to run first, so that a drift in host speed favours neither.
  const bool ours_first = metric_.values.size() % 2 == 0;
  if (ours_first) own = ours();
  try {
    other = theirs();
  } catch (const Error& error) {
    if (stop_.raised()) throw;
    // The other tool has failed, so the values of earlier rounds are dropped. Their median would look like
    // the result of a complete measurement.
    metric_.values.clear();
    metric_.unavailable_reason = error.what();
    return fmt::format("{} failed: {}", other_tool_name_, error.what());
  }
  if (!ours_first) own = ours();
  if (record) metric_.values.push_back(own / other);
  return fmt::format("{:.2f} s, {} {:.2f} s ({:.3f})", own, other_tool_name_, other, own / other);
}

OtherToolsBenchmark::OtherToolsBenchmark(ManualLab& lab, const RunOptions& options, QemuMachineConfig machine,
                                         const StopFd& stop)
    : lab_(lab),
      options_(options),
      machine_(std::move(machine)),
      virtme_ng_path_(find_virtme_ng()),
      stop_(stop),
      kernel_(kernel_for_virtme_ng(options.repository, options.flavour)),
      virtme_ng_comparison_("boot_run_exit / virtme_ng", "virtme-ng",
                            virtme_ng_path_.empty() ? virtme_ng_install_hint() : kernel_.unavailable_reason,
                            stop),
      cloud_image_comparison_("node_ssh / cloud_ssh", "plain Debian", cloud_image_error(options.repository),
                              stop) {}

double OtherToolsBenchmark::time_o2lab_up() {
  return time_command_in_seconds(
      {fs::read_symlink("/proc/self/exe"), "up", "one-node", "--ready", "booted", "--fresh", "--kernel",
       kernel_.flavour, "--accel", name_of(machine_.accel), "--results", options_.results_dir, "--", "true"},
      machine_.runtime_dir / "once.messages", kTimedCommandTimeout, stop_);
}

double OtherToolsBenchmark::time_virtme_ng() {
  return time_command_in_seconds(virtme_ng_command(virtme_ng_path_, kernel_.image, machine_, use_virtiofs_),
                                 machine_.runtime_dir / "vng.messages", kTimedCommandTimeout, stop_);
}

double OtherToolsBenchmark::time_node_boot() {
  double seconds = 0;
  boot_nodes_and_time_first_command(lab_, 1, seconds);
  lab_.power_off();
  return seconds;
}

double OtherToolsBenchmark::time_cloud_image_boot() {
  return to_seconds(boot_and_time_cloud_image(cloud_image_dir(options_.repository), machine_, stop_));
}

std::string OtherToolsBenchmark::run_comparisons(bool record) {
  // Nodes left from an earlier measurement are powered off, because they would compete for the host's CPU.
  lab_.power_off();
  const std::string command = virtme_ng_comparison_.measure([this] { return time_o2lab_up(); },
                                                            [this] { return time_virtme_ng(); }, record);
  const std::string ssh = cloud_image_comparison_.measure([this] { return time_node_boot(); },
                                                          [this] { return time_cloud_image_boot(); }, record);
  return fmt::format("`o2lab up` with a command on kernel {}: {}; SSH to one node: {}",
                     kernel_name_for_users(kernel_.flavour), command, ssh);
}

}  // namespace o2lab
