#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Runs clang-tidy on the C++ files that changed since BASE, including uncommitted ones. BASE is the first argument. The default is
# the merge base with main, or the previous commit on main itself.
set -euo pipefail
# shellcheck source=lab/make/lib.sh
source "$(dirname -- "$0")/../../../lab/make/lib.sh"

base=${1:-$(git merge-base HEAD origin/main 2>/dev/null || git merge-base HEAD main)}
[[ $(git rev-parse "$base") != $(git rev-parse HEAD) ]] || base=$(git rev-parse --verify -q 'HEAD~1') || exit 0

mapfile -t files < <({ git diff --name-only --diff-filter=d "$base"; git ls-files -o --exclude-standard; } |
  grep -E '^(runner/src|runner/mutants|cases)/.*\.cc$' | sort -u)
((${#files[@]} > 0)) || exit 0
mkdir -p build
configure_cmake runner lint -DO2LAB_PCH=OFF -DO2LAB_TOGETHER=OFF
printf 'clang-tidy: %d files changed since %s\n' "${#files[@]}" "$(git describe --always "$base")"
# clang would take the C++ library of Debian's GCC.
gcc_dir=$(dirname "$("${CXX:-g++}" -print-libgcc-file-name)")
# clang-tidy prints its findings on stdout. Stderr has only notes about suppressed warnings.
printf '%s\n' "${files[@]}" |
  xargs -P "$(nproc)" -n 2 clang-tidy-22 -p build/lint --quiet --extra-arg="--gcc-install-dir=$gcc_dir" 2>/dev/null
