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

constexpr Duration kLimit = 300s;  ///< generous: takes seconds on an idle host

constexpr Duration kPollInterval = 200ms;  ///< how often `stop` is checked
constexpr Duration kGrace = 5s;

std::string last_output_line(const fs::path& file) {
  const std::string line = last_line(read_file_or_empty(file));
  return line.empty() ? "no output" : line;
}

}  // namespace

double timed_run(const std::vector<std::string>& argv, const fs::path& out, Duration limit,
                 const StopFd& stop) {
  const TimePoint begun = Clock::now();
  const Deadline deadline = Deadline::at(begun + limit);
  Process process = Process::start({.argv = argv, .env = {}, .out = out});
  std::optional<ExitStatus> status;
  while (!(status = process.wait(Deadline::at(std::min(Clock::now() + kPollInterval, deadline.when()))))) {
    if (!stop.raised() && !deadline.passed()) continue;
    process.stop_group(kGrace);
    if (stop.raised()) fail(ErrorKind::infra, "interrupted");
    fail(ErrorKind::infra, "{}: still running after {}: {}", argv[0], human(limit), last_output_line(out));
  }
  const double seconds = to_seconds(Clock::now() - begun);
  if (!status->ok()) fail(ErrorKind::infra, "{}: {}: {}", argv[0], status->text(), last_output_line(out));
  return seconds;
}

PeerFigure::PeerFigure(std::string name, std::string peer, std::string missing, const StopFd& stop)
    : figure_{.name = std::move(name), .goal = 1.0, .missing = std::move(missing)},
      peer_(std::move(peer)),
      stop_(stop) {}

std::string PeerFigure::measure(const std::function<double()>& ours, const std::function<double()>& theirs,
                                bool record) {
  if (!figure_.missing.empty()) return fmt::format("not compared with {}", peer_);
  double own = 0, other = 0;
  // Alternate the order, so that a drift of the host favours neither.
  const bool ours_first = figure_.values.size() % 2 == 0;
  if (ours_first) own = ours();
  try {
    other = theirs();
  } catch (const Error& error) {
    if (stop_.raised()) throw;
    // Drop earlier rounds, because their median would look like a complete measurement.
    figure_.values.clear();
    figure_.missing = error.what();
    return fmt::format("{} failed: {}", peer_, error.what());
  }
  if (!ours_first) own = ours();
  if (record) figure_.values.push_back(own / other);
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
      cloud_("node_ssh / cloud_ssh", "plain Debian", cloud_missing(options.repository), stop) {}

double BenchPeers::up_command() {
  return timed_run(
      {fs::read_symlink("/proc/self/exe"), "up", "one-node", "--ready", "booted", "--fresh", "--kernel",
       kernel_.flavour, "--accel", name_of(machine_.accel), "--results", options_.results, "--", "true"},
      machine_.runtime_dir / "once.messages", kLimit, stop_);
}

double BenchPeers::virtme_ng() {
  return timed_run(vng_command(program_, kernel_.image, machine_, virtiofs_),
                   machine_.runtime_dir / "vng.messages", kLimit, stop_);
}

double BenchPeers::node_to_ssh() {
  double seconds = 0;
  boot_until_answered(lab_, 1, seconds);
  lab_.power_off();
  return seconds;
}

double BenchPeers::cloud_to_ssh() {
  return to_seconds(boot_cloud(cloud_image(options_.repository), machine_, stop_));
}

std::string BenchPeers::run_pairs(bool record) {
  // A running node would use part of the host.
  lab_.power_off();
  const std::string command =
      vng_.measure([this] { return up_command(); }, [this] { return virtme_ng(); }, record);
  const std::string ssh =
      cloud_.measure([this] { return node_to_ssh(); }, [this] { return cloud_to_ssh(); }, record);
  return fmt::format("up with a command on kernel {}: {}; SSH to one node: {}", kernel_.flavour, command,
                     ssh);
}

}  // namespace o2lab
