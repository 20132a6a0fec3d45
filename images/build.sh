#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Builds the image that all nodes boot from: a read-only EROFS root with Debian packages, o2lab's init and its test programs.
# Also builds bare.cpio, the minimal initrd that `o2lab bench` uses as its baseline. Does not need root.
# usage: [RELEASE=trixie] build.sh [--refresh] [FLAVOUR]    FLAVOUR selects images/FLAVOUR.packages (default: "default")
#   RELEASE    the Debian release to take the packages from (default: the host's release)
#   --refresh  download the packages again, for example after a security update
# Output: $XDG_CACHE_HOME/o2lab/image/FLAVOUR-HASH/{root.erofs,bare.cpio,image.json}, linked as build/image/FLAVOUR.
set -euo pipefail
export LC_ALL=C
# The file permissions in the image must not depend on the user's umask.
umask 022

unset CDPATH
here=$(cd "$(dirname "$0")" && pwd)
cache=${XDG_CACHE_HOME:-${HOME:?set HOME or XDG_CACHE_HOME}/.cache}/o2lab/image
# shellcheck source=images/layer/run_quietly.sh
. "$here/layer/run_quietly.sh"
links=${O2LAB_BUILD:-$(dirname "$here")/build}/image

die() {
  printf 'images: %s\n' "$1" >&2
  exit "${2:-3}"
}

refresh=no
flavour=default
for argument in "$@"; do
  case $argument in
    --refresh) refresh=yes ;;
    -h | --help)
      sed -n '3,8s/^# //p' "$0"
      exit 0
      ;;
    -*) die "unknown option $argument (see --help)" 2 ;;
    *) flavour=$argument ;;
  esac
done
list=$here/$flavour.packages
[ -f "$list" ] || die "no such image: $flavour; available images: $(cd "$here" && printf '%s ' *.packages | sed 's/\.packages//g')" 2

# Prints the host's Debian release, or the stable release if the host does not run Debian.
default_release() {
  (
    ID='' VERSION_CODENAME=''
    . /etc/os-release 2>/dev/null || true
    if [ "$ID" = debian ] && [ -n "$VERSION_CODENAME" ]; then echo "$VERSION_CODENAME"; else echo trixie; fi
  )
}
release=${RELEASE:-$(default_release)}
[[ $release =~ ^[a-z]+$ ]] || die "RELEASE=$release: expected the name of a Debian release, such as trixie" 2

# Prints a hash of the Debian release name and of the relative path and content of every file below the given paths. Unit tests
# are left out.
hash_image_inputs() {
  (cd "$here" && {
    printf '%s\n' "$release"
    find "$@" -type f ! -name '*_test.c' ! -name '*_test.cc' -print0 | sort -z | xargs -0 sha256sum
  } | sha256sum | cut -c1-16)
}
root_key=$(hash_image_inputs "$flavour.packages" root.sh mmdebstrap.sh)
mapfile -t overlays < <(cd "$here" && ls -d overlay "overlay-$flavour" 2>/dev/null)
# Flavours that include corosync also get the membership agent.
agent=()
! grep -qx corosync "$list" || [ ! -e "$here/agent/build.sh" ] || agent=(agent)
keep=()
[ ! -f "$here/$flavour.keep" ] || keep=("$flavour.keep")
image_key=$(hash_image_inputs "$flavour.packages" root.sh mmdebstrap.sh build.sh prune.list "${keep[@]}" init workload bench-init "${overlays[@]}" "${agent[@]}")
root_dir=$cache/root-$flavour-$root_key
image_dir=$cache/$flavour-$image_key

link_image() {
  local error
  error=$(mkdir -p "$links" 2>&1 && ln -sfn "$image_dir" "$links/$flavour" 2>&1) || die "$links: cannot create the link to the image: $error"
}
if [ $refresh = no ] && [ -f "$image_dir/image.json" ]; then
  link_image
  exit 0
fi

for tool in cc cpio mkfs.erofs mmdebstrap tar; do
  command -v "$tool" >/dev/null || PATH=$PATH:/usr/sbin:/sbin command -v "$tool" >/dev/null ||
    die "$tool is missing; make deps installs it"
done
PATH=$PATH:/usr/sbin:/sbin
{ error=$(mkdir -p "$cache" 2>&1) && [ -w "$cache" ]; } ||
  die "$cache: cannot write to this directory${error:+ ($error)}; set XDG_CACHE_HOME to a writable directory"
exec 9>"$cache/.lock"
flock 9 # A concurrent build of the same image waits here and then reuses the result.
work=$(mktemp -d "$cache/.work.XXXXXX")
trap 'rm -rf "$work"' EXIT

# Runs a command, and shows the elapsed time. If the command fails, exits with the end of its output.
run_step() {
  local description=$1 start_time=$SECONDS
  shift
  run_quietly "$flavour: $description failed" "$@" &
  local pid=$!
  if [ -t 2 ]; then
    while kill -0 $pid 2>/dev/null; do
      printf '\rimages: %s: %s %d s ' "$flavour" "$description" $((SECONDS - start_time)) >&2
      timeout 1 tail --pid=$pid -f /dev/null || true
    done
    printf '\r' >&2
  fi
  wait $pid || exit 3
  printf 'images: %s: %s %d s\n' "$flavour" "$description" $((SECONDS - start_time)) >&2
}

download_root_packages() {
  mkdir "$work/fetched"
  "$here/root.sh" "$list" "$release" "$work/fetched"
  rm -rf "$root_dir"
  mv "$work/fetched" "$root_dir"
}

compile() { # OUTPUT DIRECTORY
  local sources
  mapfile -t sources < <(find "$2" -name '*.c' ! -name '*_test.c' | sort)
  cc -std=gnu23 -D_GNU_SOURCE -Os -static -s -ffunction-sections -fdata-sections -Wl,--gc-sections \
    -Wall -Wextra -Wshadow -Wconversion -Werror -o "$1" "${sources[@]}"
}

# Builds the root directory, which mkfs.erofs packs unchanged. The order is: unpack the packages, remove the paths of prune.list,
# add o2lab's files, and link BusyBox for every command that is still missing.
make_root() {
  local root=$work/root pattern name
  mkdir "$root"
  tar -C "$root" -xpf "$root_dir/root.tar" --exclude='./dev/*'
  chmod -R u+rwX "$root"
  while IFS= read -r pattern; do
    (cd "$root" && shopt -s nullglob dotglob && eval "rm -rf -- $pattern")
  done < <(sed 's/#.*//; /^[[:space:]]*$/d' "$here/prune.list" | grep -vxFf <(cat /dev/null "${keep[@]/#/$here/}"))
  for name in "${overlays[@]}"; do
    cp -R "$here/$name" "$work/$name"
    chmod -R u=rwX,go=rX "$work/$name" # The modes in a checkout depend on its owner's umask.
    cp -RT "$work/$name" "$root"
  done
  mkdir -p "$root"/{dev,proc,sys,run,tmp,mnt,media,usr/lib/modules,var/log,var/tmp,root/.ssh}
  chmod 0700 "$root/root" "$root/root/.ssh"
  chmod 1777 "$root/tmp" "$root/var/tmp"
  ln -sfn /proc/self/mounts "$root/etc/mtab" # mkfs.ocfs2 reads /etc/mtab to detect mounted disks.
  ln -sfn /run "$root/var/run"
  rm -rf "${root:?}/var/lock"
  ln -s /run/lock "$root/var/lock"
  ln -sfn dash "$root/usr/bin/sh"
  compile "$root/usr/sbin/o2lab-init" "$here/init"
  for name in poweroff reboot halt; do
    ln -sfn o2lab-init "$root/usr/sbin/$name"
  done
  compile "$root/usr/bin/o2work" "$here/workload"
  ln -sfn o2work "$root/usr/bin/o2walk"
  if [ ${#agent[@]} -gt 0 ]; then
    "$here/agent/build.sh" "$root/usr/sbin/o2member"
    install -D -m 0755 "$here/agent/ocf/o2member" "$root/usr/lib/ocf/resource.d/o2lab/o2member"
    install -D -m 0644 "$here/agent/volume.xml" "$root/usr/share/o2member/volume.xml"
    install -m 0644 "$here/agent/o2member-watch.service" "$root/usr/lib/systemd/system/"
    ln -s o2member "$root/usr/sbin/mount.o2member"
    ln -s o2member "$root/usr/sbin/umount.ocfs2"
    ln -s o2member "$root/usr/sbin/fence_o2sbd"
  fi
  link_busybox "$root"
}

# Runs a program of the image's root directory with the image's own dynamic loader and libraries, so that the host's libc does not
# matter.
run_with_image_libc() { # PROGRAM ARGUMENT...
  "$work/root/lib64/ld-linux-x86-64.so.2" --library-path "$work/root/usr/lib/x86_64-linux-gnu:$work/root/usr/lib" "$@"
}

link_busybox() {
  local root=$1 applet
  for applet in $(run_with_image_libc "$root/usr/bin/busybox" --list); do
    case $applet in init | linuxrc | dpkg* | rpm* | adduser | deluser) continue ;; esac
    [ -e "$root/usr/bin/$applet" ] || [ -L "$root/usr/bin/$applet" ] || [ -e "$root/usr/sbin/$applet" ] ||
      ln -s busybox "$root/usr/bin/$applet"
  done
}

check_root() {
  local root=$work/root found tool path library tools=()
  if [ "$flavour" = default ]; then
    found=$(find "$root" -iname '*python*' -o -name '*.py' -o -name 'perl*' | head -5)
    [ -z "$found" ] || die "the default image must not contain Python or Perl, but has: ${found//$'\n'/ }"
  elif [ "$flavour" = suite ]; then
    tools=(mpirun mpirun.openmpi ssh openssl fio perl python3 tar)
    # Open MPI starts a daemon on each remote node: orted in version 4, and prted in version 5.
    if [ -e "$root/usr/bin/orted" ]; then tools+=(orted); else tools+=(prted); fi
  fi
  if [ ${#agent[@]} -gt 0 ]; then
    tools=(corosync pacemakerd cibadmin crm_attribute crm_mon crm_node crm_resource crm_simulate stonith_admin sbd fence_o2lab fence_o2sbd o2member
      mount.o2member umount.ocfs2 systemctl dlm_controld dlm_tool mkfs.gfs2 fsck.gfs2)
    found=$(run_with_image_libc "$root/usr/sbin/o2member" --help 2>&1) ||
      die "o2member built on this host does not run on Debian $release; omit RELEASE, or build on Debian $release or older: ${found%%$'\n'*}"
  fi
  for tool in mkfs.ocfs2 mount.ocfs2 debugfs.ocfs2 fsck.ocfs2 mounted.ocfs2 ocfs2_hb_ctl o2cb dropbear modprobe ip mount umount \
    dd flock sync sh o2lab-init "${tools[@]}"; do
    path=$root/usr/sbin/$tool
    [ -x "$path" ] || path=$root/usr/bin/$tool
    [ -x "$path" ] || die "the image is missing the program $tool"
    # prune.list may have removed a library that the program needs. A library that the loader does not find is searched for in all
    # of usr/lib, because some programs have private library directories.
    found=$(run_with_image_libc --list "$path" 2>&1 | sed -nE "\\|=> $root/|d; s/^\\s*(\\S+) => .*/\\1/p; s/.*: (\\S+): cannot open shared object.*/\\1/p" || true)
    for library in $found; do
      [ -n "$(find "$root/usr/lib" -name "$library" -print -quit)" ] || die "the image is missing the library $library, which $tool needs"
    done
  done
}

write_image() {
  local out=$work/image
  mkdir "$out"
  # Fixed timestamps and a fixed UUID make the image reproducible.
  mkfs.erofs --quiet -T0 -x-1 --all-root -U 0264c4bb-0000-4000-8000-000000000001 "$out/root.erofs" "$work/root"
  mkdir "$work/bare"
  compile "$work/bare/init" "$here/bench-init"
  # The initrd needs no /dev/console, because the kernel's built-in initramfs provides that device node.
  (cd "$work/bare" && find . | cpio --quiet -o -H newc -R 0:0) >"$out/bare.cpio"
  write_json "$out/root.erofs" >"$out/image.json"
  rm -rf "$image_dir"
  mv "$out" "$image_dir"
}

write_json() {
  printf '{\n  "flavour": "%s",\n  "release": "%s",\n  "hash": "%s",\n  "size_bytes": %d,\n  "base_checkpoints": true,\n  "packages": {\n' \
    "$flavour" "$release" "$image_key" "$(stat -c %s "$1")"
  awk -F'\t' '{ printf "%s    \"%s\": \"%s\"", (NR > 1 ? ",\n" : ""), $1, $2 } END { print "" }' "$root_dir/packages.tsv"
  printf '  }\n}\n'
}

if [ $refresh = yes ] || [ ! -f "$root_dir/root.tar" ]; then
  run_step "downloading and unpacking packages" download_root_packages
fi
if [ $refresh = yes ] || [ ! -f "$image_dir/image.json" ]; then
  assemble() {
    make_root
    check_root
    write_image
  }
  run_step "assembling the root" assemble
fi
link_image
