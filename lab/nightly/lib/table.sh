# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Reads the table of configurations, and selects the configuration that the other functions of o2lab-nightly work on.

configurations=() selected=()
declare -A kind_of builds_of variables_of options_of

# Prints LEGS, the variable of night.sh, as a table.
table_of_legs() {
  local leg selection topology
  for leg in $LEGS; do
    selection=all topology=short
    if [[ $leg == *:* ]]; then selection=${leg#*:}; fi
    if [[ $selection == nightly ]]; then topology='kernel-defaults'; fi
    echo "${leg%%:*}-$selection | cases | ${leg%%:*} | | --selection $selection --topology $topology"
  done
}

add_table_row() { # PLACE LINE
  local name kind builds variables options word words
  [[ ${2//[^|]/} == '||||' ]] || die 2 "$1: a row needs five columns: name | kind | builds | variables | options"
  IFS='|' read -r name kind builds variables options <<<"$2"
  read -r name <<<"$name"
  read -r kind <<<"$kind"
  [[ $name =~ ^[A-Za-z0-9][A-Za-z0-9.@_-]*$ ]] || die 2 "$1: \"$name\": a name consists of letters, digits and .@_-"
  [[ -z ${kind_of[$name]:-} ]] || die 2 "$1: $name: an earlier row has this name"
  declare -F "list_$kind" "run_$kind" >/dev/null || die 2 "$1: \"$kind\": no such kind: use cases, bugs, planted, tools, suites or manual"
  [[ $builds =~ ^[[:space:]]*([^[:space:]:]+)([[:space:]]|$) ]] || die 2 "$1: the column builds must start with a kernel"
  read -ra words <<<"$variables"
  for word in "${words[@]}"; do
    [[ $word =~ ^[A-Za-z_][A-Za-z0-9_]*= ]] || die 2 "$1: $word: write a variable as NAME=VALUE"
  done
  configurations+=("$name")
  kind_of[$name]=$kind builds_of[$name]=$builds variables_of[$name]=$variables options_of[$name]=$options
}

# read_table: sets configurations[] to the names of all rows, and selected[] to those of --only.
read_table() {
  local text line number=0 name names
  if [[ -z $table && -n ${LEGS:-} ]]; then
    table=LEGS text=$(table_of_legs)
  else
    table=${table:-$here/configurations}
    [[ -f $table && -r $table ]] || die 2 "$table: cannot read this table of configurations"
    text=$(tr -d '\r\0' <"$table")
  fi
  while IFS= read -r line; do
    number=$((number + 1))
    [[ $line =~ ^[[:space:]]*(#|$) ]] || add_table_row "$table:$number" "$line"
  done <<<"${text#$'\xef\xbb\xbf'}"
  ((${#configurations[@]})) || die 2 "$table: has no configuration"
  read -ra names <<<"${only//,/ }"
  for name in "${names[@]}"; do
    [[ -n ${kind_of[$name]:-} ]] || die 2 "--only $name: no such configuration: there are ${configurations[*]}"
  done
  for name in "${configurations[@]}"; do
    if [[ -z $only || " ${names[*]} " == *" $name "* ]]; then selected+=("$name"); fi
  done
}

# load_row NAME: sets the variables that describe a configuration, whatever the night.
load_row() {
  local own
  name=$1 kind=${kind_of[$1]} root=$nights/roots/$1
  read -ra builds <<<"${builds_of[$1]}"
  read -ra own <<<"${variables_of[$1]}"
  read -ra options <<<"${options_of[$1]}"
  builds=("${builds[@]//KERNEL/"$default_kernel"}")
  kernel=${builds[0]}
  if [[ $kernel == patched ]]; then kernel=stock; fi
  variables=("KERNEL_SRC=$kernel_source" "${own[@]}")
}

# select_configuration NAME: also sets the directories and the items of this configuration in the current night and shard.
select_configuration() {
  load_row "$1"
  directory=$night/$1 out=$night/$1/shard-$shard
  mkdir -p "$out"
  if [[ -e $directory/uses-recorded-version ]]; then variables=("${variables[@]%@latest}"); fi
  select_items
}

is_main() { [[ $name == "${configurations[0]}" ]]; }

# value_in_row VARIABLE: prints the value that the commands of the selected configuration get.
value_in_row() { env "${variables[@]}" printenv "$1" || true; }

# record_problem FILE CODE TEXT: notes in FILE for the report that the selected configuration cannot run. For the main
# configuration, the script ends with CODE, and the night can be continued.
record_problem() {
  printf '%s\n' "$3" >"$1"
  if is_main; then
    printf '%s\n' "$3" >>"$night/stops"
    die "$2" "$name: $3"
  fi
  printf '%s: %s: %s\n' "$program_name" "$name" "$3" >&2
}

# Prints the selected configurations: the main one, then the others, longest untested first.
configurations_in_order() {
  read_matrix | jq -r -L "$here/lib" --arg main "${configurations[0]}" --args \
    'include "matrix"; configurations_in_order($main; $ARGS.positional)[]' "${selected[@]}"
}
