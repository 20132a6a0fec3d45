// SPDX-License-Identifier: GPL-2.0-or-later
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "call.h"
#include "commands.h"
#include "common.h"
#include "history_worker.h"
#include "options.h"
#include "record.h"

static enum io_method random_io_method(struct history_thread* worker) {
  return (enum io_method)(random_number(worker) % IO_METHOD_COUNT);
}

void log_operation_begin(struct history_thread* worker, const char* kind, const char* object,
                         int64_t version) {
  print_line("begin %" PRId64 " %" PRId64 " %s %s %" PRId64 " %" PRId64, worker->thread,
             ++worker->operation_number, kind, object, version, now_ns());
}

void log_operation_end(const struct history_thread* worker, int error, int64_t version, int64_t version_read,
                       int64_t counter_copy) {
  print_line("end %" PRId64 " %" PRId64 " %s %" PRId64 " %" PRId64 " %" PRId64 " %" PRId64, worker->thread,
             worker->operation_number, errno_text(error), version, version_read, counter_copy, now_ns());
}

void log_property_check_end(const struct history_thread* worker, int error, const char* object,
                            int64_t version_read, int64_t min_version) {
  print_line("end %" PRId64 " %" PRId64 " %s -1 %" PRId64 " %" PRId64 " %" PRId64 " %s", worker->thread,
             worker->operation_number, errno_text(error), version_read, min_version, now_ns(), object);
}

static void append_record(struct history_thread* worker) {
  char object[64];
  char record[RECORD_SIZE];
  snprintf(object, sizeof(object), "append-%" PRId64 "-%" PRId64, worker->node, worker->thread);
  make_record(record, worker->node, ++worker->append_count, now_ns());
  log_operation_begin(worker, "append", object, worker->append_count);
  const ssize_t written = write(worker->append_fd, record, sizeof(record));
  const int error = written < 0                     ? errno
                    : written != sizeof(record)     ? EIO
                    : fsync(worker->append_fd) != 0 ? errno
                                                    : 0;
  log_operation_end(worker, error, worker->append_count, -1, -1);
}

static void access_private_block(struct history_thread* worker) {
  char object[64];
  char kind[32];
  const int block = (int)(random_number(worker) % HISTORY_PRIVATE_BLOCKS);
  const enum io_method method = random_io_method(worker);
  const int is_read = random_number(worker) % 4 == 0;
  snprintf(object, sizeof(object), "region-%" PRId64 "-%" PRId64 "-%d", worker->node, worker->thread, block);
  snprintf(kind, sizeof(kind), "%s_%s", is_read ? "read" : "write", io_method_name(method));
  if (is_read) {
    int64_t version_read = -1;
    log_operation_begin(worker, kind, object, -1);
    const int error = read_block_version(&worker->private_file, method, block, &version_read);
    log_operation_end(worker, error, -1, version_read, -1);
    return;
  }
  const int64_t version = ++worker->versions[block];
  log_operation_begin(worker, kind, object, version);
  log_operation_end(worker, write_block_synced(&worker->private_file, method, block, worker->node, version),
                    version, -1, -1);
}

static int replace_file(struct history_thread* worker, const char* name) {
  char temporary[80];
  snprintf(temporary, sizeof(temporary), "new-%s", name);
  const int fd = openat(worker->root_fd, temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
  if (fd < 0) {
    return errno;
  }
  char record[RECORD_SIZE];
  make_record(record, worker->node, worker->rename_count, now_ns());
  const ssize_t written = write(fd, record, sizeof(record));
  int error = written < 0 ? errno : written != sizeof(record) ? EIO : fsync(fd) != 0 ? errno : 0;
  close(fd);
  if (error == 0 && renameat(worker->root_fd, temporary, worker->root_fd, name) != 0) {
    error = errno;
  }
  return error == 0 && fsync(worker->root_fd) != 0 ? errno : error;
}

static void rename_over_file(struct history_thread* worker) {
  char object[64];
  snprintf(object, sizeof(object), "name-%" PRId64 "-%" PRId64, worker->node, worker->thread);
  log_operation_begin(worker, "rename", object, ++worker->rename_count);
  log_operation_end(worker, replace_file(worker, object), worker->rename_count, -1, -1);
}

/* Reads the shared counter and its copy (the file "board") as the previous lock holder left them. Then
 * writes the next version to the copy and, once the copy is on disk, to the counter. The caller holds the
 * exclusive lock. */
static int increment_counter_locked(struct history_thread* worker, int64_t* version, int64_t* version_read,
                                    int64_t* counter_copy) {
  const enum io_method read_method = random_io_method(worker);
  const enum io_method write_method = random_io_method(worker);
  int error = read_block_version(&worker->counter, IO_BUFFERED, 0, version_read);
  if (error == 0) {
    error = read_block_version(&worker->counter_copy, read_method, 0, counter_copy);
  }
  *version = *version_read + 1;
  if (error == 0) {
    error = write_block_synced(&worker->counter_copy, write_method, 0, worker->node, *version);
  }
  return error != 0 ? error : write_block_synced(&worker->counter, IO_BUFFERED, 0, worker->node, *version);
}

/* Reads the shared counter and its copy (the file "board"). The caller holds the shared lock, so the two
 * values must be equal. */
static int read_counter_and_copy_locked(struct history_thread* worker, int64_t* version_read,
                                        int64_t* counter_copy) {
  const int error = read_block_version(&worker->counter, IO_BUFFERED, 0, version_read);
  return error != 0 ? error
                    : read_block_version(&worker->counter_copy, random_io_method(worker), 0, counter_copy);
}

/* Locks or unlocks the counter file. `operation` is LOCK_SH, LOCK_EX or LOCK_UN. With --posix, an open
 * file description lock is used, because a classic POSIX lock does not exclude other threads of the
 * process. */
static int lock_counter(const struct history_thread* worker, int operation) {
  if (!worker->use_posix_locks) {
    return flock(worker->lock_fd, operation);
  }
  struct flock whole_file = {.l_type = F_UNLCK, .l_whence = SEEK_SET};
  if (operation != LOCK_UN) {
    whole_file.l_type = operation == LOCK_SH ? F_RDLCK : F_WRLCK;
  }
  return fcntl(worker->lock_fd, F_OFD_SETLKW, &whole_file);
}

/* Increments the shared counter. Half of the time, the thread first compares the counter with its copy
 * under a shared lock and then converts the lock to an exclusive one. In two situations the thread unlocks
 * instead of converting, because the conversion could deadlock. With several threads on a node, OCFS2 does
 * not release the shared flock during the conversion. With --posix, two holders that both convert their
 * fcntl lock wait for each other. */
static void increment_counter(struct history_thread* worker) {
  int64_t version = -1;
  int64_t version_read = -1;
  int64_t counter_copy = -1;
  if (random_number(worker) % 2 == 0) {
    log_operation_begin(worker, "compare", "counter", -1);
    int error = lock_counter(worker, LOCK_SH) != 0 ? errno : 0;
    error = error != 0 ? error : read_counter_and_copy_locked(worker, &version_read, &counter_copy);
    if (worker->threads > 1 || worker->use_posix_locks) {
      lock_counter(worker, LOCK_UN);
    }
    log_operation_end(worker, error, -1, version_read, counter_copy);
  }
  log_operation_begin(worker, "count", "counter", -1);
  int error = lock_counter(worker, LOCK_EX) != 0 ? errno : 0;
  if (error == 0) {
    error = increment_counter_locked(worker, &version, &version_read, &counter_copy);
  }
  if (lock_counter(worker, LOCK_UN) != 0 && error == 0) {
    error = errno;
  }
  log_operation_end(worker, error, version, version_read, counter_copy);
}

/* Writes or reads a block that all threads on all nodes write without locking. POSIX requires reads and
 * writes to be atomic, and OCFS2 takes the same cluster lock for both. So an O_DIRECT read must never see
 * a torn block, or a version that has already been overwritten. */
static void access_unlocked_block(struct history_thread* worker) {
  char object[64];
  const int block = (int)(random_number(worker) % HISTORY_RACE_BLOCKS);
  const enum io_method method = random_number(worker) % 2 == 0 ? IO_BUFFERED : IO_DIRECT;
  snprintf(object, sizeof(object), "race-%d", block);
  if (random_number(worker) % 2 == 0) {
    int64_t version_read = -1;
    log_operation_begin(worker, "race_read", object, -1);
    int error = read_block_version(&worker->unlocked_file, IO_DIRECT, block, &version_read);
    if (error == 0 && version_read < 0) { /* A local write may tear the read; that is not a cluster bug. */
      error = read_block_version(&worker->unlocked_file, IO_DIRECT, block, &version_read);
    }
    log_operation_end(worker, error, -1, version_read, -1);
    return;
  }
  const int64_t version =
      unique_unlocked_write_version(++worker->unlocked_write_count, worker->node, worker->thread);
  log_operation_begin(worker, method == IO_DIRECT ? "race_direct" : "race_buffered", object, version);
  log_operation_end(worker, write_block(&worker->unlocked_file, method, block, worker->node, version),
                    version, -1, -1);
}

/* With a file table of its own, a thread releases its lock as soon as it is killed. Otherwise the process
 * could not exit while another thread waits for that lock, because GFS2 waits uninterruptibly. */
static int open_counter_for_locking(const struct history_thread* worker) {
  char path[64];
  snprintf(path, sizeof(path), "/proc/self/fd/%d", worker->counter.buffered_fd);
  /* A container that runs the unit tests may forbid unshare(). */
  const int fd = unshare(CLONE_FILES) == 0 || errno == EPERM ? open(path, O_RDWR | O_CLOEXEC) : -1;
  if (fd < 0) {
    die_errno("reopen the counter");
  }
  return fd;
}

static atomic_int is_stopping;

static void* run_worker(void* argument) {
  struct history_thread* worker = argument;
  worker->lock_fd = open_counter_for_locking(worker);
  int64_t next_operation_ns = now_ns();
  while (!is_stopping) {
    switch (random_number(worker) % 16) {
      case 0:
      case 1:
        append_record(worker);
        break;
      case 2:
        rename_over_file(worker);
        break;
      case 3:
      case 4:
      case 5:
        increment_counter(worker);
        break;
      case 6:
      case 7:
      case 8:
        change_property(worker);
        break;
      case 9:
      case 10:
      case 11:
        check_properties(worker);
        break;
      case 12:
      case 13:
        access_unlocked_block(worker);
        break;
      default:
        access_private_block(worker);
        break;
    }
    if (worker->pause_ms > 0) {
      next_operation_ns += worker->pause_ms * 1000000;
      sleep_until(next_operation_ns);
    }
  }
  return NULL;
}

/* Opens or creates a file that other nodes may create at the same time. OCFS2 looks up and creates a name
 * in two steps, so open(O_CREAT) can fail with EEXIST even without O_EXCL. */
static int open_or_create_shared_file(const char* path) {
  int fd;
  do {
    fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0644);
  } while (fd < 0 && errno == EEXIST);
  return fd;
}

static void open_worker_files(struct history_thread* worker) {
  char path[512];
  char name[64];
  snprintf(path, sizeof(path), "%s/append-%" PRId64 "-%" PRId64, worker->dir, worker->node, worker->thread);
  worker->append_fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
  worker->root_fd = open(worker->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (worker->append_fd < 0 || worker->root_fd < 0) {
    die_errno(path);
  }
  snprintf(name, sizeof(name), "region-%" PRId64 "-%" PRId64, worker->node, worker->thread);
  worker->private_file = open_block_file(worker->dir, name, HISTORY_PRIVATE_BLOCKS);
  snprintf(path, sizeof(path), "%s/lock", worker->dir);
  const int lock = open_or_create_shared_file(path);
  if (lock < 0 || flock(lock, LOCK_EX) != 0) { /* Only one node at a time may initialize the shared files. */
    die_errno(path);
  }
  worker->counter = open_block_file(worker->dir, "counter", 1);
  worker->counter_copy = open_block_file(worker->dir, "board", 1);
  worker->unlocked_file = open_block_file(worker->dir, "race", HISTORY_RACE_BLOCKS);
  open_property_files(worker);
  close(lock);
}

/* Lets running operations end, because GFS2 leaks a deleted file that a killed thread closes. Does not wait
 * for an operation that a fault blocks. */
static void stop_workers(const pthread_t* ids, int64_t count) {
  struct timespec deadline;
  clock_gettime(CLOCK_MONOTONIC, &deadline);
  deadline.tv_sec += 2;
  is_stopping = 1;
  for (int64_t t = 0; t < count; t++) {
    pthread_clockjoin_np(ids[t], NULL, CLOCK_MONOTONIC, &deadline);
  }
}

int run_history_subcommand(int argc, char* argv[]) {
  int64_t node = 1;
  int64_t threads = 2;
  int64_t seed = 1;
  int64_t pause_ms = 0;
  int use_posix_locks = 0;
  const struct option_spec specs[] = {
      {"node", &node, 1, MAX_NODES, NULL},     {"threads", &threads, 1, HISTORY_MAX_THREADS, NULL},
      {"seed", &seed, 0, INT64_MAX, NULL},     {"pause-ms", &pause_ms, 0, 3600000, NULL},
      {"posix", NULL, 0, 0, &use_posix_locks},
  };
  const char* dir = parse_options(argc, argv, specs, sizeof(specs) / sizeof(specs[0]));
  if (mkdir(dir, 0755) != 0 && errno != EEXIST) {
    die_errno(dir);
  }
  static struct history_thread workers[HISTORY_MAX_THREADS];
  for (int64_t t = 0; t < threads; t++) {
    struct history_thread* worker = &workers[t];
    worker->dir = dir;
    worker->node = node;
    worker->thread = t + 1;
    worker->threads = threads;
    worker->pause_ms = pause_ms;
    worker->use_posix_locks = use_posix_locks;
    worker->random.state = (uint64_t)seed * 1000003U + (uint64_t)(node * HISTORY_MAX_THREADS + t);
    open_worker_files(worker);
  }
  print_line("ready %" PRId64, now_ns());
  pthread_t ids[HISTORY_MAX_THREADS];
  for (int64_t t = 0; t < threads; t++) {
    if ((errno = pthread_create(&ids[t], NULL, run_worker, &workers[t])) != 0) {
      die_errno("pthread_create");
    }
  }
  for (char discarded[64];;) {
    const ssize_t bytes_read = read(STDIN_FILENO, discarded, sizeof(discarded));
    if (bytes_read == 0 || (bytes_read < 0 && errno != EINTR)) {
      stop_workers(ids, threads);
      _exit(0);
    }
  }
}
