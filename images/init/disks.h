// SPDX-License-Identifier: GPL-2.0-or-later
/* Finds the node's SCSI disks and gives them stable names in /dev. */
#pragma once

#include <stddef.h>

/* Creates the symlink /dev/<serial> for every SCSI disk whose serial number (VPD page 0x80) is a plain
 * name such as "shared0". Replaces symlinks that point elsewhere, but never a path that is not a symlink.
 * Returns the number of disks linked. */
int link_disks_by_serial(void);

/* Rebinds the shared disks if necessary so that shared0 is sda, shared1 is sdb and so on, which the runner
 * and scripts expect. The kernel probes disks in parallel, and the first disk to be ready becomes sda.
 * Must be called before any shared disk is in use. */
void sort_shared_disks(void);

/* Scans for disks. Only target 0 of each SCSI host is scanned (all LUNs), because libvirt puts the disks of a
 * controller there. The kernel's own scan would query all 255 targets of a virtio-scsi bus, which takes 75 ms
 * under TCG. */
void scan_scsi_hosts(void);

/* Calls scan_scsi_hosts() if the kernel was booted with scsi_mod.scan=manual. */
void scan_disks(void);

/* Returns nonzero if the kernel has found a SCSI disk but has not yet created its block device. */
int has_disk_without_block_device(void);

/* Copies the serial number from a VPD page 0x80 (SPC-4, 7.8.17) to `out`, without padding and
 * zero-terminated. Returns 0, or -1 if the page is malformed or the serial number does not match
 * [a-z][a-z0-9_-]*. */
int parse_disk_serial(const unsigned char* page, size_t size, char* out, size_t capacity);
