// SPDX-License-Identifier: GPL-2.0-or-later
// Guards: a mount that waits for the root directory of configfs does not hold o2hb_live_lock
// Ready: mounted
#define _GNU_SOURCE
#include <err.h>
#include <fcntl.h>
#include <linux/userfaultfd.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { PAGE_BYTES = 4096, EXIT_SKIP = 77 };

static void run(const char* command) {
  if (system(command) != 0) errx(1, "failed: %s", command);
}

static void* list_configfs(void* buffer) {
  if (syscall(SYS_getdents64, open("/sys/kernel/config", O_RDONLY), buffer, PAGE_BYTES) < 0)
    err(1, "getdents");
  return NULL;
}

// Stops a listing in a page fault, where it holds the directory's lock until the returned file is closed.
static int lock_configfs_root(void) {
  const int faults = syscall(SYS_userfaultfd, O_CLOEXEC);
  if (faults < 0) err(EXIT_SKIP, "userfaultfd");
  void* buffer = mmap(NULL, PAGE_BYTES, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  struct uffdio_api api = {.api = UFFD_API};
  struct uffdio_register range = {.range = {(unsigned long)buffer, PAGE_BYTES},
                                  .mode = UFFDIO_REGISTER_MODE_MISSING};
  if (ioctl(faults, UFFDIO_API, &api) != 0 || ioctl(faults, UFFDIO_REGISTER, &range) != 0) err(1, "ioctl");
  pthread_t thread;
  if (pthread_create(&thread, NULL, list_configfs, buffer) != 0) errx(1, "cannot create a thread");
  struct uffd_msg fault;
  if (read(faults, &fault, sizeof(fault)) != sizeof(fault)) err(1, "read");
  return faults;
}

int main(void) {
  // The start of a heartbeat needs the directory's lock too, so it must come first.
  run("umount /mnt && ocfs2_hb_ctl -S -d /dev/shared0 repro");
  run("echo 5 >/proc/sys/kernel/watchdog_thresh && echo 1 >/proc/sys/kernel/softlockup_panic");
  const int lock = lock_configfs_root();
  // Reading the stack of a running task can cause a warning, so it serves only where wchan is always 0.
  // With fix 0039, the mount does not need the lock, and ends without a wait.
  run("file=wchan; if [ $(cat /proc/2/wchan) = 0 ]; then file=stack; fi; "
      "mount -i -t ocfs2 -o heartbeat=local /dev/shared0 /mnt & "
      "timeout 20 sh -c \"until grep -qE 'configfs_depend_item|rwsem_down_write' /proc/$!/$file || "
      "grep -q ' /mnt ocfs2 ' /proc/mounts; do sleep 0.1; done\"");
  // Opening this file takes o2hb_live_lock.
  run("cat /sys/kernel/debug/o2hb/livenodes");
  close(lock);
  run("timeout 20 sh -c 'until mountpoint -q /mnt; do sleep 0.1; done'");
  return 0;
}
