// SPDX-License-Identifier: GPL-2.0-or-later
/* The per-thread state of `o2work history`, and the functions that write its operation log. */
#pragma once

#include <stdint.h>

#include "history.h"
#include "history_property.h"
#include "walk_run.h"

/* A row of the file "table". Each thread publishes the current versions of its properties in its own row.
 * Rows of different nodes share a block, and the file is not locked. */
struct property_version_row {
  int64_t write_count; /* number of times that the row has been written */
  int64_t versions[PROPERTY_COUNT];
  int64_t unused[4];
  uint64_t crc;
};

/* The shared file "table" has one row of property versions for each possible node and thread. */
enum { HISTORY_TABLE_ROWS = 256 * HISTORY_MAX_THREADS };

/* The state of one thread of `o2work history`. */
struct history_thread {
  const char* dir;
  int64_t node;
  int64_t thread;
  int64_t threads; /* number of threads on this node */
  int64_t pause_ms;
  int use_posix_locks; /* lock the counter with fcntl() instead of flock() */
  struct walk_rng random;
  int64_t operation_number; /* number of the most recently started operation */
  int64_t append_count;
  int64_t rename_count;
  int64_t unlocked_write_count;
  int64_t versions[HISTORY_PRIVATE_BLOCKS]; /* last version written to each block of `private_file` */
  int append_fd, root_fd;                   /* the file "append-NODE-THREAD", and `dir` */
  struct block_file private_file, counter, counter_copy, unlocked_file;
  int lock_fd;                     /* `counter`; valid only in this thread */
  int properties_fd, table_fd;     /* the directory "facts-NODE-THREAD", and the file "table" */
  struct property_version_row row; /* this thread's row of the table */
  struct property_version_row rows[HISTORY_TABLE_ROWS]; /* buffer for reading the table */
  int64_t last_write_count[HISTORY_TABLE_ROWS]; /* `write_count` of each row when this thread last read it */
};

static inline uint64_t random_number(struct history_thread* worker) {
  return next_random(&worker->random);
}

/* Returns a version number for a write to the unlocked shared file "race". The number is unique across all
 * nodes and threads. `count` is the thread's number of writes to that file. */
static inline int64_t unique_unlocked_write_version(int64_t count, int64_t node, int64_t thread) {
  return (count * 256 + node) * HISTORY_MAX_THREADS + thread - 1;
}

/* Logs "begin THREAD OPERATION KIND OBJECT VERSION NS". Must be called before the operation starts. */
void log_operation_begin(struct history_thread* worker, const char* kind, const char* object,
                         int64_t version);

/* Logs "end THREAD OPERATION RESULT VERSION SEEN BOARD NS". VERSION is the version written, SEEN the
 * version read, and BOARD the version read from the counter's copy. Each is -1 if it does not apply. */
void log_operation_end(const struct history_thread* worker, int error, int64_t version, int64_t version_read,
                       int64_t counter_copy);

/* Logs the end of a property check (the operation "look"). `min_version` is the oldest acceptable version,
 * and goes into the BOARD column of the "end" line. The name of the checked object is appended to the
 * line, because the check chooses the object only after the "begin" line. */
void log_property_check_end(const struct history_thread* worker, int error, const char* object,
                            int64_t version_read, int64_t min_version);

/* Creates and opens the thread's directory of file properties, and the shared file "table" in which all
 * threads publish their versions. */
void open_property_files(struct history_thread* worker);

/* Changes a random file property of this thread (size, owner, ...) to its next version, sometimes with
 * syncfs(). Then publishes the new version in the shared file "table". */
void change_property(struct history_thread* worker);

/* Reads all file properties of a random thread. Each must be at least as new as the version that its owner
 * has published in the shared file "table". */
void check_properties(struct history_thread* worker);
