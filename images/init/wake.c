// SPDX-License-Identifier: GPL-2.0-or-later
#include "wake.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/random.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "cmdline.h"
#include "files.h"
#include "fwcfg.h"
#include "log.h"

#define NS_PER_S 1000000000LL

int parse_resume_request(const char* text, struct timespec* now) {
  static const char prefix[] = "wake=";
  if (strncmp(text, prefix, sizeof(prefix) - 1) != 0) {
    return 0;
  }
  char* end;
  errno = 0;
  const long long ns = strtoll(text + sizeof(prefix) - 1, &end, 10);
  if (errno != 0 || ns <= 0 || *end != '\n') {
    return 0;
  }
  now->tv_sec = (time_t)(ns / NS_PER_S);
  now->tv_nsec = (long)(ns % NS_PER_S);
  return 1;
}

/* Reseeds the kernel's random number generator with the time and the host key. Otherwise all nodes
 * restored from one checkpoint would generate the same random numbers. */
static void reseed_random(const struct timespec* now) {
  char key[256];
  ssize_t used = read_file(HOSTKEY_PATH, key, sizeof(key));
  int fd = open("/dev/urandom", O_RDWR | O_CLOEXEC);
  if (fd < 0 || write(fd, now, sizeof(*now)) < 0 || (used > 0 && write(fd, key, (size_t)used) < 0) ||
      ioctl(fd, RNDRESEEDCRNG) != 0) {
    log_message("cannot reseed the random number generator after the checkpoint restore: %s",
                strerror(errno));
  }
  if (fd >= 0) {
    close(fd);
  }
}

/* The write end of the pipe of intercept_first_restore(), or -1. */
static int first_restore_pipe = -1;

int intercept_first_restore(void) {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0) {
    return -1;
  }
  first_restore_pipe = ends[1];
  return ends[0];
}

static void close_first_restore_pipe(void) {
  close(first_restore_pipe);
  first_restore_pipe = -1;
}

void wait_for_first_restore(int intercepted) {
  char byte;
  close_first_restore_pipe();
  while (read(intercepted, &byte, 1) < 0 && errno == EINTR) {
  }
  close(intercepted);
}

void log_ready_after_restore(double start_time) {
  char cmdline[4096];
  struct boot_args args;
  read_text("/proc/cmdline", cmdline, sizeof(cmdline));
  parse_cmdline(cmdline, &args);
  log_message("ready node=%d woken=%.3f", args.node, uptime_seconds() - start_time);
}

void resume_after_restore(const struct timespec* now) {
  const double start_time = uptime_seconds();
  if (clock_settime(CLOCK_REALTIME, now) != 0) {
    log_message("cannot set the clock after the checkpoint restore: %s", strerror(errno));
  }
  install_fwcfg_files();
  reseed_random(now);
  if (first_restore_pipe < 0) {
    log_ready_after_restore(start_time);
    return;
  }
  if (write(first_restore_pipe, "", 1) != 1) {
    log_message("cannot notify init of the checkpoint restore: %s", strerror(errno));
  }
  close_first_restore_pipe();
}
