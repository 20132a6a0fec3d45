# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Chooses the directories of the host that a command needs in the container. Sourced by the launcher.

# mount_point_of ABSOLUTE_PATH: prints the directory to mount, or nothing if that would hide the container's own system. The
# directory is as high as possible, because a file may name its neighbours, and each new mount needs a restart.
mount_point_of() {
  local depth=1 point
  case $1/ in
    /var/lib/dpkg/* | /var/*/apt/* | /var/cache/debconf/* | /var/run/* | /var/lock/* | /var/lib/ | /var/cache/ | /var/log/) return ;;
    /var/lib/* | /var/cache/* | /var/log/* | /usr/local/src/* | /usr/lib/modules/* | /etc/default/o2cb/) depth=3 ;;
    /home/* | /var/?* | /usr/src/* | /run/media/* | /lib/modules/* | /etc/ocfs2/* | /etc/sysconfig/*) depth=2 ;;
    // | /bin/* | /dev/* | /etc/* | /lib/* | /lib64/* | /proc/* | /run/* | /sbin/* | /sys/* | /usr/* | /var/) return ;;
    # An installed kernel needs its modules.
    /boot/*) mount_point_of /lib/modules ;;
  esac
  point=$(cut -d/ -f"1-$((depth + 1))" <<<"$1")
  if [[ $point == /lib/modules ]]; then point=$(realpath -m "$point"); fi
  if [[ -e $point ]]; then printf '%s\n' "$point"; fi
}

# list_host_paths PATH...: prints the existing part of each path that can be mounted. A symbolic link needs both its own place and
# its target.
list_host_paths() {
  local given path
  for given; do
    for path in "$(realpath -ms -- "$given")" "$(realpath -m -- "$given")"; do
      [[ -n $(mount_point_of "$path") ]] || continue
      while [[ $path == /*/* && ! -e $path ]]; do path=${path%/*}; done
      printf '%s\n' "$path"
    done
  done
}

# list_host_paths_in TEXT...: finds the paths in texts such as KERNEL=~/linux, a.rpm,b.rpm or '--results /srv/new'.
list_host_paths_in() {
  local text word words
  for text; do
    IFS=$' \t\n,=#"\'' read -rd '' -a words <<<"$text" || true
    for word in "$text" "${text#*=}" "${words[@]}"; do
      word=${word#file://}
      word=${word/#\~\//$HOME/}
      if [[ $word == /* || $word == ../* || -e $word ]]; then list_host_paths "$word"; fi
    done
  done
}

# list_host_paths_of_command ARGUMENT...: ignores commands for the nodes, whose paths are not on the host.
list_host_paths_of_command() {
  local argument
  if [[ $1 == exec || $1 == ssh ]]; then return; fi
  for argument in "${@:2}"; do
    if [[ $argument == -- ]]; then return; fi
    list_host_paths_in "$argument"
  done
}

# stat_paths FORMAT [COMMAND_PREFIX...]: reads paths, and prints FORMAT for those that exist.
stat_paths() {
  local paths
  mapfile -t paths < <(sort -u)
  "${@:2}" stat -L -c "$1" -- "${paths[@]}" 2>/dev/null || true
}
