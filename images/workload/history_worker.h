// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <stdint.h>

#include "history.h"
#include "history_fact.h"
#include "walk_run.h"

/* A row of the file "table", by which a thread tells the others how new its facts are, in all nodes' eyes.
 * Rows of several nodes share a block, and nobody locks it. */
struct fact_row {
  int64_t written; /* how often */
  int64_t versions[FACTS];
  int64_t unused[4];
  uint64_t crc;
};

/* Rows by node and thread. */
enum { HISTORY_ROWS = 256 * HISTORY_MOST_THREADS };

/* A thread of `history`. */
struct worker {
  const char* dir;
  int64_t node;
  int64_t thread;
  int64_t threads; /* of this node */
  int64_t pause_ms;
  int posix; /* the counter is locked by fcntl */
  struct walk_random random;
  int64_t operation; /* number of the last one begun */
  int64_t appended;
  int64_t renamed;
  int64_t raced;
  int64_t versions[HISTORY_REGIONS];
  int log, names;
  struct wayfile regions, counter, board, race;
  int facts, table;
  struct fact_row row;
  struct fact_row rows[HISTORY_ROWS];
  int64_t known[HISTORY_ROWS]; /* `written` of each row when this thread last saw it */
};

static inline uint64_t number(struct worker* worker) {
  return walk_number(&worker->random);
}

/* A number that no other write of the block has: the count of the thread, its node and its own number. */
static inline int64_t history_raced_version(int64_t count, int64_t node, int64_t thread) {
  return (count * 256 + node) * HISTORY_MOST_THREADS + thread - 1;
}

/* "begin THREAD OPERATION KIND OBJECT VERSION NS", and no later than the operation itself. */
void begin(struct worker* worker, const char* kind, const char* object, int64_t version);
/* "end THREAD OPERATION RESULT VERSION SEEN BOARD NS": what was written, or -1; what was read, or -1. */
void end(const struct worker* worker, int error, int64_t version, int64_t seen, int64_t board);
/* The same with the object at the end, which a look knows only then. */
void end_look(const struct worker* worker, int error, const char* object, int64_t seen, int64_t board);

/* Makes the folder and the table. */
void prepare_facts(struct worker* worker);
/* Changes one fact of this thread, synced or not, and tells the others. */
void change(struct worker* worker);
/* Looks at all facts of one thread. Each must be as new as the table has said before. */
void look(struct worker* worker);
