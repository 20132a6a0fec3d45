#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Runs the README's commands in a fresh Debian container with Docker's defaults (lib/podman_lib.sh), in a clone of HEAD with an empty
# cache. Can also test the o2lab package there. Needs root, podman and micromamba, and about an hour for each release and user.
# Usage: [VARIABLE=VALUE…] runner/tests/nodes/hosts_test.sh [RELEASE…]      (releases: bookworm trixie; default: both)
#   USERS=root            run only as root, who has no sudo, or only as `user`, an ordinary user with sudo; default: both
#   CASES='Heartbeat.*'   run only these cases in `make lab-test`
#   TARGETS='lab-test'    run only these make targets; `package` installs the package and runs `o2lab run` in an empty directory
#   KERNEL_SRC=6.1        passed to `make smoke` and `make lab-test`, like KERNEL, LABS and ARGS
#   MASK=077              use this umask instead of the release's default
#   KEEP=DIRECTORY        keep the containers' root file systems there, with their packages and caches, and reuse them next time
# Exit: 0 all passed, 1 a test failed, 2 bad usage, 3 unsuitable host. Logs and the run directories of failed cases go to results/hosts.
set -euo pipefail

unset CDPATH
repository=$(cd "$(dirname "$0")/../../.." && pwd)
# shellcheck source=runner/tests/lib/podman_lib.sh
source "$repository/runner/tests/lib/podman_lib.sh"
logs=$repository/results/hosts
passed=0 failed=0 skipped=0
table=()
# The releases whose images this run builds, and therefore removes.
own_images=()
# The functions below act on this release and user.
release='' user=''

die() {
  printf 'hosts_test.sh: %s\n' "$2" >&2
  exit "$1"
}

clean_up() {
  local code=$?
  trap '' INT TERM
  remove_containers
  for release in "${own_images[@]}"; do remove_debian_image "$release"; done
  rm -rf "$tmp"
  exit "$code"
}

# as_user COMMAND: runs the command in the user's home directory. Root gets the bare environment of a CI job. The ordinary user
# logs in as on a host, and so gets the release's umask and a PATH without /usr/sbin.
as_user() {
  local command=${MASK:+umask $MASK; }$1
  [[ $user == root ]] ||
    command="exec su --login --whitelist-environment=O2LAB_SNAPSHOT_URL,http_proxy,https_proxy,no_proxy $user -c ${command@Q}"
  in_container root "$command"
}

# write_container_file PATH: writes the standard input to a file in the container.
write_container_file() { podman exec --interactive "$container" sh -c "cat >$1 && chmod 644 $1"; }

# start_debian NAME: starts a container. With KEEP, its root file system is the directory $KEEP/NAME.
start_debian() {
  local options=() root=${KEEP:-}/$1
  [[ ! -e /dev/kvm ]] || options=(--device /dev/kvm)
  if [[ -z ${KEEP:-} ]]; then
    start_container "$release" "${options[@]}"
    return
  fi
  if [[ ! -d $root ]]; then
    rm -rf "$root.new" && mkdir -m 755 "$root.new" && start_container "$release" || return
    podman export "$container" | tar -x --numeric-owner -C "$root.new" && mv "$root.new" "$root" || return
  fi
  start_container_from "$root" --rootfs "${options[@]}"
}

# install_prerequisites: installs only what the README asks for, and removes the package lists again, as a Dockerfile does.
install_prerequisites() {
  local packages='git make ca-certificates'
  if [[ $user != root ]]; then
    packages+=' sudo'
    in_container root "test -e /etc/sudoers.d/$user" || add_container_user "$user" || return
  fi
  in_container root "dpkg -s $packages &>/dev/null || { apt-get update -q &&
    DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends $packages && rm -r /var/lib/apt/lists/*; }" &&
    in_container root 'if [[ -e /dev/kvm ]]; then chmod 666 /dev/kvm; fi'
}

# install_toolchain: installs GCC and CMake in the versions that the README asks for, unless KEEP has them from the same script.
install_toolchain() {
  copy_micromamba && write_container_file /tmp/install-toolchain.sh <"$repository/lab/container/install-toolchain.sh" &&
    in_container root 'cmp -s {/tmp/,}install-toolchain.sh ||
      { update-ca-certificates && bash /tmp/install-toolchain.sh && cp /tmp/install-toolchain.sh .; }'
}

# set_up_debian NAME: starts a container in which the user has a fresh clone of HEAD.
set_up_debian() {
  start_debian "$1" && install_prerequisites && install_toolchain &&
    write_container_file /tmp/o2lab.bundle <"$tmp/o2lab.bundle" &&
    as_user 'rm -rf o2lab && git -c init.defaultBranch=main -c advice.detachedHead=false clone -q /tmp/o2lab.bundle o2lab'
} >"$logs/$1.log" 2>&1

# tests_in LOG: prints the test totals of the log as passed/failed/skipped.
tests_in() { awk -f "$repository/lab/make/totals.awk" "$1" | tr ' ' /; }

print_row() { printf '%-10s %-5s %-40s %-7s %15s %7s\n' "$@"; }

# add_result_row COMMAND RESULT TESTS SECONDS
add_result_row() {
  table+=("$(print_row "$release" "$user" "$@")")
  case $2 in passed) passed=$((passed + 1)) ;; skipped) skipped=$((skipped + 1)) ;; *) failed=$((failed + 1)) ;; esac
}

# fetch_package: copies the o2lab package to $tmp/RELEASE.deb. If this host runs that release, the package from `make packages` is
# used. Otherwise the package is built in another container, so that the tested one does not get the build dependencies.
fetch_package() {
  local container deb=$tmp/$release.deb
  [[ ! -e $deb ]] || return 0
  if grep -qx "VERSION_CODENAME=$release" /etc/os-release; then
    cp "$repository"/build/packages/o2lab_*.deb "$deb"
  else
    set_up_debian "$release-$user-build" &&
      as_user 'cd o2lab && make packages && cp build/packages/o2lab_*.deb /tmp/o2lab.deb' >"$logs/$release-$user-make-packages.log" 2>&1 &&
      podman cp "$container:/tmp/o2lab.deb" "$deb"
  fi
}

# package_commands: prints the commands with which the user installs and runs the package.
package_commands() {
  local as_root=sudo
  [[ $user != root ]] || as_root=''
  printf '%s apt-get update -q && %s DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends /tmp/o2lab.deb &&
    mkdir -p empty && cd empty && time o2lab run %s' "$as_root" "$as_root" "${CASES:-}"
}

# make_command TARGET: prints the make command with the variables that apply to the target.
make_command() {
  local name names=()
  case $1 in
    smoke) names=(KERNEL_SRC KERNEL LABS ARGS) ;;
    lab-test) names=(KERNEL_SRC KERNEL LABS ARGS CASES) ;;
  esac
  printf 'make %s' "$1"
  for name in "${names[@]}"; do
    [[ -z ${!name:-} ]] || printf ' %s=%s' "$name" "${!name@Q}"
  done
}

test_target() { # TARGET
  local command typed log=$logs/$release-$user-$1.log results=$logs/$release-$user directory=o2lab begun code=0
  command=$(make_command "$1")
  typed="cd o2lab && $command"
  if [[ $1 == package ]]; then
    if ! fetch_package || ! write_container_file /tmp/o2lab.deb <"$tmp/$release.deb"; then
      add_result_row 'make packages' failed - -
      return
    fi
    command='o2lab run' typed=$(package_commands) directory=.local/state/o2lab
  fi
  printf '== %s, %s: %s (%s)\n' "$release" "$user" "$command" "$log"
  begun=$SECONDS
  as_user "$typed" >"$log" 2>&1 || code=$?
  if ((code == 0)); then
    add_result_row "$command" passed "$(tests_in "$log")" $((SECONDS - begun))
    return
  fi
  tail -n 15 "$log"
  add_result_row "$command" "exit $code" "$(tests_in "$log")" $((SECONDS - begun))
  rm -rf "$results"
  # A failed build leaves no results.
  podman cp "$container:$(as_user pwd)/$directory/results" "$results" 2>/dev/null || true
}

test_release_as_user() {
  local target
  if set_up_debian "$release-$user"; then
    for target in $TARGETS; do test_target "$target"; done
  else
    tail -n 5 "$logs/$release-$user.log" >&2
    add_result_row 'set up Debian' failed - -
    for target in $TARGETS; do add_result_row "make $target" skipped - -; done
  fi
  remove_containers
}

TARGETS=${TARGETS:-smoke lab-test test}
USERS=${USERS:-root user}
releases=("$@")
(($#)) || releases=(bookworm trixie)
for release in "${releases[@]}"; do
  [[ $release =~ ^[a-z]+$ ]] || { sed -n '3,12s/^# //p' "$0" >&2; exit 2; }
done
[[ $USERS =~ ^(root|user)(\ +(root|user))?$ ]] || die 2 "USERS=$USERS: use root, user or both"
((EUID == 0)) || die 3 'run this script as root'
command -v mmdebstrap >/dev/null || die 3 'mmdebstrap is missing; make deps installs it'
command -v podman >/dev/null || die 3 'podman is missing; make hosts-test installs it'
command -v micromamba >/dev/null || die 3 'micromamba is not in PATH: install it (https://mamba.readthedocs.io)'
mkdir -p "$logs"
chown --reference="$repository" "$repository/results" "$logs"
if [[ -n ${KEEP:-} ]]; then mkdir -p "$KEEP" && KEEP=$(realpath "$KEEP"); fi
tmp=$(mktemp -d /var/tmp/o2lab-hosts-XXXXXX)
trap clean_up EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

git -c safe.directory="$repository" -C "$repository" bundle create -q "$tmp/o2lab.bundle" HEAD
for release in "${releases[@]}"; do
  podman image exists "$(debian_image "$release")" || own_images+=("$release")
  for user in $USERS; do test_release_as_user; done
done
echo
print_row release user command result pass/fail/skip seconds
printf '%s\n' "${table[@]}"
printf '%d passed, %d failed, %d skipped\n' "$passed" "$failed" "$skipped"
((failed == 0))
