#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Runs ninja, and shows its progress as the kernel build does: a live counter on a terminal, and otherwise a line now and then.
# Usage: compile.sh DIRECTORY TARGET [SECONDS between lines]
set -euo pipefail
directory=$1 target=$2 interval=${3:-20}

clear_counter() { if [[ -t 1 ]]; then printf '\r\033[K'; fi; }

show_progress() {
  local line text next=$interval
  while IFS= read -r line; do
    case $line in
      'ninja: Entering directory'* | 'ninja: no work to do.') ;;
      '@step '*)
        line=${line#@step }
        text="$target: compile ${line%%@*}, $SECONDS s"
        if [[ -t 1 ]]; then
          clear_counter && printf '%s' "$text"
        elif ((SECONDS >= next)); then
          next=$((SECONDS + interval))
          printf '%s\n' "$text"
        fi
        ;;
      *) clear_counter && printf '%s\n' "$line" ;;
    esac
  done
  clear_counter
}

NINJA_STATUS='@step %f of %t@' setpriv --pdeathsig TERM ninja -C "$directory" "$target" | show_progress
