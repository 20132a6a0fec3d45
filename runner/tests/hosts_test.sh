#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The README's two commands on a bare Debian, typed by an ordinary user with sudo, in a fresh clone of what is committed here; or the
# package o2lab there. Each Debian is a folder with processes, mounts and devices of its own. Run as root. An hour or two for each release.
# Usage: [VARIABLE=VALUE…] runner/tests/hosts_test.sh [RELEASE…]      (releases: bookworm trixie, both if none is named)
#   CASES='Heartbeat.*'   only these in `make lab-test`
#   TARGETS='lab-test'    only these of the two commands; package: `o2lab run` of the package o2lab, in an empty directory
#   KERNEL_SRC=6.1        for make, as are KERNEL, LABS and ARGS
#   MASK=077              another umask than the release gives its users
#   KEEP=FOLDER           the Debians stay there, with their packages and the user's cache, and serve the next time
# Exit: 0 all passed, 1 one failed, 2 bad usage, 3 not here. Logs, and run directories of failed cases: results/hosts.
set -euo pipefail

unset CDPATH
repository=$(cd "$(dirname "$0")/../.." && pwd)
logs=$repository/results/hosts
passed=0 failed=0 skipped=0
table=()
inside=
home=/home/user

die() {
  printf 'hosts_test.sh: %s\n' "$2" >&2
  exit "$1"
}

clean_up() {
  local code=$? _
  trap '' INT TERM
  # The mounts below it are of its namespace, and go with its last process.
  if [[ -n $inside ]]; then kill -KILL "$inside" && wait "$inside"; fi 2>/dev/null || true
  [[ -n ${KEEP:-} ]] || for _ in {1..50}; do if rm -rf "$place" 2>/dev/null; then break; fi; sleep 0.2; done
  exit "$code"
}

# apart COMMAND…: with processes and mounts that go with it. Not waited for in the foreground, where a signal would find this script deaf.
apart() {
  local code=0
  unshare --pid --fork --kill-child --mount-proc --ipc --uts "$@" </dev/null &
  inside=$!
  wait "$inside" || code=$?
  inside=
  return "$code"
}

# bare RELEASE: that Debian with git, make, sudo and a user, in $root.
bare() {
  [[ ! -e $root/etc/sudoers.d/user ]] || return 0
  rm -rf "$root"
  "$repository/images/debian-sources.sh" "$1" "$1-updates" "$1-security" >"$root.list"
  # shellcheck disable=SC2016 # mmdebstrap's shell expands $1
  apart mmdebstrap --variant=minbase --include=git,make,sudo --skip=check/empty --dpkgopt=force-unsafe-io \
    --customize-hook='cp /etc/hosts /etc/resolv.conf "$1/etc/"' \
    --customize-hook='ln -sfn ../proc/self/mounts "$1/etc/mtab"' \
    --customize-hook='chroot "$1" useradd --create-home --shell /bin/bash user' \
    --customize-hook='echo "user ALL=(ALL) NOPASSWD: ALL" >"$1/etc/sudoers.d/user"' \
    "$1" "$root" "$root.list" >"$logs/$1.log" 2>&1
}

# as_user COMMAND: a login shell in $root.
as_user() {
  # shellcheck disable=SC2016 # the inner shell expands it
  apart bash -euc '
    cd "$0"
    mount --bind . . && cd "$0"
    mount -t proc proc proc
    mount -t sysfs -o ro sysfs sys
    mount -t tmpfs -o mode=755 tmpfs dev
    mkdir dev/pts dev/shm
    mount -t devpts -o newinstance,ptmxmode=0666 devpts dev/pts
    mount -t tmpfs -o mode=1777 tmpfs dev/shm
    for name in null zero full random urandom tty kvm; do
      if [ -e /dev/$name ]; then cp -a /dev/$name dev/ && chmod 666 dev/$name; fi
    done
    ln -s pts/ptmx dev/ptmx
    ln -s /proc/self/fd dev/fd
    # Not the last command, so that bash stays as the first process, which has orphans to reap.
    chroot . su - user -c "$1" || exit' "$root" "${MASK:+umask $MASK; }$1"
}

# tests_in LOG: passed/failed/skipped
tests_in() { awk -f "$repository/runner/tests/totals.awk" "$1" | tr ' ' /; }

# row RELEASE COMMAND RESULT TESTS SECONDS
row() {
  table+=("$(printf '%-10s %-40s %-7s %15s %7s' "$@")")
  case $3 in passed) passed=$((passed + 1)) ;; skipped) skipped=$((skipped + 1)) ;; *) failed=$((failed + 1)) ;; esac
}

# checkout: a fresh clone of what is committed here, for the user in $root.
checkout() {
  rm -rf "$root$home/o2lab"
  git -c safe.directory="$repository" -C "$repository" bundle create -q "$root/tmp/o2lab.bundle" HEAD
  as_user 'git -c init.defaultBranch=main -c advice.detachedHead=false clone -q /tmp/o2lab.bundle o2lab'
}

# package_of RELEASE: the package o2lab as $place/RELEASE.deb: that of `make packages` here if this host has that release, else made in one.
package_of() {
  local root=$place/$1-build built=$repository
  if ! grep -qx "VERSION_CODENAME=$1" /etc/os-release; then
    built=$root$home/o2lab
    bare "$1" && checkout && as_user 'cd o2lab && make packages' >"$logs/$1-make-packages.log" 2>&1 || return
  fi
  cp "$built"/build/packages/o2lab_*.deb "$place/$1.deb"
}

# with_package RELEASE: the user's commands.
with_package() {
  cp "$place/$1.deb" "$root/tmp/o2lab.deb"
  printf 'sudo apt-get update -q && sudo DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends /tmp/o2lab.deb &&
    mkdir -p empty && cd empty && time o2lab run %s' "${CASES:-}"
}

release_test() { # RELEASE
  local root=$place/$1 target command typed log begun code name settings=()
  if ! bare "$1"; then
    tail -n 5 "$logs/$1.log" >&2
    row "$1" 'a bare Debian' failed - -
    for target in $TARGETS; do row "$1" "make $target" skipped - -; done
    return
  fi
  checkout
  for name in KERNEL_SRC KERNEL LABS ARGS CASES; do
    [[ -z ${!name:-} ]] || settings+=("$name=${!name@Q}")
  done
  for target in $TARGETS; do
    command="make $target"
    [[ $target != lab-test ]] || command+="${settings[*]/#/ }"
    typed="cd o2lab && $command"
    if [[ $target == package ]]; then
      command='o2lab run'
      if ! package_of "$1"; then
        row "$1" 'make packages' failed - -
        continue
      fi
      typed=$(with_package "$1")
    fi
    log=$logs/$1-$target.log
    printf '== %s: %s (%s)\n' "$1" "$command" "$log"
    begun=$SECONDS code=0
    as_user "$typed" >"$log" 2>&1 || code=$?
    if ((code == 0)); then
      row "$1" "$command" passed "$(tests_in "$log")" $((SECONDS - begun))
    else
      tail -n 15 "$log"
      row "$1" "$command" "exit $code" "$(tests_in "$log")" $((SECONDS - begun))
      rm -rf "${logs:?}/$1"
      [[ ! -d $root$home/o2lab/results ]] || cp -r "$root$home/o2lab/results" "$logs/$1"
    fi
  done
}

TARGETS=${TARGETS:-lab-test test}
releases=("$@")
(($#)) || releases=(bookworm trixie)
for release in "${releases[@]}"; do
  [[ $release =~ ^[a-z]+$ ]] || { sed -n '3,12s/^# //p' "$0" >&2; exit 2; }
done
((EUID == 0)) || die 3 'run it as root: it mounts, and changes to another root'
command -v mmdebstrap >/dev/null || die 3 'mmdebstrap is missing; make deps installs it'
mkdir -p "$logs"
chown --reference="$repository" "$repository/results" "$logs"
if [[ -n ${KEEP:-} ]]; then mkdir -p "$KEEP" && place=$(realpath "$KEEP"); else place=$(mktemp -d /var/tmp/o2lab-hosts-XXXXXX); fi
chmod 755 "$place"
trap clean_up EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

for release in "${releases[@]}"; do release_test "$release"; done
printf '\n%-10s %-40s %-7s %15s %7s\n' release command result 'pass/fail/skip' seconds
printf '%s\n' "${table[@]}"
printf '%d passed, %d failed, %d skipped\n' "$passed" "$failed" "$skipped"
((failed == 0))
