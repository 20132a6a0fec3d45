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

/// The VM settings that a lab node and the baseline VMs of `o2lab bench` have in common.
struct PlainMachine {
  uint64_t memory = 0;  ///< RAM of the guest
  int vcpus = 1;
  Accel accel = Accel::tcg;
  fs::path runtime_dir;  ///< directory for sockets
};

/// QEMU command line for a machine without any devices; callers add what they need.
std::vector<std::string> plain_command(const PlainMachine& machine);

/// A QEMU process that `o2lab bench` starts directly, without libvirt. The class watches the guest's serial
/// console for an expected line. The destructor terminates QEMU.
class PlainQemu {
 public:
  /// `name` is used in messages and file names. `is_expected_line` is called on another thread for each
  /// console line. `stop` aborts waits.
  PlainQemu(std::string name, std::vector<std::string> command, const fs::path& runtime_dir,
            const StopFd& stop, std::function<bool(const std::string&)> is_expected_line);

  TimePoint started() const { return started_; }
  /// Waits for the expected console line and returns its arrival time. Throws, quoting the last console line,
  /// if the expected line does not appear within `limit` or QEMU exits first.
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

/// Returns `node_cmdline` without the root=, rootfstype=, ro, init= and o2lab.* parameters. All other kernel
/// parameters stay, so that they affect the baseline VM's boot time as they affect a node's.
std::string bare_cmdline(const std::string& node_cmdline);

/// Boots the kernel in a VM with the machine type of a lab node but without its devices, and then stops QEMU.
/// Returns the time from starting QEMU to the first console line from userspace. Throws if that line does not
/// appear or `stop` is triggered.
Duration boot_bare(const BareSpec& spec, const StopFd& stop);

}  // namespace o2lab
