#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Measures how well `o2lab fuzz` finds bugs that are already understood (lab/docs/dev/fuzzer.md, "Benchmark").
# Usage: fuzz_benchmark.sh unpatched [TIME]           search patched@none, by default for 1h, and print the table of that run
#        fuzz_benchmark.sh planted [TIME [DEFECT…]]   search each planted defect up to its first finding, by default for 5m
#        fuzz_benchmark.sh table RUN_DIR              print the table of an earlier run on patched@none
# SEED selects the programs and the sample of ten defects. O2LAB is the program, and JOBS the number of labs.
set -euo pipefail

unset CDPATH
repository=$(cd "$(dirname "$0")/../../.." && pwd)
O2LAB=${O2LAB:-$repository/build/o2lab} SEED=${SEED:-1} JOBS=${JOBS:-1}
results=$repository/results/fuzz-benchmark

# A finding counts for the first fix whose expression matches "SYMPTOM; VOLUME; OPERATION; OPERATION…" of the shrunk program.
# The bug of 0014 shows only while a recovered slot stays unused, and every program mounts a killed node again.
data='^(stale-data|lost-data|wrong-data|wrong-size|data-in-hole)'
clone='(clone|clone-range|copy-range|dedupe|reflink) '
fixes=(
  "0001 $data;.*nodes=2.*append "
  "0005 ^(wrong-xattr|wrong-permissions|kernel-|fsck-).*(set-xattr|acl|preallocate) .*(clone|clone-range|copy-range) "
  '0006 ^wrong-xattr;[^;]*(; node. (set|remove)-xattr [^;]*)+$'
  '0007 ^fsck-XATTR_VALUE_LEN_INVALID;'
  '0008 ^kernel-.*ocfs2_cluster_unlock.*fail-reads'
  '0010 ^(stale|wrong)-[mc]time;.*(clone|clone-range|copy-range) '
  '0011 ^(listing-|kernel-.*ocfs2_check_dir_entry).*nodes=2.* list '
  "0012 $data-after-crash;.*data=writeback.*$clone"
  '0013 ^wrong-quota;.* kill.* kill'
  '0014'
  "0016 ^(kernel-.*ocfs2_commit_truncate|fsck-INODE_CLUSTERS).* preallocate .* reflink "
  '0050 ^(open|open-truncate|access|set-xattr)-succeeds;.*nodes=2.* immutable '
  '0051 ^stale-ctime;.* link .* unlink '
  '0053 ^stale-data;.*(aio|held)-write .*(write|append) '
  '0052 ^stale-data;.*block=(512|1024|2048) .*direct-write '
  '0054 ^kernel-.*(Busy-inodes|generic_shutdown_super).*fail-reads'
  '0055 ^(stale-data|clone-range-fails-ERANGE);.*(clone-range|copy-range) [^ ]+ source=[^ ]+ offset=[1-9]'
  "0056 ^lost-data;.*$clone.* punch "
  "0057 $data;.*(aio|held)-write .*(defragment|move-extents) "
  "0015 ($data|^kernel-.*ocfs2_change_extent_flag[^;]*);[^;]*(block=(512|1024|2048) |cluster=(8192|[0-9]{5})).*$clone"
)

# fuzz DIR OPTION…: searches, with its output in DIR.log. Sets $cpu to the CPU seconds of all processes.
fuzz() {
  local dir=$1 status=0 TIMEFORMAT='%U %S'
  shift
  mkdir -p "$dir"
  { time "$O2LAB" fuzz --results "$dir" --seed "$SEED" --jobs "$JOBS" --baseline none "$@" >"$dir.log" 2>&1; } 2>"$dir.cpu" || status=$?
  ((status <= 1)) || { echo "o2lab fuzz has ended with exit code $status: see $dir.log" >&2; exit 3; }
  cpu=$(awk '{ printf "%.0f", $1 + $2 }' "$dir.cpu")
}

fix_of() {
  local row
  for row in "${fixes[@]}"; do
    [[ $row != *' '* || ! $1 =~ ${row#* } ]] || { echo "${row%% *}"; return; }
  done
  echo -
}

print_table() {
  local run=$1 name length program fix reports=0 short=0 confirmed=0 attributed=0
  local -A found=()
  while read -r name length program; do
    # A program that did not shrink contains the operations of many expressions by chance.
    fix=-
    if ((length <= 10)); then fix=$(fix_of "$program") short=$((short + 1)); fi
    printf '%-4s %4d operations  %s\n' "$fix" "$length" "$name"
    reports=$((reports + 1))
    if grep -q '^Status: .*confirmed on new nodes' "$run/findings/$name/report.txt"; then confirmed=$((confirmed + 1)); fi
    [[ $fix == - ]] || found[$fix]=1 attributed=$((attributed + 1))
  done < <(jq -r '.bugs[] | (.shrunk.program | rtrimstr("\n") | split("\n")) as $lines |
                  "\(.name) \($lines | length - 1) \(.shrunk.finding.symptom); \($lines | join("; "))"' "$run/fuzz.json")
  echo "fixes whose bug was found:       ${#found[@]} of ${#fixes[@]}: $(printf '%s\n' "${!found[@]}" | sort | xargs)"
  echo "reports for those bugs:          $attributed"
  echo "shrunk to at most 10 operations: $short of $reports"
  echo "reproduced on new nodes:         $confirmed of $reports"
  jq -r '.counters | "searched:                        \(.programs) programs, \(.calls) operations"' "$run/fuzz.json"
}

search_unpatched() {
  fuzz "$results/unpatched" --kernel stock@none --known-bugs strict --budget "${1:-1h}"
  print_table "$results/unpatched/latest"
  echo "operations per CPU second:       $(($(jq .counters.calls "$results/unpatched/latest/fuzz.json") / cpu)) in $cpu s"
}

sample_of_defects() {
  local patch
  for patch in "$repository"/kernel-config/planted/fs-*.patch; do
    echo "$(echo "$SEED ${patch##*/}" | sha256sum) $(basename "$patch" .patch)"
  done | sort | awk 'NR <= 10 { print $3 }'
}

search_planted() {
  local time=${1:-5m} defects=("${@:2}") defect
  ((${#defects[@]} > 0)) || mapfile -t defects < <(sample_of_defects)
  for defect in "${defects[@]}"; do
    fuzz "$results/$defect" --kernel "stock@$defect" --budget "$time" --until-fail
    jq -r --arg defect "$defect" --arg cpu "$cpu" \
      '"\($defect): \([.bugs[].name] | join(" and ") | sub("^$"; "not found")), after \(.counters.programs) programs; \($cpu) CPU s with the build"' \
      "$results/$defect/latest/fuzz.json"
  done
}

case ${1:-} in
  unpatched) search_unpatched "${@:2}" ;;
  planted) search_planted "${@:2}" ;;
  table) print_table "${2:?name the directory of a run}" ;;
  *) sed -n 's/^# //; 4,7p' "$0" >&2; exit 2 ;;
esac
