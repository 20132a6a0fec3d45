#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Checks that CI or the nightly run executes every test script (runner/tests/CMakeLists.txt).
set -euo pipefail
unset CDPATH
cd "$(dirname -- "$0")/../../.."

# servers_test.sh is the body of the cases Servers.*. Symbolic links are other names of scripts.
scripts=$(git ls-files -co --exclude-standard '*_test.sh' '*/test.sh' kernel-config/gates.sh ':!images/cloud/servers_test.sh' |
  while read -r file; do if [[ -f $file && ! -L $file ]]; then echo "$file"; fi; done)
problems=$(lab/make/ctest.sh --list | jq -rs --arg scripts "$scripts" '
  (.[] | select(.labels | join(" ") | IN("unit", "scripts", "lint", "nodes", "nightly") | not)
    | "nothing runs the test \(.name): give it one of the labels unit, scripts, nodes or nightly"),
  (($scripts | split("\n")) - [.[].command[] | ltrimstr(env.PWD + "/")] | .[] | "nothing runs \(.): add it")
  | "runner/tests/CMakeLists.txt: \(.)"')
if [[ -n $problems ]]; then
  echo "$problems" >&2
  exit 1
fi
