#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Runs a test if the host has what it needs. Otherwise prints what is missing and exits with 77, which means "skipped".
# Usage: needs.sh NEED… -- COMMAND…      a NEED is root, a program, or alternatives such as 'podman|docker'
set -euo pipefail

is_available() {
  local programs
  IFS='|' read -ra programs <<<"$1"
  if [[ $1 == root ]]; then ((EUID == 0)); else [[ -n $(command -v "${programs[@]}") ]]; fi
}

while [[ $1 != -- ]]; do
  if ! is_available "$1"; then
    echo "needs ${1//|/ or }"
    exit 77
  fi
  shift
done
exec "${@:2}"
