#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests the container route with a real podman or docker: clones HEAD, and runs `make lab-test` in the container with empty caches.
# Each line of the output starts with the minutes and seconds since the clone. Takes about 20 CPU minutes.
# Usage: [VARIABLE=VALUE…] runner/tests/nodes/container_test.sh [ARGUMENT of make…]
#   CASES='Fencing.*'                the cases to run; default: one heartbeat case
#   KEEP=DIRECTORY                   keep the clone and the caches there, and reuse the caches next time
#   O2LAB_ENGINE, O2LAB_*_IMAGE      as for lab/container/o2lab
set -euo pipefail

# lib.sh wants a program, which this host need not have built.
O2LAB=$0
# shellcheck source=runner/tests/lib/lib.sh
source "$(dirname "$0")/../lib/lib.sh"
place=$(realpath -m "${KEEP:-$tmp}")
clone=$place/o2lab
container=$clone/lab/container/o2lab
trap '[[ ! -x $container ]] || "$container" stop || true; rm -rf "$tmp" "$rt"' EXIT
export XDG_CACHE_HOME=$place/cache XDG_STATE_HOME=$place/state
unset MAKEFLAGS MAKELEVEL KERNEL KERNEL_SRC SERIES FIXES WITH RELEASE O2LAB_CI

with_elapsed_time() {
  local line
  while IFS= read -r line; do printf '%2d:%02d %s\n' $((SECONDS / 60)) $((SECONDS % 60)) "$line"; done
}

show_and_run() {
  printf '$ %s\n' "${*#"$clone/"}" | with_elapsed_time
  "$@" </dev/null 2>&1 | with_elapsed_time
}

has_only_passes() { jq -e '.cases | length > 0 and all(.verdict == "pass")' results/latest/results.json >/dev/null; }

rm -rf "$clone"
SECONDS=0
show_and_run git -c advice.detachedHead=false clone -q "$repository" "$clone"
cd "$clone"
check 'make lab-test succeeds in the container' \
  show_and_run "$container" make lab-test CASES="${CASES:-Heartbeat.RegionOnDiskNamesTheMountedNodes}" "$@"
check 'every case has passed' has_only_passes
check 'the new files belong to the user' test -z "$(find "$clone" "$XDG_CACHE_HOME" ! -user "$EUID" -print -quit)"
check 'o2lab runs through the wrapper' show_and_run "$container" list 'Heartbeat.*'
check 'make can install a further package' show_and_run "$container" make install PKGS=hello
summary
