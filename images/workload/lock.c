// SPDX-License-Identifier: GPL-2.0-or-later
/* `o2work lock` takes an exclusive file lock and prints when it waits for, gets and releases the lock. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <string.h>
#include <sys/file.h>
#include <sys/time.h>
#include <unistd.h>

#include "commands.h"
#include "common.h"
#include "options.h"

static int take_lock(int fd, int posix, int wait) {
  if (!posix) {
    return flock(fd, LOCK_EX | (wait ? 0 : LOCK_NB));
  }
  struct flock whole_file = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
  return fcntl(fd, wait ? F_SETLKW : F_SETLK, &whole_file);
}

static void on_alarm(int signal_number) {
  (void)signal_number; /* The handler only exists to interrupt the wait for the lock. */
}

/* Starts the timeout. The alarm repeats, because the first one could fire before the wait begins. */
static void arm_alarm(int64_t timeout_ms) {
  struct sigaction action = {.sa_handler = on_alarm};
  struct itimerval timer = {.it_value = {timeout_ms / 1000, timeout_ms % 1000 * 1000},
                            .it_interval = {0, 50000}};
  sigaction(SIGALRM, &action, NULL);
  setitimer(ITIMER_REAL, &timer, NULL);
}

int run_lock_subcommand(int argc, char* argv[]) {
  int hold = 0;
  int try_only = 0;
  int posix = 0;
  int retry = 0;
  int64_t timeout_ms = 0;
  const struct option_spec specs[] = {
      {"hold", NULL, 0, 0, &hold},
      {"try", NULL, 0, 0, &try_only},
      {"posix", NULL, 0, 0, &posix},
      {"retry", NULL, 0, 0, &retry},
      {"timeout-ms", &timeout_ms, 1, 3600000, NULL},
  };
  const char* path = parse_options(argc, argv, specs, sizeof(specs) / sizeof(specs[0]));
  int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0644);
  if (fd < 0) {
    die_errno(path);
  }
  print_line("waiting %" PRId64, now_ns());
  if (timeout_ms > 0) {
    arm_alarm(timeout_ms);
  }
  const struct itimerval off = {0};
  int result = take_lock(fd, posix, !try_only);
  if (result != 0 && errno == EINTR && retry) {
    setitimer(ITIMER_REAL, &off, NULL);
    print_line("waiting %" PRId64, now_ns());
    result = take_lock(fd, posix, 1);
  }
  if (result != 0) {
    if (errno == EWOULDBLOCK || errno == EACCES || errno == EINTR) {
      print_line("busy %" PRId64, now_ns());
      return EXIT_CHECK_FAILED;
    }
    die_errno("lock");
  }
  print_line("locked %" PRId64, now_ns());
  setitimer(ITIMER_REAL, &off, NULL);
  if (hold) {
    wait_for_stdin_eof();
  }
  close(fd);
  print_line("unlocked %" PRId64, now_ns());
  return 0;
}
