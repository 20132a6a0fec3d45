# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Functions for tests that run in a fresh Debian container, as a user of Docker or a CI job gets it. They need podman and
# mmdebstrap, and no registry: the image is built from the host's Debian mirror.
#
#   source runner/tests/lib/podman_lib.sh
#   trap remove_containers EXIT
#   start_container trixie --volume "$PWD:/src:ro"       # sets $container
#   in_container root 'apt-get update && apt-get install -y git make sudo'
#   add_container_user user
#   in_container user 'git clone /src o2lab'

podman_lib_images=$(unset CDPATH && cd "$(dirname "${BASH_SOURCE[0]}")/../../../images" && pwd)
# The container that the functions below act on. start_container sets it, and a test may set it to an earlier one.
container=
started_containers=()
# Docker's default capabilities. podman grants fewer.
docker_capabilities=AUDIT_WRITE,CHOWN,DAC_OVERRIDE,FOWNER,FSETID,KILL,MKNOD,NET_BIND_SERVICE,NET_RAW,SETFCAP,SETGID,SETPCAP,SETUID,SYS_CHROOT

# debian_image RELEASE: prints the name of the image that stands in for debian:RELEASE.
debian_image() { echo "localhost/o2lab-test-debian:$1"; }

# write_image_settings DIRECTORY RELEASE: writes the files that the official image adds to a minimal Debian.
write_image_settings() {
  local apt=$1/etc/apt sources uri suite
  mkdir -p "$apt"/{apt.conf.d,sources.list.d} "$1/etc/dpkg/dpkg.cfg.d" "$1/usr/sbin"
  sources=$("$podman_lib_images/debian-sources.sh" "$2" "$2-updates" "$2-security") || return
  while read -r _ _ uri suite _; do
    printf 'Types: deb\nURIs: %s\nSuites: %s\nComponents: main\nSigned-By: %s\n\n' "$uri" "$suite" /usr/share/keyrings/debian-archive-keyring.gpg
  done <<<"$sources" >"$apt/sources.list.d/debian.sources"
  printf '%s::Post-Invoke { "rm -f /var/cache/apt/archives/*.deb /var/cache/apt/archives/partial/*.deb /var/cache/apt/*.bin || true"; };\n' \
    DPkg APT::Update >"$apt/apt.conf.d/docker-clean"
  printf 'Dir::Cache::%s "";\n' pkgcache srcpkgcache >>"$apt/apt.conf.d/docker-clean"
  echo 'Apt::AutoRemove::SuggestsImportant "false";' >"$apt/apt.conf.d/docker-autoremove-suggests"
  echo 'Acquire::GzipIndexes "true";' >"$apt/apt.conf.d/docker-gzip-indexes"
  echo 'Acquire::Languages "none";' >"$apt/apt.conf.d/docker-no-languages"
  echo force-unsafe-io >"$1/etc/dpkg/dpkg.cfg.d/docker-apt-speedup"
  printf '#!/bin/sh\nexit 101\n' >"$1/usr/sbin/policy-rc.d"
  chmod +x "$1/usr/sbin/policy-rc.d"
}

# make_debian_image RELEASE: builds the image, unless podman has it already. Like the official image, it has the required packages
# and apt, and no package lists. The body is a subshell, for its trap and its lock.
make_debian_image() (
  umask 022
  # Tests that run in parallel share the image. The lock is on a file that every checkout sees and nobody has to remove.
  exec {lock}<"$(command -v mmdebstrap)" && flock "$lock" || exit
  if podman image exists "$(debian_image "$1")"; then exit 0; fi
  work=$(mktemp -d /var/tmp/o2lab-debian-XXXXXX) || exit
  trap 'rm -rf "$work"' EXIT
  write_image_settings "$work/settings" "$1" || exit
  # Without this hook, Debian 12 gets the package usrmerge, and with it all of Perl.
  merged_usr=()
  [[ $1 != bookworm ]] || merged_usr=(--hook-dir=/usr/share/mmdebstrap/hooks/merged-usr)
  # shellcheck disable=SC2016 # mmdebstrap's shell expands $1
  "$podman_lib_images/debian-sources.sh" "$1" "$1-updates" "$1-security" |
    "$podman_lib_images/mmdebstrap.sh" --mode=unshare --variant=minbase --dpkgopt=force-unsafe-io "${merged_usr[@]}" \
      --customize-hook='rm "$1"/etc/apt/sources.list "$1"/etc/apt/apt.conf.d/99mmdebstrap "$1"/etc/dpkg/dpkg.cfg.d/99mmdebstrap' \
      --customize-hook="sync-in $work/settings /" "$1" "$work/root.tar" - >"$work/log" 2>&1 {lock}<&- || {
    tail -n 20 "$work/log" >&2
    exit 1
  }
  podman import --quiet --change 'ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin' --change 'CMD ["bash"]' \
    "$work/root.tar" "$(debian_image "$1")" >/dev/null
)

# remove_debian_image RELEASE: removes the image, unless a container still uses it.
remove_debian_image() { podman rmi "$(debian_image "$1")" >/dev/null 2>&1 || true; }

# copy_apt_settings: gives the container the settings with which the host's apt reaches the mirror, such as the proxy.
copy_apt_settings() {
  { apt-config dump --format '%F "%v";%n' | grep -E '^Acquire::(http|https|Retries|Check-).*"[^"]+"' || true; } |
    podman exec --interactive --user root "$container" sh -c 'cat >/etc/apt/apt.conf.d/99host'
}

# copy_micromamba: gives the container the host's micromamba. The host's local CA certificates come with it, because a proxy may
# need them for HTTPS. They take effect when ca-certificates is installed, or with update-ca-certificates.
copy_micromamba() {
  local program certificates=/usr/local/share/ca-certificates
  program=$(command -v micromamba) || { echo 'micromamba is not in PATH: install it (https://mamba.readthedocs.io)' >&2 && return 1; }
  podman cp "$(realpath "$program")" "$container:/usr/local/bin/micromamba" || return
  [[ ! -d $certificates ]] || podman cp "$certificates" "$container:${certificates%/*}"
}

# start_container RELEASE [OPTION of `podman run`…]: starts a container with Docker's defaults, and sets $container to its name.
# As in a job of GitHub Actions, PID 1 is `tail -f /dev/null`, which reaps no orphans; the option --init adds a PID 1 that does.
# The container shares the host's network, so that it reaches the same mirror. Debian's snapshot archive is a closed port.
start_container() { make_debian_image "$1" && start_container_from "$(debian_image "$1")" "${@:2}"; }

# start_container_from IMAGE [OPTION of `podman run`…]: the same for any image or, with the option --rootfs, for a directory.
start_container_from() {
  local runtime=() max_processes
  # runc is Docker's runtime. Unlike crun, it also works on a host with hybrid cgroups.
  if command -v runc >/dev/null; then runtime=(--runtime runc); fi
  container=o2lab-test-$$-$SRANDOM
  started_containers+=("$container")
  # A test that is killed runs no trap. This process then removes the container, and exits within a second of the test in any case.
  # shellcheck disable=SC2016 # the inner shell expands it
  setsid --fork sh -c 'tail --pid="$1" -f /dev/null; podman rm --force --time 0 --ignore "$2"' - $$ "$container" </dev/null &>/dev/null
  # Without CAP_SYS_RESOURCE, podman cannot raise the limits to its defaults. It lowers its own process limit to pid_max.
  max_processes=$({ ulimit -Hu && cat /proc/sys/kernel/pid_max; } | grep -v unlimited | sort -n | sed -n 1p)
  podman "${runtime[@]}" run --detach --name "$container" --pull never --network host --shm-size 64m --pids-limit -1 \
    --cap-drop all --cap-add "$docker_capabilities" --ulimit "nofile=$(ulimit -Hn)" --ulimit "nproc=$max_processes" \
    --env O2LAB_SNAPSHOT_URL=http://127.0.0.1:1 \
    "${@:2}" "$1" tail -f /dev/null >/dev/null && copy_apt_settings
}

# in_container USER COMMAND [OPTION of `podman exec`…]: runs the shell command as USER, in that user's home directory unless
# --workdir is given. The command reads no input. It runs in the background, because bash would otherwise defer the caller's traps.
in_container() {
  local home=/home/$1
  [[ $1 != root ]] || home=/root
  podman exec --user "$1" --workdir "$home" "${@:3}" "$container" bash -c "$2" </dev/null &
  wait $!
}

# add_container_user NAME: creates an ordinary user. Once sudo is installed, the user may run it without a password.
add_container_user() {
  in_container root "useradd --create-home --shell /bin/bash $1 && mkdir -p /etc/sudoers.d && echo '$1 ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/$1"
}

# remove_containers: kills and removes all containers that start_container has started. Call it from the EXIT trap.
remove_containers() {
  ((${#started_containers[@]} == 0)) || podman rm --force --time 0 --ignore "${started_containers[@]}" >/dev/null
  started_containers=()
}
