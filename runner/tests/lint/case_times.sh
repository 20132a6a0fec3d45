#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Checks that every case has a line in cases/times.tsv, so that none is shipped without a run. The cases Servers.* use no node of
# the lab, so their CPU time is not measured.
set -euo pipefail
unset CDPATH
cd "$(dirname -- "$0")/../../.."

problems=$(O2LAB_ROOT=$PWD "${O2LAB:-build/o2lab}" list --json | jq -r --rawfile table cases/times.tsv '
  ([.[] | select(.nodes > 0).name | sub("/.*"; "")] | unique) - ($table | split("\n") | map(sub("\t.*"; "")))
  | "cases/times.tsv: \(.[]) has no time: run it with some other cases, and pass the run to lab/record-times.sh --add"')
if [[ -n $problems ]]; then
  echo "$problems" >&2
  exit 1
fi
