#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# `make kernel`: builds one kernel, with a time limit.
# Usage: build-kernel.sh FLAVOUR[@NAME]
set -euo pipefail

# shellcheck source=runner/tests/make_lib.sh
source "$(dirname "$0")/../runner/tests/make_lib.sh"

build_kernel "$1" exec_step
