# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Helpers for all scripts of kernel-config/: error messages, progress output, hashing and checks of the host. A script sets `here`
# to the path of kernel-config/ before it sources this file. ../README.md describes how the libraries pass their data.

# shellcheck source=/dev/null
. "${BASH_SOURCE[0]%/*}/tool_output.sh"

build_dir=${here%/*}/build
cache_root='' cache=''

# locate_cache: sets cache_root and cache. A script that needs no cache also runs without HOME.
locate_cache() {
  cache_root=${XDG_CACHE_HOME:-${HOME:?set it, or XDG_CACHE_HOME}/.cache}/o2lab
  cache=$cache_root/kernel
}

# The source directories whose modules can be built without the rest of the kernel, as a regular expression.
module_dirs='fs/ocfs2|fs/dlm|fs/gfs2'

# Kernels are compiled with Debian's own GCC, even if another is first in PATH. Modules must match Debian's kernel binaries, and the
# old trees of bug reports and bisections do not compile with GCC 15 or later.
kernel_gcc=/usr/bin/gcc

# The default version of Debian's kernel.
default_version=6.12

# version_of_debian_kernel_name NAME: prints the VERSION of the kernel name debian or debian-VERSION. Fails for any other name.
version_of_debian_kernel_name() {
  [[ $1 =~ ^debian(-([0-9]+\.[0-9][-+.~0-9a-z]*))?$ ]] && printf '%s' "${BASH_REMATCH[2]:-$default_version}"
}

# stored_kernel_name NAME: links and results call the flavour patched by its first name, stock.
stored_kernel_name() { if [[ ${1%%@*} == patched ]]; then printf '%s' "stock${1#patched}"; else printf '%s' "$1"; fi; }

# kernel_name_for_users NAME: the inverse of stored_kernel_name, for messages.
kernel_name_for_users() { if [[ ${1%%@*} == stock ]]; then printf '%s' "patched${1#stock}"; else printf '%s' "$1"; fi; }

# die CODE TEXT: prints one line to stderr and exits. CODE is 2 for bad usage or input, 3 for a problem of the host, and 4 for a
# source that does not build.
die() {
  local code=$1
  shift
  clear_progress_line
  printf 'kernel: error: %s\n' "$*" >&2
  exit "$code"
}

notice() {
  clear_progress_line
  printf 'kernel: %s\n' "$*"
}

clear_progress_line() {
  if [[ -t 1 ]]; then printf '\r\033[K'; fi
}

# Prints the wall clock time in milliseconds, for measuring durations.
now_ms() {
  local t=${EPOCHREALTIME/[.,]/}
  printf '%s' "$((t / 1000))"
}

format_ms_as_seconds() { # MS -> "12.3"
  printf '%d.%d' "$(($1 / 1000))" "$(($1 % 1000 / 100))"
}

# The current stage belongs to the process, because the EXIT trap reports it.
stage_label='' stage_name='' stage_start=0

# set_stage_label LABEL: progress lines start with "kernel LABEL:".
set_stage_label() { stage_label=$(kernel_name_for_users "$1"); }

stage_begin() {
  stage_name=$1
  stage_start=$(now_ms)
  if [[ -t 1 ]]; then printf '\r\033[Kkernel %s: %s ...' "$stage_label" "$stage_name"; fi
}

stage_end() { # [DETAIL]
  clear_progress_line
  printf 'kernel %s: %-8s %6s s%s\n' "$stage_label" "$stage_name" \
    "$(format_ms_as_seconds $(($(now_ms) - stage_start)))" "${1:+  $1}"
}

require_tool() { # TOOL PACKAGE
  command -v "$1" >/dev/null || die 3 "$1 is not installed; run: make deps (package $2)"
}

# split_lines ARRAY TEXT: a record stores a list as lines of text. A here-string would turn the empty list into one element.
split_lines() { mapfile -t "$1" < <(printf '%s' "$2"); }

join_lines() { printf '%s\n' "$@"; }

copy_record() { # FROM TO
  local -n from=$1 to=$2
  local key
  for key in "${!from[@]}"; do to["$key"]=${from[$key]}; done
}

# short_sha256: prints the first 12 digits of the SHA-256 of standard input.
short_sha256() {
  local sum
  sum=$(sha256sum)
  printf '%s' "${sum:0:12}"
}

# require_cache_dir: creates the cache directory that all builds share, and exits if it is not writable.
require_cache_dir() {
  { run_captured mkdir -p "$cache" && [[ -w $cache ]]; } ||
    die 3 "$cache: the cache directory is not writable${tool_output:+ ($tool_output)}: set XDG_CACHE_HOME to a writable directory"
}

# require_free_space DIR GIGABYTES: checks the free space before the build, so that the compiler does not fail halfway through.
require_free_space() {
  local free
  free=$(df -k --output=avail "$1" | tail -n1)
  ((free >= $2 * 1024 * 1024)) ||
    die 3 "$1 has $((free / 1024 / 1024)) GB free, but the first build of a flavour needs $2 GB: free some space, or set XDG_CACHE_HOME"
}

# The EXIT trap. Reports the failure of an unchecked command as a problem of the host (exit code 3).
report_unchecked_failure() { # CODE
  case $1 in
    1 | 12[5-7]) die 3 "stage ${stage_name:-start} failed: see the error above" ;;
  esac
}
