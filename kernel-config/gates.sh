#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-only
# Checks the patches before they are posted, on each supported version of Debian's kernel: checkpatch must pass, and building
# fs/ocfs2 with W=1 must give no new warnings. Takes a few minutes per version. test.sh checks that `git am` accepts the patches.
# usage: gates.sh [VERSION...]
set -euo pipefail
shopt -s nullglob inherit_errexit

unset CDPATH
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
for library in common debian source series fixes compile stock kernel; do
  # shellcheck source=/dev/null
  . "$here/lib/$library.sh"
done
trap 'report_unchecked_failure $?' EXIT

locate_cache
set_stage_label stock
declare -A Source Series Build=([source]=Source)
failed=0 passed=0

report_check() { # TEXT FILE: the check has passed if FILE is empty
  if [[ -s $2 ]]; then
    failed=$((failed + 1))
    printf 'not ok %s\n' "$1"
    sed 's/^/  # /' "$2"
  else
    passed=$((passed + 1))
    printf 'ok %s\n' "$1"
  fi
}

# Accepted remarks, by fix. 0084 tests a mode bit by name, as the VFS does. Aligning the arguments in 0085 would exceed 80 columns.
declare -A accepted_remarks=([0084]=SYMBOLIC_PERMS [0085]=PARENTHESIS_ALIGNMENT)

# Prints the complaints of checkpatch. The patch that only moves code is skipped. Three checks are ignored: FILE_PATH_CHANGES,
# because one patch updates MAINTAINERS for all new files; UNKNOWN_COMMIT_ID, because the source has no git history; and
# MISSING_FIXES_TAG, because `make posting` lists those patches. Older versions of checkpatch do not know the Assisted-by tag.
run_checkpatch() {
  local patches patch
  split_lines patches "${Series[patches]}"
  for patch in "${patches[@]}"; do
    if [[ $patch == *-move-the-heartbeat-core-* ]]; then continue; fi
    # The patch is passed on standard input, because checkpatch treats a file that git tracks as source code.
    perl "${Source[pristine]}/scripts/checkpatch.pl" --no-tree --strict --terse --show-types --ignore FILE_PATH_CHANGES,UNKNOWN_COMMIT_ID,MISSING_FIXES_TAG \
      --ignore "${accepted_remarks[$(fix_number "$patch")]:-}" - < <(sed '/^Assisted-by: /d' "$patch") |
      grep -E '^-?:?[0-9]*:? ?.*(ERROR|WARNING|CHECK):' | sed "s,^,${patch##*/}:," || true
  done
}

# Prints the compiler warnings without line numbers, because the patches shift the line numbers.
list_warnings() { # SERIES
  local src=${Build[src]}
  series_apply "$1" Source "$work" >&2
  stock_make Build M="$src/fs/ocfs2" clean >/dev/null 2>&1
  run_with_log "$work/log/w1.log" stock_make Build W=1 M="$src/fs/ocfs2" modules ||
    die_after_build_failure "$work/log/w1.log" 'compiling failed' "$src"
  grep -E ': warning: ' "$work/log/w1.log" | sed -E 's/:[0-9]+(:[0-9]+)?:/:/' | sort -u || true
}

readarray -t versions < <(debian_versions)
(($#)) || set -- "${versions[@]}"
for version; do
  Source=([name]=$version) Series=([name]=${SERIES:-} [fix_set]=${FIXES:-} [last_part]=${SERIES_END:-} [leave_out]=${LEAVE_OUT:-})
  source_identify Source
  series_load Series Source
  source_choose_version Source
  prepend_fixes_to_series Series Source stock
  work=$cache/work/gates-${Source[key]}
  mkdir -p "$work/log"
  set_work_dir Build "$work"
  set_compile_environment "$work"
  source_prepare Source stock "$work"
  download_stock_packages Build
  run_checkpatch >"$work/style"
  report_check "checkpatch on Linux ${Source[version]}" "$work/style"
  declare -A Unpatched=([patches]='' [on_top]=0)
  list_warnings Unpatched >"$work/warnings.before"
  list_warnings Series >"$work/warnings"
  comm -13 "$work/warnings.before" "$work/warnings" >"$work/warnings.new"
  report_check "no new warning on Linux ${Source[version]}" "$work/warnings.new"
done
# Failed checks are reported above. The EXIT trap would misreport them as a failed build stage.
trap - EXIT
printf '%d passed, %d failed\n' "$passed" "$failed"
((failed == 0))
