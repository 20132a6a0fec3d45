// SPDX-License-Identifier: GPL-2.0-or-later
#include "ready.h"

#include <poll.h>
#include <time.h>

#include "disks.h"
#include "log.h"
#include "sshd.h"
#include "uevents.h"

#define DISK_TIMEOUT_MS 10000

/* An inotify event or a uevent normally ends the wait. Polling is the fallback for a kernel that does not
 * send these events. */
#define POLL_INTERVAL_MS 100

static long now_ms(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000L + now.tv_nsec / 1000000L;
}

int wait_for_sshd_and_disks(int sshd_watch, int uevents, int timeout_ms) {
  const long deadline = now_ms() + timeout_ms;
  long disk_deadline = 0;
  link_disks_by_serial();
  for (;;) {
    struct pollfd sources[2] = {{.fd = sshd_watch, .events = POLLIN}, {.fd = uevents, .events = POLLIN}};
    int events = poll(sources, 2, POLL_INTERVAL_MS);
    if (sources[1].revents != 0) {
      handle_uevents(uevents);
    }
    if (disk_deadline == 0 && is_sshd_listening(sources[0].revents != 0 ? sshd_watch : -1, events == 0)) {
      disk_deadline = now_ms() + DISK_TIMEOUT_MS;
    }
    if (disk_deadline == 0 && now_ms() >= deadline) {
      return -1;
    }
    if (disk_deadline != 0 && !has_disk_without_block_device()) {
      sort_shared_disks();
      link_disks_by_serial(); /* The uevent of the last disk may not have arrived yet. */
      return 0;
    }
    if (disk_deadline != 0 && now_ms() >= disk_deadline) {
      log_message("a SCSI disk was detected but has no block device after %d ms", DISK_TIMEOUT_MS);
      return 0;
    }
  }
}
