#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Builds the packages of the previous release from git's history, for the upgrade test, and prints their directory.
# usage: previous-packages.sh [RECIPE...]    the default is the DKMS package and the agent
set -euo pipefail

unset CDPATH
root=$(cd "$(dirname "$0")/../.." && pwd)
previous_release=6e9c787
checkout=$root/build/servers/release-$previous_release
(($#)) || set -- kernel-config/dkms images/agent

if [ "$(cat "$checkout/made-of" 2>/dev/null)" != "$*" ]; then
  git -C "$root" cat-file -e "$previous_release^{commit}" 2>/dev/null || {
    echo "images/cloud/previous-packages.sh: this checkout lacks the commit $previous_release: run git fetch --unshallow, or servers.sh build --no-updates" >&2
    exit 3
  }
  rm -rf "$checkout"
  mkdir -p "$checkout"
  git -C "$root" archive "$previous_release" kernel-config images runner | tar -x -C "$checkout"
  # That release cannot complete the partial kernel sources that later ones unpack, so it gets its own cache.
  XDG_CACHE_HOME=$checkout/cache "$checkout/runner/package/build.sh" "$@" >&2
  rm -rf "$checkout/cache"
  echo "$*" >"$checkout/made-of"
fi
echo "$checkout/build/packages"
