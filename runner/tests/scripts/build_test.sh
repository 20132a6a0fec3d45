#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests the precompiled headers (pch.cmake), the refusal of old tools, and the totals of kernel-config/test.sh. Needs no VM and
# takes a few seconds.
set -euo pipefail

# shellcheck source=runner/tests/lib/lib.sh
source "$(dirname "$0")/../lib/lib.sh"
trap 'rm -rf "$tmp" "$rt"' EXIT

project="$tmp/my project"
build=$project/build
mkdir -p "$project" "$tmp/system"
cat >"$project/CMakeLists.txt" <<CMAKE
cmake_minimum_required(VERSION 4.4)
project(small CXX)
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
include("$repository/runner/pch.cmake")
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
  cmake -S "$project" -B "$build" -G Ninja -DCMAKE_CXX_COMPILER_LAUNCHER=ccache >"$tmp/out" && builds_with 1 &&
    install_header package.h '#define VALUE 2' && builds_with 2 &&
    install_header added.h '#define VALUE 30' && install_header package.h '#include <added.h>' && builds_with 30 &&
    install_header added.h '#define VALUE 400' && builds_with 400 &&
    rm "$tmp/system/added.h" && install_header package.h '#define VALUE 5' && builds_with 5
}

check 'the precompiled header is rebuilt after a package upgrade' follows_upgrades
check 'an unchanged precompiled header is not rebuilt' compiles_nothing

forgets_other_compiler() (
  mkdir -p "$tmp/checkout/lab/make" "$tmp/checkout/build/small/CMakeFiles/3.25.1"
  cp "$repository/lab/make/lib.sh" "$tmp/checkout/lab/make"
  # shellcheck source=/dev/null
  source "$tmp/checkout/lab/make/lib.sh"
  echo 'set(CMAKE_CXX_COMPILER_VERSION "12.2.0")' >build/small/CMakeFiles/3.25.1/CMakeCXXCompiler.cmake
  touch build/small/old && configure_cmake "$project" small && [[ ! -e build/small/old ]] &&
    touch build/small/new && configure_cmake "$project" small && [[ -e build/small/new ]]
)
check 'only a build directory of another compiler is discarded' forgets_other_compiler

is_refused() { # PROGRAM OUTPUT TEXT: PROGRAM, which prints OUTPUT, stops the build with one line that has TEXT
  local status=0 bin=$tmp/old-$1
  mkdir -p "$bin"
  printf '#!/bin/sh\necho "%s"\n' "$2" >"$bin/$1" && chmod +x "$bin/$1"
  PATH=$bin:$PATH "$repository/runner/build.sh" g++ '' >"$tmp/out" 2>&1 || status=$?
  [[ $status == 3 && $(wc -l <"$tmp/out") == 1 ]] && grep -qF "$3" "$tmp/out"
}
check 'an old GCC is refused' is_refused g++ 14.2.0 'needs GCC 16 or later, but g++ is 14.2.0'
check 'an old CMake is refused' is_refused cmake 'cmake version 4.3.4' 'needs CMake 4.4 or later, but cmake is 4.3.4'

check 'kernel-config/test.sh counts tests, not their assertions' \
  test "$("$repository/kernel-config/test.sh" every_patch_is_listed)" = '1 passed, 0 failed, 0 skipped'

summary
