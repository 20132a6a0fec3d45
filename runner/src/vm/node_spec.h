// SPDX-License-Identifier: GPL-2.0-or-later
// The description of a node's virtual machine: CPUs, memory, kernel, disks, sockets and clock.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/fd.h"
#include "vm/accel.h"

namespace o2lab {

/// One shared disk as this node sees it: sda, sdb, … on virtio-scsi, in the order of the list.
struct Disk {
  enum class Kind {
    nbd,       ///< `path` is the unix socket of this node's own NBD server; used by every run
    raw_file,  ///< `path` is the image, opened with cache=none. This is unsafe: see SharedDisk.
  };
  Kind kind = Kind::nbd;
  fs::path path;
  std::string serial;  ///< the disk's SCSI serial number, such as "shared0"; QEMU allows at most 36 bytes
  std::string export_name{};  ///< the NBD export; empty for the default export
  std::string wwn{};          ///< the world wide name, as 16 hex digits; empty for none
  uint32_t sector_bytes = 512;
  uint64_t growable_bytes = 0;  ///< the size of a disk that Domain::grow_disk() can enlarge; otherwise 0
};

/// Makes a node use the lab clock (base/time/lab_clock.h) instead of the host's.
struct NodeClock {
  fs::path file;     ///< the shared file with the lab clock's state; if empty, the node uses the host's clock
  fs::path library;  ///< the library that is preloaded into QEMU to make it use the lab clock
  /// For KVM, where guests read the host's TSC: how many times faster than the host's the guest's time runs.
  /// kSkippingClockRate (vm/node_clock.h) means that the node skips idle time instead.
  int rate = 1;
};

/// Everything that a hypervisor needs to power on a node. Paths are absolute.
struct NodeSpec {
  std::string name;           ///< domain name, unique on its connection: o2lab-<run>-node1
  int number = 1;             ///< node number, 1 to 99; also the last byte of the node's MAC addresses
  unsigned memory_mib = 256;  ///< size of the guest's memory in MiB
  unsigned vcpus = 1;
  Accel accel = Accel::tcg;  ///< kvm or tcg, never `automatic`
  NodeClock clock;

  fs::path kernel;  ///< vmlinux with a PVH note, or bzImage
  fs::path initrd;  ///< path of the initramfs; empty for none
  /// read-only root file system that all nodes share, /dev/vda in the guest; empty for none
  fs::path root_image;
  fs::path modules_image;  ///< read-only image with the kernel modules, /dev/vdb in the guest; empty for none
  std::string cmdline;     ///< kernel command line
  std::vector<Disk> disks;

  fs::path console_socket;  ///< the runner listens here; QEMU connects the first serial port to it
  /// unix socket to which QEMU connects the virtio-serial port org.o2lab.trace; empty for no such port
  fs::path trace_socket;
  /// unix socket to which QEMU connects the virtio-serial port org.o2lab.power; empty for no such port
  fs::path power_socket;
  uint16_t ssh_port = 0;  ///< 127.0.0.1 port that is forwarded to port 22 of the guest; 0: no management NIC
  fs::path cluster_socket;  ///< unix socket to which QEMU connects the cluster NIC; empty for no such NIC
  /// If true, QEMU listens on cluster_socket instead of connecting to it, for a direct link to another QEMU.
  bool cluster_listens = false;

  /// host files to pass through QEMU's fw_cfg, by NAME; the guest sees each as opt/org.o2lab/NAME
  std::map<std::string, fs::path> fw_cfg;
  bool watchdog = false;  ///< adds an i6300esb watchdog, whose expiry ends the node

  fs::path memory_file;  ///< file that holds the guest memory, memory_mib long; empty: no file
  /// State written by Domain::save_devices() for a node with the same hardware, or with fewer `disks`. The
  /// node does not boot: it starts from that state and from the content of memory_file, suspended. Empty: it
  /// boots.
  fs::path saved_devices;

  /// Cluster Ethernet address, 52:54:00:cc:00:NN with NN the node number.
  std::string cluster_mac() const;
  /// Management Ethernet address, 52:54:00:aa:00:NN.
  std::string management_mac() const;
};

}  // namespace o2lab
