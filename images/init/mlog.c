// SPDX-License-Identifier: GPL-2.0-or-later
#include "mlog.h"

#include <stdio.h>
#include <string.h>

#define PROBE_EVENT_NAME "o2cb_mlog: ("
#define IDLE_MESSAGE "has been idle for"
#define RECORDED_ARGUMENTS 7

/* The probed function is
 * void __mlog_printk(const u64 *mask, const char *func, int line, const char *fmt, ...).
 * All format arguments of interest are ints. The format string is recorded last because it ends in a
 * newline, which ends the record's line in trace_pipe. */
const char mlog_probe[] =
    "p:o2cb/o2cb_mlog ocfs2_nodemanager:__mlog_printk mask=+0($arg1):x64 func=+0($arg2):string task=$comm v0=$arg5:s32 v1=$arg6:s32 v2=$arg7:s32 v3=$arg8:s32 v4=$arg9:s32 v5=$arg10:s32 v6=$arg11:s32 text=+0($arg4):string";
const char mlog_filter[] = "mask & 0x6008";
const char idle_message_filter[] = "msg ~ \"*" IDLE_MESSAGE "*\"";

/* One hit of the kprobe, parsed from a line of trace_pipe. */
struct kprobe_record {
  int prefix_length; /* length of the text before the event name */
  char function[48];
  char thread[32];
  int value[RECORDED_ARGUMENTS];
  const char* text;
};

static bool parse_kprobe_record(const char* line, struct kprobe_record* record) {
  const char* name = strstr(line, PROBE_EVENT_NAME);
  const char* function = name == NULL ? NULL : strstr(name, " func=\"");
  const char* text = function == NULL ? NULL : strstr(function, " text=\"");
  if (text == NULL) {
    return false;
  }
  int* v = record->value;
  record->prefix_length = (int)(name - line);
  record->text = text + strlen(" text=\"");
  return sscanf(function, " func=\"%47[^\"]\" task=\"%31[^\"]\" v0=%d v1=%d v2=%d v3=%d v4=%d v5=%d v6=%d",
                record->function, record->thread, &v[0], &v[1], &v[2], &v[3], &v[4], &v[5],
                &v[6]) == RECORDED_ARGUMENTS + 2;
}

static bool was_traced_in_softirq(const char* line) {
  char flags[16];
  return sscanf(line, "%*[^[][%*d] %15s", flags) == 1 && strchr(flags, 's') != NULL;
}

/* The idle timer calls o2quo_conn_err() after it has printed its message, so the message stands for that
 * call. Linux 5.10 traces a message when it reaches the console. If that happens outside the timer, the
 * connection may have recovered already. */
static bool parse_idle_message(const char* line, struct kprobe_record* record) {
  const char* name = strstr(line, ": console: ");
  const char* text = name == NULL ? NULL : strstr(name, "o2net: Connection to node ");
  const char* number = text == NULL ? NULL : strstr(text, " (num ");
  if (number == NULL || strstr(number, IDLE_MESSAGE) == NULL) {
    return false;
  }
  *record = (struct kprobe_record){
      .prefix_length = (int)(name + strlen(": ") - line), .function = "o2quo_conn_err", .text = "node %u"};
  return sscanf(number, " (num %d)", &record->value[0]) == 1 && was_traced_in_softirq(line);
}

static bool mlog_format_starts_with(const struct kprobe_record* record, const char* text) {
  return strncmp(record->text, text, strlen(text)) == 0;
}

static bool is_from_function(const struct kprobe_record* record, const char* function) {
  return strcmp(record->function, function) == 0;
}

static int format_region_event(const struct kprobe_record* record, find_region_fn lookup_region,
                               const char* event, char* out, size_t size) {
  const struct heartbeat_region* region = lookup_region(record->thread, false);
  return snprintf(out, size, "o2hb_node_event: region=%s node=%d event=%s class=region\n", region->name,
                  record->value[0], event);
}

static int translate_heartbeat(struct mlog_state* state, const struct kprobe_record* record,
                               find_region_fn lookup_region, char* out, size_t size) {
  if (mlog_format_starts_with(record, "hb thread running")) {
    lookup_region(record->thread, true);
  } else if (mlog_format_starts_with(record, "Node %d (id 0x%llx) joined my region")) {
    return format_region_event(record, lookup_region, "up", out, size);
  } else if (mlog_format_starts_with(record, "Node %d left my region") ||
             mlog_format_starts_with(record, "Shutdown, node %d leaves region")) {
    return format_region_event(record, lookup_region, "down", out, size);
  } else if (mlog_format_starts_with(record, "start = %lld, end = %lld, msec = %u, ret = %d")) {
    const struct heartbeat_region* region = lookup_region(record->thread, false);
    return snprintf(out, size, "o2hb_beat: region=%s dev=%s node=%d elapsed_ms=%d errno=%d\n", region->name,
                    region->device, state->local_node, record->value[2], record->value[3]);
  }
  return 0;
}

static int format_connection_event(int node, const char* event, int error, char* out, size_t size) {
  return snprintf(out, size, "o2net_connection: node=%d event=%s errno=%d\n", node, event, error);
}

/* Translates this message of o2net_set_nn_state(): "node %u sc: %p -> %p, valid %u -> %u, err %d -> %d". */
static int translate_connection_change(struct mlog_state* state, const struct kprobe_record* record,
                                       char* out, size_t size) {
  const int node = record->value[0];
  const bool was_valid = record->value[3] != 0;
  const bool valid = record->value[4] != 0;
  const int old_error = record->value[5];
  const int error = record->value[6];
  state->connected[node] = valid;
  if (was_valid != valid) {
    state->idle[node] = false;
    return format_connection_event(node, valid ? "up" : "down", error, out, size);
  }
  return !valid && old_error == 0 && error != 0 ? format_connection_event(node, "failed", error, out, size)
                                                : 0;
}

/* Translates the o2quo_*() calls that report a node's heartbeat or connection state to the quorum code.
 * The quorum code is the first listener to receive each global heartbeat event, so o2quo_hb_up() and
 * o2quo_hb_down() are reported as global heartbeat events. */
static int translate_quorum_notification(struct mlog_state* state, const struct kprobe_record* record,
                                         char* out, size_t size) {
  const int node = record->value[0];
  const bool up = is_from_function(record, "o2quo_hb_up");
  if (up || is_from_function(record, "o2quo_hb_down")) {
    state->heartbeating[node] = up;
    return snprintf(out, size, "o2hb_node_event: region= node=%d event=%s class=global\n", node,
                    up ? "up" : "down");
  }
  if (is_from_function(record, "o2quo_hb_still_up")) {
    return format_connection_event(node, "still_up", 0, out, size);
  }
  if (is_from_function(record, "o2quo_conn_up")) {
    const bool recovered = state->idle[node];
    state->reachable[node] = true;
    state->idle[node] = false;
    if (!state->connected[node]) { /* Only the local node is reachable without a connection. */
      state->local_node = node;
    }
    return recovered ? format_connection_event(node, "recovered", 0, out, size) : 0;
  }
  if (is_from_function(record, "o2quo_conn_err")) {
    state->reachable[node] = false;
    /* Report "idle" only for an open connection. A closed connection has already been reported as "down". */
    if (state->connected[node] && !state->idle[node]) {
      state->idle[node] = true;
      return format_connection_event(node, "idle", 0, out, size);
    }
  }
  return 0;
}

struct quorum_decision {
  const char* verdict;
  const char* reason;
  int heartbeating;
  int connected;
  int needed;
};

static int format_quorum_decision(const struct mlog_state* state, const struct quorum_decision* decision,
                                  char* out, size_t size) {
  const int lowest = state->lowest_heartbeating_node;
  return snprintf(
      out, size,
      "o2quo_decision: verdict=%s reason=%s heartbeating=%d connected=%d needed=%d lowest=%d lowest_reachable=%d\n",
      decision->verdict, decision->reason, decision->heartbeating, decision->connected, decision->needed,
      lowest, lowest >= 0 && lowest < MLOG_MAX_NODES && state->reachable[lowest]);
}

static int format_no_fence_decision(const struct mlog_state* state, int heartbeating, int connected,
                                    char* out, size_t size) {
  struct quorum_decision decision = {"stay", "majority", heartbeating, connected, (heartbeating + 1) / 2};
  if (!state->heartbeating[state->local_node]) {
    decision.reason = "not_heartbeating";
    decision.needed = 0;
  } else if (heartbeating == 1) {
    decision.reason = "alone";
    decision.needed = 0;
  } else if (heartbeating % 2 == 0 && connected == decision.needed) {
    decision.reason = "half_with_lowest";
  }
  return format_quorum_decision(state, &decision, out, size);
}

static int translate_quorum_decision(struct mlog_state* state, const struct kprobe_record* record, char* out,
                                     size_t size) {
  const int* v = record->value;
  if (mlog_format_starts_with(record, "heartbeating: %d, connected: %d, lowest: %d")) {
    state->lowest_heartbeating_node = v[2];
  } else if (mlog_format_starts_with(record, "not fencing this node, heartbeating: %d, connected: %d")) {
    return format_no_fence_decision(state, v[0], v[1], out, size);
  } else if (mlog_format_starts_with(
                 record, "fencing this node because it is only connected to %u nodes and %u is needed")) {
    const struct quorum_decision decision = {"fence", "minority", v[2], v[0], v[1]};
    return format_quorum_decision(state, &decision, out, size);
  } else if (mlog_format_starts_with(
                 record, "fencing this node because it is connected to a half-quorum of %u out of %u")) {
    const struct quorum_decision decision = {"fence", "half_without_lowest", v[1], v[0], v[0]};
    return format_quorum_decision(state, &decision, out, size);
  }
  return 0;
}

bool is_mlog_record(const char* line) {
  struct kprobe_record record;
  return strstr(line, PROBE_EVENT_NAME) != NULL || parse_idle_message(line, &record);
}

size_t translate_mlog_record(struct mlog_state* state, const char* line, find_region_fn lookup_region,
                             char* out, size_t size) {
  struct kprobe_record record;
  if ((!parse_kprobe_record(line, &record) && !parse_idle_message(line, &record)) ||
      (size_t)record.prefix_length >= size) {
    return 0;
  }
  char* event = out + record.prefix_length;
  const size_t capacity = size - (size_t)record.prefix_length;
  const bool has_node_number = record.value[0] >= 0 && record.value[0] < MLOG_MAX_NODES;
  int length = 0;
  if (strncmp(record.thread, "o2hb-", 5) == 0 && strncmp(record.function, "o2hb_", 5) == 0) {
    length = translate_heartbeat(state, &record, lookup_region, event, capacity);
  } else if (is_from_function(&record, "o2quo_make_decision")) {
    length = translate_quorum_decision(state, &record, event, capacity);
  } else if (has_node_number && is_from_function(&record, "o2net_set_nn_state") &&
             mlog_format_starts_with(&record, "node %u sc: %p -> %p, valid %u -> %u")) {
    length = translate_connection_change(state, &record, event, capacity);
  } else if (has_node_number && mlog_format_starts_with(&record, "node %u")) {
    length = translate_quorum_notification(state, &record, event, capacity);
  }
  if (length <= 0 || (size_t)length >= capacity) {
    return 0;
  }
  memcpy(out, line, (size_t)record.prefix_length);
  return (size_t)(record.prefix_length + length);
}
