#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# `make runner`: configures and compiles build/o2lab.
# Usage: build.sh COMPILER 'PACKAGE…' [LIBRARY_PATTERN…]
# The packages, and the installed packages that match the patterns, are compiled into the program: the bundle of a failed case
# lists them as its requirements.
set -euo pipefail

# shellcheck source=lab/make/lib.sh
source "$(dirname "$0")/../lab/make/lib.sh"
compiler=$1 packages=$2
shift 2

# require_version NAME MINIMUM PROGRAM OPTION: `make deps` cannot install these tools, so their absence gets a line with the remedy.
require_version() {
  local found
  found=$("$3" "$4" 2>/dev/null | grep -oE -m1 '[0-9]+(\.[0-9]+)+') || true
  if [[ -n $found ]] && printf '%s\n' "$2" "$found" | sort -CV; then return; fi
  echo "make: o2lab needs $1 $2 or later, but $3 is ${found:-missing or another program}: see lab/docs/hosts.md#the-compiler" >&2
  exit 3
}
require_version GCC 16 "$compiler" -dumpfullversion
require_version CMake 4.4 cmake --version

# CMake refuses a build directory that was configured at another path, as in a copy of a checkout.
for cache in build/*/CMakeCache.txt; do
  if [[ -e $cache ]] && ! grep -qF "CMAKE_HOME_DIRECTORY:INTERNAL=$root/" "$cache"; then rm -rf "${cache%/*}"; fi
done

# When the compiler changes, CMake discards its cache together with the options of this call.
compiler_name=${compiler##*/}
cache=build/runner/CMakeCache.txt
if [[ -e $cache ]] && ! grep -qE "^CMAKE_CXX_COMPILER:[A-Z]+=(.*/)?${compiler_name//+/[+]}\$" "$cache"; then rm -rf build/runner; fi

# dpkg-query fails if a pattern matches no package.
libraries=$(dpkg-query -W -f '${db:Status-Status} ${Package}\n' "$@" 2>/dev/null | sed -n 's/^installed //p' | paste -sd' ') || true

CXX=$compiler configure_cmake runner runner -DCMAKE_BUILD_TYPE=RelWithDebInfo -DCMAKE_CXX_COMPILER="$compiler" \
  -DCMAKE_CXX_COMPILER_LAUNCHER=ccache -DCMAKE_C_COMPILER_LAUNCHER=ccache -DO2LAB_PACKAGES="$packages $libraries"
run_step 'compiling o2lab' idle:1800 TERM lab/make/compile.sh build/runner o2lab
ln -sfn runner/o2lab build/o2lab
