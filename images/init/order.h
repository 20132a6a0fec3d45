// SPDX-License-Identifier: GPL-2.0-or-later
/* Parses and executes orders, which are fault injection commands that the host sends through the trace port.
 * Orders bypass SSH, so they also reach a node whose network or shell does not work. */
#pragma once

enum order_kind {
  ORDER_NONE,
  ORDER_CLOCK_STEP, /* value: seconds to add to the wall clock */
  ORDER_CLOCK_TICK, /* value: tick length in microseconds, see adjtimex(2) */
  ORDER_SYSRQ,      /* value: the SysRq key */
};

struct order {
  unsigned number;
  enum order_kind kind;
  long value;
};

/* Parses "order=NUMBER clock_step=SECONDS", "order=NUMBER clock_tick=MICROSECONDS" or "order=NUMBER
 * sysrq=KEY". Any other line yields the kind ORDER_NONE. */
struct order parse_order(const char* line);

/* Executes an order. Returns 0, or -1 with errno set. */
int execute_order(const struct order* order);
