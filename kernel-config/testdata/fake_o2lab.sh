#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-only
# Replaces build/o2lab in the tests of check-fixes/. The bug bNN has the case Bug.bNN and the fix NN. A bug shows without its fix
# and not with it, unless the file `outcomes` has a line "BUG SIDE VERSION OUTCOME", which may contain
# wildcards. Each call is logged in the file `calls`. The exit code is always 0.
set -euo pipefail
if [[ $* == 'repro --json' ]]; then exec "$REAL_O2LAB" "$@"; fi
repo=${BASH_SOURCE[0]%/build/*}
command=$1 names=() repeat=1 both=no kernel='' results='' bundles=''
shift
while (($#)); do
  case $1 in
    --baseline) both=yes ;;
    --*)
      declare "${1#--}=$2"
      shift
      ;;
    *) names+=("$1") ;;
  esac
  shift
done
echo "$command $kernel $KERNEL_SRC x$repeat ${names[*]}" >>"$repo/calls"
[[ $bundles == 0 ]]

set_outcome() { # NAME SIDE DEFAULT
  local name side version
  while read -r name side version outcome; do
    # shellcheck disable=SC2053  # patterns
    if [[ $1 == $name && $2 == $side && $KERNEL_SRC == $version ]]; then return; fi
  done <"$repo/outcomes"
  outcome=$3
}

run_cases() {
  local side=with default=clean name bug fields flavour run
  if [[ $kernel == debian* ]]; then side=unpatched default=symptom; fi
  set_outcome run "$side" ''
  if [[ $outcome == refuse ]]; then
    echo 'o2lab: no space'
    return
  fi
  echo "{\"run\": {\"kernel\": {\"hash\": \"of-$kernel$outcome\"}}}" >"$results/run/progress.jsonl"
  for name in "${names[@]}"; do
    bug=${name#Bug.} flavour=$kernel fields='"verdict": "pass"'
    set_outcome "$bug" "$side" "$default"
    case $outcome in
      symptom) fields="\"verdict\": \"fail\", \"known_bugs\": {\"$bug\": \"excused\"}" ;;
      failed) fields='"verdict": "fail", "known_bugs": {"another": "excused"}' ;;
      skip | error) fields="\"verdict\": \"$outcome\"" ;;
      retried) fields+=', "retried_findings": [{"kind": "check"}]' ;;
      still-expected) fields='"verdict": "fail", "expected_failure": {"came_round": true}' ;;
      elsewhere) flavour=debug ;;
      absent) continue ;;
      hang)
        printf '{"case": {"sui' >>"$results/run/progress.jsonl"
        echo $$ >"$repo/hanging"
        exec sleep 60
        ;;
    esac
    for ((run = 0; run < repeat; run++)); do
      echo "{\"case\": {\"suite\": \"Bug\", \"name\": \"$bug\", \"flavour\": \"$flavour\", \"messages\": [{\"text\": \"why\"}], $fields}}"
    done >>"$results/run/progress.jsonl"
  done
}

print_tally() { # SIDE DEFAULT OMITTED_FIX
  local shown=0 clean=0 other=0 omitted=$3 build
  set_outcome "${names[0]}" "$1" "$2"
  case $outcome in
    symptom) shown=$repeat ;;
    clean)
      clean=$repeat
      # Without --repeat, o2lab gives up after three runs.
      if [[ $both == no ]] && ((repeat == 1)); then clean=3; fi
      ;;
    failed) other=$repeat ;;
    rare) shown=1 clean=2 ;;
    not-omitted) shown=$repeat omitted= ;;
  esac
  KERNEL=stock KERNEL_LINK=repro WITHOUT=$omitted "$repo/kernel-config/build.sh"
  build=$(<"$repo/build/kernel/repro/build.json")
  echo "${build%\}}, \"shown\": $shown, \"clean\": $clean, \"other_failures\": $other}"
}

reproduce() {
  local good=null
  set_outcome "${names[0]}" without ''
  if [[ $outcome == no-build ]]; then
    echo 'o2lab: 02-a.patch does not apply'
    return
  fi
  if [[ $both == yes ]]; then good=$(print_tally with clean ''); fi
  echo "{\"bug\": \"${names[0]}\", \"bad\": $(print_tally without symptom "${names[0]#b}"), \"good\": $good}" >"$results/run/reproduction.json"
}

mkdir "$results/run"
if [[ $command == repro ]]; then reproduce; else run_cases; fi
