#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# `make night-builds`: builds all kernels and images that a nightly run on KERNEL needs.
# Usage: builds.sh KERNEL
set -euo pipefail

# shellcheck source=lab/make/lib.sh
source "$(dirname "$0")/../make/lib.sh"
kernel=$1

# The kernel of the user comes last, so that it stays the default. A tree or tarball cannot be built as the flavour patched.
kernels=(debug patched "$kernel")
source_path=${KERNEL_SRC:-}
if [[ -e ${source_path/#\~\//${HOME:-}/} ]]; then kernels=(debug "$kernel"); fi
run_step kernels idle:2700 TERM "$o2lab" build "${kernels[@]}"
run_step "builds for $kernel" idle:2700 TERM "$o2lab" run --build-only --selection all --kernel "$kernel"
KERNEL_CONFIG='' run_step 'builds for debug' idle:2700 TERM "$o2lab" run --build-only --selection all --kernel debug

# The server images are optional: without them, the cases Servers.* are skipped and report the reason.
if [[ $EUID -eq 0 ]]; then make servers RELEASE= || true; fi
