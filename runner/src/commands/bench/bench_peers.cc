// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/bench/bench_peers.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/error.h"
#include "base/process.h"
#include "base/strings.h"
#include "commands/bench/bench_boot.h"
#include "commands/bench/peer_cloud.h"

namespace o2lab {

namespace {

constexpr Duration kPeerTimeout = 300s;  ///< the commands take seconds on an unloaded host

constexpr Duration kPollInterval = 200ms;  ///< how often to check for Ctrl-C during a command
constexpr Duration kKillGracePeriod = 5s;

std::string last_output_line(const fs::path& file) {
  const std::string line = last_line(read_file_or_empty(file));
  return line.empty() ? "no output" : line;
}

}  // namespace

double timed_run(const std::vector<std::string>& argv, const fs::path& out, Duration limit,
                 const StopFd& stop) {
  const TimePoint start = Clock::now();
  const Deadline deadline = Deadline::at(start + limit);
  Process process = Process::start({.argv = argv, .env = {}, .out = out});
  std::optional<ExitStatus> status;
  while (!(status = process.wait(Deadline::at(std::min(Clock::now() + kPollInterval, deadline.when()))))) {
    if (!stop.raised() && !deadline.passed()) continue;
    process.stop_group(kKillGracePeriod);
    if (stop.raised()) fail(ErrorKind::infra, "interrupted");
    fail(ErrorKind::infra, "{}: still running after {}: {}", argv[0], human(limit), last_output_line(out));
  }
  const double seconds = to_seconds(Clock::now() - start);
  if (!status->ok()) fail(ErrorKind::infra, "{}: {}: {}", argv[0], status->text(), last_output_line(out));
  return seconds;
}

PeerComparison::PeerComparison(std::string name, std::string peer, std::string missing, const StopFd& stop)
    : metric_{.name = std::move(name), .goal = 1.0, .missing = std::move(missing)},
      peer_(std::move(peer)),
      stop_(stop) {}

std::string PeerComparison::measure(const std::function<double()>& ours,
                                    const std::function<double()>& theirs, bool record) {
  if (!metric_.missing.empty()) return fmt::format("not compared with {}", peer_);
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
    metric_.missing = error.what();
    return fmt::format("{} failed: {}", peer_, error.what());
  }
  if (!ours_first) own = ours();
  if (record) metric_.values.push_back(own / other);
  return fmt::format("{:.2f} s, {} {:.2f} s ({:.3f})", own, peer_, other, own / other);
}

BenchPeers::BenchPeers(ManualLab& lab, const RunOptions& options, PlainMachine machine, const StopFd& stop)
    : lab_(lab),
      options_(options),
      machine_(std::move(machine)),
      program_(find_vng()),
      stop_(stop),
      kernel_(kernel_for_vng(options.repository, options.flavour)),
      vng_("boot_run_exit / virtme_ng", "virtme-ng", program_.empty() ? vng_hint() : kernel_.missing, stop),
      cloud_("node_ssh / cloud_ssh", "plain Debian", cloud_image_error(options.repository), stop) {}

double BenchPeers::time_o2lab_up() {
  return timed_run(
      {fs::read_symlink("/proc/self/exe"), "up", "one-node", "--ready", "booted", "--fresh", "--kernel",
       kernel_.flavour, "--accel", name_of(machine_.accel), "--results", options_.results, "--", "true"},
      machine_.runtime_dir / "once.messages", kPeerTimeout, stop_);
}

double BenchPeers::time_virtme_ng() {
  return timed_run(vng_command(program_, kernel_.image, machine_, virtiofs_),
                   machine_.runtime_dir / "vng.messages", kPeerTimeout, stop_);
}

double BenchPeers::time_node_boot() {
  double seconds = 0;
  boot_until_answered(lab_, 1, seconds);
  lab_.power_off();
  return seconds;
}

double BenchPeers::time_cloud_boot() {
  return to_seconds(boot_cloud(cloud_image(options_.repository), machine_, stop_));
}

std::string BenchPeers::run_pairs(bool record) {
  // Nodes left from an earlier measurement are powered off, because they would compete for the host's CPU.
  lab_.power_off();
  const std::string command =
      vng_.measure([this] { return time_o2lab_up(); }, [this] { return time_virtme_ng(); }, record);
  const std::string ssh =
      cloud_.measure([this] { return time_node_boot(); }, [this] { return time_cloud_boot(); }, record);
  return fmt::format("`o2lab up` with a command on kernel {}: {}; SSH to one node: {}", kernel_.flavour,
                     command, ssh);
}

}  // namespace o2lab
