#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-only
# Compiles the module o2sleep for a built kernel, for add-modules.sh. Unlike o2probe, it is not a part of the kernel's build,
# because Debian's binary kernels need it too.
# usage: build.sh KERNEL-DIRECTORY OUTPUT-DIRECTORY
# Exit codes: 2 bad usage, 3 a problem of the host, 4 the kernel cannot support the module.
set -euo pipefail
shopt -s nullglob inherit_errexit

unset CDPATH
here=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
for library in common debian source compile stock; do
  # shellcheck source=/dev/null
  . "$here/lib/$library.sh"
done

(($# == 2)) || die 2 'usage: build.sh KERNEL-DIRECTORY OUTPUT-DIRECTORY'
kernel=$1 out=$2
locate_cache
release=$(<"$kernel/release")
read_build() { jq -r "$1 // \"\"" "$kernel/build.json"; }
flavour=$(read_build .flavour)
set_stage_label "$(read_build 'if .binary then "debian" else .flavour end')"
declare -A Source=() Build=([source]=Source)

# The module must know whether a task may sleep, and can redirect only unlocks that are calls.
for option in PREEMPT_COUNT UNINLINE_SPIN_UNLOCK; do
  grep -qx "CONFIG_$option=y" "$kernel/config" ||
    die 4 "the module o2sleep needs CONFIG_$option, which the kernel $release lacks: use the flavour debug, or CONFIG_PREEMPT_DYNAMIC=y"
done

# The copy in the kernel's directory outlasts the build tree, and reaches the shards of a pipeline.
sources=("$here"/sleep/{Kbuild,*.[chS]})
stored=$kernel/o2sleep-$(cat "${sources[@]}" | short_sha256).ko
if [[ -f $stored ]]; then exec install -D -m 644 "$stored" "$out/o2sleep.ko"; fi

use_debian_headers() {
  Source[base]=$(read_build .source.base) Source[version]=$(read_build .source.version)
  is_recorded_linux_version "${Source[base]}" || return 0
  source_set_debian_version Source "@${Source[version]}"
  mkdir -p "$cache/work"
  # A build of the flavour stock downloads to the same directory.
  exec 8>"$cache/work/stock-${Source[key]}.lock"
  flock 8
  download_stock_packages Build
  if [[ ${Build[release]} == "$release" ]]; then work=$out Build[src]=$out make=stock_make; fi
  release=${Build[release]}
}

use_build_tree() {
  for work in "$cache/work/$flavour"-*/; do
    work=${work%/}
    cmp -s "$work/obj/.config" "$kernel/config" || continue
    exec 8>"$work.lock"
    flock 8
    # Another build may have had the lock.
    cmp -s "$work/obj/.config" "$kernel/config" || continue
    if [[ -f $work/obj/Module.symvers ]] && grep -qsxF "$release" "$work/obj/include/config/kernel.release"; then
      Build[src]=$work/src Build[obj]=$work/obj Build[module_flags]='' make=kernel_make
      return
    fi
  done
}

make=
if [[ $flavour == stock ]]; then use_debian_headers; else use_build_tree; fi
[[ -n $make ]] || die 4 "the module o2sleep needs the headers of the kernel $release: use a kernel that o2lab has compiled on this host, or the kernel debian"

for tool in "$kernel_gcc" make ccache; do require_tool "$tool" "${tool##*/}"; done
set_compile_environment "$work"
mkdir -p "$out"
cp "${sources[@]}" "$out/"
run_with_log "$cache/o2sleep.log" "$make" Build M="$out" modules ||
  die_after_build_failure "$cache/o2sleep.log" "cannot compile the module o2sleep for the kernel $release" "${Build[src]}"
strip --strip-debug "$out/o2sleep.ko"
if [[ -w $kernel ]]; then cp "$out/o2sleep.ko" "$stored.$$" && mv "$stored.$$" "$stored"; fi
