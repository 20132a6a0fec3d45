// SPDX-License-Identifier: GPL-2.0-or-later
/* Emulates the o2cb tracepoints on kernels that lack them. o2hb, o2net and the quorum code call mlog() at
 * every decision, even if the message is not printed. This file defines a kprobe on mlog() and translates
 * each of its records into the line that the tracepoint would have printed. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

/* The definition of the kprobe on mlog(), to be written to /sys/kernel/tracing/kprobe_events once
 * ocfs2_nodemanager is loaded. */
extern const char mlog_probe[];
/* The event filter. It selects ML_HEARTBEAT, ML_CONN and ML_QUORUM of fs/ocfs2/cluster/masklog.h. Without
 * the filter, every lock operation would produce records. */
extern const char mlog_filter[];
/* The filter of the tracepoint printk:console. It selects the message of o2net's idle timer. The timer can
 * interrupt the handler of a kprobe, and the kernel then skips the kprobe for the timer's own mlog(). */
extern const char idle_message_filter[];

#define MLOG_MAX_NODES 255 /* O2NM_MAX_NODES */

/* The heartbeat and connection state of the cluster, as reconstructed from the kprobe records so far. The
 * arrays are indexed by node number. */
struct mlog_state {
  int local_node;               /* number of the local node */
  int lowest_heartbeating_node; /* lowest heartbeating node at the last quorum decision */
  bool heartbeating[MLOG_MAX_NODES + 1];
  bool reachable[MLOG_MAX_NODES + 1]; /* connected in the view of the quorum code */
  bool connected[MLOG_MAX_NODES + 1];
  bool idle[MLOG_MAX_NODES + 1];
};

/* An o2hb disk heartbeat region of this node. */
struct heartbeat_region {
  char name[64];
  char device[16]; /* major and minor number, such as "8:0" */
};

/* Returns the region of a heartbeat thread. The thread's name is "o2hb-" followed by a prefix of the
 * region name. `refresh` bypasses any cache, because a new thread may have the name of an earlier one. */
typedef const struct heartbeat_region* (*find_region_fn)(const char* thread, bool refresh);

/* Returns true if this line of trace_pipe is a record of the probe or the idle timer's message. A record
 * of the probe is followed by a second line that holds only the closing quotation mark. */
bool is_mlog_record(const char* line);

/* Translates `line`, for which is_mlog_record() is true, into the line that the o2cb tracepoint would have
 * printed. Writes the result to `out` and returns its length. Returns 0 if no tracepoint corresponds to
 * the record. */
size_t translate_mlog_record(struct mlog_state* state, const char* line, find_region_fn find, char* out,
                             size_t size);
