// SPDX-License-Identifier: GPL-2.0-or-later
#include "order.h"

#include <stdio.h>
#include <string.h>
#include <sys/timex.h>
#include <time.h>

#include "files.h"

struct order parse_order(const char* line) {
  struct order order = {0, ORDER_NONE, 0};
  char name[16];
  char value[24];
  char trailing;
  if (sscanf(line, "order=%u %15[a-z_]=%23s %c", &order.number, name, value, &trailing) != 3) {
    return order;
  }
  if (strcmp(name, "sysrq") == 0 && value[1] == '\0') {
    order.kind = ORDER_SYSRQ;
    order.value = value[0];
  } else if (sscanf(value, "%ld%c", &order.value, &trailing) == 1) {
    order.kind = strcmp(name, "clock_step") == 0   ? ORDER_CLOCK_STEP
                 : strcmp(name, "clock_tick") == 0 ? ORDER_CLOCK_TICK
                                                   : ORDER_NONE;
  }
  return order;
}

static int step_clock(long seconds) {
  struct timespec now;
  if (clock_gettime(CLOCK_REALTIME, &now) != 0) {
    return -1;
  }
  now.tv_sec += seconds;
  return clock_settime(CLOCK_REALTIME, &now);
}

int execute_order(const struct order* order) {
  switch (order->kind) {
    case ORDER_CLOCK_STEP:
      return step_clock(order->value);
    case ORDER_CLOCK_TICK: {
      struct timex change = {.modes = ADJ_TICK, .tick = order->value};
      return adjtimex(&change) < 0 ? -1 : 0;
    }
    case ORDER_SYSRQ: {
      const char key[2] = {(char)order->value, '\0'};
      return write_attribute("/proc/sysrq-trigger", key);
    }
    case ORDER_NONE:
      break;
  }
  return 0;
}
