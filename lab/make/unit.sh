#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# `make unit`: compiles some directories of runner/src file by file, and runs their unit tests. The build directory keeps this
# setting, so `make runner` also compiles only the edited file. Without a directory, the setting is reset and all unit tests run.
# Usage: unit.sh 'DIRECTORY…' [OPTION of GoogleTest…]
set -euo pipefail

# shellcheck source=lab/make/lib.sh
source "$(dirname "$0")/lib.sh"
read -ra directories <<<"$1"
shift

setting='' program=o2lab_test
for given in "${directories[@]}"; do
  directory=${given#runner/src/}
  if [[ ! $directory =~ ^([a-z_]+/?)+$ || -z $(find "runner/src/$directory" -name '*_test.cc' 2>/dev/null) ]]; then
    echo "make unit: DIR=$given: runner/src has no such directory with unit tests: use a name such as judge or commands/try" >&2
    exit 2
  fi
  setting+=${setting:+;}${directory%/} program=o2lab_unit
done

grep -qxF "O2LAB_UNIT_DIRS:STRING=$setting" build/runner/CMakeCache.txt || cmake build/runner "-DO2LAB_UNIT_DIRS=$setting" >/dev/null
run_step 'compiling the tests' idle:1800 TERM lab/make/compile.sh build/runner "$program"
exec_step 'unit tests' 900 ABRT "build/runner/$program" --gtest_brief=1 "$@"
