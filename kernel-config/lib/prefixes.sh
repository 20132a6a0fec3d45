# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Implements build.sh --prefixes, which builds the modules for every prefix of the series. Prefix 0 is the unpatched source, and
# each further prefix adds the patches of one part. All prefixes share one object tree and one vmlinux. They are built in order,
# so that each part recompiles only the files that it changes.
#
# The result, FLAVOUR-prefixes, is an ordinary kernel directory. Its modules.erofs has the module tree of the whole series at the
# top and the tree of prefix N under prefix/N; identical files are stored once. A running node switches between prefixes with a
# bind mount. prefixes.json lists the modules (build IDs) of each prefix.

build_all_series_prefixes() {
  local full all=("${patches[@]}") number end dirs=() started base=0
  require_swappable_series
  # `o2lab bisect` writes this line into the series file. Prefix 0 then includes the lab's fixes, so that their effects are not
  # blamed on the first patch.
  if grep -qx '# every prefix has the fixes' "$series_file"; then base=$fixes_end; fi
  hash=$(build_cache_key)
  full=$cache/$flavour-$hash
  if [[ ! -f $full/build.json ]]; then build "$full"; fi
  vmlinux_from=$full
  started=$(now_ms)
  for ((number = 0; number <= ${#part_names[@]}; number++)); do
    end=$base
    if ((number > 0)); then end=${part_ends[number - 1]}; fi
    patches=("${all[@]:0:end}")
    set_prefix_cache_key "${all[@]:end}"
    dirs+=("$cache/$flavour-$hash")
    [[ ! -f ${dirs[-1]}/build.json ]] || continue
    notice "$flavour: prefix $number of ${#part_names[@]}: $(prefix_label "$number")"
    build "${dirs[-1]}"
  done
  patches=("${all[@]}")
  vmlinux_from=
  # These links stand for kernels without the series, so they must never point to this patched build.
  if [[ ! ${KERNEL_LINK:-} =~ ^(debian|(debian|tree|binary)[-+].*)$ ]]; then link_kernel_dir "$full" "${KERNEL_LINK:-$flavour}"; fi
  write_prefixes_kernel_dir "$full" "${dirs[@]}"
  notice "$flavour: the modules for ${#dirs[@]} prefixes of the series are ready after $(format_ms_as_seconds $(($(now_ms) - started))) s: $out"
}

# set_prefix_cache_key LATER_PATCH...: sets hash to the cache key of a build that combines the modules of patches[] with the vmlinux
# of the whole series. LATER_PATCH... is the rest of the series. If one of these patches changes vmlinux, the key must differ from
# that of a standalone build of patches[].
set_prefix_cache_key() {
  local patch built_in=()
  for patch; do
    if [[ $(touched_paths "$patch") =~ (^|$'\n')fs/configfs/ ]]; then built_in+=("$patch"); fi
  done
  hash=$(build_cache_key)
  if ((${#built_in[@]})); then hash=$({ printf '%s\n' "$hash"; cat "${built_in[@]}"; } | short_sha256); fi
}

prefix_label() { # NUMBER
  if (($1 == 0)); then
    printf 'no patch'
  else
    printf 'up to part %s, %s' "${part_names[$1 - 1]}" "${part_titles[$1 - 1]}"
  fi
}

# Checks that nodes can switch between prefixes of the series by swapping modules. Nodes boot once, with the vmlinux of the whole
# series, so a patch to vmlinux is in effect at every prefix. Such a patch is allowed only for the C files of fs/configfs.
require_swappable_series() {
  local patch others=()
  ((${#patches[@]} > fixes_end)) || die 2 "$(series_label): --prefixes needs a series with at least one patch"
  # The fixes may also change fs/gfs2. That module is not swapped, and no part of the series depends on it. The series of
  # `o2lab bisect` lists the fixes itself, so they are recognised by their directory.
  for patch in "${patches[@]:fixes_end}"; do
    [[ ${patch%/*} -ef $here/fixes || ${patch%/*/*} -ef $here/fixes ]] || others+=("$patch")
  done
  if ((${#others[@]})); then require_swappable_patches "${others[@]}"; fi
}

require_swappable_patches() { # PATCH...
  local path
  while IFS= read -r path; do
    case $path in
      fs/ocfs2/* | fs/configfs/*.c | Documentation/* | MAINTAINERS) ;;
      fs/dlm/* | fs/gfs2/*) [[ $mode == modules ]] || die 2 "the series changes $path: running nodes can swap only the modules of fs/ocfs2" ;;
      *) die 2 "the series changes $path, which is not a module: this build mode rebuilds only modules and reuses one vmlinux" ;;
    esac
  done < <(touched_paths "$@")
}

# Assembles the kernel directory FLAVOUR-prefixes from the build of the whole series (FULL) and the build of each prefix (DIR...).
# Sets out to its path.
write_prefixes_kernel_dir() { # FULL DIR...
  local full=$1 id partial tree number
  shift
  id=$(printf '%s\n' "$full" "$@" "${part_names[@]}" "${part_titles[@]}" | short_sha256)
  out=$cache/$flavour-prefixes-$id
  if [[ ! -f $out/prefixes.json ]]; then
    work=$cache/work/$flavour-$source_key
    mkdir -p "$work/log"
    stage_begin prefixes
    partial=$out.part.$$
    tree=$partial/.mods
    rm -rf "$partial"
    mkdir -p "$tree/prefix"
    extract_modules_image "$full" "$tree"
    for ((number = 0; number < $#; number++)); do
      extract_modules_image "${@:number+1:1}" "$tree/prefix/$number"
      hardlink_identical_files "$tree/prefix/$((number > 0 ? number - 1 : 0))" "$tree/prefix/$number"
    done
    hardlink_identical_files "$tree/prefix/$(($# - 1))" "$tree"
    create_modules_image "$tree" "$partial/modules.erofs"
    rm -rf "$tree"
    for file in vmlinux vmlinux.debug bzImage initrd config release build.json; do
      if [[ -f $full/$file ]]; then ln "$full/$file" "$partial/$file"; fi
    done
    prefixes_json "$@" >"$partial/prefixes.json"
    rm -rf "$out"
    mv -T "$partial" "$out"
    stage_end "$(($(stat -c %s "$out/modules.erofs") / 1024)) KiB for $# prefixes"
  fi
  link_kernel_dir "$out" "${KERNEL_LINK:-$flavour}-prefixes"
}

extract_modules_image() { # KERNEL_DIR DIR
  mkdir -p "$2"
  if run_captured fsck.erofs --extract="$2" --overwrite "$1/modules.erofs"; then return; fi
  die 3 "cannot extract $1/modules.erofs: $(tool_error)$(shows_host_error || printf '; remove %s' "$1")"
}

# hardlink_identical_files FROM TO: replaces each file in TO that is identical in FROM by a hard link.
hardlink_identical_files() {
  local path
  [[ $1 != "$2" ]] || return 0
  while IFS= read -r path; do
    if [[ -f $2/$path ]] && cmp -s "$1/$path" "$2/$path"; then ln -f "$1/$path" "$2/$path"; fi
  done < <(cd "$1" && find . -path ./prefix -prune -o -type f -size +3k -print)
}

prefixes_json() { # DIR...
  local number first last name title dir
  for ((number = 0; number < $#; number++)); do
    first=$((number ? base : 0)) last=$base name=none title='the source as it is' dir=${*:number+1:1}
    if ((number > 1)); then first=${part_ends[number - 2]}; fi
    if ((number > 0)); then
      last=${part_ends[number - 1]} name=${part_names[number - 1]} title=${part_titles[number - 1]}
    fi
    jq --argjson number "$number" --arg part "$name" --arg title "$title" --arg dir "$dir" \
      --argjson first "$first" --argjson last "$last" \
      '{$number, $part, $title, patches: [.patches[$first:$last][].name], hash: .hash, $dir, tree: "prefix/\($number)", modules}' \
      "$dir/build.json"
  done | jq -s --arg flavour "$flavour" --arg series "$series_file" '{$flavour, $series, prefixes: .}'
}
