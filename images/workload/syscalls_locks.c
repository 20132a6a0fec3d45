// SPDX-License-Identifier: GPL-2.0-or-later
/* The calls of `o2work syscalls` for fcntl locks, and for locks of the kernel's DLM in a lockspace of their own.
 * A DLM resource is named by a number, and a process has at most one lock on it. */
#include <errno.h>
#include <fcntl.h>
#include <linux/dlm_device.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common.h"
#include "syscalls.h"

#define LOCKSPACE_NAME "calls"

enum { RESOURCE_COUNT = 512, COMPLETION_TIMEOUT_MS = 60000 };

static struct cluster_lock {
  uint32_t id;
  int is_granted, is_pending;
  int blocked_mode; /* of the last blocking callback since the last request, or 0 */
  struct dlm_lksb result;
  unsigned char value[DLM_USER_LVB_LEN];
} locks[RESOURCE_COUNT];
static int lockspace = -1;
static long lockspace_minor;

static long lock_range(const struct arguments* in) {
  struct flock range = {.l_type = (short)number_argument(in, 2), .l_start = number_or(in, 3, 0), .l_len = number_or(in, 4, 0)};
  const long result = fcntl(file_argument(in, 0, O_RDWR), (int)number_argument(in, 1), &range);
  report(" type=%c start=%ld length=%ld pid=%d", "rwu?"[range.l_type & 3], range.l_start, range.l_len, range.l_pid);
  return result;
}

static struct dlm_write_request* new_request(uint8_t command) {
  struct dlm_write_request* request = memset(syscall_buffer, 0, sizeof(*request) + DLM_RESNAME_MAXLEN);
  request->version[0] = DLM_DEVICE_VERSION_MAJOR;
  request->cmd = command;
  request->is64bit = 1;
  return request;
}

static long send_control_request(const struct dlm_write_request* request) {
  return write(file_argument(&(struct arguments){1, (char*[]){"/dev/dlm-control"}}, 0, O_RDWR), request, sizeof(*request));
}

static long join_lockspace(const struct arguments* in) {
  const struct dlm_write_request* request = new_request(DLM_USER_CREATE_LOCKSPACE);
  (void)in;
  strcpy((char*)syscall_buffer + offsetof(struct dlm_write_request, i.lspace.name), LOCKSPACE_NAME);
  memset(locks, 0, sizeof(locks));
  lockspace_minor = send_control_request(request);
  return lockspace_minor < 0 ? -1 : (lockspace = open("/dev/dlm_" LOCKSPACE_NAME, O_RDWR | O_CLOEXEC | O_NONBLOCK));
}

static long leave_lockspace(const struct arguments* in) {
  struct dlm_write_request* request = new_request(DLM_USER_REMOVE_LOCKSPACE);
  (void)in;
  close(lockspace);
  lockspace = -1;
  request->i.lspace.flags = DLM_USER_LSFLG_FORCEFREE;
  request->i.lspace.minor = (uint32_t)lockspace_minor;
  return send_control_request(request);
}

static struct cluster_lock* lock_argument(const struct arguments* in) {
  const long number = number_argument(in, 0);
  if (number < 0 || number >= RESOURCE_COUNT) {
    die_usage("syscalls: %s: a resource is a number below %d", in->words[0], RESOURCE_COUNT);
  }
  return &locks[number];
}

/* Applies one callback to its lock. Returns 0 if none has arrived in time. */
static int receive_callback(int timeout_ms) {
  const struct dlm_lock_result* callback = (struct dlm_lock_result*)syscall_buffer;
  /* Linux 6.1 drops an outdated blocking callback only in read(), after poll() has reported it. */
  while (read(lockspace, syscall_buffer, 4096) <= 0) {
    if (errno != EAGAIN || poll(&(struct pollfd){.fd = lockspace, .events = POLLIN}, 1, timeout_ms) <= 0) {
      return 0;
    }
  }
  struct cluster_lock* lock = callback->user_astparam;
  if (callback->user_astaddr == &lock->blocked_mode) {
    lock->blocked_mode = callback->bast_mode;
    return 1;
  }
  lock->result = callback->lksb;
  lock->is_pending = 0;
  lock->is_granted = lock->result.sb_status == 0 || (lock->is_granted && lock->result.sb_status != -DLM_EUNLOCK);
  if (callback->lvb_offset != 0) {
    memcpy(lock->value, syscall_buffer + callback->lvb_offset, sizeof(lock->value));
  }
  return 1;
}

static long report_lock_state(const struct arguments* in) {
  while (receive_callback(0)) {
  }
  report(" pending=%d blocks=%.2s", lock_argument(in)->is_pending, &"--CRCWPRPWEX"[lock_argument(in)->blocked_mode % 6 * 2]);
  return 0;
}

static long wait_for_completion(const struct arguments* in) {
  const struct cluster_lock* lock = lock_argument(in);
  while (lock->is_pending && receive_callback(COMPLETION_TIMEOUT_MS)) {
  }
  const int status = -lock->result.sb_status, flags = lock->result.sb_flags;
  report(" valid=%d demoted=%d alternate=%d", !(flags & DLM_SBF_VALNOTVALID), !!(flags & DLM_SBF_DEMOTED), !!(flags & DLM_SBF_ALTMODE));
  report_data(lock->value, sizeof(lock->value));
  errno = lock->is_pending ? ETIMEDOUT : status == DLM_EUNLOCK ? 0 : status == DLM_ECANCEL ? ECANCELED : status;
  return errno == 0 ? 0 : -1;
}

/* The argument at `flags_index` is followed by the byte that fills the lock value. */
static long send_lock_request(const struct arguments* in, uint8_t command, long mode, int flags_index) {
  struct cluster_lock* lock = lock_argument(in);
  struct dlm_write_request* request = new_request(command);
  struct dlm_lock_params* parameters = &request->i.lock;
  const int converts = command == DLM_USER_LOCK && lock->is_granted;
  parameters->mode = (uint8_t)mode;
  parameters->flags = (uint32_t)number_or(in, flags_index, 0) | (converts ? DLM_LKF_CONVERT : 0);
  parameters->lkid = lock->id;
  parameters->lksb = &lock->result;
  /* The kernel only hands these addresses back. */
  parameters->castparam = parameters->bastparam = parameters->castaddr = lock;
  parameters->bastaddr = &lock->blocked_mode;
  parameters->namelen = (uint8_t)sprintf((char*)syscall_buffer + offsetof(struct dlm_write_request, i.lock.name), "resource%td", lock - locks);
  if (in->count > flags_index + 1) {
    memset(lock->value, (int)number_argument(in, flags_index + 1), sizeof(lock->value));
  }
  memcpy(parameters->lvb, lock->value, sizeof(lock->value));
  const long id = write(lockspace, request, sizeof(*request) + parameters->namelen);
  if (id >= 0) {
    lock->id = command == DLM_USER_LOCK && !converts ? (uint32_t)id : lock->id;
    lock->is_pending = 1;
    lock->blocked_mode = 0;
  }
  return id;
}

static long request_lock(const struct arguments* in) {
  return send_lock_request(in, DLM_USER_LOCK, number_argument(in, 1), 2);
}

static long take_lock(const struct arguments* in) {
  return request_lock(in) < 0 ? -1 : wait_for_completion(in);
}

static long release_lock(const struct arguments* in) {
  return send_lock_request(in, DLM_USER_UNLOCK, 0, 1) < 0 ? -1 : wait_for_completion(in);
}

const struct syscall_row lock_syscalls[] = {{"fcntl", .run = lock_range},
                                            {"dlm-join", .run = join_lockspace},
                                            {"dlm-leave", .run = leave_lockspace},
                                            {"dlm-lock", .run = take_lock},
                                            {"dlm-unlock", .run = release_lock},
                                            {"dlm-request", .run = request_lock},
                                            {"dlm-wait", .run = wait_for_completion},
                                            {"dlm-state", .run = report_lock_state},
                                            {.name = NULL}};
