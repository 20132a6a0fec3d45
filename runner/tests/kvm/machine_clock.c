// SPDX-License-Identifier: GPL-2.0-or-later
// Replaces qemu_clock.c in the library for the QEMU of the emulated KVM host. While that machine computes,
// its clock shows a sixteenth of its CPU time. It thus appears fast to itself, whatever the real host's load.
#define _GNU_SOURCE
#include "base/time/clock_page.h"

enum { BUSY_SPEED = O2LAB_CLOCK_HOST_SPEED / 16, AVERAGING_NS = 20000000 };

static void follow_cpu_time(struct o2lab_clock* clock, int64_t passed, int64_t used) {
  if (passed <= 0) return;
  const int64_t old = o2lab_clock_get(&clock->busy_speed);
  int64_t speed = o2lab_scale(used, BUSY_SPEED, passed);
  if (passed < AVERAGING_NS) speed = old + (speed - old) * passed / AVERAGING_NS;
  o2lab_clock_set(&clock->busy_speed, o2lab_clamp(speed, BUSY_SPEED / 32, BUSY_SPEED));
}

#define o2lab_clock_record_cpu_use(clock, passed, used, lab, end) follow_cpu_time(clock, passed, used)
#include "qemu_clock.c"

// The machine has no runner that would create the file. The priority puts this before init_lab_clock().
__attribute__((constructor(101))) static void create_clock_file(void) {
  struct timespec up;
  clock_gettime(CLOCK_MONOTONIC, &up);
  const struct o2lab_clock page = {.origin = up.tv_sec * SECOND,
                                   .wall_offset = (time(NULL) - up.tv_sec) * SECOND,
                                   .tsc_khz = TSC_KHZ,
                                   .busy_speed = BUSY_SPEED,
                                   .idle_speed = O2LAB_CLOCK_HOST_SPEED,
                                   .maps[0][0] = {0, 0, BUSY_SPEED, INT64_MAX, 0, O2LAB_CLOCK_HOST_SPEED}};
  FILE* file = fopen(getenv(O2LAB_CLOCK_FILE), "w");
  if (file == NULL || fwrite(&page, sizeof page, 1, file) != 1 || fclose(file) != 0)
    die("cannot create the clock file", strerror(errno));
}
