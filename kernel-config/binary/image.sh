# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Finds the image and the configuration of a binary kernel, and chooses how QEMU boots it.

is_x86_64_elf() { [[ $(hex_at "$1" 0 4) == 7f454c46 && $(hex_at "$1" 18 2) == 3e00 ]]; }

# release_of_image FILE: prints what `uname -r` prints on this kernel.
release_of_image() {
  local text
  [[ -r $1 ]] || die 2 "$1: the file is not readable: use a copy that you can read"
  if is_bzimage "$1" && (($(number_at "$1" 566 2) & 1)); then
    text=$(bytes_at "$1" $(($(number_at "$1" 526 2) + 512)) 100 | tr '\0' ' ')
  elif is_x86_64_elf "$1"; then
    text=$(grep -aoE -m1 'Linux version [0-9]+\.[!-~]+ ' "$1") || true
  else
    refuse "${1##*/} is not a kernel image for x86-64: give a bzImage (vmlinuz) or a vmlinux for that architecture"
  fi
  [[ ${text#Linux version } =~ ^([0-9]+\.[0-9]+[-+.~_0-9A-Za-z]*)\  ]] || refuse_as_damaged "$1"
  printf '%s' "${BASH_REMATCH[1]}"
}

# find_in_roots EXPRESSION...: searches roots[], without the directories of debug information, headers and documentation.
find_in_roots() {
  { find -H "${roots[@]}" -maxdepth 5 \( -path '*/usr/lib/debug' -o -path '*/usr/src' -o -path '*/usr/share' \) -prune -o \( "$@" \) -print 2>/dev/null || true; } | sort
}

# Sets image and release.
find_kernel_image() {
  local images=() other
  if [[ -n $built_tree ]]; then images=("$built_tree/vmlinux"); fi
  for other in "${roots[@]}"; do
    if [[ -f $other ]]; then images+=("$other"); fi
  done
  ((${#images[@]})) || mapfile -t images < <(find_in_roots -type f \( -name 'vmlinuz*' -o -name 'bzImage*' \) ! -name '*.efi' ! -name '*.hmac' ! -name '*.sig')
  ((${#images[@]})) || mapfile -t images < <(find_in_roots -type f \( -name vmlinux -o -name 'vmlinux-*' -o -name 'Image*' \))
  ((${#images[@]})) || refuse "no kernel image (vmlinuz, bzImage or vmlinux) was found$(advice_for_split_packages)"
  image=${images[0]}
  release=$(release_of_image "$image")
  for other in "${images[@]:1}"; do
    if cmp -s "$image" "$other"; then continue; fi
    other=$(release_of_image "$other")
    if [[ $other == "$release" ]]; then other='another build of it'; fi
    refuse "there are several kernels, $release and $other: give the image or the packages of one"
  done
}

advice_for_split_packages() {
  if [[ ${Source[kind]} == binary && -z $built_tree ]]; then printf '; if the kernel has further packages or directories, give all of them, separated by commas'; fi
}

# print_kernel_config VMLINUX: prints nothing if the configuration is neither in the kernel nor beside it.
print_kernel_config() {
  local file offset
  if offset=$(grep -abo -m1 $'IKCFG_ST\x1f' "$1"); then
    # gzip reports the data after the end of its stream as an error.
    bytes_at "$1" $((${offset%%:*} + 8)) 1M | gzip -dc 2>/dev/null || true
    return
  fi
  while IFS= read -r file; do
    if [[ -f $file && ! -L $file ]] && grep -q '^CONFIG_X86_64=y' "$file"; then
      tr -d '\r' <"$file"
      return
    fi
  done < <(
    printf '%s\n' "${image%/*}"/{"config-$release",config,.config}
    ((${#roots[@]} == 0)) || find_in_roots -name "config-$release" -o -path "*/$release/config"
  )
}

# A boot through the PVH entry saves the decompression in the guest. A kernel with KASAN crashes there.
can_boot_by_pvh() { # DIR
  [[ $(readelf -nW "$1/vmlinux" 2>/dev/null) =~ Xen[^$'\n']*(0x00000012\)|PHYS32_ENTRY) ]] || return 1
  # Before CONFIG_PVH existed, the entry worked only under Xen.
  [[ ! -s $1/config ]] || { grep -qx CONFIG_PVH=y "$1/config" && ! grep -qx CONFIG_KASAN=y "$1/config"; }
}

# install_kernel_image DIR: writes vmlinux, config, and if necessary bzImage. Writes vmlinux.debug if there are symbols.
install_kernel_image() {
  local bzimage=$image symbols
  if is_bzimage "$image"; then
    (($(stat -L -c %s "$image") + 16 > ($(number_at "$image" 497 1) + 1) * 512 + $(number_at "$image" 500 4) * 16)) || refuse_as_damaged "$image"
    extract_vmlinux "$image" "$1/vmlinux" || die_of_failed_unpacking "$image"
    symbols=$(find_debug_file "$1/vmlinux" 'vmlinux*')
  else
    run_captured strip -s -o "$1/vmlinux" "$image" || die_of_failed_unpacking "$image"
    bzimage=${image%/*}/arch/x86/boot/bzImage symbols=$image
  fi
  if [[ -n $symbols ]]; then cp --reflink=auto "$symbols" "$1/vmlinux.debug"; fi
  print_kernel_config "$1/vmlinux" >"$1/config"
  if can_boot_by_pvh "$1"; then return; fi
  if [[ ! -f $bzimage || $bzimage -ot $image ]]; then
    [[ -z $built_tree ]] || refuse_unbuilt_tree 'this configuration boots only as a bzImage, which is missing or older than vmlinux'
    refuse 'QEMU cannot boot this vmlinux, which needs CONFIG_PVH=y and no KASAN: give the bzImage (vmlinuz)'
  fi
  install -m 644 "$bzimage" "$1/bzImage"
}

# find_debug_file FILE NAME_PATTERN: prints the file of a debug package that has the same build ID as FILE.
find_debug_file() {
  local root file
  for root in "${roots[@]}"; do
    [[ -d $root/usr/lib/debug ]] || continue
    while IFS= read -r file; do
      if [[ $(build_id "$file") == "$(build_id "$1")" ]]; then printf '%s' "$file" && return; fi
    done < <(find "$root/usr/lib/debug" -type f -name "$2")
  done
}

# min_memory_of_image DIR: prints the minimum memory of a node in MiB, or 0 if the default is enough.
min_memory_of_image() {
  local mib
  mib=$(($(size "$1/vmlinux" | awk 'NR == 2 { print $4 }') * 5 / 1024 / 1024 / 64 * 64))
  if grep -qx CONFIG_KASAN=y "$1/config"; then mib=$((mib + 512)); fi
  echo $((mib > 256 ? mib : 0))
}

# complete_config_and_version CONFIG: an unknown configuration gets the options that the runner checks before it starts the DLM.
complete_config_and_version() {
  if [[ ! -s $1 ]]; then
    echo '# This kernel came without its configuration. These options follow from its modules.'
    if has_module ocfs2_stack_user; then echo CONFIG_OCFS2_FS_USERSPACE_CLUSTER=m; fi
    if has_module gfs2 && has_module dlm; then echo CONFIG_GFS2_FS_LOCKING_DLM=y; fi
  fi >"$work/derived.config"
  cat "$work/derived.config" >>"$1"
  if [[ ${Source[kind]} == debian ]]; then return; fi
  # A release such as 6.1.0-18-amd64 hides the stable update.
  Source[version]=$(sed -nE '1,5s/^# Linux\S* ([0-9]+\.[0-9]\S*) Kernel Configuration$/\1/p' "$1")
  Source[version]=${Source[version]:-$release}
  Source[base]=$(major_minor_version "${Source[version]}" "${Source[path]}")
}
