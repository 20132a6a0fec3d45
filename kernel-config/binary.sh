#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-only
# Makes a kernel directory, like those of build.sh, from a kernel that is already compiled.
# Usage: binary.sh LINK debian[-VERSION]
#        binary.sh LINK /PATH...    .deb and .rpm files, a directory with those or with vmlinuz and modules, or a built tree
# The result is build/kernel/LINK. Exit codes: 2 the kernel is unusable, 3 a problem of the host.
set -euo pipefail
shopt -s nullglob inherit_errexit
umask 022
export LC_ALL=C
PATH=$PATH:/usr/sbin:/sbin

unset CDPATH
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
for library in "$here"/lib/{common,debian,source,series,compile,probe,result}.sh "$here"/binary/*.sh; do
  # shellcheck source=/dev/null
  . "$library"
done

(($# >= 2)) || die 2 'usage: binary.sh LINK debian[-VERSION] | binary.sh LINK /PATH...'
locate_cache
link=$1 inputs=("${@:2}")
label=$2${3:+ and $(($# - 2)) more}
set_stage_label "$link"
declare -A Source=()
incomplete=()

clean_up() {
  local code=$?
  rm -rf "${incomplete[@]}"
  report_unchecked_failure "$code"
}
trap clean_up EXIT

refuse() { die 2 "$label: $1"; }

# Names a file of an unpacked package by that package.
label_of_file() { printf '%s' "${1/#"$store"\/files\/*\//"$label: "}"; }

# refuse_as_damaged FILE: for a file whose contents contradict its format.
refuse_as_damaged() { die 2 "$(label_of_file "$1"): the file is truncated or damaged: copy or download it again"; }

# die_of_failed_unpacking FILE: exits with the error in tool_output.
die_of_failed_unpacking() {
  if shows_host_error; then die 3 "$(label_of_file "$1"): cannot be unpacked: $(tool_error)"; fi
  die 2 "$(label_of_file "$1"): cannot be unpacked: $(tool_error); if the file is incomplete, copy or download it again"
}

print_binary_build_json() { # DIR
  jq -n --arg hash "$hash" --arg release "$release" --arg kind "${Source[kind]}" --arg path "${Source[path]}" --arg base "${Source[base]}" \
    --arg version "${Source[version]}" --arg recorded "${Source[recorded]}" --arg disk_format "$disk_format" \
    --arg all_modules "${store#"$cache"/}" --argjson memory_mib "$(min_memory_of_image "$1")" --arg parts "$(list_parts_in_modules)" \
    --arg modules "$(list_build_ids "$1")" \
    '{flavour: (if $kind == "debian" then "stock" else "binary" end), binary: true, $hash, $release, $memory_mib,
      source: {$kind, $path, $base, $version, $recorded}, series: "none", patches: [], parts: [], without: [], not_built: [],
      found_parts: [$parts | scan("\\S+")], fragments: [], compiler: "", $disk_format, $all_modules,
      modules: [($modules / "\n")[] / "\t" | {name: .[0], build_id: .[1]}]}'
}

write_binary_kernel_dir() { # DIR
  stage_begin result
  find_kernel_image
  install_kernel_image "$1"
  link_all_modules
  require_lab_features "$1/config"
  install_binary_modules "$1"
  warn_about_missing_file_system "$1/config"
  complete_config_and_version "$1/config"
  printf '%s\n' "$release" >"$1/release"
  : >"$1/warnings"
  print_binary_build_json "$1" >"$1/build.json"
  stage_end "$release"
}

# `o2lab cache --prune` may have removed the packages from which add-modules.sh takes further modules.
is_complete() { [[ -f $out/build.json && -e $store/image ]]; }

for tool in jq:jq modinfo:kmod readelf:binutils; do require_tool "${tool%:*}" "${tool#*:}"; done
require_cache_dir
identify_inputs
hash=$(cat - "$here"/{binary.sh,binary/*,stock/*,lib/boot.sh} <<<"${Source[id]} ${Source[recorded]}" | short_sha256)
out=$cache/binary-$hash
remove_if_damaged "$out"
store=$cache/packages/$(short_sha256 <<<"${Source[id]}")
if ! is_complete; then
  mkdir -p "${store%/*}"
  exec 9>"$store.lock"
  flock 9
fi
if ! is_complete; then
  work=$store/work
  incomplete=("$work")
  [[ -e $store/image ]] || incomplete=("$store")
  rm -rf "${incomplete[@]}"
  mkdir -p "$work"/{log,out/modules}
  unpack_inputs
  write_binary_kernel_dir "$work/out"
  [[ -f $out/build.json ]] || { rm -rf "$out" && mv -T "$work/out" "$out"; }
  ln -sfn "$image" "$store/image"
  incomplete=("$work")
fi
touch -c "$store" 2>/dev/null || true
link_kernel_dir "$out" "$link"
notice "$link is ready: $out"
