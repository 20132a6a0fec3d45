// SPDX-License-Identifier: GPL-2.0-or-later
// Starts QEMU directly, without libvirt, for the baselines that `o2lab bench` compares with.
#pragma once

#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/fd.h"
#include "base/process.h"
#include "base/wait.h"
#include "console/line_source.h"
#include "console/reader_loop.h"
#include "vm/accel.h"

namespace o2lab {

/// Properties that all machines in a comparison share.
struct PlainMachine {
  uint64_t memory = 0;  ///< bytes
  int vcpus = 1;
  Accel accel = Accel::tcg;
  fs::path runtime_dir;  ///< directory for sockets
};

/// QEMU command line for a machine without any devices; callers add what they need.
std::vector<std::string> plain_command(const PlainMachine& machine);

/// A QEMU process that the bench starts itself, without libvirt. Watches the first serial port for one line.
/// The destructor ends the process.
class PlainQemu {
 public:
  /// `name` is used in messages and file names. `is_expected_line` is called on another thread for each
  /// console line. `stop` aborts waits.
  PlainQemu(std::string name, std::vector<std::string> command, const fs::path& runtime_dir,
            const StopFd& stop, std::function<bool(const std::string&)> is_expected_line);

  TimePoint started() const { return started_; }
  /// Waits for the expected line and returns its time. Throws an error with the last console line if the line
  /// does not appear within `limit`, or if QEMU exits first.
  TimePoint wait_line(Duration limit);

 private:
  std::string name_;
  fs::path messages_;
  WaitHub hub_;
  WaitHub::Guard guard_;
  std::mutex mutex_;
  std::optional<TimePoint> reached_;
  bool ended_ = false;
  std::string last_ = "no console output";
  ReaderLoop readers_;
  std::optional<LineSource> console_;
  TimePoint started_;
  std::optional<Process> qemu_;
};

/// The baseline for boot times: a kernel with the smallest possible machine and userspace.
struct BareSpec {
  fs::path kernel;
  fs::path initrd;  ///< contains one program, which prints a line and waits
  std::string cmdline;
  PlainMachine machine;
};

/// Returns the kernel command line of a node without root disk, init and o2lab parameters. All other
/// parameters stay, so that they affect the baseline as well.
std::string bare_cmdline(const std::string& node_cmdline);

/// Boots the kernel on the machine type of domain_xml() without its devices, and then stops QEMU. Returns the
/// time from starting QEMU to the first line from userspace. Throws an error if that line does not appear or
/// `stop` is raised.
Duration boot_bare(const BareSpec& spec, const StopFd& stop);

}  // namespace o2lab
