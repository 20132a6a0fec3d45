# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Functions for the scripts that the Makefile calls. Sourcing this file changes to the top of the checkout.
#
# The Makefile must call these scripts directly, and they must not start a step from a subshell: when make is terminated, part.sh
# notices only the death of its own parent.

unset CDPATH
cd "$(dirname "${BASH_SOURCE[0]}")/../.." || exit
root=$(pwd -P)
# make exports O2LAB and PART if its command line overrides them. PART is shell text, as in a recipe.
o2lab=${O2LAB:-build/o2lab}
part_command=${PART:-lab/make/part.sh}

# run_step NAME LIMIT SIGNAL COMMAND…: runs COMMAND with a time limit in seconds (see part.sh).
run_step() { eval "$part_command" '"$@"'; }

# exec_step NAME LIMIT SIGNAL COMMAND…: like run_step, for the last step of a script. The step replaces the script, so that a
# terminated make waits until the step has cleaned up.
exec_step() { eval exec "$part_command" '"$@"'; }

# build_kernel FLAVOUR[@NAME] [exec_step]: see kernel-config/variant.sh for NAME.
build_kernel() {
  local command=(kernel-config/build.sh) label=$1
  if [[ ${1%%@*} == stock ]]; then label=patched${1#stock}; fi
  if [[ $1 == *@* ]]; then command=(kernel-config/variant.sh "$1"); fi
  KERNEL=$1 "${2:-run_step}" "kernel $label" idle:2700 TERM "${command[@]}"
}

# configure_cmake SOURCE_DIR NAME OPTION…: configures build/NAME. The output of CMake is printed only if it fails.
configure_cmake() {
  local output version recorded=("build/$2"/CMakeFiles/*/CMakeCXXCompiler.cmake)
  # CMake keeps the compiler that it found first, also after a newer one has been installed.
  if [[ -e ${recorded[0]} ]] && version=$("${CXX:-g++}" -dumpfullversion 2>/dev/null) &&
    ! grep -qF "CMAKE_CXX_COMPILER_VERSION \"$version\"" "${recorded[@]}"; then
    rm -rf "build/$2"
  fi
  # On a full disk, the log lacks the error.
  output=$(cmake -S "$1" -B "build/$2" -G Ninja "${@:3}" 2>&1 | tee "build/$2-cmake.log") || {
    printf '%s\n' "$output" >&2
    exit 3
  }
}
