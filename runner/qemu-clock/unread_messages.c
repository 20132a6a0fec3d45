// SPDX-License-Identifier: GPL-2.0-or-later
#define _GNU_SOURCE
#include "unread_messages.h"

#include <linux/sockios.h>
#include <pthread.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "qemu_clock.h"

enum { MAX_SOCKETS = 64, MAX_WAIT_HOST_NS = 250000000 };

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
/// The sockets whose queues have not been seen empty since their last message.
static struct {
  int socket;
  int64_t unread_since;  ///< host time at which a check first found unread data, or 0
} sockets[MAX_SOCKETS];
static int socket_count;

/// A unix socket charges a message to the sender until the receiver has read it.
static int has_unread_data(int socket) {
  int bytes = 0;
  return syscall(SYS_ioctl, socket, SIOCOUTQ, &bytes) == 0 && bytes > 0;
}

void forget_read_messages(int socket) {
  pthread_mutex_lock(&mutex);
  for (int index = 0; index < socket_count; ++index)
    if (sockets[index].socket == socket && sockets[index].unread_since != 0 && !has_unread_data(socket))
      sockets[index].unread_since = 0;
  pthread_mutex_unlock(&mutex);
}

void record_sent_message(int socket) {
  pthread_mutex_lock(&mutex);
  int index = 0;
  while (index < socket_count && sockets[index].socket != socket) ++index;
  if (index == socket_count && index < MAX_SOCKETS) {
    sockets[socket_count++].socket = socket;
    sockets[index].unread_since = 0;
  }
  pthread_mutex_unlock(&mutex);
}

int has_unread_message(void) {
  int found = 0;
  pthread_mutex_lock(&mutex);
  for (int index = socket_count - 1; index >= 0; --index) {
    if (!has_unread_data(sockets[index].socket)) {
      sockets[index] = sockets[--socket_count];
      continue;
    }
    const int64_t now = host_now_ns();
    if (sockets[index].unread_since == 0) sockets[index].unread_since = now;
    found = found || now - sockets[index].unread_since < MAX_WAIT_HOST_NS;
  }
  pthread_mutex_unlock(&mutex);
  return found;
}
