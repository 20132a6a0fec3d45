#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Stands in for `o2lab run CASE --seed N --results DIR` in mutants_test.sh, and logs each call.
set -euo pipefail
name=$2 run=$6/latest on=,${O2LAB_MUTANTS:-}, verdict=pass
echo "$name $on" >>"$O2LAB_ROOT/calls"
case $name in
  T.Cheap) cpu=1 reached=(1 2 3 4 7 8 9) ;;
  T.Slow) cpu=50 reached=(1 2 3 4 7) ;;
esac
if [[ -n ${O2LAB_MUTANTS_FROM_LOAD:-} ]]; then reached+=(5); fi
case $name$on${O2LAB_MUTANTS_FROM_LOAD:-} in
  *,1,* | T.Slow*,3,* | T.Cheap*,5,*yes | *,2,*7,*) verdict=fail ;;
  *,8,*) verdict=error ;;
  *,9,*) verdict=fail reached=(2) ;;
esac
mkdir -p "$run/case"
{
  printf '[1.0] o2mutant: %s;\r\n' 'reached 5' 'set-up 4-5'
  printf '[2.0] o2mutant: reached %s;\r\n' "${reached[@]}"
} >"$run/case/node1.console"
cat >"$run/results.json" <<JSON
{"kernel": {"hash": "${KERNEL_HASH:-a}"},
 "cases": [{"suite": "T", "name": "${name#T.}", "flavour": "stock@mutants", "dir": "case", "seed": $4, "verdict": "$verdict",
            "facts": {"node_cpu_seconds": $cpu}, "messages": [{"text": "finding with seed $4"}]}]}
JSON
