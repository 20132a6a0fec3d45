// SPDX-License-Identifier: GPL-2.0-or-later
/* Parses the command line of an o2work subcommand. */
#pragma once

#include <stddef.h>
#include <stdint.h>

/* One option of a subcommand. If `flag` is NULL, the option is "--name NUMBER" and sets *value. Otherwise
 * the option is "--name" and sets *flag to 1. */
struct option_spec {
  const char* name; /* without the dashes */
  int64_t* value;   /* keeps its default if the option is absent */
  int64_t min;      /* inclusive range of accepted values */
  int64_t max;
  int* flag;
};

/* Parses a subcommand's arguments, which may be in any order. Returns the path, which is the only argument
 * that is not an option. Exits with EXIT_USAGE on a missing or second path, an unknown option, or a value
 * out of range. */
const char* parse_options(int argc, char* argv[], const struct option_spec* specs, size_t count);
