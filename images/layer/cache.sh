# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# The cache of layers, shared by the scripts that add packages to an image and modules to a kernel. The caller defines die().

cache=${XDG_CACHE_HOME:-${HOME:?set HOME or XDG_CACHE_HOME}/.cache}/o2lab/layer

exit_if_layer_is_built() {
  [[ -d $layer ]] || return 0
  touch "$layer" 2>/dev/null || true
  printf 'layer is ready: %s\n' "$layer"
  exit 0
}

# begin_layer NAME: exits if the layer is in the cache. Otherwise takes the lock of the cache and sets work to an empty directory.
# The caller writes the layer to $work/out.
begin_layer() {
  layer=$cache/$1
  exit_if_layer_is_built
  { mkdir -p "$cache" && [[ -w $cache ]]; } 2>/dev/null || die "$cache: cannot write to this directory; set XDG_CACHE_HOME to a writable directory"
  exec 9>"$cache/.lock"
  flock 9
  exit_if_layer_is_built
  work=$cache/.work
  trap remove_work_dir EXIT
  # A killed build may have left the directory.
  remove_work_dir
  mkdir -p "$work/out"
}

remove_work_dir() {
  if [[ -d $work ]]; then chmod -R u+rwX "$work" && rm -rf "$work"; fi
}

# run_logged TEXT FUNCTION: runs FUNCTION until its first failing command, and then exits with TEXT and the first line of its output.
run_logged() {
  # In the background, because bash ignores `set -e` in a condition.
  "$2" >"$work/log" 2>&1 &
  wait $! || die "$1: $(grep -m1 'No space left' "$work/log" || head -n1 "$work/log")"
}

finish_layer() {
  mv -T "$work/out" "$layer"
  exit_if_layer_is_built
}
