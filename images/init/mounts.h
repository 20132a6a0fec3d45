// SPDX-License-Identifier: GPL-2.0-or-later
/* Mounts the node's root overlay and its pseudo file systems. */
#pragma once

/* Makes the read-only root writable by switching to a tmpfs-backed overlay of it. devtmpfs stays mounted
 * on /dev. Returns 0. On failure, logs the error, returns -1 and leaves the node on the read-only root. */
int mount_overlay_root(void);

/* Mounts /proc, /sys and /run, which the rest of the boot needs. */
void mount_early_filesystems(void);

/* Mounts devpts, /dev/shm, configfs, debugfs and tracefs. */
void mount_remaining_filesystems(void);

/* Returns nonzero if the modules disk, the second virtio disk, exists and has a size of 0. */
int is_modules_disk_empty(void);

/* Makes the kernel probe the modules disk again, after the host has replaced it. Returns 0, or logs the
 * error and returns -1. */
int rebind_modules_disk(void);

/* Mounts the modules disk on /lib/modules. Returns 0, or logs the error and returns -1. */
int mount_modules(void);
