# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Reads a kernel tree that the user has built, or its O= directory. The tree is never modified.

source_of_built_tree() { if [[ -d $built_tree/source ]]; then realpath "$built_tree/source"; else printf '%s' "$built_tree"; fi; }

refuse_unbuilt_tree() { refuse "$1: run \`make -C $(printf %q "$built_tree")\`"; }

# Prints the modules of the current configuration, relative to the tree. The format of modules.order depends on the Linux version.
list_tree_modules() {
  if [[ -f $built_tree/modules.order ]]; then sed -E 's,^kernel/(fs|drivers|net|lib|crypto|arch|kernel)/,\1/,; s/[.]o$/.ko/' "$built_tree/modules.order"; fi
}

# stat_tree_files FORMAT: reads paths relative to the tree, and ignores those that do not exist.
stat_tree_files() { env -C "$built_tree" xargs -r stat -c "$1" 2>/dev/null || true; }

list_tree_products() { echo vmlinux arch/x86/boot/bzImage && list_tree_modules; }

identify_built_tree() {
  printf '%s\n' "$built_tree"
  list_tree_products | stat_tree_files '%n %s %.9Z'
  cat "$built_tree/.config" "$here"/probe/*
}

# find_newer_source DIR: prints a source file below DIR that is newer than all the build products on standard input.
find_newer_source() {
  local newest
  newest=$(stat_tree_files '%.9Y %n' | sort -n | tail -n1)
  [[ -n $newest && -d $1 ]] || return 0
  find "$1" -name .git -prune -o -name '*.[chS]' ! -name '*.mod.c' -newer "$built_tree/${newest#* }" -print -quit
}

# list_uncompiled_edits SOURCE_TREE: prints the source files that are newer than their object files, as after `make M=DIR`.
list_uncompiled_edits() {
  { find "$built_tree" -name '*.o' -printf '%T@ %P\n' && find "$1" -name .git -prune -o -name '*.[cS]' ! -name '*.mod.c' -printf '%T@ %P\n'; } |
    awk '{ stem = substr($2, 1, length($2) - 2) } /[.]o$/ { built[stem] = $1; next } stem in built && $1 > built[stem] { print $2 }'
}

check_tree_is_up_to_date() {
  local source directory file edits modules name
  source=$(source_of_built_tree)
  [[ -f $built_tree/vmlinux ]] || refuse_unbuilt_tree 'the tree has no vmlinux'
  for name in ocfs2 gfs2; do
    grep -qx "CONFIG_${name^^}_FS=m" "$built_tree/.config" || continue
    [[ -f $built_tree/fs/$name/$name.ko && -f $built_tree/modules.order ]] || refuse_unbuilt_tree 'the modules are not built'
  done
  edits=$(list_uncompiled_edits "$source")
  for directory in ${module_dirs//|/ }; do
    modules=$(list_tree_modules | grep "^$directory/") || continue
    file=$(grep -m1 "^$directory/" <<<"$edits" || find_newer_source "$source/$directory" <<<"$modules")
    [[ -z $file ]] || refuse_unbuilt_tree "${file#"$source"/} is newer than its module"
    # After a build of only a subdirectory, the newest module says nothing about the main one.
    file=$(find "$source/$directory" -maxdepth 1 -name '*.h' -newer "$built_tree/$directory/${directory##*/}.ko" -print -quit 2>/dev/null) || true
    [[ -z $file ]] || notice "warning: ${file#"$source"/} is newer than ${directory##*/}.ko: run make in $built_tree"
  done
  # The current configuration may not compile the file, in which case make would not end a refusal.
  file=$(grep -m1 . <<<"$edits" || list_tree_products | find_newer_source "$source")
  [[ -z $file ]] || notice "warning: ${file#"$source"/} has changed since $built_tree was built; the kernel does not have that change"
}

add_probe_for_built_tree() { # DIR
  local -A Build=([source]=Source [series]='' [work]=$work [src]='')
  local version compiler=()
  has_module ocfs2 || return 0
  # A module needs the compiler of its kernel, which is Debian's or the first in PATH.
  version=$("$kernel_gcc" --version | sed -n '1s/^[^ ]* //p')
  if grep -qsF "$version\"" "$built_tree/.config"; then compiler=(CC="$kernel_gcc"); fi
  probe_build Build run_in_clean_env make -C "$built_tree" "${compiler[@]}" O2CB_SRC="$(source_of_built_tree)/fs/ocfs2/cluster"
  probe_install "$work/guest" "$1" "$work" "$release"
}
