# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# One kernel beside the series: its modules up to the end of a part, with patches of one's own on top, and the vmlinux of
# the whole series. A kernel directory like any other, so that it is booted, and costs no more than what it changes.

# modules_choose: sets end, chosen[] (what the kernel has of the series) and extra[] (the patches on top).
modules_choose() {
  local all=("${patches[@]}") without given patch found
  end=${#patches[@]} extra=()
  if [[ -n ${SERIES_END:-} ]]; then end=$(part_end "$SERIES_END"); fi
  read -ra without <<<"${WITHOUT:-}"
  patches=("${all[@]:0:end}")
  fixes_take_out "${without[@]}"
  chosen=("${patches[@]}")
  patches=("${all[@]}")
  if [[ ${PATCHES:-} == *$'\n'* ]]; then mapfile -t given < <(grep . <<<"$PATCHES"); else read -ra given <<<"${PATCHES:-}"; fi
  for patch in "${given[@]}"; do
    patch_for "$(realpath "$patch")" || die 2 "PATCHES: no such patch: $patch"
    if [[ -n $found ]] && ! is_among "$found" "${chosen[@]}"; then extra+=("$found"); fi
  done
  convert_patches extra
}

modules_main() {
  local all=("${patches[@]}") end extra chosen full
  modules_choose
  [[ -n ${KERNEL_LINK:-} && $KERNEL_LINK != "$flavour" ]] ||
    die 2 "--$mode: give the kernel a name of its own by KERNEL_LINK, so that it does not take the place of $flavour"
  if [[ $mode == modules ]]; then
    if ((${#all[@]})); then modules_only "${all[@]}"; fi
    if ((${#extra[@]})); then modules_alone "${extra[@]}"; fi
    hash=$(input_hash)
    full=$cache/$flavour-$hash
    if [[ ! -f $full/build.json ]]; then build "$full"; fi
    vmlinux_from=$full
  fi
  series_used=$end patches_on_top=${#extra[@]}
  patches=("${chosen[@]}" "${extra[@]}")
  if [[ $mode == whole ]]; then
    hash=$(input_hash)
  elif ((${#chosen[@]} < ${#all[@]} || ${#extra[@]})); then
    prefix_hash "${all[@]:end}"
  fi
  if [[ ! -f $cache/$flavour-$hash/build.json ]]; then build "$cache/$flavour-$hash"; fi
  result_link "$cache/$flavour-$hash" "$KERNEL_LINK"
  notice "$KERNEL_LINK is ready: $cache/$flavour-$hash"
}

# modules_files: a path that the source has not is not in DIR either.
modules_files() { # DIR PATH...
  local out=$1 end extra chosen patch path work
  shift
  modules_choose
  patches=("${chosen[@]}" "${extra[@]}")
  need_cache
  source_for_trial
  if [[ $source_kind == debian && $(printf '%s\n' "$@" | grep -cvE "^($module_folders)/") != 0 ]]; then
    source_unpack "$cache/src/$source_key"
  fi
  work=$out.work
  mkdir -p "$work/log" "$out"
  series_stage "$work/stage"
  for path; do
    if [[ " ${touched[*]} " == *" $path "* ]]; then put_file "$work/stage/$path" "$out/$path"; else put_file "$pristine/$path" "$out/$path"; fi
  done
  rm -rf "$work"
}

is_among() { # FILE FILE...
  local other
  for other in "${@:2}"; do
    if [[ $1 -ef $other ]]; then return; fi
  done
  return 1
}

part_end() { # NAME
  local i
  if [[ $1 == none ]]; then
    echo 0
    return
  fi
  for i in "${!part_names[@]}"; do
    if [[ ${part_names[i]} == "$1" ]]; then
      echo "${part_ends[i]}"
      return
    fi
  done
  if [[ $1 == fixes ]]; then
    echo "$fixes_end"
    return
  fi
  die 2 "SERIES_END=$1: $(series_label) has no such part; there are: none ${fixes[0]:+fixes }${part_names[*]}"
}

# The vmlinux is that of the whole series: a patch of one's own that changes more would not be in it.
modules_alone() { # PATCH...
  local path
  while IFS= read -r path; do
    [[ $path =~ ^($module_folders|Documentation)/ ]] ||
      die 2 "PATCHES change $path, which is not in a module of the cluster: build a kernel with SERIES instead"
  done < <(touched_paths "$@")
}
