#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Replays pipelines of lab/ci/step.sh in which a commit makes a case fail under KVM only. Each job has a new host name, and gets
# only the archives and state/. The builds and the results of nodes are fake, and all decisions are real. Needs no VM.
set -euo pipefail

# shellcheck source=runner/tests/lib/lib.sh
source "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=runner/tests/lib/nightly_lib.sh
source "$(dirname "$0")/../lib/nightly_lib.sh"
mock_kvm
mkdir -p "$tree/build/runner" "$tmp/bin" "$tmp/state-cache"
cp "$repository/runner/testdata/nightly/o2lab" "$tree/build/runner"
# shellcheck disable=SC2016 # the script's arguments
printf '#!/bin/sh\ncp "$4" "$3"\n' | install /dev/stdin "$tmp/bin/strip"
echo 'main | cases | KERNEL | |' >"$tmp/table"
jobs=0 ci=$tmp/ci

job() { # STEP VARIABLE=VALUE…
  rm -rf "$ci/work" "$ci/state"
  [[ $1 == shard ]] || cp -a "$tmp/state-cache" "$ci/state"
  "${mock[@]}" "${launcher[@]:0:${#launcher[@]}-1}" PATH="$tmp/bin:$PATH" ARTIFACTS="$ci" KERNEL=lab SHARDS=2 BUDGET=5h FAIL_ON=continuing \
    MOCK_HOST_NAME="runner-$((++jobs))" "${@:2}" "$tree/lab/ci/step.sh" "$1" >>"$tmp/out" 2>&1
}

# pipeline NAME CODE REGEX: checks the exit code and the output of the report job. The variables build, shard1, shard2 and report
# have further settings for one job, and `all` for every job.
pipeline() {
  local code=0
  rm -rf "$ci" && mkdir "$ci"
  : >"$tmp/out" && : >"$fake/accelerators" && : >"$fake/judged-on"
  # shellcheck disable=SC2086 # lists of settings
  {
    job build KERNEL_SRC="$linux" ${all:-} ${build:-} && job shard SHARD=1 ${all:-} ${shard1:-} && job shard SHARD=2 ${all:-} ${shard2:-} &&
      : >"$tmp/out" && job report KERNEL_GIT="$linux" ${all:-} ${report:-}
  } || code=$?
  if ((code == $2)) && grep -qE -- "$3" "$tmp/out"; then ok "$1"; else not_ok "$1" "exit $code ($2 wanted), /$3/ wanted:" "$(tail -n 20 "$tmp/out")"; fi
  [[ ${build:-} == *KERNEL_BASELINE* ]] || cp -a "$ci/state/." "$tmp/state-cache"
}
has_compared() { (($(wc -l <"$fake/judged-on") == $1)); }
has_used_only_kvm() { grep -q '^main:.* kvm$' "$fake/accelerators" && ! grep -v '^main:A.Two ' "$fake/accelerators" | grep -q '^main.* tcg$'; }

commit first
pipeline 'the first night' 0 '^main: all cases use KVM: .* \(see .*accelerators.log\)$'
check 'the first night compares once' has_compared 1
check 'the report has the log that its remark names' test -s "$ci/report/$(sed -n 's/.*(see \(.*\))$/\1/p' "$tmp/out")"
check 'the shards use KVM' has_used_only_kvm

commit harmless
commit 'add a race' A.Two=kvm-damage
culprit=$(git -C "$linux" rev-parse --short=12 HEAD)
commit 'harmless too'
pipeline 'the night after the bad commit is red, and names it' 1 "^nightly run .*: commit $culprit .*add a race.* breaks A.Two"
sed -n 's/^nightly run /# &/p' "$tmp/out"
check 'the second night does not compare' has_compared 0
check 'junit.xml has the failure' grep -q '<testsuites .* failures="1"' "$ci/report/junit.xml"
check 'the bisection uses KVM' has_used_only_kvm
check 'the printed command has the accelerator and the clock' grep -qE 'reproduce.* run A.Two .*--accel kvm --clock skip' "$tmp/out"

all=MOCK_KVM=no pipeline 'a night without KVM does not call the failure fixed' 1 \
  '^main: A.Two: it cannot be repeated here with --accel kvm --clock skip: /dev/kvm does not exist$'
commit 'fix the race' A.Two=
pipeline 'a night with KVM sees the fix' 0 ': nothing new \['

commit 'add another race' A.Three=kvm-timeout
report=MOCK_KVM=no pipeline 'a report job without KVM concludes nothing' 1 'A.Three fails in main; the search for the cause continues'
check 'a report job without KVM says why' grep -qE 'remark.*cannot be repeated here with --accel kvm --clock skip: /dev/kvm' "$tmp/out"
check 'a report job without KVM reruns nothing' test "$(grep -c '^main+' "$fake/accelerators")" = 0
report=MOCK_HOST_KERNEL=untested pipeline 'a report job on an untested host uses KVM, and names the commit' 1 '^nightly run .*add another race.* breaks A.Three'
commit 'fix that too' A.Three=

shard1=MOCK_HOST_KERNEL=other pipeline 'a shard on other hardware' 0 '^main: all cases use KVM: .*shard-0/accelerators.log'
check 'a shard on other hardware compares for itself' has_compared 1
all=MOCK_HOST_KERNEL=other pipeline 'the next night on that hardware' 0 'nothing new'
check 'the approval of a shard is kept' has_compared 0

commit 'propose a race' A.Two=kvm-damage
all=FAIL_ON=new build=KERNEL_BASELINE=HEAD^ report=KERNEL_GIT= pipeline 'a pull request inherits the approval' 1 '^main: A.Two: new: .*under KVM only'
check 'a pull request does not compare' has_compared 0
check 'the base runs under KVM too' grep -qx 'main+base:A.Two kvm' "$fake/accelerators"
summary
