#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Manages the nightly runs of a single host, one after another, below results/nights/. Each is a fixed plan on kernels that are
# already built; o2lab-nightly also fetches, builds, keeps a budget and prunes.
# Usage: night-latest.sh begin      request a new nightly run, unless an unfinished one exists
#        night-latest.sh continue   start the requested run or resume the interrupted one; exits with 0 if there is none
#        night-latest.sh run        begin, then continue
# JOBS: the number of parallel labs (default auto). PATTERNS: the cases (default all). ARGS: arguments for `o2lab run`.
# See night.sh for more variables.
set -euo pipefail

program=${O2LAB:-$(dirname "$(realpath "${BASH_SOURCE[0]}")")/../../build/o2lab}
[[ -x $program ]] || { echo "${0##*/}: $program: not found: run make runner" >&2; exit 3; }
exec "$program" nightly fixed "$@"
