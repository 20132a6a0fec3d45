// SPDX-License-Identifier: GPL-2.0-or-later
#include "mlog.h"

#include <string.h>

#include "../check.h"

#define THREAD "o2hb-DF67CE5F46"
#define WORKER "kworker/u4:1"
#define CONNECTION_FORMAT "node %u sc: %p -> %p, valid %u -> %u, err %d -> %d"
#define NODE_TOTAL_FORMAT "node %u, %d total"

static struct mlog_state state;
static int refresh_count;

static const struct heartbeat_region* find_fake_region(const char* thread, bool refresh) {
  static const struct heartbeat_region region = {"DF67CE5F46E74348BE69A8AAFFFA634B", "8:16"};
  CHECK(strcmp(thread, THREAD) == 0);
  refresh_count += refresh;
  return &region;
}

struct values {
  int v[7];
};

/* Formats a record as the kernel prints it. Returns true if the record is translated to `event`, or to
 * nothing if `event` is NULL. */
static bool translates_to(const char* task, const char* function, const char* text, struct values values,
                          const char* event) {
  static const char prefix[] = "     o2hb-DF67CE5F46-412     [000] d..2.    38.318201: ";
  char line[512];
  char out[512];
  char expected[512];
  const int* v = values.v;
  snprintf(
      line, sizeof(line),
      "%so2cb_mlog: (__mlog_printk+0x4/0x160 [ocfs2_nodemanager]) mask=0x8 func=\"%s\" task=\"%s\" v0=%d v1=%d v2=%d v3=%d v4=%d v5=%d v6=%d text=\"%s",
      prefix, function, task, v[0], v[1], v[2], v[3], v[4], v[5], v[6], text);
  CHECK(is_mlog_record(line));
  const size_t length = translate_mlog_record(&state, line, find_fake_region, out, sizeof(out));
  out[length] = '\0';
  snprintf(expected, sizeof(expected), "%s%s\n", prefix, event == NULL ? "" : event);
  const bool same = event == NULL ? length == 0 : strcmp(out, expected) == 0;
  if (!same) {
    printf("got: %s\n", out);
  }
  return same;
}

static void translates_region_node_events(void) {
  CHECK(translates_to(THREAD, "o2hb_thread", "hb thread running", (struct values){{0}}, NULL));
  CHECK(refresh_count == 1);
  CHECK(translates_to(
      THREAD, "o2hb_check_slot", "Node %d (id 0x%llx) joined my region", (struct values){{2, 77}},
      "o2hb_node_event: region=DF67CE5F46E74348BE69A8AAFFFA634B node=2 event=up class=region"));
  CHECK(translates_to(
      THREAD, "o2hb_check_slot", "Node %d left my region", (struct values){{2}},
      "o2hb_node_event: region=DF67CE5F46E74348BE69A8AAFFFA634B node=2 event=down class=region"));
  CHECK(translates_to(
      THREAD, "o2hb_shutdown_slot", "Shutdown, node %d leaves region", (struct values){{1}},
      "o2hb_node_event: region=DF67CE5F46E74348BE69A8AAFFFA634B node=1 event=down class=region"));
  CHECK(
      translates_to(THREAD, "o2hb_check_slot", "Slot %d gen 0x%llx cksum 0x%x", (struct values){{1}}, NULL));
}

static void translates_each_heartbeat(void) {
  state = (struct mlog_state){0};
  CHECK(translates_to("sh", "o2quo_conn_up", NODE_TOTAL_FORMAT, (struct values){{3, 1}},
                      NULL)); /* identifies the local node */
  CHECK(translates_to(
      THREAD, "o2hb_thread", "start = %lld, end = %lld, msec = %u, ret = %d", (struct values){{5, 6, 62, -5}},
      "o2hb_beat: region=DF67CE5F46E74348BE69A8AAFFFA634B dev=8:16 node=3 elapsed_ms=62 errno=-5"));
}

static void translates_global_node_events(void) {
  CHECK(translates_to(THREAD, "o2quo_hb_up", NODE_TOTAL_FORMAT, (struct values){{2, 2}},
                      "o2hb_node_event: region= node=2 event=up class=global"));
  CHECK(translates_to(THREAD, "o2quo_hb_down", NODE_TOTAL_FORMAT, (struct values){{2, 1}},
                      "o2hb_node_event: region= node=2 event=down class=global"));
  CHECK(translates_to(THREAD, "o2quo_set_hold", NODE_TOTAL_FORMAT, (struct values){{2, 1}}, NULL));
}

static void distinguishes_idle_from_closed_connections(void) {
  state = (struct mlog_state){0};
  CHECK(translates_to(WORKER, "o2net_set_nn_state", CONNECTION_FORMAT, (struct values){{2, 1, 1, 0, 1, 0, 0}},
                      "o2net_connection: node=2 event=up errno=0"));
  CHECK(translates_to(WORKER, "o2quo_conn_up", NODE_TOTAL_FORMAT, (struct values){{2, 2}}, NULL));
  CHECK(translates_to(WORKER, "o2quo_conn_err", NODE_TOTAL_FORMAT, (struct values){{2, 1}},
                      "o2net_connection: node=2 event=idle errno=0"));
  CHECK(translates_to(WORKER, "o2quo_hb_still_up", "node %u", (struct values){{2}},
                      "o2net_connection: node=2 event=still_up errno=0"));
  CHECK(translates_to(WORKER, "o2quo_conn_up", NODE_TOTAL_FORMAT, (struct values){{2, 2}},
                      "o2net_connection: node=2 event=recovered errno=0"));
  CHECK(translates_to(WORKER, "o2net_set_nn_state", CONNECTION_FORMAT,
                      (struct values){{2, 1, 0, 1, 0, 0, -107}},
                      "o2net_connection: node=2 event=down errno=-107"));
  CHECK(translates_to(WORKER, "o2quo_conn_err", NODE_TOTAL_FORMAT, (struct values){{2, 1}}, NULL));
  CHECK(translates_to(WORKER, "o2net_set_nn_state", CONNECTION_FORMAT,
                      (struct values){{2, 1, 0, 0, 0, 0, -111}},
                      "o2net_connection: node=2 event=failed errno=-111"));
  CHECK(translates_to(WORKER, "o2net_set_nn_state", CONNECTION_FORMAT,
                      (struct values){{2, 1, 0, 0, 0, -111, -111}}, NULL));
}

static void set_heartbeating(int node, bool reachable) {
  state.heartbeating[node] = true;
  state.reachable[node] = reachable;
}

#define DECISION_RECORD(text, ...)               \
  "o2quo_make_decision", text, (struct values) { \
    { __VA_ARGS__ }                              \
  }
#define NOT_FENCING_FORMAT "not fencing this node, heartbeating: %d, connected: %d, lowest: %d (%sreachable)"

static void reports_idle_connection_that_the_kprobe_missed(void) {
  static const char message[] =
      "  <idle>-0  [000] d.s2. 38.3: console: o2net: Connection to node db (num 2) at 10.77.0.2:7777 has been idle for 8.235 secs.";
  char out[512] = "";
  state = (struct mlog_state){0};
  CHECK(is_mlog_record(message));
  CHECK(!is_mlog_record(
      "  sh-9  [000] d..2. 39.3: console: o2net: Connection to node db (num 2) has been idle for 8.2 secs."));
  CHECK(translate_mlog_record(&state, message, find_fake_region, out, sizeof(out)) == 0);
  state.connected[2] = true;
  translate_mlog_record(&state, message, find_fake_region, out, sizeof(out));
  CHECK(strcmp(out, "  <idle>-0  [000] d.s2. 38.3: o2net_connection: node=2 event=idle errno=0\n") == 0);
  CHECK(translates_to(WORKER, "o2quo_conn_err", NODE_TOTAL_FORMAT, (struct values){{2, 1}}, NULL));
  CHECK(translates_to(WORKER, "o2quo_conn_up", NODE_TOTAL_FORMAT, (struct values){{2, 2}},
                      "o2net_connection: node=2 event=recovered errno=0"));
}

static void reports_reason_of_quorum_decision(void) {
  state = (struct mlog_state){.local_node = 3};
  CHECK(translates_to(
      WORKER, DECISION_RECORD("heartbeating: %d, connected: %d, lowest: %d (%sreachable)", 0, 1, 255), NULL));
  CHECK(translates_to(
      WORKER, DECISION_RECORD(NOT_FENCING_FORMAT, 0, 1, 255),
      "o2quo_decision: verdict=stay reason=not_heartbeating heartbeating=0 connected=1 needed=0 lowest=255 lowest_reachable=0"));
  set_heartbeating(3, true);
  CHECK(translates_to(
      WORKER, DECISION_RECORD("heartbeating: %d, connected: %d, lowest: %d (%sreachable)", 1, 1, 3), NULL));
  CHECK(translates_to(
      WORKER, DECISION_RECORD(NOT_FENCING_FORMAT, 1, 1, 3),
      "o2quo_decision: verdict=stay reason=alone heartbeating=1 connected=1 needed=0 lowest=3 lowest_reachable=1"));
  set_heartbeating(2, true);
  set_heartbeating(1, false);
  CHECK(translates_to(
      WORKER, DECISION_RECORD("heartbeating: %d, connected: %d, lowest: %d (%sreachable)", 3, 2, 1), NULL));
  CHECK(translates_to(
      WORKER, DECISION_RECORD(NOT_FENCING_FORMAT, 3, 2, 1),
      "o2quo_decision: verdict=stay reason=majority heartbeating=3 connected=2 needed=2 lowest=1 lowest_reachable=0"));
  CHECK(translates_to(
      WORKER, DECISION_RECORD(NOT_FENCING_FORMAT, 4, 3, 1),
      "o2quo_decision: verdict=stay reason=majority heartbeating=4 connected=3 needed=2 lowest=1 lowest_reachable=0"));
  set_heartbeating(1, true);
  CHECK(translates_to(
      WORKER, DECISION_RECORD(NOT_FENCING_FORMAT, 4, 2, 1),
      "o2quo_decision: verdict=stay reason=half_with_lowest heartbeating=4 connected=2 needed=2 lowest=1 lowest_reachable=1"));
  set_heartbeating(1, false);
  CHECK(translates_to(
      WORKER,
      DECISION_RECORD(
          "fencing this node because it is only connected to %u nodes and %u is needed to make a quorum out of %u heartbeating nodes",
          1, 2, 3),
      "o2quo_decision: verdict=fence reason=minority heartbeating=3 connected=1 needed=2 lowest=1 lowest_reachable=0"));
  CHECK(translates_to(
      WORKER,
      DECISION_RECORD(
          "fencing this node because it is connected to a half-quorum of %u out of %u nodes which doesn't include the lowest active node %u",
          1, 2, 1),
      "o2quo_decision: verdict=fence reason=half_without_lowest heartbeating=2 connected=1 needed=1 lowest=1 lowest_reachable=0"));
}

static void ignores_other_lines_and_invalid_nodes(void) {
  char out[512];
  static const char* const others[] = {
      "CPU:0 [LOST 12 EVENTS]", "     sh-1     [000] .....    38.318201: tracing_mark_write: o2cb_mlog",
      "  o2hb-A-412     [000] .....    38.318201: o2cb_mlog: (__mlog_printk+0x4/0x160 [ocfs2_nodemanager]) mask=0x8 func=(fault)"};
  for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
    CHECK(translate_mlog_record(&state, others[i], find_fake_region, out, sizeof(out)) == 0);
  }
  CHECK(!is_mlog_record(others[0]));
  CHECK(!is_mlog_record(others[1]));
  CHECK(translates_to(WORKER, "o2net_set_nn_state", CONNECTION_FORMAT,
                      (struct values){{4711, 1, 1, 0, 1, 0, 0}}, NULL));
  CHECK(translates_to(WORKER, "o2quo_conn_up", NODE_TOTAL_FORMAT, (struct values){{-1, 2}}, NULL));
}

int main(void) {
  translates_region_node_events();
  translates_each_heartbeat();
  translates_global_node_events();
  distinguishes_idle_from_closed_connections();
  reports_idle_connection_that_the_kprobe_missed();
  reports_reason_of_quorum_decision();
  ignores_other_lines_and_invalid_nodes();
  return RESULT();
}
