#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests that a row with the lab's fixes blames a commit only for what the commit has done, with fake builds and runs. Needs no VM.
set -euo pipefail

# shellcheck source=runner/tests/lib/lib.sh
source "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=runner/tests/lib/nightly_lib.sh
source "$(dirname "$0")/../lib/nightly_lib.sh"

export KERNEL_SRC=$linux SERIES=none
printf '%s\n' 'main | cases | KERNEL | |' 'fixes | cases | KERNEL | WITH=fixes |' >"$tmp/table"
add_fix() { mkdir -p "$fake/fixes/$1" && echo "$3" >"$fake/fixes/$1/$2"; } # NUMBER CASE RESULT
fixes_of() { grep -oE '[+][0-9]+' "$nights/roots/$1/build/main-kernel/hash" | paste -sd ''; } # ROOT

add_fix 01 A.One pass
add_fix 02 A.Three pass
commit 'first'
nightly 'a night with the fixes' 0 '^fixes +3 +0 '
commit 'conflict with a fix' conflicts=01
nightly 'a conflict with a fix is no finding' 0 '^fixes +3 +0 '
add_fix 03 A.Two damage
commit 'harmless'
nightly 'a defect of a new fix is not blamed on the tree' 0 '^fixes: A.Two: new with a change of the lab'

echo timeout >"$fake/fixes/02/A.Three"
commit 'harmless too'
nightly 'nor is a defect in the new text of a fix' 0 '^fixes: A.Three: new with a change of the lab'
echo pass >"$fake/fixes/02/A.Three"
commit 'break a case' A.One=check
nightly 'a defect of a commit counts, also in a night with other fixes' 1 'break a case' --only fixes
commit 'repair it, and add a defect that its first night misses' A.One=timeout
echo pass >"$fake/once-A.One"
nightly 'the night that misses it' 0 '^fixes +2 +1 ' --only fixes
commit 'harmless once more'
nightly 'with unchanged fixes, a defect of the last good commit counts' 1 '^fixes: A.One: new' --only fixes

commit 'move the conflict' conflicts=03 A.One=
nightly 'a pull request that conflicts with a fix' 0 '^fixes +3 +0 ' --base HEAD^ --only fixes
check 'the pull request and its base have the same fixes' test "$(fixes_of fixes) $(fixes_of fixes+base)" = '+02 +02'
commit 'let the defective fix apply' conflicts=
nightly 'a pull request is not blamed for a fix that its base cannot have' 0 '^fixes +3 +0 ' --base HEAD^ --only fixes
commit 'harmless again'
nightly 'nor for one that the base has' 0 '^fixes: A.Two: also on the baseline' --base HEAD^ --only fixes
rm -r "$fake"/fixes/0[13]
commit 'break it again' A.One=check
nightly 'a defect of the pull request counts' 1 '^fixes: A.One: new: ' --base HEAD^ --only fixes
summary
