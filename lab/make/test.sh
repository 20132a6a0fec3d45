#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# `make test`: runs all tests that need no VM, after build/o2lab has been built. Stops at the first step that fails.
# totals.awk recognises the lines "# unit tests of …".
set -euo pipefail

# shellcheck source=lab/make/lib.sh
source "$(dirname "$0")/lib.sh"

if [[ -n ${O2LAB_CI:-} ]]; then run_step 'linters' 1200 TERM make lint; fi
run_step 'kernel build tests' 1500 TERM kernel-config/test.sh
run_step 'image build tests' 900 TERM images/test.sh
run_step 'tests of package and module layers' 300 TERM images/layer/layer_test.sh

configure_cmake images/agent agent -DCMAKE_BUILD_TYPE=Debug -DO2MEMBER_TESTS=ON -DO2MEMBER_SANITIZE=ON \
  -DCMAKE_CXX_COMPILER_LAUNCHER=ccache
run_step 'compiling the membership agent' 1200 TERM ninja -C build/agent --quiet
echo '# unit tests of the membership agent'
run_step 'membership agent tests' 300 ABRT build/agent/o2member_test --gtest_brief=1
O2MEMBER=$root/build/agent/o2member run_step 'membership agent command line' 120 TERM images/agent/test/cli_test.sh

run_step 'compiling the tests' 1800 TERM ninja -C build/runner --quiet o2lab_test
echo '# unit tests of o2lab'
run_step 'unit tests' 900 ABRT build/runner/o2lab_test --gtest_brief=1

O2LAB=$root/$o2lab run_step 'command line tests' 600 TERM runner/tests/scripts/cli_test.sh
O2LAB=$root/$o2lab run_step 'tests of the help' 120 TERM runner/tests/scripts/help_test.sh
O2LAB=$root/$o2lab run_step 'tests of the manual' 300 TERM runner/tests/scripts/docs_test.sh
O2LAB=$root/$o2lab run_step 'tests of the selection' 120 TERM runner/tests/scripts/selection_test.sh
run_step 'script tests' 120 TERM runner/tests/scripts/scripts_test.sh
run_step 'nightly launcher tests' 600 TERM runner/tests/scripts/nightly_test.sh
run_step 'tests of the host checks' 120 TERM runner/tests/scripts/host_checks_test.sh
run_step 'build system tests' 300 TERM runner/tests/scripts/build_test.sh
run_step 'tests of unfinished runs' 300 TERM runner/tests/scripts/unfinished_test.sh
if command -v chromium >/dev/null; then run_step 'layout of the HTML report' 300 TERM runner/tests/scripts/browser_test.sh --optional; fi
run_step 'installed program tests' 300 TERM runner/tests/scripts/installed_test.sh
run_step 'compiling the cases of earlier releases' 600 TERM ninja -C build/runner --quiet releases
exec_step 'compatibility tests' 300 TERM runner/tests/scripts/promises_test.sh
