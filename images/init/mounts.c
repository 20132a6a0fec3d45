// SPDX-License-Identifier: GPL-2.0-or-later
#include "mounts.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "files.h"
#include "log.h"

/* Mount points for building the overlay. Both directories exist and are empty in every Debian root. */
#define UPPER "/mnt"
#define MERGED "/media"

#define MODULES_DISK "/dev/vdb"
#define MODULES_DISK_SYSFS "/sys/block/vdb"
#define VIRTIO_BLK_DRIVER "/sys/bus/virtio/drivers/virtio_blk"
#define MODULES_DIR "/lib/modules"

struct mount_entry {
  const char* type;
  const char* mount_point;
  unsigned long flags;
  const char* options;
};

/* Mounts each file system of `entries`. Ignores EBUSY (an initrd has already mounted the file system), and
 * ENOENT and ENODEV (the kernel was built without it). */
static void mount_all(const struct mount_entry* entries, size_t count) {
  for (size_t i = 0; i < count; i++) {
    const struct mount_entry* e = &entries[i];
    if (mount(e->type, e->mount_point, e->type, e->flags, e->options) != 0 && errno != EBUSY &&
        errno != ENODEV && errno != ENOENT) {
      log_message("cannot mount %s on %s: %s", e->type, e->mount_point, strerror(errno));
    }
  }
}

static int log_overlay_failure(const char* step) {
  log_message("the root file system stays read-only: %s: %s", step, strerror(errno));
  return -1;
}

int mount_overlay_root(void) {
  if (mount("tmpfs", UPPER, "tmpfs", 0, "mode=0755") != 0) {
    return log_overlay_failure("cannot mount the tmpfs for the overlay");
  }
  if (mkdir(UPPER "/upper", 0755) != 0 || mkdir(UPPER "/work", 0755) != 0) {
    return log_overlay_failure("cannot create the upper and work directories");
  }
  if (mount("overlay", MERGED, "overlay", 0, "lowerdir=/,upperdir=" UPPER "/upper,workdir=" UPPER "/work") !=
      0) {
    return log_overlay_failure("cannot mount the overlay");
  }
  if (mount("/dev", MERGED "/dev", NULL, MS_MOVE, NULL) != 0 &&
      mount("dev", MERGED "/dev", "devtmpfs", MS_NOSUID, NULL) != 0) {
    log_message("cannot mount /dev: %s", strerror(errno));
  }
  if (chdir(MERGED) != 0 || mount(".", "/", NULL, MS_MOVE, NULL) != 0 || chroot(".") != 0 ||
      chdir("/") != 0) {
    return log_overlay_failure("cannot switch to the new root");
  }
  return 0;
}

void mount_early_filesystems(void) {
  static const struct mount_entry entries[] = {
      {"proc", "/proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL},
      {"sysfs", "/sys", MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL},
      {"tmpfs", "/run", MS_NOSUID | MS_NODEV, "mode=0755"},
  };
  mount_all(entries, sizeof(entries) / sizeof(entries[0]));
}

/* Creates /dev/fd, /dev/stdin, /dev/stdout and /dev/stderr, as udev does on a server. bash needs /dev/fd
 * for process substitution. */
static void link_standard_descriptors(void) {
  static const char* const links[][2] = {
      {"/proc/self/fd", "/dev/fd"}, {"fd/0", "/dev/stdin"}, {"fd/1", "/dev/stdout"}, {"fd/2", "/dev/stderr"}};
  for (size_t i = 0; i < sizeof(links) / sizeof(links[0]); i++) {
    if (symlink(links[i][0], links[i][1]) != 0) {
      log_message("cannot create %s: %s", links[i][1], strerror(errno));
    }
  }
}

/* Creates the directories that systemd creates on a server. /var/lock is a symlink to /run/lock. */
static void make_run_directories(void) {
  if (mkdir("/run/lock", 0) != 0 || chmod("/run/lock", 01777) != 0 || mkdir("/run/lock/subsys", 0755) != 0 ||
      symlink("/dev/shm", "/run/shm") != 0) {
    log_message("cannot create /run/lock and /run/shm: %s", strerror(errno));
  }
}

void mount_remaining_filesystems(void) {
  static const struct mount_entry entries[] = {
      {"devpts", "/dev/pts", MS_NOSUID | MS_NOEXEC, "gid=5,mode=620,ptmxmode=666"},
      {"tmpfs", "/dev/shm", MS_NOSUID | MS_NODEV, "mode=1777"},
      {"configfs", "/sys/kernel/config", MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL},
      {"debugfs", "/sys/kernel/debug", MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL},
      {"tracefs", "/sys/kernel/tracing", MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL},
  };
  link_standard_descriptors();
  mkdir("/dev/pts", 0755);
  mkdir("/dev/shm", 01777);
  mount_all(entries, sizeof(entries) / sizeof(entries[0]));
  make_run_directories();
}

int is_modules_disk_empty(void) {
  char sectors[24];
  return read_text(MODULES_DISK_SYSFS "/size", sectors, sizeof(sectors)) > 0 && strcmp(sectors, "0") == 0;
}

int rebind_modules_disk(void) {
  char target[256] = "";
  const char* slash =
      readlink(MODULES_DISK_SYSFS "/device", target, sizeof(target) - 1) > 0 ? strrchr(target, '/') : NULL;
  if (slash == NULL || write_kernel_attribute(VIRTIO_BLK_DRIVER "/unbind", slash + 1) != 0 ||
      write_kernel_attribute(VIRTIO_BLK_DRIVER "/bind", slash + 1) != 0) {
    log_message("cannot rebind %s: %s", MODULES_DISK, strerror(errno));
    return -1;
  }
  return 0;
}

int mount_modules(void) {
  /* A kernel without EROFS gets its disks as ext4. */
  if (mount(MODULES_DISK, MODULES_DIR, "erofs", MS_RDONLY, NULL) != 0 &&
      mount(MODULES_DISK, MODULES_DIR, "ext4", MS_RDONLY, NULL) != 0) {
    log_message("kernel modules are unavailable: cannot mount %s on %s: %s", MODULES_DISK, MODULES_DIR,
                strerror(errno));
    return -1;
  }
  return 0;
}
