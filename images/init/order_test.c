// SPDX-License-Identifier: GPL-2.0-or-later
#include "order.h"

#include "../check.h"

static void parses_each_kind_of_order(void) {
  struct order order = parse_order("order=3 clock_step=-3600\n");
  CHECK(order.kind == ORDER_CLOCK_STEP);
  CHECK(order.value == -3600);
  order = parse_order("order=4 clock_tick=11000\n");
  CHECK(order.kind == ORDER_CLOCK_TICK);
  CHECK(order.value == 11000);
  order = parse_order("order=5 sysrq=c\n");
  CHECK(order.kind == ORDER_SYSRQ);
  CHECK(order.value == 'c');
}

static void rejects_other_lines(void) {
  static const char* const others[] = {"clock=12\n",
                                       "order=1\n",
                                       "order=1 sysrq=cc\n",
                                       "order=1 clock_step=\n",
                                       "order=1 clock_step=5 6\n",
                                       "order=1 clock_step=5x\n",
                                       "order=1 colour=5\n",
                                       "order=x sysrq=c\n"};
  for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
    CHECK(parse_order(others[i]).kind == ORDER_NONE);
  }
}

int main(void) {
  parses_each_kind_of_order();
  rejects_other_lines();
  return RESULT();
}
