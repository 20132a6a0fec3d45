// SPDX-License-Identifier: GPL-2.0-or-later
/* Receives the kernel's uevents (NETLINK_KOBJECT_UEVENT) and reacts to them, because a node does not run
 * udev. */
#pragma once

/* The kinds of uevent that init reacts to, as bit flags. */
enum {
  UEVENT_DISK = 1,         /* a SCSI disk appeared */
  UEVENT_SCSI_HOST = 2,    /* a host adapter appeared */
  UEVENT_MISC_DEVICE = 4,  /* a misc device appeared or was removed */
  UEVENT_GFS2_OFFLINE = 8, /* a GFS2 file system is withdrawing */
};

/* Subscribes to uevents. Returns a non-blocking descriptor that is readable when an event has arrived, or
 * -1. */
int open_uevents(void);

/* Reads all pending events and reacts to them. If events were lost, it reacts as if each kind had arrived. */
void handle_uevents(int fd);

/* Returns the UEVENT_* flags of one message: "add@/devices/..." as the kernel sends it, zero-terminated. */
int classify_uevent(const char* message);
