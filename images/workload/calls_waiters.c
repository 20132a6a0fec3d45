// SPDX-License-Identifier: GPL-2.0-or-later
/* Calls that wait across the death of a node. Each runs in a child process, which shares the open files. */
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "calls.h"
#include "common.h"

static struct waiter {
  pid_t pid; /* 0 if the ticket is free */
  int result_fd;
} waiters[CALL_MAX_TICKETS];

static int is_waiter;

int is_waiting_call(void) {
  return is_waiter;
}

int fork_waiter(int ticket) {
  int ends[2];
  if (pipe(ends) != 0) {
    die_errno("pipe");
  }
  const pid_t pid = fork();
  if (pid < 0) {
    die_errno("fork");
  }
  close(ends[pid == 0 ? 0 : 1]);
  if (pid == 0) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    is_waiter = 1;
    return ends[1];
  }
  waiters[ticket] = (struct waiter){pid, ends[0]};
  /* The child must have made its request when the runner takes the next step. */
  sched_yield();
  return -1;
}

static const struct waiter* waiter_of(int ticket) {
  if (waiters[ticket].pid == 0) {
    die_usage("calls: no call has the ticket %d", ticket);
  }
  return &waiters[ticket];
}

int has_waiter_returned(int ticket) {
  struct pollfd result = {.fd = waiter_of(ticket)->result_fd, .events = POLLIN};
  return poll(&result, 1, 0) > 0;
}

size_t join_waiter(int ticket, void* result, size_t capacity) {
  const struct waiter waiter = *waiter_of(ticket);
  size_t size = 0;
  for (ssize_t count; (count = read(waiter.result_fd, (char*)result + size, capacity - size)) > 0;) {
    size += (size_t)count;
  }
  close(waiter.result_fd);
  waiters[ticket].pid = 0;
  int status = 0;
  if (waitpid(waiter.pid, &status, 0) < 0 || status != 0) {
    die_usage("calls: a waiting call has ended with the status %d", status);
  }
  return size;
}

int64_t count_waiters(const struct call* call) {
  (void)call;
  int64_t count = 0;
  for (int ticket = 0; ticket < CALL_MAX_TICKETS; ticket++) {
    count += waiters[ticket].pid != 0 && !has_waiter_returned(ticket);
  }
  add_value(count);
  return 0;
}
