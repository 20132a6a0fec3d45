# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Identifies each fix by a hash of its diffs, and reads and writes the files `passed` and `reviews`. These files are not in fixes/,
# because every file there is part of the cache key of the unpatched kernels.

passed_file=$here/check-fixes/passed
reviews_file=$here/check-fixes/reviews

# list_fix_texts: prints "VERSION NUMBER FILE" for each fix that applies to each supported version.
list_fix_texts() {
  local version fixes file name
  local -A Source
  for version in $(debian_versions | sort -V); do
    Source=([kind]=debian [base]=$version)
    fixes=$(list_fixes Source all)
    while IFS= read -r file; do
      name=${file##*/}
      if [[ -n $name ]]; then echo "$version ${name%%-*} $file"; fi
    done <<<"$fixes"
  done
}

# fix_hash: hashes the distinct diffs of a fix, so that a new kernel version changes only the fixes that need another diff there.
fix_hash() { # NAME
  local file files=()
  for file in "$here/fixes/$1" "$here"/fixes/*/"$1"; do
    if [[ -f $file ]]; then files+=("$file"); fi
  done
  LC_ALL=C awk -f "$here/check-fixes/changed_lines.awk" /dev/null "${files[@]}" | LC_ALL=C sort -u | short_sha256
}

# load_fix_states: sets fix_names[] and fix_numbers[] in the order of fixes/series and, by number, FixOptions[], fix_hashes[] and
# fix_states[]. A state is new, changed, or the word in the file `passed`.
load_fix_states() {
  local entry number hash state
  local -A recorded_hashes=() recorded_states=()
  declare -gA FixOptions=() fix_hashes=() fix_states=()
  fix_numbers=()
  [[ -f $passed_file ]] || die 2 "$passed_file: no such file: restore it from git"
  while read -r number hash state _; do
    [[ $state =~ ^(released|passed|passed-quick)$ ]] ||
      die 2 "$passed_file: invalid line for fix $number: restore it from git, or remove it and run make check-fixes"
    recorded_hashes[$number]=$hash recorded_states[$number]=$state
  done < <(awk 'NF && !/^#/' "$passed_file")
  read_fix_list FixOptions
  split_lines fix_names "${FixOptions[names]}"
  for entry in "${fix_names[@]}"; do
    number=${entry%%-*}
    fix_numbers+=("$number")
    fix_hashes[$number]=$(fix_hash "$entry")
    case ${recorded_hashes[$number]:-} in
      '') fix_states[$number]=new ;;
      "${fix_hashes[$number]}") fix_states[$number]=${recorded_states[$number]} ;;
      *) fix_states[$number]=changed ;;
    esac
  done
}

is_unchecked_fix() { [[ ${fix_states[$1]} == new || ${fix_states[$1]} == changed ]]; } # NUMBER

require_fix_numbers() { # NUMBER...
  local number
  for number; do
    [[ " ${fix_numbers[*]} " == *" $number "* && $number =~ ^[0-9]+$ ]] ||
      die 2 "$number: no such fix: use a number from $here/fixes/series, such as ${fix_numbers[0]}"
  done
}

# record_pass: replaces the line of the fix. An earlier diff does not stay valid, because it may have been changed for doing harm.
record_pass() { # NUMBER STATE EVIDENCE
  {
    awk '/^#/' "$passed_file"
    {
      awk -v number="$1" 'NF && !/^#/ && $1 "" != number' "$passed_file"
      printf '%s %s %s %s %s\n' "$1" "${fix_hashes[$1]}" "$2" "$(date -u +%F)" "$3"
    } | LC_ALL=C sort
  } >"$passed_file.part"
  mv "$passed_file.part" "$passed_file"
}

has_review() { # NUMBER
  [[ -f $reviews_file ]] &&
    awk -v number="$1" -v hash="${fix_hashes[$1]}" '$1 "" == number && $2 "" == hash && NF > 3 { found = 1 } END { exit !found }' "$reviews_file"
}
