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
  std::string serial;  ///< shared0, shared1; at most 36 bytes (QEMU, hw/scsi/scsi-disk.c)
};

/// Makes a node use the lab clock (base/lab_clock.h) instead of the host's.
struct NodeClock {
  fs::path file;     ///< LabClock::file(); empty: the node uses the host's clock
  fs::path library;  ///< clock_library(), which QEMU preloads
  /// For KVM, where guests read the host's TSC: how many times faster than the host's the guest's time runs.
  int rate = 1;
};

/// Everything that a hypervisor needs to power on a node. Paths are absolute.
struct NodeSpec {
  std::string name;           ///< domain name, unique on its connection: o2lab-<run>-node1
  int number = 1;             ///< 1 to 99; the last byte of the MAC addresses
  unsigned memory_mib = 256;  ///< MiB
  unsigned vcpus = 1;
  Accel accel = Accel::tcg;  ///< resolved: kvm or tcg
  NodeClock clock;

  fs::path kernel;         ///< vmlinux with a PVH note, or bzImage
  fs::path initrd;         ///< empty: none
  fs::path root_image;     ///< read-only, shared by all nodes: /dev/vda; empty: none
  fs::path modules_image;  ///< read-only, shared by all nodes: /dev/vdb; empty: none
  std::string cmdline;     ///< kernel command line
  std::vector<Disk> disks;

  fs::path console_socket;  ///< the runner listens here; QEMU connects the first serial port to it
  fs::path trace_socket;    ///< likewise, virtio-serial port org.o2lab.trace; empty: no such port
  fs::path power_socket;    ///< likewise, virtio-serial port org.o2lab.power; empty: no such port
  uint16_t ssh_port = 0;  ///< 127.0.0.1 port that is forwarded to port 22 of the guest; 0: no management NIC
  fs::path cluster_socket;  ///< QEMU connects the cluster NIC to it; empty: no such NIC
  /// QEMU listens on cluster_socket instead, for a direct link to another QEMU
  bool cluster_listens = false;

  std::map<std::string, fs::path> fw_cfg;  ///< by NAME; the guest sees each file as opt/org.o2lab/NAME
  bool watchdog = false;                   ///< adds an i6300esb watchdog, whose expiry ends the node

  fs::path memory_file;  ///< file that holds the guest memory, memory_mib long; empty: no file
  /// State written by Domain::save_devices() for a node with the same hardware. The node does not boot: it
  /// starts from that state, suspended, and does not change memory_file. Empty: it boots.
  fs::path saved_devices;

  /// Cluster Ethernet address, 52:54:00:cc:00:NN with NN the node number.
  std::string cluster_mac() const;
  /// Management Ethernet address, 52:54:00:aa:00:NN.
  std::string management_mac() const;
};

}  // namespace o2lab
