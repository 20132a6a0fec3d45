#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-only
# Checks that each function of lib/ reads and writes only its own local variables and the top-level variables of lib/. shellcheck
# tracks variables per file, so each function gets a file of its own. lint.sh runs this script.
set -euo pipefail

unset CDPATH
here=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
libraries=("$here"/lib/*.sh "$here/custom/config.sh")
# shellcheck source=/dev/null
for library in "${libraries[@]}"; do . "$library"; done
mapfile -t globals < <(echo here && grep -hE '^(declare|\w+=)' "${libraries[@]}" | grep -oP '(^| )\K\w+(?==)')

for function in $(compgen -A function); do
  # The keys of a record would count as variables, unless its nameref is declared as an associative array.
  text=$(declare -f "$function" | sed 's/\blocal -n /local -A /')
  declared=$(grep -oP '^\s*(\( )?local .*' <<<"$text" | grep -oP ' \K\w+(?=[= ;]|$)') || true
  {
    printf '%s=\n' "${globals[@]}"
    # A read gives SC2154. A write in the subshell gives SC2031 where the word is expanded below.
    printf '(\n%s\n)\n' "$text"
    grep -oP '\b[A-Za-z]\w*' <<<"$text" | grep '[a-z]' | sort -u | grep -vxF -f <(printf '%s\n' "${globals[@]}" "$declared") | sed 's/.*/: "${&:-}" # write/'
  } >"$scratch/$function"
done
cd "$scratch"
status=0
findings=$(shellcheck --norc --shell=bash --format=gcc --include=SC2154,SC2031,SC1072,SC1073 -- *) || status=$?
((status <= 1))
problems=$(while IFS=: read -r function line _ _ message; do
  # SC2031 within the function is about a subshell of its own.
  if [[ -z $function || ($message == *SC2031* && $(sed -n "${line}p" "$function") != *'# write') ]]; then continue; fi
  message=${message# }
  echo "kernel-config/lib: $function uses the variable ${message%% *} of its caller: pass it as an argument, or declare it local"
done <<<"$findings" | sort -u)
[[ -z $problems ]] || { echo "$problems" >&2 && exit 1; }
