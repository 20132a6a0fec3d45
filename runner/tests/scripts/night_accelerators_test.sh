#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests what `o2lab nightly` does about KVM, with fake builds and runs. Needs no VM.
set -euo pipefail

# shellcheck source=runner/tests/lib/lib.sh
source "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=runner/tests/lib/nightly_lib.sh
source "$(dirname "$0")/../lib/nightly_lib.sh"

echo 'main | cases | stock | |' >"$tmp/table"
touch "$fake/kvm"
echo timeout | tee "$fake/A.One" >"$fake/once-A.Two"
nightly 'a failure under both accelerators' 1 '^main: A.One: new: .*also fails under TCG$'
check 'a failure under KVM only stays a failure' grep -q '^main: A.Two: new: .*under KVM only' "$tmp/out"
check 'a case that passes runs once' test "$(grep -c A.Three "$fake/ran")" = 1

# The fake checkout has no builds, so this boots no node.
if grep -q 'doctor --compare' <(O2LAB_ROOT=$tree lab doctor --results "$tmp"); then
  check 'the first night compares the accelerators' grep -q '^main: compared .*accelerators.log' "$tmp/out"
else
  check 'a host without KVM compares nothing' test ! -e "$nights/latest/main/shard-0/accelerators.log"
  skip 'the first night compares the accelerators' 'no KVM'
fi

rm "$fake/kvm"
ARGS='--accel tcg' nightly 'a failure under TCG' 0 '^main: A.One: still failing' --fail-on new
check 'a failure under TCG runs once' test "$(grep -c A.One "$fake/ran")" = 1
check 'a night with --accel compares nothing' test ! -e "$nights/latest/main/shard-0/accelerators.log"
summary
