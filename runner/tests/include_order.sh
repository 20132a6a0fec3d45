#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A file of runner/src includes only from its own folder and from those before it in this list; those in one line know nothing of each other.
set -euo pipefail
unset CDPATH
cd "$(dirname -- "$0")/../src"

order='base
vm net disk ssh console
cluster
fault
judge
caseapi
suite
trials
report
run
posted
bench
cli'

grep -rnE '^#include "[a-z]+/' --include='*.cc' --include='*.h' . | awk -v order="$order" '
  BEGIN {
    lines = split(order, line, "\n")
    for (i = 1; i <= lines; i++) {
      folders = split(line[i], folder, " ")
      for (j = 1; j <= folders; j++) level[folder[j]] = i
    }
  }
  {
    split($0, part, ":"); file = substr(part[1], 3)
    here = file; sub("/.*", "", here)
    there = $0; sub("^[^\"]*\"", "", there); sub("/.*", "", there)
    if (!(here in level)) { print "runner/src/" file ": its folder is not in the order of runner/tests/include_order.sh"; bad = 1 }
    else if (here != there && !(level[there] < level[here])) {
      print "runner/src/" file ":" part[2] ": " here "/ may not include " there "/"; bad = 1
    }
  }
  END { exit bad }'
