# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Configures the flavours whose options come from the user. lib/config.sh sources this file. build/flavours defines them:
#   custom.config  the flavour custom: a copy of the last KERNEL_CONFIG
#   custom-HASH    another flavour plus the options that a case requests. The runner writes the lines `base FLAVOUR`,
#                  `CONFIG_NAME=VALUE` and `module NAME`.
#
# These flavours have further fields in the record BUILD (lib/kernel.sh):
#   custom_base     the name of the base flavour
#   base_fragments  the list of the base flavour's fragments
#   requests        the file with the requested options

# Copies KERNEL_CONFIG to the definition of the flavour custom.
import_kernel_config() { # TARGET KERNEL_CONFIG
  local config=$2 text
  [[ -r $config && ! -d $config ]] || die 2 "KERNEL_CONFIG=$config: no such file, or it is not readable"
  mkdir -p "${1%/*}"
  tool_output=$(unpack_within "$max_configuration_mib" "$1.$$" <"$config" 2>&1) ||
    { rm -f "$1.$$" && die_of_size "KERNEL_CONFIG=$config" "$max_configuration_mib" 'configuration files'; }
  if [[ -n $tool_output ]]; then
    rm -f "$1.$$"
    die "$(shows_host_error && echo 3 || echo 2)" "KERNEL_CONFIG=$config: cannot be unpacked: $(tool_error)"
  fi
  text=$(print_as_utf8_with_lf "$1.$$" | tr -d '\0' | sed -nE 's/^[[:space:]]+//; s/[[:space:]]+$//; /^(CONFIG_[A-Za-z0-9_]+=|# CONFIG_[A-Za-z0-9_]+ is not set$)/p') || true
  rm -f "$1.$$"
  [[ $'\n'$text == *$'\n'CONFIG_* ]] || die 2 "KERNEL_CONFIG=$config: not a kernel configuration: no line starts with CONFIG_NAME="
  [[ ! $text$'\n' =~ (^|$'\n')CONFIG_(ARM|ARM64|LOONGARCH|MIPS|PPC|RISCV|S390|SPARC|UML|X86_32)=y$'\n' ]] ||
    die 2 "KERNEL_CONFIG=$config: the configuration is for ${BASH_REMATCH[2]}, but nodes are x86-64: request its relevant options with \`# Config:\` instead"
  printf '%s\n' "$text" >"$1.$$"
  mv "$1.$$" "$1"
}

# select_custom_fragments BUILD FLAVOUR: sets the fields above, and the field fragments to all inputs of the configuration.
select_custom_fragments() {
  local -n build=$1
  local directory=$build_dir/flavours own_fragments=("$here"/custom/*)
  build[custom_base]=custom build[requests]=/dev/null
  if [[ $2 != custom ]]; then
    build[requests]=$directory/$2
    [[ -f ${build[requests]} ]] || die 2 "KERNEL=$2: no such flavour in $directory: run the case with \`# Config:\` that defines it"
    build[custom_base]=$(sed -n 's/^base //p' "${build[requests]}")
    own_fragments+=("${build[requests]}")
  fi
  if [[ ${build[custom_base]} == custom ]]; then
    build[base_fragments]=$directory/custom.config
    if [[ -n ${build[kernel_config]} ]]; then import_kernel_config "$directory/custom.config" "${build[kernel_config]}"; fi
    [[ -f $directory/custom.config ]] || die 2 'the flavour custom needs a configuration: set KERNEL_CONFIG=FILE'
  else
    select_config_fragments "$1" "${build[custom_base]}"
    build[base_fragments]=${build[fragments]}
  fi
  build[fragments]=$(join_lines "${build[base_fragments]}" "${own_fragments[@]}")
}

# A corrected request has another hash and therefore another work directory, so this one is of no further use.
die_of_bad_request() { # BUILD TEXT
  local -n build=$1
  if [[ ${build[flavour]} != custom && ! -f ${build[obj]}/vmlinux ]]; then rm -rf "${build[work]}"; fi
  die 2 "$2"
}

# option_of_module NAME SRC: prints the option that builds the module.
option_of_module() {
  grep -rhoE --include=Makefile --include=Kbuild --exclude-dir=tools --exclude-dir=um \
    "^obj-[$][(]CONFIG_[A-Za-z0-9_]+[)].*=(.*[[:space:]])?${1//[-_]/[-_]}[.]o([[:space:]]|\$)" "$2" | sed -nE '1s/^[^(]*[(]([^)]*).*/\1/p' | grep .
}

# Prints the options to set, as lines of "REASON<TAB>CONFIG_NAME=VALUE". See required.config for "?=".
list_wanted_options() { # BUILD
  local -n build=$1
  local -n source=${build[source]}
  local module option
  sed -n 's/^CONFIG_/lab\t&/p' "$here/custom/required.config" | if [[ ${build[custom_base]} == custom ]]; then cat; else grep -vF '?='; fi
  while IFS= read -r module; do
    option=$(option_of_module "$module" "${build[src]}") || die_of_bad_request "$1" "Linux ${source[version]} has no module $module"
    printf 'module\t%s?=m\n' "$option"
  done < <(sed -n 's/^module //p' "${build[requests]}")
  sed -n 's/^CONFIG_/request\t&/p' "${build[requests]}"
}

# run_resolver BUILD STEP: see resolve.awk.
run_resolver() {
  local -n build=$1
  local -n source=${build[source]}
  awk -v step="$2" -v version="${source[version]}" -f "$here/custom/resolve.awk" "${build[work]}"/{symbols,wanted,config.start} "${build[obj]}/.config"
}

generate_custom_config() { # BUILD
  local -n build=$1
  local work=${build[work]} obj=${build[obj]} base_fragments error previous=
  split_lines base_fragments "${build[base_fragments]}"
  if [[ -f $obj/.config ]]; then previous=$(<"$obj/.config"); fi
  (cd "${build[src]}" && awk -f "$here/custom/symbols.awk") >"$work/symbols"
  list_wanted_options "$1" >"$work/wanted"
  : >"$work/log/config.log"
  if [[ ${build[custom_base]} == custom ]]; then cp "${base_fragments[0]}" "$obj/.config"; else merge_fragments "$1" "${base_fragments[@]}"; fi
  cp "$obj/.config" "$work/config.start"
  error=$(run_resolver "$1" check-names)
  [[ -z $error ]] || die_of_bad_request "$1" "$error"
  # A file from `make savedefconfig` omits the options that have their default value.
  complete_config "$1"
  # The dependencies of an option can turn on further options by default, so one round may not be enough.
  for _ in 1 2 3; do
    run_resolver "$1" add-dependencies >"$work/dependencies"
    cat "$work/dependencies" >>"$work/wanted"
    run_resolver "$1" apply >"$work/config.new"
    mv "$work/config.new" "$obj/.config"
    complete_config "$1"
    error=$(run_resolver "$1" verify)
    [[ -n $error ]] || break
  done
  [[ -z $error ]] || die_of_bad_request "$1" "$error"
  run_resolver "$1" list-changes | LC_ALL=C sort >"$work/config-changes"
  # Any change of the configuration may recompile most of the kernel.
  if [[ $previous != "$(<"$obj/.config")" ]]; then rm -f "$work/compiled"; fi
  stage_end "$(describe_custom_config "$1")"
  print_config_changes "${build[flavour]}" "$work"
}

describe_custom_config() { # BUILD
  local -n build=$1
  awk -v base="${build[custom_base]}" '/^CONFIG_/ { text = text " + " $0 } END { print base " config" text }' "${build[requests]}"
}

print_config_changes() { # FLAVOUR WORK
  local flavour=$1 work=$2 reason options count
  for reason in 'requested' 'needed by the lab' 'dependency' 'unavailable with this source, compiler or the other changes'; do
    options=$(awk -F'\t' -v reason="$reason" '$1 == reason { print substr($2, 8) "=" $4 }' "$work/config-changes")
    [[ -n $options ]] || continue
    count=$(wc -l <<<"$options")
    if [[ $reason == unavailable* ]] && ((count > 20)); then options="$(head -n20 <<<"$options") ..."; fi
    fold -sw 120 <<<"$reason ($count): ${options//$'\n'/ }" | sed 's/ $//; 1s/^/  /; 1!s/^/    /'
  done
  notice "$flavour: all $(wc -l <"$work/config-changes") changes, with the old values: $work/config-changes"
}

# complete_custom_build_json BUILD FILE: adds the description of the configuration, and raises the minimum memory for a large kernel.
complete_custom_build_json() {
  local -n build=$1
  local bytes json
  bytes=$(size "${build[obj]}/vmlinux" | awk 'NR == 2 { print $4 }')
  json=$(jq --arg description "$(describe_custom_config "$1")" --argjson mib $((bytes * 6 / 1024 / 1024 / 64 * 64)) \
    '.config_description = $description | .memory_mib = ([.memory_mib, if $mib > 256 then $mib else 0 end] | max)' "$2")
  printf '%s\n' "$json" >"$2"
}
