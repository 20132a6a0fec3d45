// SPDX-License-Identifier: GPL-2.0-or-later
/* Waits for the end of the boot, when the node accepts SSH connections and has its disks. */
#pragma once

/* Waits until Dropbear listens on port 22 and every SCSI disk that the kernel has found has its symlink in
 * /dev. Waits at most `timeout_ms` for Dropbear, and then at most ten seconds for the disks. A disk
 * timeout is only logged. `sshd_watch` comes from watch_sshd_pid_file(), or is -1, and `uevents` from
 * open_uevents(). Returns 0, or -1 if Dropbear does not listen in time. */
int wait_for_sshd_and_disks(int sshd_watch, int uevents, int timeout_ms);
