# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Writes the report of a night: compares each configuration with its earlier nights, and updates the matrix.

check_matrix() {
  if [[ -e $matrix ]] && ! jq -e '.schema == 1' "$matrix" >/dev/null 2>&1; then
    die 2 "$matrix: not a matrix of this o2lab release: remove the file to start the rotation again"
  fi
}

read_matrix() { if [[ -s $matrix ]]; then cat "$matrix"; else echo '{"schema": 1, "configurations": {}}'; fi; }

# compare_with_history: sets comparison to the paragraph of `o2lab morning`, and has_news to true or false. Each configuration has its
# own history, because a history does not distinguish kernel versions or images.
compare_with_history() {
  local runs history=$nights/history/$name status=0
  mapfile -t runs < <(find "$directory" -maxdepth 4 -name progress.jsonl -size +0 -printf '%h\n' | sort)
  ((${#runs[@]})) || return 0
  mkdir -p "$history"
  comparison=$({
    "$O2LAB" history --results "$history" --import "${runs[@]}" >/dev/null &&
      "$O2LAB" morning --results "$history" --night "${runs[@]##*/}" --out "$directory/morning.html" --mail
  } 2>&1) || status=$?
  case $status in
    0) ;;
    4) comparison='' ;;
    *) has_news=true ;;
  esac
  # `o2lab history`, `morning` and `plan` read the user's default history.
  if is_main; then "$O2LAB" history --import "${runs[@]}" >/dev/null 2>&1 || true; fi
}

# Prints what the selected configuration did in this night, as one JSON object.
describe_configuration() {
  local comparison='' has_news=false
  if [[ -d $directory && ($kind == cases || $kind == suites) ]]; then compare_with_history; fi
  print_results | jq -cs --arg name "$name" --arg kind "$kind" --arg comparison "$comparison" --argjson has_news "$has_news" \
    --rawfile items <(cat /dev/null "$directory"/item[s]) --rawfile kernel <(cat /dev/null "$directory"/buil[t]) \
    --rawfile problems <(cat /dev/null "$directory"/proble[m] "$directory"/shard-*/problem) \
    --rawfile required <(cat /dev/null "$directory"/require[d]) --slurpfile seconds <(cat /dev/null "$directory"/shard-*/seconds) \
    '{$name, $kind, $comparison, $has_news, $items, $required, $kernel, $problems, seconds: ($seconds | add // 0), results: .}'
}

list_unfinished_shards() {
  local index
  for ((index = 0; index < $(<"$night/shards"); ++index)); do [[ -e $night/shard-$index.done ]] || echo "$index"; done
}

is_shard_running() {
  local lock
  for lock in "$nights"/lock-[0-9]*; do flock -n -E 9 "$lock" true || (($? != 9)) || return 0; done
  return 1
}

render_matrix() { # FILTER
  jq -r -L "$here/lib" --arg nights "$(list_nights)" "include \"matrix\"; include \"render\"; $1" "$night/matrix.json"
}

# write_report: writes matrix.json, index.html and summary.md of the night, prints the summary, and sets report_code.
write_report() {
  local next is_final=true
  if is_shard_running; then is_final=false; fi
  export O2LAB_ROOT=$repository
  for next in "${configurations[@]}"; do
    load_row "$next"
    directory=$night/$next
    describe_configuration
  done >"$night/tonight.jsonl"
  read_matrix | jq -c -L "$here/lib" --arg night "${night##*/}" --slurpfile tonight "$night/tonight.jsonl" \
    --arg unfinished "$(list_unfinished_shards)" --rawfile earlier <(cat /dev/null "$night"/earlier-finding[s]) \
    'include "matrix"; add_night($night; $tonight; $unfinished | lines; $earlier | lines)' >"$night/matrix.json"
  rm "$night/tonight.jsonl"
  # shellcheck disable=SC2016 # a variable of jq
  render_matrix 'html($nights | lines)' >"$night/index.html"
  render_matrix markdown >"$night/summary.md"
  cp "$night/matrix.json" "$matrix.new"
  mv "$matrix.new" "$matrix"
  link_latest_run
  render_matrix text
  echo "report: $night/index.html"
  report_code=$(render_matrix exit_code)
  if $is_final; then touch "$night/reported"; fi
}

# Points the checkout's results/latest to the run of the main configuration.
link_latest_run() {
  local run=$night/${configurations[0]}/shard-0/latest
  if [[ $nights -ef $repository/results/nightly && -e $run ]]; then ln -sfnr "$run" "$repository/results/latest"; fi
}
