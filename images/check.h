// SPDX-License-Identifier: GPL-2.0-or-later
/* The unit test framework for the C programs in images/. Tests use CHECK(), and main() returns RESULT(). A
 * test program that runs no check fails. */
#pragma once

#include <stdio.h>

static int checks_passed;
static int checks_failed;

#define CHECK(condition)                                             \
  do {                                                               \
    if (condition) {                                                 \
      checks_passed++;                                               \
    } else {                                                         \
      checks_failed++;                                               \
      printf("%s:%d: failed: %s\n", __FILE__, __LINE__, #condition); \
    }                                                                \
  } while (0)

#define RESULT() (checks_failed != 0 || checks_passed == 0)
