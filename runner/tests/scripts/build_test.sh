#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests the precompiled headers (pch.cmake) and the totals of kernel-config/test.sh. Needs no VM and takes a few seconds.
set -euo pipefail

# shellcheck source=runner/tests/lib/lib.sh
source "$(dirname "$0")/../lib/lib.sh"
trap 'rm -rf "$tmp" "$rt"' EXIT

project="$tmp/my project"
mkdir -p "$project" "$tmp/system"
cat >"$project/CMakeLists.txt" <<CMAKE
cmake_minimum_required(VERSION 3.25)
project(small CXX)
set(CMAKE_CXX_STANDARD 20)
include("$repository/runner/pch.cmake")
add_compile_options("\$<\$<CXX_COMPILER_ID:Clang>:SHELL:-Xclang -fno-pch-timestamp>")
add_executable(small main.cc)
checked_precompile_headers(small <package.h>)
CMAKE
printf '#include <stdio.h>\nint main() { printf("%%d", VALUE); }\n' >"$project/main.cc"
# These are the ccache settings of the Makefile.
export CPLUS_INCLUDE_PATH=$tmp/system CCACHE_DIR=$tmp/ccache CCACHE_BASEDIR=$project CCACHE_PCH_EXTSUM=true \
  CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime

install_header() { # NAME TEXT: gives the file an old modification time, as dpkg does
  printf '%s\n' "$2" >"$tmp/system/$1"
  touch -d 2020-01-01 "$tmp/system/$1"
}

builds_with() { # VALUE
  ninja -C "$build" >"$tmp/out" 2>&1 || { cat "$tmp/out"; return 1; }
  [[ $("$build/small") == "$1" ]]
}

compiles_nothing() { ninja -C "$build" >"$tmp/out" && ! grep -qE 'Building|Linking' "$tmp/out"; }

follows_upgrades() {
  install_header package.h '#define VALUE 1'
  cmake -S "$project" -B "$build" -G Ninja -DCMAKE_CXX_COMPILER="$1" -DCMAKE_CXX_COMPILER_LAUNCHER=ccache >"$tmp/out" && builds_with 1 &&
    install_header package.h '#define VALUE 2' && builds_with 2 &&
    install_header added.h '#define VALUE 30' && install_header package.h '#include <added.h>' && builds_with 30 &&
    install_header added.h '#define VALUE 400' && builds_with 400 &&
    rm "$tmp/system/added.h" && install_header package.h '#define VALUE 5' && builds_with 5
}

for compiler in clang++ g++; do
  build=$project/$compiler
  check "$compiler: the precompiled header is rebuilt after a package upgrade" follows_upgrades "$compiler"
  check "$compiler: an unchanged precompiled header is not rebuilt" compiles_nothing
done

check 'kernel-config/test.sh counts tests, not their assertions' \
  test "$("$repository/kernel-config/test.sh" every_patch_is_listed)" = '1 passed, 0 failed, 0 skipped'

summary
