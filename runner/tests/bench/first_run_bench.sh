#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Measures what a new user waits for, in a fresh clone with empty caches: the first `make lab-test`, and `make smoke` after an edit
# of a patch. Prints a Markdown table with one column for each commit, and the ratio of the last to the first. Takes up to half an
# hour for each commit, and 20 GB below TMPDIR. Run it on an otherwise idle host: the CPU time is that of the whole host.
# The host's packages are not reinstalled, so their installation is part of the times only where they are missing.
# Usage: runner/tests/bench/first_run_bench.sh COMMIT…      for example: be58cc3 HEAD
# Exit: 0 measured, 1 a make command failed (the table marks its figures), 2 bad usage. The logs go to results/first-run-bench.
set -euo pipefail

unset CDPATH
repository=$(cd "$(dirname "$0")/../../.." && pwd)
logs=$repository/results/first-run-bench
rows=('bare checkout to the first verdict' 'bare checkout to the end' 'CPU time of the cases'
  'edit a line of fs/ocfs2 to the end of make smoke' 'checkpoints after the first run')
units=(s s s s MB)
declare -A figures=() remarks=() # by "COLUMN,ROW"
make_pid='' status=0

die() {
  printf 'first_run_bench.sh: %s\n' "$1" >&2
  exit 2
}

# shellcheck disable=SC2317 # called by a trap
clean_up() {
  trap '' INT TERM
  if [[ -n $make_pid ]]; then kill "$make_pid" && wait "$make_pid"; fi 2>/dev/null || true
  rm -rf "$scratch"
}

# Skipped cases get their verdict.json without running.
has_verdict() { jq -en 'any(inputs; .verdict != "skip")' "$place"/clone/results/*/cases/*/verdict.json >/dev/null 2>&1; }

# shellcheck disable=SC2317 # called by wait_while_make_runs
has_started_cases() { compgen -G "$place/clone/results/*/cases/*" >/dev/null; }

# QEMU is a child of libvirt, not of make, so the times of make's children would miss it.
host_cpu_seconds() { awk -v ticks="$(getconf CLK_TCK)" '$1 == "cpu" { print int(($2 + $3 + $4 + $7 + $8) / ticks) }' /proc/stat; }

wait_while_make_runs() { while kill -0 "$make_pid" 2>/dev/null && ! "$1"; do sleep 1; done; } # PREDICATE

# measure_make ROW TARGET [FIRST_VERDICT_ROW CPU_ROW]: the user's variables, such as KERNEL or CCACHE_DIR, do not reach make.
measure_make() {
  local log=$logs/$column-$name-$1-$2.log variable kept=() code=0 start=$SECONDS cpu_before=''
  for variable in PATH HOME USER LANG XDG_RUNTIME_DIR http_proxy https_proxy no_proxy; do
    if [[ -v $variable ]]; then kept+=("$variable=${!variable}"); fi
  done
  printf '%s: make %s (%s)\n' "$name" "$2" "$log" >&2
  env -i "${kept[@]}" XDG_CACHE_HOME="$place/cache" XDG_STATE_HOME="$place/state" make -C "$place/clone" "$2" </dev/null >"$log" 2>&1 &
  make_pid=$!
  if (($# > 2)); then
    wait_while_make_runs has_started_cases
    cpu_before=$(host_cpu_seconds)
    wait_while_make_runs has_verdict
    if has_verdict; then figures[$column,$3]=$((SECONDS - start)); fi
  fi
  wait "$make_pid" || code=$?
  make_pid=
  figures[$column,$1]=$((SECONDS - start))
  if [[ -n $cpu_before ]]; then figures[$column,$4]=$(($(host_cpu_seconds) - cpu_before)); fi
  if ((code != 0)); then remarks[$column,$1]=' (failed)' status=1; fi
}

write_patch() { # TEXT
  cat >"$place/clone/kernel-config/patches/bench.patch" <<PATCH
--- a/fs/ocfs2/super.c
+++ b/fs/ocfs2/super.c
@@ -72,3 +72,3 @@
 MODULE_AUTHOR("Oracle");
-MODULE_LICENSE("GPL");
+MODULE_LICENSE("GPL"); MODULE_INFO(bench, "$1");
 MODULE_DESCRIPTION("OCFS2 cluster file system");
PATCH
}

measure_commit() { # HASH
  place=$scratch/$column
  git clone --quiet --no-checkout "$repository" "$place/clone"
  git -C "$place/clone" checkout --quiet --detach "$1"
  measure_make 1 lab-test 0 2
  if [[ -d $place/cache/o2lab/checkpoints ]]; then figures[$column,4]=$(du -s -BMB "$place/cache/o2lab/checkpoints" | grep -oE '^[0-9]+'); fi
  write_patch new
  printf '\nbench.patch\n' >>"$place/clone/kernel-config/patches/series"
  measure_make unlisted kernel
  if grep -q '^smoke:' "$place/clone/Makefile"; then
    write_patch edited
    measure_make 3 smoke
  fi
  rm -rf "$place"
}

print_table() {
  local row column first last
  printf '| |'
  printf ' %s |' "${names[@]}" ratio
  printf '\n|---|'
  printf -- '---|%.0s' "${names[@]}" ratio
  for row in "${!rows[@]}"; do
    printf '\n| %s |' "${rows[row]}"
    for column in "${!names[@]}"; do
      printf ' %s%s |' "${figures[$column,$row]:+${figures[$column,$row]} ${units[row]}}" "${remarks[$column,$row]:-}"
    done
    first=${figures[0,$row]:-0} last=${figures[$column,$row]:-}
    if ((column > 0 && first > 0)) && [[ -n $last ]]; then LC_ALL=C printf ' %.2f |' "$((last * 1000 / first))e-3"; else printf ' |'; fi
  done
  echo
}

(($#)) || die 'usage: first_run_bench.sh COMMIT…'
command -v jq >/dev/null || die 'jq is not installed: run make deps'
names=()
for commit; do
  names+=("$(git -C "$repository" rev-parse --quiet --short --verify --end-of-options "$commit^{commit}")") || die "$commit: no such commit in $repository"
done
mkdir -p "$logs"
scratch=$(mktemp -d "${TMPDIR:-/var/tmp}/o2lab-bench-XXXXXX")
trap clean_up EXIT
trap 'exit 130' INT
trap 'exit 143' TERM
for column in "${!names[@]}"; do
  name=${names[column]}
  measure_commit "$name"
  print_table >"$logs/table.txt"
done
cat "$logs/table.txt"
exit "$status"
