# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2016  # the variables in single quotes belong to jq
# Starts the runs that judge.jq asks for. Each run has a numbered directory in $store with:
#   request.json  what was asked, written before the run, so that the results of a killed run can still be read
#   log           the output of o2lab, beside o2lab's own run directory
#   trials.jsonl  the trials that trials.jq has read from the run

child_pid=

# query MODULE FILTER [JQ_OPTION...]: applies FILTER to the model with all stored trials.
query() {
  jq -rcn -L "$here/check-fixes" "${@:3}" "include \"$1\"; input | .trials = [inputs] | $2" "$store/model.json" "$store"/*/trials.jsonl
}

stop_child_and_exit() { # EXIT_CODE
  trap '' INT TERM HUP
  if [[ -n $child_pid ]]; then
    kill -TERM "$child_pid" 2>/dev/null || true
    wait "$child_pid" || true
  fi
  die "$1" 'interrupted: run the same command again to continue'
}

read_trials() { # DIR
  local filter name=results.json file found=/dev/null
  case $(jq -r .kind "$1/request.json") in
    unpatched | with) name=progress.jsonl filter='trials_of_run($text | split("\n") | map(fromjson? | objects))' ;;
    without | both) name=reproduction.json filter='trials_of_repro([$text | fromjson?][0]; $last_line)' ;;
    *) filter='{}' ;; # earlier releases also measured costs
  esac
  for file in "$1"/*/"$name"; do
    if [[ -f $file ]]; then found=$file; fi
  done
  jq -c -L "$here/check-fixes" --rawfile text "$found" --arg log "${1#"$root/"}/log" \
    --arg last_line "$(tail -n1 "$1/log" 2>/dev/null)" "include \"trials\"; $filter | .log = \$log" "$1/request.json" >"$1/trials.part"
  mv "$1/trials.part" "$1/trials.jsonl"
}

read_trials_of_interrupted_runs() {
  local request
  for request in "$store"/*/request.json; do
    if [[ ! -f ${request%/*}/trials.jsonl ]]; then read_trials "${request%/*}"; fi
  done
}

# discard_trials: removes the stored trials of the selected fixes.
discard_trials() {
  local bugs file
  bugs=$(query judge '[selected_bugs[].id]')
  for file in "$store"/*/trials.jsonl; do
    jq -c --argjson bugs "$bugs" 'select(.bug | IN($bugs[]) | not)' "$file" >"$file.part"
    mv "$file.part" "$file"
  done
}

# build_shared_kernel SIDE VERSION: sets kernel to the name of the unpatched or the fully patched kernel. The name is part of the
# key of a checkpoint, so the usual names let the check share checkpoints with other runs. The build updates an outdated link.
build_shared_kernel() {
  kernel=$(query plan 'name_of_kernel($side; $version)' --arg side "$1" --arg version "$2")
  local variables=("KERNEL=$kernel")
  if [[ $1 != unpatched ]]; then variables=(KERNEL=stock "KERNEL_SRC=$2" "KERNEL_LINK=$kernel"); fi
  notice "preparing the kernel $(kernel_name_for_users "$kernel")"
  env "${variables[@]}" "$here/build.sh" >"$store/build.log" 2>&1 </dev/null 9>&- ||
    die 3 "cannot build the kernel $(kernel_name_for_users "$kernel"): $(tail -n1 "$store/build.log") (log $store/build.log)"
}

# start_run REQUEST BUILD_JSON O2LAB_ARGUMENT...: runs o2lab and stores its trials. Sets run_dir. The exit code of o2lab is ignored.
start_run() {
  local earlier=("$store"/[0-9]*/) number=0
  if ((${#earlier[@]})); then number=$(basename "${earlier[-1]}"); fi
  run_dir=$store/$(printf '%05d' $((10#$number + 1)))
  mkdir "$run_dir"
  jq --slurpfile model "$store/model.json" --slurpfile build "$2" --arg kernel "${kernel:-}" \
    '. + {model: ($model[0] | {fixes}), build: $build[0], $kernel}' <<<"$1" >"$run_dir/request.part"
  mv "$run_dir/request.part" "$run_dir/request.json"
  notice "Linux $KERNEL_SRC: o2lab ${*:3} (log ${run_dir#"$root/"}/log)"
  # With o2lab in the foreground, bash would handle a signal only after the run.
  "$o2lab" "${@:3}" --bundles 0 --results "$run_dir" >"$run_dir/log" 2>&1 </dev/null 9>&- &
  child_pid=$!
  wait "$child_pid" || true
  child_pid=
  read_trials "$run_dir"
}

run_on_shared_kernel() { # VERSION SIDE
  local requests request cases kernel journals
  requests=$(query judge 'missing_shared_runs($version; $side)' --arg version "$1" --arg side "$2")
  if [[ -z $requests ]]; then return; fi
  build_shared_kernel "$2" "$1"
  while IFS= read -r request; do
    mapfile -t cases < <(jq -r '[.bugs[].case] | unique[]' <<<"$request")
    KERNEL_SRC=$1 start_run "$request" "$root/build/kernel/$kernel/build.json" \
      run --kernel "$kernel" --jobs "$jobs" --repeat "$(jq .repeat <<<"$request")" "${cases[@]}"
    journals=("$run_dir"/*/progress.jsonl)
    ((${#journals[@]})) || die 3 "o2lab started no case: $(tail -n1 "$run_dir/log") (log $run_dir/log)"
  done <<<"$requests"
}

run_on_shared_kernels() { # SIDE...
  local version side
  for version in $(query judge 'versions_in_run_order[]'); do
    for side; do run_on_shared_kernel "$version" "$side"; done
  done
}

# run_repros: runs one request at a time, because its result may make the next ones unnecessary.
run_repros() {
  local attempted='' request kind version bug flavour runs options
  while :; do
    request=$(query judge 'first(missing_repros | select("\(.bugs[0].id)@\(.version)" | IN($attempted | split(" ")[]) | not))' \
      --arg attempted "$attempted")
    if [[ -z $request ]]; then return; fi
    read -r kind version bug flavour runs < <(jq -r '[.kind, .version, (.bugs[0] | .id, .flavour), .repeat] | @tsv' <<<"$request")
    attempted+=" $bug@$version"
    options=(--kernel "$flavour")
    if [[ $kind == both ]]; then options+=(--baseline); fi
    # Without --repeat, o2lab stops at the first run that shows the symptom.
    if [[ $kind == both ]] || ((repeat > 1)); then options+=(--repeat "$runs"); fi
    KERNEL_SRC=$version start_run "$request" /dev/null repro "$bug" "${options[@]}"
  done
}
