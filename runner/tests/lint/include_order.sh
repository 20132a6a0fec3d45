#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Checks the layers of runner/src. A file may include headers from its own directory and from the directories in earlier lines of
# this list. Directories in one line do not include each other, so no command includes another. A subfolder belongs to its directory.
# Tests may include any header.
set -euo pipefail
unset CDPATH
cd "$(dirname "$0")/../../src"

order='base
vm net disk ssh console kernel bash help model incident
storage triage
cluster
stack workload
fault debug
judge
caseapi
suite reproducer
stats
bugs
fuzz nemesis
report
history
worker xfstests
script
run
campaign
sweep
cli
commands/*
.'

grep -rnE '^#include "[a-z]+/' --include='*.cc' --include='*.h' --exclude='*_test.cc' . | awk -v order="$order" '
  function directory_of(path) { return match(path, "^(commands/)?[^/]+/") ? substr(path, 1, RLENGTH - 1) : "." }
  function level_of(directory) { return level[directory ~ "^commands/[^/]+$" ? "commands/*" : directory] + 0 }
  BEGIN {
    lines = split(order, line, "\n")
    for (i = 1; i <= lines; i++) {
      names = split(line[i], name, " ")
      for (j = 1; j <= names; j++) level[name[j]] = i
    }
  }
  {
    split($0, part, ":"); file = substr(part[1], 3)
    split($0, quoted, "\"")
    here = directory_of(file); there = directory_of(quoted[2])
    if (!level_of(here)) { print "runner/src/" file ": add its directory to the list in runner/tests/lint/include_order.sh"; bad = 1 }
    else if (here != there && level_of(there) >= level_of(here)) {
      print "runner/src/" file ":" part[2] ": " here "/ may not include " there "/"; bad = 1
    }
  }
  END { exit bad }'
