#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Runs `o2lab nightly` as three CI steps: `make ci-build`, `make ci-shard` and `make ci-report`. Each step may run on another host. They
# exchange archives in the directory $ARTIFACTS, because CI systems do not keep links or file modes. lab/docs/ci.md is the manual.
# Usage: step.sh build|shard|report
set -euo pipefail
shopt -s nullglob

unset CDPATH
repository=$(cd "$(dirname "$(realpath "${BASH_SOURCE[0]}")")/../.." && pwd)
# shellcheck source=lab/nightly/forward_signals.sh
source "$repository/lab/nightly/forward_signals.sh"
step=${1:-} code=0

die() { # CODE TEXT
  printf 'make ci-%s: %s\n' "$step" "$2" >&2
  exit "$1"
}
# A command that fails, for example on a full disk, must not give the exit code of a failed test.
set -E
trap "die 3 'stopped by the error above'" ERR

artifacts=${ARTIFACTS:-$repository/results/ci}
mkdir -p "$artifacts"
artifacts=$(realpath "$artifacts")
root=$artifacts/work
# The CI system keeps this directory in its cache.
state=$artifacts/state/nightly
# The results of `o2lab doctor --compare`, relative to $root. They pass through the archives into the cache, like the history.
approvals=state/o2lab/kvm cached_approvals=$artifacts/state/kvm
export O2LAB_ROOT=$repository XDG_STATE_HOME=$root/state FAIL_ON=${FAIL_ON:-any}

# require_own_directory DIR FILE: the steps replace DIR. They recognise it as their own by FILE, since $ARTIFACTS may have other uses.
require_own_directory() {
  if [[ ! -e $1/$2 && ! -L $1/$2 && -n $(ls -A "$1" 2>/dev/null) ]]; then
    die 2 "$1: this step would remove this directory, which o2lab did not create: set ARTIFACTS to another directory"
  fi
}

pack() { # ARCHIVE TAR_ARGUMENT…
  tar -C "$root" --zstd -cf "$artifacts/$1.part" "${@:2}"
  mv "$artifacts/$1.part" "$artifacts/$1"
}

clear_work() {
  rm -rf "$root"
  mkdir -p "$root"/{runner,nights,"$approvals"} "$state" "$cached_approvals"
  ln -s "$repository/kernel-config" "$root"
}

unpack_build() {
  [[ -f $artifacts/build.tar.zst ]] || die 2 "$artifacts/build.tar.zst: not found: download the artifact of the job that ran make ci-build"
  clear_work
  tar -C "$root" -xf "$artifacts/build.tar.zst"
  ln -s "$(<"$root/night")" "$root/nights/latest"
}

nightly() { run_forwarding_signals "$root/runner/o2lab" nightly "$@" --dir "$root/nights" || code=$?; }

# Adds all modules of each packaged kernel to the builds, since a case may request any of them (kernel-config/add-modules.sh).
link_packaged_modules() {
  local kernel modules file
  for kernel in "$root"/nights/roots/*/build/kernel/*/build.json; do
    modules=$(jq -r '"\(.all_modules // "stock/\(.release)")/lib/modules/\(.release)"' "$kernel")
    for file in "${XDG_CACHE_HOME:-$HOME/.cache}/o2lab/kernel/$modules"/*; do
      # These links point to the headers.
      if [[ ${file##*/} =~ ^(build|source)$ ]]; then continue; fi
      mkdir -p "${kernel%/kernel/*}/all-modules/$modules"
      ln -sf -t "${kernel%/kernel/*}/all-modules/$modules" "$file"
    done
  done
}

# A shard has no build tree. If this fails for a kernel, the shard tries again and reports the reason.
build_sleep_modules() {
  local kernel
  for kernel in "$root"/nights/roots/*/build/kernel/*/; do
    "$repository/kernel-config/sleep/build.sh" "$kernel" "$root/sleep" &>/dev/null || true
    rm -rf "$root/sleep"
  done
}

# The kernels are built only here, because the hash of a tree includes the times of its files, which differ in each checkout.
build() {
  local file files
  export LEGS=${LEGS:-$KERNEL:standard}
  # Without a tree, a pipeline tests the recorded version of Debian's kernel, and not the newest.
  [[ -n ${KERNEL_GIT:-} ]] || export KERNEL_SRC=${KERNEL_SRC:-$(sed -n 's/^default_version=//p' "$repository/kernel-config/lib/common.sh")}
  rm -rf "$artifacts"/{build,shard-*}.tar.zst "$artifacts/report"
  clear_work
  for file in "$repository"/build/runner/{o2lab,*.so}; do strip --strip-debug -o "$root/runner/${file##*/}" "$file"; done
  cp -a "$state/." "$root/nights"
  cp -a "$cached_approvals/." "$root/$approvals"
  nightly build "${SHARDS:-1}" --keep-nights all --compare-accelerators
  [[ -e $root/nights/latest ]] || return 0
  readlink "$root/nights/latest" >"$root/night"
  link_packaged_modules
  build_sleep_modules
  files=("$root"/nights/{[0-9]*,roots/*/build,histor[y],*.json})
  pack build.tar.zst --dereference runner night "$approvals" "${files[@]#"$root"/}"
  echo "wrote $artifacts/build.tar.zst"
}

# A failed case does not fail this step, because the report decides.
shard() {
  local number=${SHARD:-1} shards night file files
  unpack_build
  night=$root/nights/$(<"$root/night")
  shards=$(<"$night/shards")
  if ! [[ $number =~ ^[1-9][0-9]{0,2}$ ]] || ((number > shards)); then die 2 "SHARD=$number: make ci-build has planned the shards 1 to $shards"; fi
  cp -a "$root/$approvals" "$root/approvals-of-build"
  nightly shard $((number - 1))
  if [[ -n ${BUNDLES:-} ]]; then
    for file in "$night"/*/shard-*/[0-9]*/cases/*/bundle.tar.zst; do install -D -m 644 "$file" "$BUNDLES/${file#"$night"/}" && rm "$file"; done
  fi
  files=("$night"/shard-$((number - 1)).* "$night"/*/shard-$((number - 1)))
  # An unchanged copy would overwrite the new result of another shard.
  for file in "$root/$approvals"/*.json; do cmp -s "$file" "$root/approvals-of-build/${file##*/}" || files+=("$file"); done
  pack "shard-$number.tar.zst" night "${files[@]#"$root"/}"
}

report() {
  local file action=report
  unpack_build
  for file in "$artifacts"/shard-*.tar.zst; do tar -C "$root" -xf "$file"; done
  cp -a "$state/." "$root/nights"
  cp -a "$root/$approvals/." "$cached_approvals"
  rm -rf "$artifacts/report"
  # A job without a budget may have no time for reruns and bisections.
  if [[ -n ${BUDGET:-} ]]; then action=finish; fi
  nightly "$action" --export "$artifacts/report"
  for file in "$root"/nights/{histor[y],*.json}; do cp -a "$file" "$state"; done
  if [[ -n ${GITHUB_STEP_SUMMARY:-} && -e $artifacts/report/summary.md ]]; then cat "$artifacts/report/summary.md" >>"$GITHUB_STEP_SUMMARY"; fi
}

require_own_directory "$root" kernel-config
require_own_directory "$artifacts/report" results.ktap
case $step in
  build) build ;;
  shard) shard ;;
  report) report ;;
  *) die 2 'usage: step.sh build|shard|report' ;;
esac
exit "$code"
