#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Performs a nightly run on one or several hosts: runs every leg of a plan in shards, and merges the results into one run directory.
# After any interruption (reboot, kill, loss of a host), the same command resumes the run.
# Usage: night.sh plan NIGHT_DIR [SHARDS [ARGUMENT of `o2lab plan`…]]   assign the cases to shards, unless the plan exists
#        night.sh shard NIGHT_DIR INDEX [ARGUMENT of `o2lab run`…]      run the remaining cases of one shard
#        night.sh merge NIGHT_DIR [RESULTS_DIR]                         merge the results of all shards; exits with the overall result
#        night.sh all NIGHT_DIR [ARGUMENT of `o2lab run`…]              plan, run and merge on this host
# O2LAB: the program (build/o2lab). LEGS: the runs to perform, as "KERNEL:SELECTION …" (stock:all debug:all stock:nightly).
# Exit codes, as for o2lab: 0 all passed, 1 a case failed or has no result or a shard did not finish, 2 bad usage, 3 a problem of this
# host, 4 nothing ran.
set -euo pipefail

program=${O2LAB:-$(dirname "$(realpath "${BASH_SOURCE[0]}")")/../../build/o2lab}
[[ -x $program ]] || { echo "${0##*/}: $program: not found: run make runner" >&2; exit 3; }
exec "$program" nightly fixed "$@"
