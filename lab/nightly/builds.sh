#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# `make night-builds`: builds all kernels and images that a nightly run on KERNEL needs.
# Usage: builds.sh KERNEL
set -euo pipefail

# shellcheck source=lab/make/lib.sh
source "$(dirname "$0")/../make/lib.sh"
kernel=$1

sort_unique() { printf '%s\n' "$@" | LC_ALL=C sort -u; }

kernels=("$kernel" debug)
# A tree or tarball has no binary kernel from Debian. The one case that needs the flavour stock is then skipped.
source_path=${KERNEL_SRC:-}
if [[ ! -e ${source_path/#\~\//${HOME:-}/} ]]; then kernels+=(stock); fi
for name in $(sort_unique "${kernels[@]}"); do build_kernel "$name"; done

# Debian's unpatched kernel has no variants.
for name in $(sort_unique "$kernel" debug); do
  if [[ $name == debian* ]]; then continue; fi
  build_kernel "$name@none"
  build_kernel "$name@other-protocol"
done

build_stack_image

# The server images are optional: without them, the cases Servers.* are skipped and report the reason.
if [[ $EUID -eq 0 ]]; then make servers RELEASE= || true; fi
