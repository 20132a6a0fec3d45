# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2030,SC2031  # the key "file" of a record is not the loop variable
# Writes the kernel directory that the lab boots from. The directory is written under a temporary name and then renamed, so that
# it is either complete or absent.

write_kernel_dir() { # BUILD DIR
  local -n build=$1
  local partial=$2.part
  stage_begin result
  rm -rf "$partial"
  mkdir -p "$partial"
  install_vmlinux "$partial" "${build[obj]}" "${build[vmlinux_from]}"
  build[release]=$(<"${build[obj]}/include/config/kernel.release")
  install_modules "$partial" "$1"
  cp "${build[obj]}/.config" "$partial/config"
  if is_custom_flavour "${build[flavour]}"; then cp "${build[work]}/config-changes" "$partial/"; fi
  finish_kernel_dir "$@"
}

# finish_kernel_dir: adds the files that all flavours have, and renames the directory to its final name.
finish_kernel_dir() { # BUILD DIR
  local -n build=$1
  local partial=$2.part
  printf "%s\n" "${build[release]}" >"$partial/release"
  # The warnings cover only the files that this build had to compile.
  { grep -F ': warning: ' "${build[work]}/log/compile.log" || true; } >"$partial/warnings"
  print_build_json "$1" "$partial" >"$partial/build.json"
  if is_custom_flavour "${build[flavour]}"; then complete_custom_build_json "$1" "$partial/build.json"; fi
  rm -rf "$2"
  mv "$partial" "$2"
  stage_end "$2"
}

install_vmlinux() { # DIR OBJ VMLINUX_FROM
  local obj=$2 vmlinux_from=$3
  if [[ -n $vmlinux_from ]]; then
    ln "$vmlinux_from/vmlinux" "$vmlinux_from/vmlinux.debug" "$1/"
    if is_kasan "$obj"; then ln "$vmlinux_from/bzImage" "$1/"; fi
    return
  fi
  # crash(8) reads all exception stacks, and aborts at those that this configuration lacks (machine check, #VC). It finds the
  # stacks through this symbol, and skips them if the symbol is missing.
  objcopy --strip-symbol=cpu_tss_rw "$obj/vmlinux" "$1/vmlinux.debug"
  # Symbols would only slow down the boot. The PVH note is in a loaded segment, so strip keeps it.
  strip -s -o "$1/vmlinux" "$obj/vmlinux"
  if is_kasan "$obj"; then cp "$obj/arch/x86/boot/bzImage" "$1/"; fi
}

install_modules() { # DIR BUILD
  local -n build=$2
  local work=${build[work]} obj=${build[obj]} release=${build[release]} vmlinux_from=${build[vmlinux_from]}
  local mods=$1/.mods log=$work/log/install.log file
  run_with_log "$log" kernel_make "$2" INSTALL_MOD_PATH="$mods" INSTALL_MOD_STRIP=1 modules_install ||
    die 3 "modules_install failed: $(tool_error "${build[src]}") (log $log)"
  rm -f "$mods/lib/modules/$release/build" "$mods/lib/modules/$release/source"
  for file in $(list_file_system_modules "$obj"); do
    [[ -f $mods/lib/modules/$release/kernel/$file ]] || die 4 "the build did not produce $file (log $work/log/compile.log)"
  done
  probe_install "$mods" "$1" "$work" "$release"
  create_modules_image "$mods/lib/modules" "$1/modules.erofs"
  # Keep the modules with symbols and line numbers, for decoding an oops.
  (cd "$mods/lib/modules/$release/kernel" && find fs -name "*.ko") | while IFS= read -r file; do
    mkdir -p "$1/modules/${file%/*}"
    if [[ -n $vmlinux_from ]] && cmp -s "$obj/$file" "$vmlinux_from/modules/$file"; then
      ln "$vmlinux_from/modules/$file" "$1/modules/$file"
    else
      cp "$obj/$file" "$1/modules/$file"
    fi
  done
  install_gcov_files "$1" "$obj" "${build[src]}"
  rm -rf "$mods"
}

# Copies the files that gcov needs in addition to the counters of a run: the .gcno files and their sources.
install_gcov_files() { # DIR OBJ SRC
  local obj=$2 src=$3 file
  (cd "$obj" && find fs -name "*.gcno") | while IFS= read -r file; do
    mkdir -p "$1/coverage/${file%/*}"
    cp "$obj/$file" "$1/coverage/$file"
    if [[ -f $src/${file%.gcno}.c ]]; then cp "$src/${file%.gcno}.c" "$1/coverage/${file%/*}/"; fi
  done
}

index_modules() { run_captured depmod -b "$1" "$2" || die 3 "depmod failed: $(tool_error)"; } # ROOT RELEASE

# create_modules_image DIR IMAGE: creates a reproducible EROFS image of DIR.
create_modules_image() {
  require_tool mkfs.erofs erofs-utils
  run_captured mkfs.erofs -T0 -U 00000000-0000-0000-0000-000000000000 --all-root --quiet "$2" "$1" ||
    die 3 "mkfs.erofs failed: $(tool_error)"
}

print_build_json() { # BUILD DIR
  local -n build=$1
  local -n source=${build[source]} series=${build[series]}
  local patches fragments
  split_lines patches "${series[patches]}"
  split_lines fragments "${build[fragments]}"
  jq -n --arg flavour "${build[flavour]}" --arg hash "${build[hash]}" --arg release "${build[release]}" \
    --arg kind "${source[kind]}" --arg path "${source[path]}" --arg base "${source[base]}" --arg version "${source[version]}" \
    --argjson memory_mib "$(min_memory_mib "${build[obj]}")" --arg recorded "${source[recorded]}" --arg series "${series[file]}" \
    --arg compiler "${build[compiler]}" --arg without "${series[omitted]}" --arg not_built "${build[not_built]:-}" --arg deferred "${build[deferred_dir]}" \
    --arg parts "$(list_fully_applied_parts "${build[series]}")" --arg found_parts "$(parts_in_source "${build[src]}")" \
    --arg present_fixes "$(list_present_fixes "${build[source]}" "${build[work]}")" \
    --arg unapplied_fixes "$(list_fixes_if_unpatched "${build[series]}" "${build[source]}")" \
    --rawfile changed_files <(list_files_of_user_patches "${patches[@]}") --arg left_out "${series[left_out]}" \
    --rawfile patches <(list_patch_origins "${patches[@]}") --arg fragments "$(list_checksums "${fragments[@]}")" --arg modules "$(list_build_ids "$2")" \
    'def lines: split("\n") - [""];
    def rows: lines[] / "\t";
    [$patches | rows | {name: .[2], sha256: .[1], origin: .[0]}] as $patches |
    {$flavour, $hash, $release, $memory_mib, source: {$kind, $path, $base, $version, $recorded}, $series, $patches, parts: ($parts | lines),
      without: ([$without | scan("\\S+")] - [$patches[] | select(.origin == "fixes").name | split("-")[0]]),
      not_built: [$not_built | scan("\\S+")], found_parts: ($found_parts | lines), changed_files: ($changed_files | lines),
      present_fixes: ($present_fixes | lines), missing_fixes: (($unapplied_fixes | lines) - ($present_fixes | lines)),
      left_out_fixes: [$left_out | rows | {number: .[0], reason: .[1]}],
      fragments: [$fragments | rows | {name: .[1], sha256: .[0]}], $compiler, modules: [$modules | rows | {name: .[0], build_id: .[1]}]} +
    if $deferred == "" then {} else {deferred: [$deferred]} end'
}

list_build_ids() { # DIR: prints "MODULE<TAB>BUILD_ID"
  local file
  find "$1/modules" -name '*.ko' | LC_ALL=C sort | while IFS= read -r file; do
    printf '%s\t%s\n' "${file#"$1/modules/"}" "$(build_id "$file")"
  done
}

list_checksums() { # FILE...: prints "SHA256<TAB>NAME"
  if (($#)); then sha256sum -z -- "$@" | LC_ALL=C sed -zE 's,^(.{64})  (.*/)?,\1\t,' | tr '\0' '\n'; fi
}

# list_patch_origins PATCH...: prints the origin (fixes, membership, planted or other), checksum and name of each patch. The
# origin is derived from the contents of the patch and not from its path, because builds with identical patches share one cache
# entry and one build.json.
list_patch_origins() {
  local directory file sum patch
  local -A origins=()
  for directory in fixes patches planted; do
    while read -r sum file; do
      origins[${sum#\\}]=${directory/patches/membership}
    done < <(find "$here/$directory/" -name '*.patch' -exec sha256sum {} + 2>/dev/null)
  done
  list_checksums "$@" | while IFS=$'\t' read -r sum patch; do
    printf '%s\t%s\t%s\n' "${origins[$sum]:-other}" "$sum" "$patch"
  done
}

list_files_of_user_patches() { # PATCH...
  local patches=("$@") origin i=0
  while read -r origin _; do
    if [[ $origin != @(fixes|membership) ]]; then touched_paths "${patches[i]}"; fi
    i=$((i + 1))
  done < <(list_patch_origins "${patches[@]}") | LC_ALL=C sort -u
}

# min_memory_mib OBJ: prints the minimum memory of a node for this kernel in MiB, or 0 if the kernel has no special requirement.
min_memory_mib() { if [[ -f $1/.config ]] && is_kasan "$1"; then echo 512; else echo 0; fi; }

build_id() { # FILE
  readelf -n "$1" 2>/dev/null | sed -n 's/^ *Build ID: //p'
}

# remove_if_damaged DIR: a crash of the host can leave empty files in a kernel directory.
remove_if_damaged() {
  if [[ -d $1 && ! (-s $1/build.json && -s $1/vmlinux && -s $1/modules.erofs && -s $1/release) ]]; then rm -rf "$1"; fi
}

link_kernel_dir() { # DIR NAME
  local link=$build_dir/kernel/$2
  mkdir -p "${link%/*}"
  # `o2lab cache` reads this as the time of the last use.
  touch -c "$1" 2>/dev/null || true
  if [[ $(readlink "$link" 2>/dev/null) == "$1" ]]; then return; fi
  # The link is replaced atomically, so that a run that starts now sees either the old kernel or the new one.
  ln -s "$1" "$link.part.$$"
  mv -T "$link.part.$$" "$link"
}

# record_request BUILD NAME: stores the variables of a build that the user has requested. o2lab repeats the build with them before each run
# (runner/src/kernel/build_request.h). A kernel from the user's own source or configuration becomes the default of those runs.
record_request() {
  local -n build=$1
  local -n source=${build[source]} series=${build[series]}
  local directory=$build_dir/requests kernel_src=${source[name]} series_name=${series[name]} previous=stock next
  # A link with a name of its own keeps one particular build, such as the baseline of a comparison.
  if [[ -n ${O2LAB_ON_DEMAND:-} || $2 != "${build[flavour]}" ]]; then return; fi
  if [[ ${source[kind]} != debian ]]; then kernel_src=${source[path]}; elif [[ -n ${source[update]} ]]; then kernel_src=${source[base]}@${source[version]}; fi
  if is_pipe "$series_name"; then series_name=${series[file]}; elif [[ ${series_name:-none} != none ]]; then series_name=$(realpath -s "$series_name"); fi
  mkdir -p "$directory"
  printf '%s\n' "KERNEL=${build[flavour]}" "KERNEL_SRC=$kernel_src" "SERIES=$series_name" "FIXES=${series[fix_set]}" >"$directory/.$$"
  mv "$directory/.$$" "$directory/$2"
  if [[ -f $build_dir/default-kernel ]]; then previous=$(<"$build_dir/default-kernel"); fi
  case ${source[kind]}/$2 in
    */custom-*) next=$previous ;;
    */stock | */custom | tree/* | tarball/*) next=$2 ;;
    */"$previous") next=stock ;;
    *) next=$previous ;;
  esac
  if [[ $next == "$previous" ]]; then return; fi
  printf '%s\n' "$next" >"$build_dir/default-kernel"
  notice "commands without --kernel now use ${next/#stock/patched} instead of ${previous/#stock/patched}"
}
