#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-only
# Adds further modules of a packaged or binary kernel to its modules image, or the lab's module o2sleep to that of any kernel.
# usage: add-modules.sh KERNEL-DIRECTORY MODULE...
# Output: $XDG_CACHE_HOME/o2lab/layer/modules-HASH/{modules.erofs,hash}. The last line that is printed names this directory.
# Exit codes: 2 no such module, 3 a problem of the host, 4 the kernel is not Debian's, and was built without the module, or cannot support o2sleep.
set -euo pipefail
shopt -s inherit_errexit
export LC_ALL=C
umask 022
PATH=$PATH:/usr/sbin:/sbin

unset CDPATH
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# shellcheck source=images/layer/cache.sh
. "${here%/*}/images/layer/cache.sh"

die() { # TEXT [CODE]
  printf 'kernel: error: %s\n' "$1" >&2
  exit "${2:-3}"
}

(($# >= 2)) || die 'usage: add-modules.sh KERNEL-DIRECTORY MODULE...' 2
kernel=$1
shift
for module; do [[ $module =~ ^[A-Za-z0-9][A-Za-z0-9_-]*$ ]] || die "\"$module\" is not the name of a module" 2; done
release=$(<"$kernel/release")
flavour=$(jq -r .flavour "$kernel/build.json")
recipes=("${BASH_SOURCE[0]}")
if [[ " $* " == *' o2sleep '* ]]; then recipes+=("$here"/sleep/*); fi
key=$({ printf '%s\n' "$@" && cat "$kernel/build.json" "$kernel/modules.erofs" "${recipes[@]}"; } | sha256sum | cut -c1-16)
begin_layer "modules-$key"
modules=$work/lib/modules
package=$(jq -r --arg release "$release" '.all_modules // "stock/" + $release' "$kernel/build.json")
# A CI job has the modules of the package among the builds that it received (lab/ci/step.sh), and not in its cache.
all_modules=${here%/*}/build/all-modules/$package
[[ -d $all_modules ]] || all_modules=${cache%/*}/kernel/$package

# list_module_files ROOT MODULE: prints the module and its dependencies as paths below lib/modules/RELEASE. Prints nothing for a
# built-in module, and fails for an unknown one.
list_module_files() {
  modprobe -d "$1" -C /dev/null -S "$release" --show-depends --ignore-install "$2" 2>/dev/null |
    sed -n 's,^insmod .*/lib/modules/[^/]*/\([^ ]*\).*,\1,p'
}

die_of_unknown_module() { # MODULE
  local similar
  # Another kernel may lack a module that a case rightly requests.
  [[ $flavour == stock && $(jq .source.recorded "$kernel/build.json") != '""' ]] || die "the kernel $release has no module $1" 4
  similar=$(sed 's,:.*,,; s,.*/,,; s,\.ko.*,,' "$all_modules/lib/modules/$release/modules.dep" | tr - _ |
    awk -v name="${1//-/_}" 'index($0, substr(name, 1, length(name) > 7 ? 6 : 4)) == 1 && ++count <= 5' | paste -sd' ')
  die "Debian's kernel $release has no module $1${similar:+; similar names: $similar}" 2
}

# Prints the files to add. The kernel loads some modules by itself that depmod does not list as dependencies: the path selectors
# of dm-multipath, the versions of NFS, algorithms. These are in the directory of the module that needs them, or in crypto/.
select_files() {
  awk 'function directory(path) { sub("/[^/]*$", "", path); return path }
    BEGIN { wanted_directory["kernel/crypto"] }
    FILENAME == ARGV[1] { wanted_directory[directory($0)]; next }
    FILENAME == ARGV[2] { wanted[$0]; next }
    { sub(":", "") }
    $1 in wanted || directory($1) in wanted_directory { for (i = 1; i <= NF; i++) if (!seen[$i]++) print $i }' \
    "$work/named" "$work/needed" "$all_modules/lib/modules/$release/modules.dep"
}

# depmod writes modules.devname last. Debian's depmod cannot read the gzip format.
index_all_modules() {
  find "$all_modules/lib/modules/$release" -name '*.ko.gz' -exec gzip -df {} +
  depmod -b "$all_modules" "$release"
}

extract_modules() {
  mkdir -p "$modules"
  fsck.erofs --extract="$modules" --overwrite --no-preserve-owner "$kernel/modules.erofs"
}

add_modules() {
  local file added=()
  while IFS= read -r file; do
    # The image has o2lab's own builds of these modules, or Debian's in uncompressed form.
    [[ $file == kernel/fs/ocfs2/* || -e $modules/$release/${file%.ko*}.ko ]] || added+=("$file")
  done < <(select_files)
  if ((${#added[@]})); then (cd "$all_modules/lib/modules/$release" && cp --parents -t "$modules/$release" "${added[@]}"); fi
  # Decompressing is much slower on a node under TCG than here.
  find "$modules/$release" -name '*.ko.xz' -exec xz -d {} + -o -name '*.ko.zst' -exec zstd -qd --rm {} +
  depmod -b "$work" "$release"
  add_modules_to_prefixes "${added[@]%.xz}"
}

add_sleep_module() {
  install -D -m 644 "$work/sleep/o2sleep.ko" "$modules/$release/extra/o2sleep.ko"
  depmod -b "$work" "$release"
  add_modules_to_prefixes extra/o2sleep.ko
}

# `o2lab series` and `o2lab bisect` mount the tree of a prefix of the series over /lib/modules (lib/prefixes.sh).
add_modules_to_prefixes() { # FILE...
  local tree
  (($#)) || return 0
  mkdir -p "$work/prefix/lib"
  for tree in "$modules"/prefix/*/; do
    [[ -d $tree ]] || continue
    (cd "$modules/$release" && cp -l --parents -t "$tree$release" "$@")
    ln -sfn "$tree" "$work/prefix/lib/modules"
    depmod -b "$work/prefix" "$release"
  done
}

write_image() {
  mkfs.erofs -T0 -U 00000000-0000-0000-0000-000000000000 --all-root --quiet "$work/out/modules.erofs" "$modules"
  printf '%s' "$key" >"$work/out/hash"
}

if [[ " $* " == *' o2sleep '* ]]; then "$here/sleep/build.sh" "$kernel" "$work/sleep"; fi
run_layer_step "cannot extract $kernel/modules.erofs" extract_modules
if [[ -d $work/sleep ]]; then run_layer_step 'cannot add the module o2sleep' add_sleep_module; fi
for module; do
  if list_module_files "$work" "$module" >/dev/null; then continue; fi
  [[ $flavour == stock || $flavour == binary ]] ||
    die "the kernel $flavour was built without the module $module: use the kernel patched, or name the case to compile a kernel with the module" 4
  [[ -d $all_modules/lib/modules/$release ]] || die "$all_modules: the kernel's modules are not in the cache: remove $kernel, and build the kernel again"
  [[ -f $all_modules/lib/modules/$release/modules.devname ]] || run_layer_step "cannot index the modules of $release" index_all_modules
  list_module_files "$all_modules" "$module" >"$work/files" || die_of_unknown_module "$module"
  # Debian's version of a deferred module lacks the fixes that build.json lists.
  if grep -qFf <(jq -r '"kernel/\(.deferred[]?)/"' "$kernel/build.json") "$work/files"; then
    die "this kernel was built without the module $module: run make kernel" 4
  fi
  cat "$work/files" >>"$work/needed"
  awk -v name="${module//-/_}" '{ file = $0; sub(".*/", "", file); sub(/\.ko.*/, "", file); gsub("-", "_", file) } file == name' \
    "$work/files" >>"$work/named"
done
if [[ -f $work/needed ]]; then run_layer_step "cannot add the modules $*" add_modules; fi
run_layer_step 'cannot write the modules image' write_image
# The kernels debian and patched both have the flavour stock in build.json.
label=$(jq -r 'if .flavour != "stock" then .flavour elif .binary then "debian" else "patched" end' "$kernel/build.json")
if [[ -f $work/needed ]]; then printf 'kernel %s: added the modules %s in %d s\n' "$label" "$*" "$SECONDS"; fi
finish_layer
