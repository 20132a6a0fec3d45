#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# `make kernel`: builds one kernel, with a time limit.
# Usage: build-kernel.sh FLAVOUR[@NAME]
set -euo pipefail

# shellcheck source=lab/make/lib.sh
source "$(dirname "$0")/lib.sh"

if [[ -n ${KERNEL_CONFIG:-} && $1 != custom* ]]; then
  echo "make kernel: KERNEL_CONFIG defines the flavour custom, and does not apply to KERNEL=$1: omit one of the two" >&2
  exit 2
fi
build_kernel "$1" exec_step
