#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Runs a test if the host has what it needs. Otherwise prints what is missing and exits with 77, which means "skipped".
# Usage: needs.sh NEED… -- COMMAND…      a NEED is root, a program, or alternatives such as 'podman|docker'
set -euo pipefail

is_available() {
  case $1 in
    *'|'*) is_available "${1%%|*}" || is_available "${1#*|}" ;;
    root) ((EUID == 0)) ;;
    # The client may be installed without an engine that this user can reach.
    docker) docker info >/dev/null 2>&1 ;;
    *) command -v "$1" >/dev/null ;;
  esac
}

while [[ $1 != -- ]]; do
  if ! is_available "$1"; then
    echo "needs ${1//|/ or }"
    exit 77
  fi
  shift
done
exec "${@:2}"
