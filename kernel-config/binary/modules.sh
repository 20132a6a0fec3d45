# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Checks that a binary kernel has what a node needs, and packs its modules. Only the modules that nodes use are read, because
# depmod takes many seconds for all modules of a distribution.

declare -A module_paths=() is_built_in=() is_installed=()

# MODULE:OPTION. The other modules of stock/*.modules are optional.
required_modules=(virtio_pci:VIRTIO_PCI virtio_blk:VIRTIO_BLK virtio_net:VIRTIO_NET virtio_scsi:SCSI_VIRTIO
  virtio_console:VIRTIO_CONSOLE sd_mod:BLK_DEV_SD overlay:OVERLAY_FS qemu_fw_cfg:FW_CFG_SYSFS)
required_options=(BLK_DEV_INITRD DEVTMPFS TMPFS SERIAL_8250_CONSOLE DEBUG_FS MODULE_UNLOAD KPROBE_EVENTS)

has_module() { [[ -n ${module_paths[$1]:-}${is_built_in[$1]:-} ]]; }

# link_modules_of DIR: links the modules that are named on standard input, relative to DIR, into all_modules or its directory SUBDIR.
link_modules_of() { # DIR [SUBDIR]
  local directory file files
  local -A by_directory=()
  while IFS= read -r file; do
    if [[ -e $all_modules/$file ]] && ! cmp -s "$all_modules/$file" "$1/$file"; then refuse "there are several builds of ${file##*/}: give the packages of one"; fi
    by_directory[${file%/*}]+=$1/$file$'\n'
  done
  mkdir -p "$all_modules/${2:-}"
  env -C "$all_modules/${2:-}" mkdir -p -- . "${!by_directory[@]}"
  for directory in "${!by_directory[@]}"; do
    mapfile -t files <<<"${by_directory[$directory]%$'\n'}"
    ln -sf -t "$all_modules/${2:-}/$directory" "${files[@]}"
  done
  for file in "$1"/modules.{builtin,builtin.modinfo,order}; do
    if [[ -f $file && ! -L $file ]]; then install -m 644 "$file" "$all_modules/"; fi
  done
}

# Prints the paths in all_modules in the order in which the distributions' depmod prefers them.
list_modules_by_priority() {
  find "$all_modules" -type l -printf '%P\n' | sed 's,^updates/,1&,;t;s,^weak-updates/,3&,;t;s,^kernel/,4&,;t;s,^,2,' | sort | cut -c2-
}

# Merges the modules of all inputs into the tree of links all_modules, and fills module_paths and is_built_in.
link_all_modules() {
  local directory name path type chosen skipped='' used=$'\n'$image/
  all_modules=$store/lib/modules/$release other_release=''
  rm -rf "${store:?}/lib"
  mkdir -p "$all_modules"
  if [[ -n $built_tree ]]; then
    list_tree_modules | link_modules_of "$built_tree" kernel
  else
    while IFS= read -r directory; do
      if [[ ${directory##*/} =~ ^[0-9]+\.[0-9]+ && ${directory##*/} != "$release" && $directory == */modules/* ]]; then
        other_release=${directory##*/} skipped+=$'\n'$directory/
      else
        used+=$'\n'$directory/
        # A link in a package could point to any file of the host.
        if [[ $directory == "$cache"/* ]]; then type=-type; else type=-xtype; fi
        env -C "$directory" find . "$type" f -regex '.*[.]ko\([.]\(xz\|zst\|gz\)\)?' | link_modules_of "$directory"
      fi
    done < <(find_in_roots -name modules.builtin -o -type d -regex '.*/modules/\([0-9][^/]*/\)?\(kernel\|updates\|extra\)' | sed 's,/[^/]*$,,' | sort -u)
  fi
  for directory in "${roots[@]}"; do
    if [[ $used == *$'\n'"${directory%/}"/* ]]; then continue; fi
    # A package without modules, such as the headers, does no harm.
    if [[ $directory == "$cache"/* && $skipped != *$'\n'"$directory"/* ]]; then continue; fi
    if [[ -n $other_release ]]; then refuse_other_release "$other_release"; fi
    die 2 "$directory: neither the kernel image nor installed modules are in this directory: put modules below lib/modules/$release/updates"
  done
  while IFS= read -r path; do
    name=${path##*/} name=${name%.ko*} name=${name//-/_}
    if [[ -z $name ]]; then continue; fi
    chosen=${module_paths[$name]:=$path}
    if [[ $name =~ ^(ocfs2|gfs2|dlm|jbd2) && $chosen != "$path" && $path != kernel/* && ${chosen%%/*} == "${path%%/*}" ]] && ! cmp -s "$all_modules"/{"$chosen","$path"}; then
      refuse "both $chosen and $path replace the module $name: remove one"
    fi
  done < <(list_modules_by_priority)
  touch "$all_modules"/modules.{builtin,builtin.modinfo,order}
  while IFS= read -r name; do is_built_in[$name]=yes; done < <(sed -nE 's,.*/(.+)[.]ko$,\1,p' "$all_modules/modules.builtin" | tr - _)
}

refuse_other_release() { refuse "the modules are for $1, but the kernel image is $release: give the modules of that version"; }

# require_lab_features CONFIG: also sets disk_format, the file system of the node's read-only disks.
require_lab_features() {
  local entry missing=() cluster_modules=() advice
  disk_format=erofs
  # Before Linux 5.4, EROFS was a staging driver.
  if ! has_module erofs || (($(version_number "$release") < 5004000)); then disk_format=ext4; fi
  if has_module ocfs2; then
    cluster_modules=(ocfs2_stack_o2cb:OCFS2_FS_O2CB)
  elif has_module gfs2; then
    cluster_modules=(dlm:DLM)
  else
    missing=('ocfs2 (CONFIG_OCFS2_FS) or gfs2 (CONFIG_GFS2_FS)')
  fi
  for entry in "${cluster_modules[@]}" "${required_modules[@]}" "$disk_format:${disk_format^^}_FS"; do
    has_module "${entry%:*}" || grep -qx "CONFIG_${entry#*:}=y" "$1" || missing+=("${entry%:*} (CONFIG_${entry#*:})")
  done
  if ((${#missing[@]})) && [[ -n $other_release ]]; then refuse_other_release "$other_release"; fi
  for entry in "${required_options[@]}"; do
    [[ ! -s $1 ]] || grep -qx "CONFIG_$entry=y" "$1" || missing+=("CONFIG_$entry")
  done
  # The cases unload the modules, and the lab's kprobes refer to them by name.
  if [[ -n ${is_built_in[ocfs2]:-} ]] || grep -qx CONFIG_OCFS2_FS=y "$1"; then missing+=('OCFS2 as a module (CONFIG_OCFS2_FS=m)'); fi
  ((${#missing[@]})) || return 0
  advice=$(advice_for_split_packages)
  if [[ -n $built_tree ]]; then
    advice="; enable that, or build the tree with the lab's configuration: \`KERNEL_SRC=$(printf %q "$(source_of_built_tree)") SERIES=none ${O2LAB_PROGRAM:-o2lab} build lab\`"
  elif ((${#module_paths[@]} == 0)); then
    refuse "the modules of the kernel (lib/modules/$release) are missing$advice"
  fi
  printf -v entry '%s, ' "${missing[@]}"
  refuse "the kernel $release lacks ${entry%, }${advice:-; use the generic kernel of this version, ${Source[version]}}"
}

# Distributions put the cluster file systems into separate packages, which are easy to forget.
warn_about_missing_file_system() { # CONFIG
  local name
  for name in ocfs2 gfs2; do
    if has_module "$name" || ! grep -qx "CONFIG_${name^^}_FS=m" "$1"; then continue; fi
    notice "warning: $label: the module $name is configured but missing, so its cases are skipped$(advice_for_split_packages)"
  done
}

print_decompressed() { # FILE
  case $1 in
    *.xz) xz -dc ;;
    *.zst) zstd -dc ;;
    *.gz) gzip -dc ;;
    *) cat ;;
  esac <"$1"
}

# install_module DIR NAME: copies a module and its dependencies to guest_modules, and appends them to load_order[]. Ignores a module
# that the kernel lacks or has built in.
install_module() {
  local name=${2//-/_} path file magic dependency
  path=${module_paths[$name]:-}
  if [[ -z $path || -n ${is_installed[$name]:-} ]]; then return; fi
  is_installed[$name]=yes file=$guest_modules/${path%.ko*}.ko
  mkdir -p "${file%/*}"
  tool_output=$(print_decompressed "$all_modules/$path" 2>&1 >"$file") || die_of_failed_unpacking "$label: ${path##*/}"
  run_captured modinfo -F vermagic "$file" || die_of_failed_unpacking "$label: ${path##*/}"
  # Warnings of libkmod come first.
  magic=${tool_output##*$'\n'}
  [[ -n $magic ]] || refuse_as_damaged "$label: ${path##*/}"
  is_x86_64_elf "$file" || refuse "the module $name is not for x86-64: give the modules for that architecture"
  [[ ${magic%% *} == "$release" ]] || refuse_other_release "${magic%% *}"
  for dependency in $(modinfo -F depends "$file" | tr ,- ' _'); do
    has_module "$dependency" || refuse "the module $dependency, which $name needs, is missing$(advice_for_split_packages)"
    install_module "$1" "$dependency"
  done
  if [[ $name =~ ^(ocfs2.*|dlm|gfs2)$ ]]; then keep_module_symbols "$file" "$1/modules/${file#"$guest_modules"/*/}"; fi
  # Stripping would remove a signature.
  if [[ -z $(modinfo -F sig_id "$file") ]]; then strip --strip-debug "$file"; fi
  load_order+=("$file")
}

keep_module_symbols() { # MODULE TARGET
  local symbols
  symbols=$(find_debug_file "$1" "${1##*/}*")
  install -D -m 644 "${symbols:-$1}" "$2"
}

list_module_names() { sed 's/#.*//; s/?$//' "$here/stock/$1.modules"; }

# install_binary_modules DIR: writes initrd, modules.erofs and modules/.
install_binary_modules() {
  local name load_order=()
  guest_modules=$work/guest/lib/modules/$release
  # pvpanic is the name of the driver before Linux 5.13. sd_mod requests crct10dif through modprobe, which the initrd lacks.
  for name in crct10dif_generic crc64_rocksoft_generic $(list_module_names boot) pvpanic; do install_module "$1" "${name/#erofs/$disk_format}"; done
  for name in "${load_order[@]}"; do printf '%s\n' "$name"; done | create_initrd "$1/initrd"
  for name in $(list_module_names guest); do install_module "$1" "$name"; done
  cp "$all_modules"/modules.{builtin,builtin.modinfo,order} "$guest_modules/"
  if [[ -n $built_tree ]]; then add_probe_for_built_tree "$1"; fi
  index_modules "$work/guest" "$release"
  create_modules_image "${guest_modules%/*}" "$1/modules.erofs"
}

# Prints the parts of the membership series that the kernel has. Not every marker of a part is a symbol, but each part needs the
# earlier ones.
list_parts_in_modules() {
  local part word parts=() count=0
  while read -r part word; do
    parts+=("$part")
    if grep -rqawF --include='ocfs2*.ko' -- "$word" "$guest_modules"; then count=${#parts[@]}; fi
  done < <(list_part_marker_identifiers)
  echo "${parts[*]:0:count}"
}
