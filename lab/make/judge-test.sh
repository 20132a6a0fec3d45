#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# `make judge-test`: checks the layout of the HTML report, then runs the cases on kernels with planted defects.
set -euo pipefail

# shellcheck source=lab/make/lib.sh
source "$(dirname "$0")/lib.sh"

O2LAB=$root/$o2lab run_step 'layout of the HTML report' 300 TERM runner/tests/scripts/browser_test.sh
O2LAB=$root/$o2lab exec_step 'planted defects' 5400 TERM runner/tests/nodes/planted_test.sh
