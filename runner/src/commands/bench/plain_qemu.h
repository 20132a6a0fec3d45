// SPDX-License-Identifier: GPL-2.0-or-later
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
  fs::path runtime_dir;  ///< folder for sockets
};

/// QEMU command line for a machine without any devices; callers add what they need.
std::vector<std::string> plain_command(const PlainMachine& machine);

/// A QEMU process that the bench starts itself, without libvirt. Watches the first serial port for one line.
/// The destructor ends the process.
class PlainQemu {
 public:
  /// `name`: used in messages and file names. `wanted`: called for each console line, on another thread;
  /// returns true for the expected one. `stop` aborts waits.
  PlainQemu(std::string name, std::vector<std::string> command, const fs::path& runtime_dir,
            const StopFd& stop, std::function<bool(const std::string&)> wanted);

  TimePoint started() const { return started_; }
  /// Waits for the expected line and returns its time. Throws an infra error with the last console line if it
  /// does not come or QEMU ends before.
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
std::string bare_cmdline(const std::string& of_node);

/// Boots it with plain QEMU, on the machine of domain_xml() without its devices, and ends it. Returns the
/// time from exec to the first userspace line. Throws an infra error with the last console line if that line
/// does not come or `stop` is raised.
Duration boot_bare(const BareSpec& spec, const StopFd& stop);

}  // namespace o2lab
