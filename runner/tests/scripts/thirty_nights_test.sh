#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Replays thirty nights of a git branch from stored results, and checks the headline and the exit code of each. Needs no VM.
set -euo pipefail

# shellcheck source=runner/tests/lib/lib.sh
source "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=runner/tests/lib/nightly_lib.sh
source "$(dirname "$0")/../lib/nightly_lib.sh"
printf '%s\n' 'main | cases | KERNEL | |' 'gfs2 | cases | stock | KERNEL_SRC=6.12 |' >"$tmp/table"
export KERNEL_GIT=$linux#next NOTIFY="cat >$tmp/mail" KEEP_NIGHTS=3
number=0 sizes=()

# night EVENT CODE CI_CODE HEADLINE: CI_CODE is the exit code with --fail-on continuing. HEADLINE has no hashes.
night() {
  local code=0 ci_code headline name
  commit 'other work'
  : >"$tmp/mail"
  "${launcher[@]}" >"$tmp/out" 2>&1 || code=$?
  ci_code=$code
  ((code != 0)) || NOTIFY='' "${launcher[@]}" report --fail-on continuing >/dev/null || ci_code=$?
  headline=$(sed -E 's/^nightly run [0-9TZ]+: //; s/ \[[^][]*\]$//; s/ [0-9a-f]{12} / /; q' "$tmp/mail")
  printf -v name 'night %2d  %-32s exit %d, in CI %d  %s' $((++number)) "$1" "$code" "$ci_code" "$headline"
  if [[ "$code $ci_code $headline" == "${*:2}" ]]; then ok "$name"; else not_ok "$name" "wanted: ${*:2}" "$(tail -n 25 "$tmp/out")"; fi
  ((number % 10 != 0)) || sizes+=("$(du -sk --exclude=linux "$nights" | cut -f1)")
}
quiet_night() { night "${1:-}" 0 0 'nothing new'; }
flake() { echo timeout >"$fake/once-A.One"; }

quiet_night 'first night'
quiet_night
flake
night 'A.One times out once' 1 1 '1 new failure'
check 'no commit is blamed for a failure that does not return' grep -q 'too rare to bisect' "$tmp/mail"
quiet_night
quiet_night
quiet_night
flake
night 'A.One times out once again' 0 0 '1 flaky; nothing new'
quiet_night
echo retried >"$fake/once-A.Two"
night 'an attempt is retried' 0 0 'nothing new; 1 retry'
quiet_night
commit 'before the regression'
commit 'always time out' A.One=timeout
night 'the flaky case always fails' 1 1 'commit ("always time out") breaks A.One; 1 new failure'
night '' 0 1 '1 still failing; nothing new'
check 'a continuing failure keeps its culprit' grep -q 'still failing: .*caused by commit .*always time out' "$tmp/mail"
for rule in new:0 continuing:1; do
  NOTIFY='' "${launcher[@]}" report --fail-on "${rule%:*}" --export "$tmp/export-${rule%:*}" >/dev/null || true
  check "--fail-on ${rule%:*}: junit.xml agrees with the exit code" grep -q "<testsuites .* failures=\"${rule#*:}\"" "$tmp/export-${rule%:*}/junit.xml"
done
ONLY=gfs2 night 'the failing case does not run' 0 1 '1 still failing; nothing new; 3 of the items of main did not run'
commit 'damage the volume' A.One=damage
night 'second defect in the same case' 1 1 'commit ("damage the volume") breaks A.One; 1 new failure'
night '' 0 1 '1 still failing; nothing new'
commit 'fix both' A.One=
quiet_night 'both are fixed'
echo skip >"$fake/all-gfs2"
night 'gfs2 skips all its cases' 1 1 '4 losses of coverage'
night '' 0 1 '4 still untested; nothing new'
rm "$fake/all-gfs2"
quiet_night 'gfs2 runs again'
quiet_night
commit 'drop a semicolon' syntax-error=yes
night 'the build breaks' 1 1 'commit ("drop a semicolon") breaks the build; 1 configuration does not compile; 3 of the items of main did not run'
check "the report has the compiler's message" grep -q "dir.c:7:1: error: expected ';'" "$tmp/mail"
check 'the other configuration has run' grep -qE '^gfs2 +3 ' "$tmp/mail"
night '' 1 1 '1 configuration does not compile; 3 of the items of main did not run'
commit 'fix the build' syntax-error=
quiet_night 'the build is fixed'

commit 'lose an append' A.One=check
echo hang >"$fake/all-main+good"
start_hanging_night --budget 1h
printf '# night %d  a regression, and kill -9 during its reruns\n' $((++number))
kill_night
rm "$fake/all-main+good"
night 'the night after the kill' 1 1 'commit ("lose an append") breaks A.One; 2 problems; 1 still failing'
commit 'fix the append' A.One=
quiet_night 'fixed'
commit 'revert a fix' A.Two=known
night 'a known bug returns' 1 1 'commit ("revert a fix") breaks A.Two; 1 new failure'
commit 'restore the fix' A.Two=
quiet_night 'fixed'
quiet_night
quiet_night

check "three nights are kept; KiB after 10, 20 and 30 nights, without the git tree: ${sizes[*]}" test "$number $(count_nights)" = '30 3' -a "${sizes[2]}" -lt $((sizes[0] * 2))
check 'the builds of bisections are gone' test "$(cd "$nights/roots" && echo *)" = 'gfs2 main'
summary
