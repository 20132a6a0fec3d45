#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Makes runner/testdata/releases/COMMIT.tar.xz from real runs of a release. Boots nodes and builds modules.
# Usage: record_release.sh CHECKOUT WORK_DIR
# CHECKOUT contains the release with its program, the kernel stock and the default image, but no debug kernel.
# CHECKOUT is not modified. Steps that WORK_DIR records as done are not repeated.
set -euo pipefail

(($# == 2)) || { echo 'usage: record_release.sh CHECKOUT WORK_DIR' >&2; exit 2; }
unset CDPATH GTEST_TOTAL_SHARDS GTEST_SHARD_INDEX SERIES
tools=$(dirname "$(realpath "$0")")
checkout=$(realpath "$1")
mkdir -p "$2"
cd "$2"
work=$PWD
export O2LAB_ROOT=$work XDG_STATE_HOME=$work/state O2LAB=$work/build/o2lab
export O2LAB_KEEP_BUILDS=yes O2LAB_KEEP_CACHE=yes O2LAB_MINIMAL=yes
if [[ ! -e build ]]; then
  git -C "$checkout" archive HEAD cases images kernel-config lab | tar -x
  mkdir build printed runs
  cp -a "$checkout"/build/{kernel,image} build
  ln -s "$checkout/build/o2lab" build
fi
one=Backends.SecondOneRegisters
two=HeartbeatMode.RefusesEveryOtherWord

# record NAME COMMAND…: saves the output and the exit code of the command.
record() {
  local code=0
  [[ ! -e printed/$1.exit ]] || return 0
  "${@:2}" >"printed/$1" </dev/null || code=$?
  echo "$code" >"printed/$1.exit"
  echo "$1: exit $code"
}
# run NAME ARGUMENT…: runs o2lab, and links runs/NAME to the run directory.
run() {
  local code=0
  build/o2lab "${@:2}" --results runs || code=$?
  ln -sfn "$(readlink runs/latest)" "runs/$1"
  return "$code"
}
# stop NAME SIGNAL: starts three rounds of a case, and sends the signal after the first.
stop() {
  local pid code=0
  rm -f runs/latest
  set -m # without job control, a background process ignores SIGINT
  build/o2lab run "$one" --repeat 3 --results runs &
  pid=$!
  set +m
  until grep -qs '^{"case"' runs/latest/progress.jsonl || ! kill -0 "$pid"; do sleep 0.05; done
  kill -s "$2" "$(pgrep -o -P "$pid")"
  wait "$pid" || code=$?
  ln -sfn "$(readlink runs/latest)" "runs/$1"
  return "$code"
}
night() {
  LEGS=stock:all lab/nightly/night.sh plan night 2 "$one" "$two"
  lab/nightly/night.sh shard night 0 --repeat 2
  lab/nightly/night.sh shard night 1 --repeat 2
  lab/nightly/night.sh merge night night/merged
}
# Runs `o2lab try` on a patch that keeps stale negative dentries, with a script that detects them.
try_patch() {
  SERIES_END=none KERNEL=stock kernel-config/build.sh --files source fs/ocfs2/dlmglue.c >&2
  mkdir -p try
  sed -E 's/^\t\toi->ip_dir_lock_gen\+\+;/\t\tif (lockres->l_level == DLM_LOCK_EX)\n\t&/' source/fs/ocfs2/dlmglue.c |
    diff -U1 --label a/fs/ocfs2/dlmglue.c --label b/fs/ocfs2/dlmglue.c source/fs/ocfs2/dlmglue.c - >try/patch.diff || true
  printf '%s\n' '# Nodes: 2' "node1 'mkdir /mnt/d'; refuse node2 'stat /mnt/d/f'" "node1 'touch /mnt/d/f'; node2 'stat /mnt/d/f'" >try/new-name.sh
  run try try try/patch.diff --cases try/new-name.sh --topology short --json
}

# Two nights of o2lab-nightly. The second has the unpatched kernel, and therefore a known failure and a skip.
nightly() {
  local launcher=(env KERNEL_SRC=6.12 lab/nightly/o2lab-nightly --dir nights --table nightly.table --keep all --jobs 1 "$one" Bug.UnlinkKeepsCtime)
  echo 'main | cases | stock | | --topology short --bundles 0' >nightly.table
  "${launcher[@]}"
  echo 'main | cases | stock@none | | --topology short --bundles 0' >nightly.table
  "${launcher[@]}"
}

record passed run passed run "$one" Bug.UnlinkKeepsCtime --repeat 2
record filtered run filtered run "$one" "$two" "--gtest_filter=$one"
record no-skips run no-skips run "$one" Locking.QuorumLockIsSafeAgainstTheIdleTimer --no-skips
record rate run rate run "$one" --until-confident 0.95 --rate 0.05 --repeat 2
record known run known run --kernel stock@none --bundles 0 Bug.{AppendLost,AttributeTotal,CopyWithinFileFails,EmptyFileShowsOldData} \
  Bug.{FailedWriteStaysOrphaned,RmdirOfUnreadDirectory,ShortRegionName,UuidOfUnreadableDisk} Debugfs.ListsOfO2netAreReadInSilence
record failed run failed run Storage.AdjacentSectorsOfAllNodesAreAllKept --naive-disk --bundles 1
# Costs raise history.db to its newest format.
record costs run costs run Cost.SmallFiles
record night night
record history.json build/o2lab history --json --results runs
record compare.json build/o2lab compare runs/passed runs/rate --json --results runs
record morning.json build/o2lab morning --night '*' --json --results runs
record interrupted stop interrupted INT
record killed stop killed KILL
record list.json build/o2lab list --json
record doctor.json build/o2lab doctor --json
record try.json try_patch
record bisect run bisect bisect "$two" --find fix --parts --good 10 --bad 09
record fuzz run fuzz fuzz --kernel stock@none --seed 1 --time 2m --until-fail --jobs 1
record sweep run sweep sweep LockUser --points 'CONVERT_LOCK-reply-flock' --jobs 1
record nightly nightly

exec "$tools/pack_release.sh" "$checkout"
