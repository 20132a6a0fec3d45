# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Writes the kernel directory that the lab boots from. The directory is written under a temporary name and then renamed, so that
# it is either complete or absent.

write_kernel_dir() { # DIR
  stage_begin result
  local partial=$1.part
  rm -rf "$partial"
  mkdir -p "$partial"
  install_vmlinux "$partial"
  install_modules "$partial"
  cp "$obj/.config" "$partial/config"
  if is_custom_flavour "$flavour"; then cp "$work/config-changes" "$partial/"; fi
  finish_kernel_dir "$1"
}

# finish_kernel_dir: adds the files that all flavours have, and renames the directory to its final name.
finish_kernel_dir() { # DIR
  local partial=$1.part
  printf "%s\n" "$release" >"$partial/release"
  # The warnings cover only the files that this build had to compile.
  { grep -F ': warning: ' "$work/log/compile.log" || true; } >"$partial/warnings"
  print_build_json "$partial" >"$partial/build.json"
  if is_custom_flavour "$flavour"; then complete_custom_build_json "$partial/build.json"; fi
  rm -rf "$1"
  mv "$partial" "$1"
  stage_end "$1"
}

install_vmlinux() { # DIR
  if [[ -n $vmlinux_from ]]; then
    ln "$vmlinux_from/vmlinux" "$vmlinux_from/vmlinux.debug" "$1/"
    if is_kasan; then ln "$vmlinux_from/bzImage" "$1/"; fi
    return
  fi
  # crash(8) reads all exception stacks, and aborts at those that this configuration lacks (machine check, #VC). It finds the
  # stacks through this symbol, and skips them if the symbol is missing.
  objcopy --strip-symbol=cpu_tss_rw "$obj/vmlinux" "$1/vmlinux.debug"
  # Symbols would only slow down the boot. The PVH note is in a loaded segment, so strip keeps it.
  strip -s -o "$1/vmlinux" "$obj/vmlinux"
  if is_kasan; then cp "$obj/arch/x86/boot/bzImage" "$1/"; fi
}

install_modules() { # DIR
  local mods=$1/.mods log=$work/log/install.log file
  release=$(<"$obj/include/config/kernel.release")
  run_with_log "$log" kernel_make INSTALL_MOD_PATH="$mods" INSTALL_MOD_STRIP=1 modules_install ||
    die 3 "modules_install failed: $(tool_error) (log $log)"
  rm -f "$mods/lib/modules/$release/build" "$mods/lib/modules/$release/source"
  for file in $(list_file_system_modules); do
    [[ -f $mods/lib/modules/$release/kernel/$file ]] || die 4 "the build did not produce $file (log $work/log/compile.log)"
  done
  probe_install "$mods" "$1"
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
  install_gcov_files "$1"
  rm -rf "$mods"
}

# Copies the files that gcov needs in addition to the counters of a run: the .gcno files and their sources.
install_gcov_files() { # DIR
  local file
  (cd "$obj" && find fs -name "*.gcno") | while IFS= read -r file; do
    mkdir -p "$1/coverage/${file%/*}"
    cp "$obj/$file" "$1/coverage/$file"
    if [[ -f $src/${file%.gcno}.c ]]; then cp "$src/${file%.gcno}.c" "$1/coverage/${file%/*}/"; fi
  done
}

index_modules() { run_captured depmod -b "$1" "$release" || die 3 "depmod failed: $(tool_error)"; } # ROOT

# create_modules_image DIR IMAGE: creates a reproducible EROFS image of DIR.
create_modules_image() {
  require_tool mkfs.erofs erofs-utils
  run_captured mkfs.erofs -T0 -U 00000000-0000-0000-0000-000000000000 --all-root --quiet "$2" "$1" ||
    die 3 "mkfs.erofs failed: $(tool_error)"
}

print_build_json() { # DIR
  jq -n --arg flavour "$flavour" --arg hash "$hash" --arg release "$release" \
    --arg kind "$source_kind" --arg path "$source_path" --arg base "$source_base" --arg version "$source_version" \
    --argjson memory_mib "$(min_memory_mib)" --arg recorded "$recorded_version" --arg series "$series_file" --arg compiler "$compiler" \
    --arg without "${omitted_fixes[*]:-}" --arg not_built "${not_built:-}" --arg deferred "$deferred_dir" \
    --arg parts "$(list_fully_applied_parts)" --arg found_parts "$(parts_in_source "$src")" \
    --arg present_fixes "$(list_present_fixes)" --arg unapplied_fixes "$(list_fixes_if_unpatched)" \
    --rawfile changed_files <(list_files_of_user_patches) --arg left_out "$(printf '%s\n' "${left_out_fixes[@]}")" \
    --rawfile patches <(list_patch_origins) --arg fragments "$(list_checksums "${fragments[@]}")" --arg modules "$(list_build_ids "$1")" \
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

# list_patch_origins: prints the origin (fixes, membership, planted or other), checksum and name of each patch in patches[]. The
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
  list_checksums "${patches[@]}" | while IFS=$'\t' read -r sum patch; do
    printf '%s\t%s\t%s\n' "${origins[$sum]:-other}" "$sum" "$patch"
  done
}

list_files_of_user_patches() {
  local origin i=0
  while read -r origin _; do
    if [[ $origin != @(fixes|membership) ]]; then touched_paths "${patches[i]}"; fi
    i=$((i + 1))
  done < <(list_patch_origins) | LC_ALL=C sort -u
}

# min_memory_mib: prints the minimum memory of a node for this kernel in MiB, or 0 if the kernel has no special requirement.
min_memory_mib() { if [[ -f ${obj:-}/.config ]] && is_kasan; then echo 512; else echo 0; fi; }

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

# record_request NAME: stores the variables of a build that the user has requested. o2lab repeats the build with them before each run
# (runner/src/kernel/build_request.h). A kernel from the user's own source or configuration becomes the default of those runs.
record_request() {
  local directory=$build_dir/requests source=${KERNEL_SRC:-} series=${SERIES:-} previous=stock next
  # A link with a name of its own keeps one particular build, such as the baseline of a comparison.
  if [[ -n ${O2LAB_ON_DEMAND:-} || $1 != "$flavour" ]]; then return; fi
  if [[ $source_kind != debian ]]; then source=$source_path; elif [[ -n $source_update ]]; then source=$source_base@$source_version; fi
  if [[ $series == - || $series == /dev/* || -p $series ]]; then series=$series_file; elif [[ -n $series && $series != none ]]; then series=$(realpath -s "$series"); fi
  mkdir -p "$directory"
  printf '%s\n' "KERNEL=$flavour" "KERNEL_SRC=$source" "SERIES=$series" "FIXES=${FIXES:-}" >"$directory/.$$"
  mv "$directory/.$$" "$directory/$1"
  if [[ -f $build_dir/default-kernel ]]; then previous=$(<"$build_dir/default-kernel"); fi
  case $source_kind/$1 in
    */custom-*) next=$previous ;;
    */stock | */custom | tree/* | tarball/*) next=$1 ;;
    */"$previous") next=stock ;;
    *) next=$previous ;;
  esac
  if [[ $next == "$previous" ]]; then return; fi
  printf '%s\n' "$next" >"$build_dir/default-kernel"
  notice "commands without --kernel now use ${next/#stock/patched} instead of ${previous/#stock/patched}"
}
