#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests the mutation tool: the draw and the patches on a small C program, and the measurement on a fake o2lab. Needs no VM.
set -euo pipefail

# shellcheck source=runner/tests/lib/lib.sh
source "$(dirname "$0")/../lib/lib.sh"
trap 'rm -rf "$tmp" "$rt"' EXIT
export O2LAB_ROOT=$tmp LC_ALL=C
data=$tmp/kernel-config/mutants source=$tmp/build/mutants/source sample=fs/ocfs2/cluster/sample.c
mkdir -p "$data" "$source/${sample%/*}"
touch "$source/${sample%/*}/Makefile"
cp "$repository"/kernel-config/mutants/mutants.[ch] "$data/"
cp "$repository/runner/testdata/mutants/sample.c" "$source/$sample"
cp "$repository/runner/testdata/mutants/fake_o2lab.sh" "$tmp/build/o2lab"
printf '%s\n' 'seed 1' 'count 8' 'functions sample.c decide' 'ignore ^(mlog|free)\(' 'setup malloc' >"$data/population"

tool() { "$repository/build/runner/o2mutants" "$@"; }
refuses() { # TEXT ARGUMENT…
  local code=0
  tool "${@:2}" >/dev/null 2>"$tmp/error" || code=$?
  ((code == 2)) && grep -qF -e "$1" "$tmp/error"
}
compile_patched() { # PROGRAM, with the patch on stdin
  rm -rf "$tmp/tree"
  cp -r "$source" "$tmp/tree"
  git -C "$tmp/tree" apply
  gcc -include stdbool.h -o "$tmp/$1" "$tmp/tree/$sample"
}

check 'the population has only what decides' grep -q '^8 sites' <<<"$(tool draw)"
check 'each site has its text and mutation' diff - <(grep -v '^#' "$data/drawn.tsv" | cut -f3- | tr '\t' '|' | sort) <<'TEXT'
abs(nodes) + 1 < 3 && nodes != 9|forced false|1
abs(nodes) + 1 < 3 && nodes != 9|forced true|1
abs(nodes) + 1 < 3|shifted to <=|1
nodes-- == 3|forced false|1
nodes-- == 3|forced true|1
votes += 100;|removed|1
votes += 10;|removed|1
votes += 10;|removed|2
TEXT
tool patch | compile_patched switchable
original='21 112 103'
check 'mutants that are off change nothing' test "$("$tmp/switchable")" = "$original"
for number in {1..8}; do
  tool export "$number" | compile_patched plain
  check "mutant $number has an effect" test "$("$tmp/switchable" "$number")" != "$original"
  check "mutant $number equals its plain patch" test "$("$tmp/switchable" "$number")" = "$("$tmp/plain")"
done

mv "$data/drawn.tsv" "$tmp/first"
sed -i '2s/^/\n\n/' "$source/$sample"
tool draw >/dev/null
check 'the draw does not depend on line numbers' cmp "$data/drawn.tsv" "$tmp/first"
sed -i 's/+= 100/+= 200/' "$source/$sample"
check 'a site that has left the source is an error' refuses 'no longer in the source' patch
tool draw >/dev/null
check 'only that mutant is replaced' diff "$data/drawn.tsv" <(sed 's/+= 100/+= 200/' "$tmp/first")

printf '9\tanother site\n' >>"$data/drawn.tsv"
for name in Cheap Slow; do "$tmp/build/o2lab" run "T.$name" --seed 42 --results "$tmp/$name"; done
baselines=("$tmp"/{Slow,Cheap}/latest)
measure() { # STATE MUTANTS OPTION…
  : >"$tmp/calls"
  tool run "${@:2}" "${baselines[@]}" --state "$tmp/$1" >"$tmp/table" 2>/dev/null || (($? == 1))
}
has_row() { grep -qE "^ +$1 +$2" "$tmp/table"; }
for jobs in 1 2; do
  measure "state$jobs" 1-9 --jobs "$jobs"
  check "$jobs labs: the first failure ends a mutant's runs" test "$(grep ,1, "$tmp/calls")" = 'T.Cheap ,1,'
  check "$jobs labs: survivors share a run" grep -qx 'T.Slow ,2,3,4,7,' "$tmp/calls"
  check "$jobs labs: a shared failure is attributed" has_row 3 'caught +T.Slow: finding with seed 42'
  check "$jobs labs: a failure that needs two mutants is no catch" test "$(grep -cE '^ +[27] +survived +2 of 2' "$tmp/table")" = 2
  check "$jobs labs: a mutant of the set-up is on from module load" has_row 5 'caught +T.Cheap, from load'
  check "$jobs labs: a mutant may not be reached" has_row 6 'not reached'
  check "$jobs labs: an infrastructure error is no catch" has_row 8 undecided
  check "$jobs labs: a failure before the mutant acts is no catch" has_row 9 undecided
done
measure state1 1-9
check 'a finished measurement runs nothing again' test ! -s "$tmp/calls"
check 'its totals come from the journal' grep -qx '3 caught, 3 survived, 1 not reached, 2 undecided' "$tmp/table"
measure state1 2,4 --from-load
check '--from-load repeats only what the set-up reaches' test "$(paste -s "$tmp/calls")" = $'T.Cheap ,4,\tT.Slow ,4,'
measure preferred 1 --budget 0
check 'no case starts after the budget' has_row 1 'undecided +0 of 2'
measure preferred 1 --prefer '*.Slow'
check 'a preferred case runs first' has_row 1 'caught +T.Slow'
KERNEL_HASH=b check 'another kernel build is refused' refuses 'has changed' run 1 "${baselines[@]}"
check 'an invalid range is refused' refuses 'invalid list' run 4-2 "${baselines[@]}"
check 'an unknown mutant is refused' refuses 'no mutant 10' export 10
check 'a directory without results is refused' refuses 'no readable results.json' run 1 "$tmp"
summary
