// SPDX-License-Identifier: GPL-2.0-or-later
#include "mlog.h"

#include <string.h>

#include "../check.h"

#define THREAD "o2hb-DF67CE5F46"
#define WORKER "kworker/u4:1"
#define CONN "node %u sc: %p -> %p, valid %u -> %u, err %d -> %d"
#define TOTAL "node %u, %d total"

static struct mlog_state state;
static int found_anew;

static const struct region* find(const char* thread, bool anew) {
  static const struct region region = {"DF67CE5F46E74348BE69A8AAFFFA634B", "8:16"};
  CHECK(strcmp(thread, THREAD) == 0);
  found_anew += anew;
  return &region;
}

struct values {
  int v[7];
};

/* Whether the record, as the kernel prints it, becomes this event; NULL for none. */
static bool becomes(const char* task, const char* function, const char* text, struct values values,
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
  CHECK(is_mlog(line));
  const size_t length = mlog_event(&state, line, find, out, sizeof(out));
  out[length] = '\0';
  snprintf(expected, sizeof(expected), "%s%s\n", prefix, event == NULL ? "" : event);
  const bool same = event == NULL ? length == 0 : strcmp(out, expected) == 0;
  if (!same) {
    printf("got: %s\n", out);
  }
  return same;
}

static void tells_what_a_region_hears(void) {
  CHECK(becomes(THREAD, "o2hb_thread", "hb thread running", (struct values){{0}}, NULL));
  CHECK(found_anew == 1);
  CHECK(becomes(THREAD, "o2hb_check_slot", "Node %d (id 0x%llx) joined my region", (struct values){{2, 77}},
                "o2hb_node_event: region=DF67CE5F46E74348BE69A8AAFFFA634B node=2 event=up class=region"));
  CHECK(becomes(THREAD, "o2hb_check_slot", "Node %d left my region", (struct values){{2}},
                "o2hb_node_event: region=DF67CE5F46E74348BE69A8AAFFFA634B node=2 event=down class=region"));
  CHECK(becomes(THREAD, "o2hb_shutdown_slot", "Shutdown, node %d leaves region", (struct values){{1}},
                "o2hb_node_event: region=DF67CE5F46E74348BE69A8AAFFFA634B node=1 event=down class=region"));
  CHECK(becomes(THREAD, "o2hb_check_slot", "Slot %d gen 0x%llx cksum 0x%x", (struct values){{1}}, NULL));
}

static void tells_each_beat(void) {
  state = (struct mlog_state){0};
  CHECK(becomes("sh", "o2quo_conn_up", TOTAL, (struct values){{3, 1}}, NULL)); /* the node itself */
  CHECK(becomes(THREAD, "o2hb_thread", "start = %lld, end = %lld, msec = %u, ret = %d",
                (struct values){{5, 6, 62, -5}},
                "o2hb_beat: region=DF67CE5F46E74348BE69A8AAFFFA634B dev=8:16 node=3 elapsed_ms=62 errno=-5"));
}

static void tells_of_nodes_as_a_whole(void) {
  CHECK(becomes(THREAD, "o2quo_hb_up", TOTAL, (struct values){{2, 2}},
                "o2hb_node_event: region= node=2 event=up class=global"));
  CHECK(becomes(THREAD, "o2quo_hb_down", TOTAL, (struct values){{2, 1}},
                "o2hb_node_event: region= node=2 event=down class=global"));
  CHECK(becomes(THREAD, "o2quo_set_hold", TOTAL, (struct values){{2, 1}}, NULL));
}

static void tells_a_silent_connection_from_one_that_ended(void) {
  state = (struct mlog_state){0};
  CHECK(becomes(WORKER, "o2net_set_nn_state", CONN, (struct values){{2, 1, 1, 0, 1, 0, 0}},
                "o2net_connection: node=2 event=up errno=0"));
  CHECK(becomes(WORKER, "o2quo_conn_up", TOTAL, (struct values){{2, 2}}, NULL));
  CHECK(becomes(WORKER, "o2quo_conn_err", TOTAL, (struct values){{2, 1}},
                "o2net_connection: node=2 event=idle errno=0"));
  CHECK(becomes(WORKER, "o2quo_hb_still_up", "node %u", (struct values){{2}},
                "o2net_connection: node=2 event=still_up errno=0"));
  CHECK(becomes(WORKER, "o2quo_conn_up", TOTAL, (struct values){{2, 2}},
                "o2net_connection: node=2 event=recovered errno=0"));
  CHECK(becomes(WORKER, "o2net_set_nn_state", CONN, (struct values){{2, 1, 0, 1, 0, 0, -107}},
                "o2net_connection: node=2 event=down errno=-107"));
  CHECK(becomes(WORKER, "o2quo_conn_err", TOTAL, (struct values){{2, 1}}, NULL));
  CHECK(becomes(WORKER, "o2net_set_nn_state", CONN, (struct values){{2, 1, 0, 0, 0, 0, -111}},
                "o2net_connection: node=2 event=failed errno=-111"));
  CHECK(becomes(WORKER, "o2net_set_nn_state", CONN, (struct values){{2, 1, 0, 0, 0, -111, -111}}, NULL));
}

static void heartbeats(int node, bool reachable) {
  state.heartbeating[node] = true;
  state.reachable[node] = reachable;
}

#define DECIDES(text, ...)                       \
  "o2quo_make_decision", text, (struct values) { \
    { __VA_ARGS__ }                              \
  }
#define STAYS "not fencing this node, heartbeating: %d, connected: %d, lowest: %d (%sreachable)"

static void tells_why_quorum_decides(void) {
  state = (struct mlog_state){.self = 3};
  CHECK(
      becomes(WORKER, DECIDES("heartbeating: %d, connected: %d, lowest: %d (%sreachable)", 0, 1, 255), NULL));
  CHECK(becomes(
      WORKER, DECIDES(STAYS, 0, 1, 255),
      "o2quo_decision: verdict=stay reason=not_heartbeating heartbeating=0 connected=1 needed=0 lowest=255 lowest_reachable=0"));
  heartbeats(3, true);
  CHECK(becomes(WORKER, DECIDES("heartbeating: %d, connected: %d, lowest: %d (%sreachable)", 1, 1, 3), NULL));
  CHECK(becomes(
      WORKER, DECIDES(STAYS, 1, 1, 3),
      "o2quo_decision: verdict=stay reason=alone heartbeating=1 connected=1 needed=0 lowest=3 lowest_reachable=1"));
  heartbeats(2, true);
  heartbeats(1, false);
  CHECK(becomes(WORKER, DECIDES("heartbeating: %d, connected: %d, lowest: %d (%sreachable)", 3, 2, 1), NULL));
  CHECK(becomes(
      WORKER, DECIDES(STAYS, 3, 2, 1),
      "o2quo_decision: verdict=stay reason=majority heartbeating=3 connected=2 needed=2 lowest=1 lowest_reachable=0"));
  CHECK(becomes(
      WORKER, DECIDES(STAYS, 4, 3, 1),
      "o2quo_decision: verdict=stay reason=majority heartbeating=4 connected=3 needed=2 lowest=1 lowest_reachable=0"));
  heartbeats(1, true);
  CHECK(becomes(
      WORKER, DECIDES(STAYS, 4, 2, 1),
      "o2quo_decision: verdict=stay reason=half_with_lowest heartbeating=4 connected=2 needed=2 lowest=1 lowest_reachable=1"));
  heartbeats(1, false);
  CHECK(becomes(
      WORKER,
      DECIDES(
          "fencing this node because it is only connected to %u nodes and %u is needed to make a quorum out of %u heartbeating nodes",
          1, 2, 3),
      "o2quo_decision: verdict=fence reason=minority heartbeating=3 connected=1 needed=2 lowest=1 lowest_reachable=0"));
  CHECK(becomes(
      WORKER,
      DECIDES(
          "fencing this node because it is connected to a half-quorum of %u out of %u nodes which doesn't include the lowest active node %u",
          1, 2, 1),
      "o2quo_decision: verdict=fence reason=half_without_lowest heartbeating=2 connected=1 needed=1 lowest=1 lowest_reachable=0"));
}

static void leaves_the_rest_alone(void) {
  char out[512];
  static const char* const others[] = {
      "CPU:0 [LOST 12 EVENTS]", "     sh-1     [000] .....    38.318201: tracing_mark_write: o2cb_mlog",
      "  o2hb-A-412     [000] .....    38.318201: o2cb_mlog: (__mlog_printk+0x4/0x160 [ocfs2_nodemanager]) mask=0x8 func=(fault)"};
  for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
    CHECK(mlog_event(&state, others[i], find, out, sizeof(out)) == 0);
  }
  CHECK(!is_mlog(others[0]));
  CHECK(!is_mlog(others[1]));
  CHECK(becomes(WORKER, "o2net_set_nn_state", CONN, (struct values){{4711, 1, 1, 0, 1, 0, 0}}, NULL));
  CHECK(becomes(WORKER, "o2quo_conn_up", TOTAL, (struct values){{-1, 2}}, NULL));
}

int main(void) {
  tells_what_a_region_hears();
  tells_each_beat();
  tells_of_nodes_as_a_whole();
  tells_a_silent_connection_from_one_that_ended();
  tells_why_quorum_decides();
  leaves_the_rest_alone();
  return RESULT();
}
