#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Runs the README's two commands on a minimal Debian, as an ordinary user with sudo, in a fresh clone of HEAD. Can also test the o2lab
# package there. Each Debian is a chroot with its own processes, mounts and devices. Needs root, and an hour or two for each release.
# Usage: [VARIABLE=VALUE…] runner/tests/nodes/hosts_test.sh [RELEASE…]      (releases: bookworm trixie; default: both)
#   CASES='Heartbeat.*'   run only these cases in `make lab-test`
#   TARGETS='lab-test'    run only these make targets; `package` installs the package and runs `o2lab run` in an empty directory
#   KERNEL_SRC=6.1        passed to make, like KERNEL, LABS and ARGS
#   MASK=077              use this umask instead of the release's default
#   KEEP=DIRECTORY        keep the chroots there, with their packages and the user's cache, and reuse them next time
# Exit: 0 all passed, 1 a test failed, 2 bad usage, 3 unsuitable host. Logs and the run directories of failed cases go to results/hosts.
set -euo pipefail

unset CDPATH
repository=$(cd "$(dirname "$0")/../../.." && pwd)
logs=$repository/results/hosts
passed=0 failed=0 skipped=0
table=()
namespace_pid=
home=/home/user

die() {
  printf 'hosts_test.sh: %s\n' "$2" >&2
  exit "$1"
}

clean_up() {
  local code=$? _
  trap '' INT TERM
  # The mounts in the chroot belong to its namespace, and disappear when its last process exits.
  if [[ -n $namespace_pid ]]; then kill -KILL "$namespace_pid" && wait "$namespace_pid"; fi 2>/dev/null || true
  [[ -n ${KEEP:-} ]] || for _ in {1..50}; do if rm -rf "$place" 2>/dev/null; then break; fi; sleep 0.2; done
  exit "$code"
}

# in_namespaces COMMAND…: runs the command in new pid and mount namespaces. It runs in the background, because bash would defer
# traps until a foreground command has exited.
in_namespaces() {
  local code=0
  unshare --pid --fork --kill-child --mount-proc --ipc --uts "$@" </dev/null &
  namespace_pid=$!
  wait "$namespace_pid" || code=$?
  namespace_pid=
  return "$code"
}

# bootstrap_debian RELEASE: installs a minimal Debian with git, make, sudo and a user in $root.
bootstrap_debian() {
  [[ ! -e $root/etc/sudoers.d/user ]] || return 0
  rm -rf "$root"
  "$repository/images/debian-sources.sh" "$1" "$1-updates" "$1-security" >"$root.list"
  # shellcheck disable=SC2016 # mmdebstrap's shell expands $1
  in_namespaces "$repository/images/mmdebstrap.sh" --variant=minbase --include=git,make,sudo --skip=check/empty --dpkgopt=force-unsafe-io \
    --customize-hook='cp /etc/hosts /etc/resolv.conf "$1/etc/"' \
    --customize-hook='ln -sfn ../proc/self/mounts "$1/etc/mtab"' \
    --customize-hook='chroot "$1" useradd --create-home --shell /bin/bash user' \
    --customize-hook='echo "user ALL=(ALL) NOPASSWD: ALL" >"$1/etc/sudoers.d/user"' \
    "$1" "$root" "$root.list" >"$logs/$1.log" 2>&1
}

# as_user COMMAND: runs the command in the user's login shell in $root.
as_user() {
  # shellcheck disable=SC2016 # the inner shell expands it
  in_namespaces bash -euc '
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
    ln -s fd/0 dev/stdin && ln -s fd/1 dev/stdout && ln -s fd/2 dev/stderr
    # The "|| exit" prevents an exec, so that bash remains PID 1 and reaps orphans.
    chroot . su - user -c "$1" || exit' "$root" "${MASK:+umask $MASK; }$1"
}

# tests_in LOG: prints the test totals of the log as passed/failed/skipped.
tests_in() { awk -f "$repository/lab/make/totals.awk" "$1" | tr ' ' /; }

# add_result_row RELEASE COMMAND RESULT TESTS SECONDS
add_result_row() {
  table+=("$(printf '%-10s %-40s %-7s %15s %7s' "$@")")
  case $3 in passed) passed=$((passed + 1)) ;; skipped) skipped=$((skipped + 1)) ;; *) failed=$((failed + 1)) ;; esac
}

# clone_checkout: makes a fresh clone of HEAD for the user in $root.
clone_checkout() {
  rm -rf "$root$home/o2lab"
  git -c safe.directory="$repository" -C "$repository" bundle create -q "$root/tmp/o2lab.bundle" HEAD
  as_user 'git -c init.defaultBranch=main -c advice.detachedHead=false clone -q /tmp/o2lab.bundle o2lab'
}

# package_of RELEASE: copies the o2lab package to $place/RELEASE.deb. If this host runs that release, the package from `make
# packages` is used. Otherwise the package is built in a chroot.
package_of() {
  local root=$place/$1-build built=$repository
  if ! grep -qx "VERSION_CODENAME=$1" /etc/os-release; then
    built=$root$home/o2lab
    bootstrap_debian "$1" && clone_checkout && as_user 'cd o2lab && make packages' >"$logs/$1-make-packages.log" 2>&1 || return
  fi
  cp "$built"/build/packages/o2lab_*.deb "$place/$1.deb"
}

# package_commands RELEASE: prints the commands with which the user installs and runs the package.
package_commands() {
  cp "$place/$1.deb" "$root/tmp/o2lab.deb"
  printf 'sudo apt-get update -q && sudo DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends /tmp/o2lab.deb &&
    mkdir -p empty && cd empty && time o2lab run %s' "${CASES:-}"
}

release_test() { # RELEASE
  local root=$place/$1 target command typed log begun code name settings=()
  if ! bootstrap_debian "$1"; then
    tail -n 5 "$logs/$1.log" >&2
    add_result_row "$1" 'bootstrap Debian' failed - -
    for target in $TARGETS; do add_result_row "$1" "make $target" skipped - -; done
    return
  fi
  clone_checkout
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
        add_result_row "$1" 'make packages' failed - -
        continue
      fi
      typed=$(package_commands "$1")
    fi
    log=$logs/$1-$target.log
    printf '== %s: %s (%s)\n' "$1" "$command" "$log"
    begun=$SECONDS code=0
    as_user "$typed" >"$log" 2>&1 || code=$?
    if ((code == 0)); then
      add_result_row "$1" "$command" passed "$(tests_in "$log")" $((SECONDS - begun))
    else
      tail -n 15 "$log"
      add_result_row "$1" "$command" "exit $code" "$(tests_in "$log")" $((SECONDS - begun))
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
((EUID == 0)) || die 3 'run this script as root: it needs mount and chroot'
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
