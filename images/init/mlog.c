// SPDX-License-Identifier: GPL-2.0-or-later
#include "mlog.h"

#include <stdio.h>
#include <string.h>

#define NAME "o2cb_mlog: ("
#define VALUES 7

/* void __mlog_printk(const u64 *mask, const char *func, int line, const char *fmt, ...): all values that
 * matter are ints. The format ends in a newline, and therefore the record with it. */
const char mlog_probe[] =
    "p:o2cb/o2cb_mlog ocfs2_nodemanager:__mlog_printk mask=+0($arg1):x64 func=+0($arg2):string task=$comm v0=$arg5:s32 v1=$arg6:s32 v2=$arg7:s32 v3=$arg8:s32 v4=$arg9:s32 v5=$arg10:s32 v6=$arg11:s32 text=+0($arg4):string";
const char mlog_filter[] = "mask & 0x6008";

struct record {
  int prefix; /* length of what stands before the event's name */
  char function[48];
  char thread[32];
  int value[VALUES];
  const char* text;
};

static bool parse(const char* line, struct record* record) {
  const char* name = strstr(line, NAME);
  const char* function = name == NULL ? NULL : strstr(name, " func=\"");
  const char* text = function == NULL ? NULL : strstr(function, " text=\"");
  if (text == NULL) {
    return false;
  }
  int* v = record->value;
  record->prefix = (int)(name - line);
  record->text = text + strlen(" text=\"");
  return sscanf(function, " func=\"%47[^\"]\" task=\"%31[^\"]\" v0=%d v1=%d v2=%d v3=%d v4=%d v5=%d v6=%d",
                record->function, record->thread, &v[0], &v[1], &v[2], &v[3], &v[4], &v[5],
                &v[6]) == VALUES + 2;
}

static bool says(const struct record* record, const char* text) {
  return strncmp(record->text, text, strlen(text)) == 0;
}

static bool from(const struct record* record, const char* function) {
  return strcmp(record->function, function) == 0;
}

static int region_event(const struct record* record, find_region find, const char* event, char* out,
                        size_t size) {
  const struct region* region = find(record->thread, false);
  return snprintf(out, size, "o2hb_node_event: region=%s node=%d event=%s class=region\n", region->name,
                  record->value[0], event);
}

static int heartbeat(struct mlog_state* state, const struct record* record, find_region find, char* out,
                     size_t size) {
  if (says(record, "hb thread running")) {
    find(record->thread, true);
  } else if (says(record, "Node %d (id 0x%llx) joined my region")) {
    return region_event(record, find, "up", out, size);
  } else if (says(record, "Node %d left my region") || says(record, "Shutdown, node %d leaves region")) {
    return region_event(record, find, "down", out, size);
  } else if (says(record, "start = %lld, end = %lld, msec = %u, ret = %d")) {
    const struct region* region = find(record->thread, false);
    return snprintf(out, size, "o2hb_beat: region=%s dev=%s node=%d elapsed_ms=%d errno=%d\n", region->name,
                    region->device, state->self, record->value[2], record->value[3]);
  }
  return 0;
}

static int connection(int node, const char* event, int error, char* out, size_t size) {
  return snprintf(out, size, "o2net_connection: node=%d event=%s errno=%d\n", node, event, error);
}

/* o2net_set_nn_state(): "node %u sc: %p -> %p, valid %u -> %u, err %d -> %d" */
static int connection_changes(struct mlog_state* state, const struct record* record, char* out, size_t size) {
  const int node = record->value[0];
  const bool was_valid = record->value[3] != 0;
  const bool valid = record->value[4] != 0;
  const int was_error = record->value[5];
  const int error = record->value[6];
  state->connected[node] = valid;
  if (was_valid != valid) {
    state->idle[node] = false;
    return connection(node, valid ? "up" : "down", error, out, size);
  }
  return !valid && was_error == 0 && error != 0 ? connection(node, "failed", error, out, size) : 0;
}

/* What quorum hears of a node. Heartbeat tells it first of all of what it tells everybody. */
static int quorum_hears(struct mlog_state* state, const struct record* record, char* out, size_t size) {
  const int node = record->value[0];
  const bool up = from(record, "o2quo_hb_up");
  if (up || from(record, "o2quo_hb_down")) {
    state->heartbeating[node] = up;
    return snprintf(out, size, "o2hb_node_event: region= node=%d event=%s class=global\n", node,
                    up ? "up" : "down");
  }
  if (from(record, "o2quo_hb_still_up")) {
    return connection(node, "still_up", 0, out, size);
  }
  if (from(record, "o2quo_conn_up")) {
    const bool recovered = state->idle[node];
    state->reachable[node] = true;
    state->idle[node] = false;
    if (!state->connected[node]) { /* without a connection there is only the node itself */
      state->self = node;
    }
    return recovered ? connection(node, "recovered", 0, out, size) : 0;
  }
  if (from(record, "o2quo_conn_err")) {
    state->reachable[node] = false;
    /* A connection that ended has been told before. */
    if (state->connected[node] && !state->idle[node]) {
      state->idle[node] = true;
      return connection(node, "idle", 0, out, size);
    }
  }
  return 0;
}

struct decision {
  const char* verdict;
  const char* reason;
  int heartbeating;
  int connected;
  int needed;
};

static int print_decision(const struct mlog_state* state, const struct decision* d, char* out, size_t size) {
  const int lowest = state->lowest;
  return snprintf(
      out, size,
      "o2quo_decision: verdict=%s reason=%s heartbeating=%d connected=%d needed=%d lowest=%d lowest_reachable=%d\n",
      d->verdict, d->reason, d->heartbeating, d->connected, d->needed, lowest,
      lowest >= 0 && lowest < MLOG_NODES && state->reachable[lowest]);
}

static int stays(const struct mlog_state* state, int heartbeating, int connected, char* out, size_t size) {
  struct decision d = {"stay", "majority", heartbeating, connected, (heartbeating + 1) / 2};
  if (!state->heartbeating[state->self]) {
    d.reason = "not_heartbeating";
    d.needed = 0;
  } else if (heartbeating == 1) {
    d.reason = "alone";
    d.needed = 0;
  } else if (heartbeating % 2 == 0 && connected == d.needed) {
    d.reason = "half_with_lowest";
  }
  return print_decision(state, &d, out, size);
}

static int quorum_decides(struct mlog_state* state, const struct record* record, char* out, size_t size) {
  const int* v = record->value;
  if (says(record, "heartbeating: %d, connected: %d, lowest: %d")) {
    state->lowest = v[2];
  } else if (says(record, "not fencing this node, heartbeating: %d, connected: %d")) {
    return stays(state, v[0], v[1], out, size);
  } else if (says(record, "fencing this node because it is only connected to %u nodes and %u is needed")) {
    const struct decision d = {"fence", "minority", v[2], v[0], v[1]};
    return print_decision(state, &d, out, size);
  } else if (says(record, "fencing this node because it is connected to a half-quorum of %u out of %u")) {
    const struct decision d = {"fence", "half_without_lowest", v[1], v[0], v[0]};
    return print_decision(state, &d, out, size);
  }
  return 0;
}

bool is_mlog(const char* line) {
  return strstr(line, NAME) != NULL;
}

size_t mlog_event(struct mlog_state* state, const char* line, find_region find, char* out, size_t size) {
  struct record record;
  if (!parse(line, &record) || (size_t)record.prefix >= size) {
    return 0;
  }
  char* event = out + record.prefix;
  const size_t room = size - (size_t)record.prefix;
  const bool of_node = record.value[0] >= 0 && record.value[0] < MLOG_NODES;
  int length = 0;
  if (strncmp(record.thread, "o2hb-", 5) == 0 && strncmp(record.function, "o2hb_", 5) == 0) {
    length = heartbeat(state, &record, find, event, room);
  } else if (from(&record, "o2quo_make_decision")) {
    length = quorum_decides(state, &record, event, room);
  } else if (of_node && from(&record, "o2net_set_nn_state") &&
             says(&record, "node %u sc: %p -> %p, valid %u -> %u")) {
    length = connection_changes(state, &record, event, room);
  } else if (of_node && says(&record, "node %u")) {
    length = quorum_hears(state, &record, event, room);
  }
  if (length <= 0 || (size_t)length >= room) {
    return 0;
  }
  memcpy(out, line, (size_t)record.prefix);
  return (size_t)(record.prefix + length);
}
