#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Checks the jobs of lab/ci/github.yml and gitlab.yml without running them, and that pipelines_test.sh understands all of both files.
# shellcheck disable=SC2016 # for jq and the CI files
set -euo pipefail

O2LAB=$0
# shellcheck source=runner/tests/lib/lib.sh
source "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=runner/tests/ci/plan.sh
source "$repository/runner/tests/ci/plan.sh"
trap 'rm -rf "$tmp" "$rt"' EXIT

# translate SYSTEM EVENT CHANGED_FILE [SED_SCRIPT]: writes $tmp/plan.
translate() {
  sed "${4:-}" "$repository/lab/ci/$1.yml" | yaml_to_json | make_plan "$1" "$(describe_event "$2" COMMIT BASE 1 "$3")" >"$tmp/plan"
}

plan_has() { jq -e "$1" "$tmp/plan" >/dev/null; }

# refuses SYSTEM SED_SCRIPT WHAT: the edited file must be refused for both events.
refuses() {
  local event
  for event in schedule pull-request; do
    if translate "$1" "$event" fs/ocfs2/file.c "$2" 2>"$tmp/error"; then return 1; fi
    grep -qF "the test does not know $3" "$tmp/error" || return
  done
}

for system in github gitlab; do
  for event in schedule pull-request; do
    name="$system.yml, $event"
    check "$name: the test knows all of the file" translate "$system" "$event" fs/ocfs2/file.c
    check "$name: one build, SHARDS shards and one report run" plan_has \
      '[.[].steps[].arguments[] | scan("make -C o2lab ci-\\w+")[17:]] == ["build", (range(.[0].env.SHARDS | tonumber) | "shard"), "report"]'
    check "$name: the shards are numbered from 1" plan_has '[.[].env.SHARD | values | tonumber] == [range(.[0].env.SHARDS | tonumber) + 1]'
    check "$name: each job has KVM and an init process, and runs as root" plan_has \
      'all(.options == ["--init", "--user", "root", "--device", "/dev/kvm"])'
    check "$name: each job installs the toolchain before it runs make" plan_has \
      'all([.steps[].arguments[] | scan("install-toolchain|make -C")] == ["install-toolchain", "make -C"])'
    check "$name: the report also runs after a failed job" plan_has 'last.runs_after_failure or (.[:-1] | all(.may_fail))'
    check "$name: a failed report fails the pipeline" plan_has 'last.may_fail | not'
    jq '[.[].steps[] | select(.action == "save_cache" and (.arguments[0] | contains("history")))]' "$tmp/plan" >"$tmp/saves"
    mv "$tmp/saves" "$tmp/plan"
    case $event in
      schedule) check "$name: a failed report saves the history too" plan_has 'length > 0 and all(.always)' ;;
      *) check "$name: no job saves the history" plan_has '. == []' ;;
    esac
  done
  for path in fs/{dlm/lock.c,gfs2/file.c,jbd2/commit.c,ocfs2/cluster/tcp.c}; do
    translate "$system" pull-request "$path"
    check "$system.yml: a change of $path starts the jobs" plan_has '. != []'
  done
  translate "$system" pull-request fs/ext4/file.c
  check "$system.yml: a change of fs/ext4 starts no job" plan_has '. == []'
done

translate gitlab schedule ''
check 'gitlab.yml: the schedule reads no cache that a merge request can write' plan_has \
  '[.[].steps[] | select(.action == "restore_cache").arguments[0]] | all(startswith("protected/"))'
check 'gitlab.yml: the schedule saves the history for merge requests too' plan_has \
  'any(last.steps[]; .action == "save_cache" and .arguments[0] == "unprotected/o2lab-history")'

check 'an unknown key of a workflow is refused' refuses github '$a defaults: {run: {shell: bash}}' 'the key defaults'
check 'an unknown key of a container is refused' refuses github 's/options:/volumes: [a], &/' 'the key volumes'
check 'an unknown action is refused' refuses github 's/checkout@v5/checkout@v1/' 'the action actions/checkout@v1'
check 'an unknown input is refused' refuses github 's/fetch-depth: 2/&, lfs: true/' 'the key lfs'
check 'an unknown expression is refused' refuses github 's/github.token/secrets.TOKEN/' 'the expression secrets.TOKEN'
check 'an unknown condition is refused' refuses github 's/always() &&/failure() \&\&/' 'the expression failure()'
check 'an unknown key of a GitLab job is refused' refuses gitlab '$a \  retry: 2' 'the key retry'
check 'an unknown key of a GitLab file is refused' refuses gitlab '$a stages: [test]' 'the top-level key stages'
check 'an unknown rule is refused' refuses gitlab 's/== "schedule"/=~ "schedule"/' 'the condition'
check 'an unknown variable is refused' refuses gitlab 's/CI_NODE_INDEX/CI_JOB_ID/' 'the variable $CI_JOB_ID'
check 'an unknown setting of the runner is refused' refuses gitlab 's/SERIES: none/GIT_DEPTH: 1/' 'the key GIT_DEPTH'
summary
