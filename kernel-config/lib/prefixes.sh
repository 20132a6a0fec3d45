# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Implements build.sh --prefixes, which builds the modules for every prefix of the series. Prefix 0 is the unpatched source, and
# each further prefix adds the patches of one part. All prefixes share one object tree and one vmlinux. They are built in order,
# so that each part recompiles only the files that it changes.
#
# The result, FLAVOUR-prefixes, is an ordinary kernel directory. Its modules.erofs has the module tree of the whole series at the
# top and the tree of prefix N under prefix/N; identical files are stored once. A running node switches between prefixes with a
# bind mount. prefixes.json lists the modules (build IDs) of each prefix.

build_all_series_prefixes() { # BUILD
  local -n build=$1
  local -n series=${build[series]}
  local flavour=${build[flavour]}
  local link=${build[link]:-$flavour} full patches number end dirs=() started base=0 id out label
  local -A PrefixBuild=() Prefix=()
  label=$(kernel_name_for_users "$flavour")
  require_swappable_series "${build[series]}"
  # `o2lab bisect` writes this line into the series file. Prefix 0 then includes the lab's fixes, so that their effects are not
  # blamed on the first patch.
  if grep -qx '# every prefix has the fixes' "${series[file]}"; then base=${series[fixes_end]}; fi
  build[hash]=$(build_cache_key "$1")
  build_kernel "$1"
  full=$(kernel_dir "$1")
  copy_record "$1" PrefixBuild
  PrefixBuild[series]=Prefix PrefixBuild[vmlinux_from]=$full
  split_lines patches "${series[patches]}"
  started=$(now_ms)
  for ((number = 0; number <= series[part_count]; number++)); do
    end=$base
    if ((number > 0)); then end=${series[$number.end]}; fi
    copy_record "${build[series]}" Prefix
    series_truncate Prefix "$end"
    PrefixBuild[hash]=$(prefix_cache_key PrefixBuild "${patches[@]:end}")
    dirs+=("$(kernel_dir PrefixBuild)")
    if is_built PrefixBuild; then continue; fi
    notice "$label: prefix $number of ${series[part_count]}: $(prefix_label Prefix "$number")"
    build_kernel PrefixBuild
  done
  # These links stand for kernels without the series, so they must never point to this patched build.
  if [[ ! ${build[link]} =~ ^(debian|(debian|tree|binary)[-+].*)$ ]]; then link_kernel_dir "$full" "$link"; fi
  id=$({
    printf '%s\n' "$full" "${dirs[@]}"
    parts_print "${build[series]}" | cut -f1
    parts_print "${build[series]}" | cut -f3-
  } | short_sha256)
  out=$cache/$flavour-prefixes-$id
  if [[ ! -f $out/prefixes.json ]]; then write_prefixes_kernel_dir "$1" "$out" "$base" "${dirs[@]}"; fi
  link_kernel_dir "$out" "$link-prefixes"
  notice "$label: the modules for ${#dirs[@]} prefixes of the series are ready after $(format_ms_as_seconds $(($(now_ms) - started))) s: $out"
}

# prefix_cache_key BUILD LATER_PATCH...: prints the cache key of a build that combines its modules with the vmlinux of the whole
# series. LATER_PATCH... is the rest of the series. If one of these patches changes vmlinux, the key must differ from that of a
# standalone build.
prefix_cache_key() {
  local patch built_in=() hash
  for patch in "${@:2}"; do
    if [[ $(touched_paths "$patch") =~ (^|$'\n')fs/configfs/ ]]; then built_in+=("$patch"); fi
  done
  hash=$(build_cache_key "$1")
  if ((${#built_in[@]})); then { printf '%s\n' "$hash"; cat "${built_in[@]}"; } | short_sha256; else printf '%s' "$hash"; fi
}

prefix_label() { # SERIES NUMBER
  local -n series=$1
  if (($2 == 0)); then printf 'no patch'; else printf 'up to part %s, %s' "${series[$2.name]}" "${series[$2.title]}"; fi
}

# Checks that nodes can switch between prefixes of the series by swapping modules. Nodes boot once, with the vmlinux of the whole
# series, so a patch to vmlinux is in effect at every prefix. Such a patch is allowed only for the C files of fs/configfs.
require_swappable_series() { # SERIES
  local -n series=$1
  local fixes_end=${series[fixes_end]} patches patch others=()
  split_lines patches "${series[patches]}"
  ((${#patches[@]} > fixes_end)) || die 2 "$(series_label "${series[file]}"): --prefixes needs a series with at least one patch"
  # The fixes may also change fs/gfs2. That module is not swapped, and no part of the series depends on it. The series of
  # `o2lab bisect` lists the fixes itself, so they are recognised by their directory.
  for patch in "${patches[@]:fixes_end}"; do
    [[ ${patch%/*} -ef $here/fixes || ${patch%/*/*} -ef $here/fixes ]] || others+=("$patch")
  done
  require_swappable_patches prefixes "${others[@]}"
}

require_swappable_patches() { # MODE PATCH...
  local path
  while IFS= read -r path; do
    case $path in
      fs/ocfs2/* | fs/configfs/*.c | Documentation/* | MAINTAINERS) ;;
      fs/dlm/* | fs/gfs2/*) [[ $1 == modules ]] || die 2 "the series changes $path: running nodes can swap only the modules of fs/ocfs2" ;;
      *) die 2 "the series changes $path, which is not a module: this build mode rebuilds only modules and reuses one vmlinux" ;;
    esac
  done < <(touched_paths "${@:2}")
}

# write_prefixes_kernel_dir BUILD OUT BASE DIR...: assembles OUT from the build of the whole series and the kernel directory of each
# prefix. BASE is the number of patches in prefix 0.
write_prefixes_kernel_dir() {
  local -n build=$1
  local -n source=${build[source]}
  local out=$2 base=$3 partial=$2.part.$$ tree=$2.part.$$/.mods dirs=("${@:4}") full number file
  full=$(kernel_dir "$1")
  mkdir -p "$cache/work/${build[flavour]}-${source[key]}/log"
  stage_begin prefixes
  rm -rf "$partial"
  mkdir -p "$tree/prefix"
  extract_modules_image "$full" "$tree"
  for number in "${!dirs[@]}"; do
    extract_modules_image "${dirs[number]}" "$tree/prefix/$number"
    hardlink_identical_files "$tree/prefix/$((number > 0 ? number - 1 : 0))" "$tree/prefix/$number"
  done
  hardlink_identical_files "$tree/prefix/$((${#dirs[@]} - 1))" "$tree"
  create_modules_image "$tree" "$partial/modules.erofs"
  rm -rf "$tree"
  for file in vmlinux vmlinux.debug bzImage initrd config release build.json; do
    if [[ -f $full/$file ]]; then ln "$full/$file" "$partial/$file"; fi
  done
  prefixes_json "${build[series]}" "${build[flavour]}" "$base" "${dirs[@]}" >"$partial/prefixes.json"
  rm -rf "$out"
  mv -T "$partial" "$out"
  stage_end "$(($(stat -c %s "$out/modules.erofs") / 1024)) KiB for ${#dirs[@]} prefixes"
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

prefixes_json() { # SERIES FLAVOUR BASE DIR...
  local -n series=$1
  local flavour=$2 base=$3 number first last name title dir
  shift 3
  for ((number = 0; number < $#; number++)); do
    first=$((number ? base : 0)) last=$base name=none title='the source as it is' dir=${*:number+1:1}
    if ((number > 1)); then first=${series[$((number - 1)).end]}; fi
    if ((number > 0)); then
      last=${series[$number.end]} name=${series[$number.name]} title=${series[$number.title]}
    fi
    jq --argjson number "$number" --arg part "$name" --arg title "$title" --arg dir "$dir" \
      --argjson first "$first" --argjson last "$last" \
      '{$number, $part, $title, patches: [.patches[$first:$last][].name], hash: .hash, $dir, tree: "prefix/\($number)", modules}' \
      "$dir/build.json"
  done | jq -s --arg flavour "$flavour" --arg series "${series[file]}" '{$flavour, $series, prefixes: .}'
}
