# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Decides which items of a configuration run, and in which order. An item is a case, a bug, a planted defect, an external suite,
# a test of a tool, or a page of the manual with examples.

declare -A listed_items=()
declare -A is_attempted=() # the keys are "CONFIGURATION ITEM"; an item is attempted once per call of the script

matches_pattern() { # ITEM PATTERN
  # shellcheck disable=SC2053 # the pattern has wildcards
  [[ $1 == $2 || $1 == $2.* || $1 == $2/* ]]
}

matches_any_pattern() { # ITEM
  local pattern
  for pattern in "${patterns[@]}"; do
    if matches_pattern "$1" "$pattern"; then return 0; fi
  done
  ((${#patterns[@]} == 0))
}

# list_items: lists the items of the selected configurations. This needs no build, so it finds wrong options and patterns before a
# night is started.
list_items() {
  local next item pattern text
  ((${#listed_items[@]} == 0)) || return 0
  for next in "${selected[@]}"; do
    load_row "$next"
    text=$("list_$kind" 2>&1) || die 2 "$table: $name: $(tail -n 1 <<<"$text")"
    listed_items[$name]=$(sed -n 's/^item //p' <<<"$text")
    if is_main && [[ -z ${listed_items[$name]} ]]; then die 2 "$table: $name: the options select no case"; fi
  done
  for pattern in "${patterns[@]}"; do
    for item in $(printf '%s\n' "${listed_items[@]}"); do
      if matches_pattern "$item" "$pattern"; then continue 2; fi
    done
    die 2 "$pattern: matches no case, bug, defect or suite of ${selected[*]}"
  done
}

# plan_items: writes the items of each configuration to the night's directory, in the order in which they will run. The shuffle
# makes a sample cover different cases in each configuration.
plan_items() {
  local next file item
  list_items
  for next in "${selected[@]}"; do
    file=$night/$next/items
    [[ ! -e $file ]] || continue
    mkdir -p "$night/$next"
    read_matrix | jq -r -L "$here/lib" --arg name "$next" --rawfile items <(shuf <<<"${listed_items[$next]}") \
      'include "matrix"; items_in_order($name; $items | lines)[]' >"$file.new"
    mv "$file.new" "$file"
  done
  # The report does not know the patterns, so the items of the main configuration that must get a verdict are stored.
  if [[ ${selected[0]} == "${configurations[0]}" ]]; then
    while IFS= read -r item; do
      if matches_any_pattern "$item"; then echo "$item"; fi
    done <"$night/${selected[0]}/items" >>"$night/${selected[0]}/required"
  fi
}

# select_items: sets items[] to the planned items that match the patterns and belong to this shard.
select_items() {
  local item position=0
  items=()
  [[ -e $directory/items ]] || return 0
  while IFS= read -r item; do
    matches_any_pattern "$item" || continue
    if ((position++ % shard_count == shard)); then items+=("$item"); fi
  done <"$directory/items"
}

# Prints this night's results of the selected configuration as JSON lines, oldest first.
print_results() {
  if [[ $kind == cases ]]; then
    jq -cnR -L "$here/lib" --arg nights "$nights" 'include "journal"; results($nights)' /dev/null "$directory"/shard-*/[0-9]*/progress.jsonl
  else
    jq -cR 'fromjson?' /dev/null "$directory"/shard-*/results.jsonl
  fi
}

# select_due_items: sets due[] to the items that still have to run in this night. A skipped item does not count for --sample.
select_due_items() {
  local item result results wanted=${#items[@]}
  local -A result_of=()
  results=$(print_results | jq -r '"\(.item) \(.result)"')
  while read -r item result; do result_of[$item.]=$result; done <<<"$results"
  if [[ -n $sample ]] && ! is_main; then wanted=$sample; fi
  due=()
  for item in "${items[@]}"; do
    case ${result_of[$item.]:-} in
      skip) ;;
      pass | fail | known) wanted=$((wanted - 1)) ;;
      *) if [[ -n ${is_attempted["$name $item"]:-} ]]; then wanted=$((wanted - 1)); else due+=("$item"); fi ;;
    esac
  done
  due=("${due[@]:0:$((wanted > 0 ? wanted : 0))}")
}

mark_attempted() { # ITEM…
  local item
  for item; do is_attempted["$name $item"]=1; done
}
