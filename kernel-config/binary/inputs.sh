# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Identifies the inputs of binary.sh, and unpacks the packages among them into the cache. No script of a package runs.

# Sets the fields of Source (lib/source.sh) as far as they are known before unpacking. Sorts the user's paths into
# package_files[], roots[] (files and directories to search for the image and the modules) and built_tree.
identify_inputs() {
  local path
  package_files=() roots=() built_tree='' release=''
  Source=([recorded]='' [path]='')
  if [[ ${inputs[0]} != /* ]]; then
    identify_debian_input
    return
  fi
  Source[kind]=binary Source[path]=${inputs[0]}
  for path in "${inputs[@]}"; do classify_input "$path"; done
  if [[ -n $built_tree ]]; then
    ((${#inputs[@]} == 1)) || refuse 'a built tree cannot be combined with other files: give only the tree'
    check_tree_is_up_to_date
    Source[id]=$(identify_built_tree | short_sha256)
  else
    Source[id]=$({ find -H "${package_files[@]}" "${roots[@]}" -xdev -xtype f \( -name '*.ko*' -o -name 'vmlinu*' -o -name '*config*' -o -name 'bzImage*' \
      -o -name 'modules.*' \) -exec stat -L -c '%n %s %.9Z' {} + 2>/dev/null || true; } | sort | short_sha256)
    for path in "${package_files[@]}" "${roots[@]}"; do
      if [[ -f $path ]]; then Source[id]+=$(stat -L -c ' %n %s %.9Z' "$path"); fi
    done
  fi
}

identify_debian_input() {
  Source+=([kind]=debian [update]='' [package_names]='' [release]='')
  wanted_version=$(version_of_debian_kernel_name "${inputs[0]}") || refuse "not a version of Debian's kernel, such as debian-6.1.76-1"
  if is_recorded_linux_version "$wanted_version"; then
    Source[base]=$wanted_version
    source_choose_version Source
  else
    identify_debian_kernel Source "$wanted_version"
  fi
  release=${Source[release]}
  Source[id]="debian ${Source[version]} $release" Source[path]=''
}

is_deb() { [[ $(hex_at "$1" 0 4) == 213c6172 ]]; }

is_rpm() { [[ $(hex_at "$1" 0 4) == edabeedb ]]; }

classify_input() { # PATH
  local tree=${1%/arch/x86*/boot/bzImage} found
  [[ -r $1 ]] || die 2 "$1: no such file, or it is not readable"
  tree=${tree%/vmlinux}
  if [[ -f $tree/.config && -f $tree/include/config/kernel.release ]]; then
    built_tree=$tree
  elif [[ -d $1 ]]; then
    found=("$1"/*.{deb,ddeb,rpm})
    if ((${#found[@]})) && [[ -n $(find "$1" -maxdepth 2 \( -name 'vmlinuz*' -o -name 'bzImage*' \) -print -quit) ]]; then
      die 2 "$1: the directory has both packages and a kernel image: give the files of one kernel"
    fi
    if ((${#found[@]})); then package_files+=("${found[@]}"); else roots+=("$1"); fi
  elif [[ $1 =~ \.(d?deb|rpm)$ ]] || is_deb "$1" || is_rpm "$1"; then
    package_files+=("$1")
  else
    roots+=("$1")
    # An installed kernel has its modules and its configuration at known places relative to its image.
    release=$(release_of_image "$1")
    if ((${#inputs[@]} > 1)); then return; fi
    for tree in "${1%/*}"/{,../}{lib/modules,usr/lib/modules,modules,.}/"$release" "${1%/*}/modules"; do
      if [[ -d $tree ]]; then roots+=("$(realpath "$tree")") && break; fi
    done
  fi
}

require_usable_package() { # FILE
  local architecture
  if is_deb "$1"; then
    run_captured dpkg-deb -f "$1" Architecture || die_of_failed_unpacking "$1"
    # Warnings precede the value.
    architecture=${tool_output##*$'\n'}
    [[ $architecture =~ ^(amd64|all)$ ]] || die 2 "$1: the package is for $architecture, but nodes are x86-64: use the package for amd64"
  else
    is_rpm "$1" || die 2 "$1: the file is neither a .deb nor an .rpm package: copy or download it again"
    require_tool bsdtar libarchive-tools
  fi
}

unpack_package() { # FILE DIR
  local options=(-x --no-same-owner --no-same-permissions -C "$2")
  mkdir -p "$2"
  if is_deb "$1"; then dpkg-deb --fsys-tarfile "$1" | tar "${options[@]}"; else bsdtar "${options[@]}" -f "$1"; fi
}

unpack_package_files() {
  local i file status
  stage_begin unpack
  for i in "${!package_files[@]}"; do
    file=${package_files[i]} status=0
    require_usable_package "$file"
    # Each package has its own directory, so that none can write through a symbolic link of another.
    run_captured unpack_package "$file" "$store/files/$i" || status=$?
    chmod -R u+rwX "$store/files/$i"
    ((status == 0)) || die_of_failed_unpacking "$file"
  done
  stage_end "$label"
}

download_debian_input() {
  local packages
  stage_begin fetch
  if [[ -z $release ]]; then
    locate_source_version Source
    Source[package_names]=$(list_package_names Source)
    release=$(generic_release "${Source[package_names]}" "${Source[version]}")
  elif [[ -z ${Source[package_names]} ]]; then
    locate_debian_kernel Source "${Source[version]}"
  fi
  mapfile -t packages < <(list_image_packages "${Source[package_names]}" "$release")
  ((${#packages[@]})) || refuse "Debian has no image package for $release: use another version"
  debian_download "${Source[suite]}" "$store/files/0" "${packages[@]/%/=${Source[version]}}"
  stage_end "${packages[0]} ${Source[version]}"
}

# Adds the unpacked packages to roots[].
unpack_inputs() {
  local unpacked
  if [[ -d $store/files ]]; then
    :
  elif ((${#package_files[@]})); then
    unpack_package_files
  elif [[ ${Source[kind]} == debian && -z $release ]] && unpacked=$(grep -slxF -e "${Source[version]}" "$cache"/stock/*/source-versions /dev/null); then
    roots=("${unpacked%/*}")
  elif [[ ${Source[kind]} == debian ]]; then
    download_debian_input
  fi
  roots+=("$store"/files/*)
}
