#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# `make sanitizer-test`: runs the unit tests under AddressSanitizer and UndefinedBehaviorSanitizer. Without a compiler
# cache, this takes about one CPU hour, which is why it is part of the nightly run and not of `make test`.
set -euo pipefail

# shellcheck source=lab/make/lib.sh
source "$(dirname "$0")/lib.sh"

mkdir -p build
configure_cmake runner asan -DCMAKE_BUILD_TYPE=Debug -DO2LAB_SANITIZE=ON \
  -DCMAKE_CXX_COMPILER_LAUNCHER=ccache -DCMAKE_C_COMPILER_LAUNCHER=ccache
run_step 'compiling the tests with sanitizers' idle:1800 TERM lab/make/compile.sh build/asan o2lab_test
exec_step 'unit tests with sanitizers' 3600 ABRT build/asan/o2lab_test --gtest_brief=1
