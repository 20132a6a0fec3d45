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
#include "base/process/process.h"
#include "base/wait.h"
#include "console/line_source.h"
#include "console/reader_loop.h"
#include "vm/accel.h"

namespace o2lab {

/// The VM settings that a lab node and the baseline VMs of `o2lab bench` have in common.
struct QemuMachineConfig {
  uint64_t memory_bytes = 0;  ///< RAM of the guest
  int vcpus = 1;
  Accel accel = Accel::tcg;
  fs::path runtime_dir;  ///< directory for sockets
};

/// QEMU command line for a machine without any devices; callers add what they need.
std::vector<std::string> minimal_qemu_command(const QemuMachineConfig& machine);

/// A QEMU process that `o2lab bench` starts directly, without libvirt. The class watches the guest's serial
/// console for an expected line. The destructor terminates QEMU.
class StandaloneQemu {
 public:
  /// `name` is used in messages and file names. `is_expected_line` is called on another thread for each
  /// console line. `stop` aborts waits.
  StandaloneQemu(std::string name, std::vector<std::string> command, const fs::path& runtime_dir,
                 const StopFd& stop, std::function<bool(const std::string&)> is_expected_line);

  TimePoint start_time() const { return start_time_; }
  /// Waits for the expected console line and returns its arrival time. Throws, quoting the last console line,
  /// if the expected line does not appear within `limit` or QEMU exits first.
  TimePoint wait_for_expected_console_line(Duration limit);

 private:
  std::string name_;
  fs::path qemu_output_file_;
  WaitHub wait_hub_;
  WaitHub::Guard interrupt_guard_;
  std::mutex mutex_;
  std::optional<TimePoint> expected_line_time_;
  bool console_closed_ = false;
  std::string last_console_line_ = "no console output";
  ReaderLoop console_reader_loop_;
  std::optional<LineSource> console_;
  TimePoint start_time_;
  std::optional<Process> qemu_;
};

/// The baseline for boot times: a kernel with the smallest possible machine and userspace.
struct BaselineBootSpec {
  fs::path kernel;
  fs::path initrd;  ///< contains one program, which prints a line and waits
  std::string cmdline;
  QemuMachineConfig machine;
};

/// Returns `node_cmdline` without the root=, rootfstype=, ro, init= and o2lab.* parameters. All other kernel
/// parameters stay, so that they affect the baseline VM's boot time as they affect a node's.
std::string baseline_kernel_cmdline(const std::string& node_cmdline);

/// Boots the kernel in a VM with the machine type of a lab node but without its devices, and then stops QEMU.
/// Returns the time from starting QEMU to the first console line from userspace. Throws if that line does not
/// appear or `stop` is triggered.
Duration time_baseline_boot(const BaselineBootSpec& spec, const StopFd& stop);

}  // namespace o2lab
