# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Tests the project's real mails, and the DKMS packages on a source that has taken them. Sourced by test.sh.

# These tests download kernel sources, so they run only if they are requested by name.
test_real_postings_apply() {
  if [[ ${ONLY_TESTS:-} == *real_postings* ]]; then check_real_postings "$(list_recorded_versions | tail -n1)"; fi
}

test_backported_postings_apply() {
  if [[ ${ONLY_TESTS:-} != *backported_postings* ]]; then return; fi
  local version
  for version in $(list_recorded_versions | sed '$d'); do check_real_postings "$version"; done
}

list_recorded_versions() { grep -o '^[0-9.]\+' "$here/versions" | sort -uV; }

check_real_postings() { # VERSION
  name="postings for Linux $1" repo=$scratch/postings-$1 code=0
  local linux=$1 source
  unset O2LAB_SNAPSHOT_URL
  out=$("$here/dkms/source.sh" "$repo/packages" "$linux" 2>&1 && KERNEL_SRC=$linux FROM='Ann Other <ann@example.invalid>' \
    POSTING="$repo/posting" RESULTS="$scratch" "$here/posting/write.sh" --mails-only 2>&1) || code=$?
  expect_code 0
  if ((code)); then return; fi
  source=$(sed -n '1s/^For Linux \([^,]*\),.*/\1/p' "$repo/posting/index.txt")
  source=${XDG_CACHE_HOME:-$HOME/.cache}/o2lab/kernel/src/debian-${source//\~/_}-ocfs2
  mkdir -p "$repo/git/fs"
  cp -r "$source/fs/ocfs2" "$repo/git/fs/"
  expect_postings_apply "$repo/posting" "$source" expect_packages_accept_source
  expect_order_of_sending
}

expect_order_of_sending() {
  out=$(<"$repo/posting/index.txt")
  expect_same 'the first posting' "$(sed -n '/^[0-9]*-merged-/d; s/^[0-9]*-\([^:]*\):.*/\1/p' <<<"$out" | sed -n 1p)" recovery-regression
  expect_same 'its regression report' "$(cat "$repo"/posting/*-recovery-regression/regression-report.txt)" \
    "$(<"$here/../cases/bugs/umount-before-replay/regression-report.txt")"
  expect_same 'the postings that wait for a fix on hold' "$(grep -l '^[0-9]*-hold-' "$repo"/posting/*/prerequisites.txt | grep -v '/[0-9]*-hold-' || true)" ''
  expect_same 'changes of the wire format for stable' "$(cat "$repo"/posting/*-dlm-sudden-death/*.patch | grep -c '^Cc: .*stable')" 0
}

# merge_package: patches a copy of the work tree as a server does, which must omit no fix. Sets package to the package's directory.
merge_package() { # PACKAGE WHAT
  package=$(echo "$repo/packages/$1"/usr/src/*/"$linux") code=0
  rm -rf "$repo/server"
  mkdir "$repo/server"
  cp -rl "$repo/git/fs" "$repo/server/"
  out=$("$here/dkms/server/apply-patches" "$package" "$repo/server" "$repo/history-$1" 2>&1) || code=$?
  expect_same "$1 after $2: the exit code and the number of omitted fixes" "$code $(count_of '^omitted')" '0 0'
  revert_unpackaged_fixes "$1 after $2"
}

# The merge must keep the fixes of the set lab that the source has taken. The rest can then be compared with the package.
revert_unpackaged_fixes() { # WHAT
  local fix
  while read -r fix _; do
    if ! grep -qs '^--- a/fs/ocfs2/' "$here/fixes/$fix" || ! git_here apply -R --check "$here/fixes/$fix" 2>/dev/null; then continue; fi
    if patch -R -p1 -F0 -f -s --no-backup-if-mismatch -d "$repo/server" -i "$here/fixes/$fix"; then
      pass_check
    else
      fail_check "$1 has lost $fix"
    fi
  done < <(grep '^[0-9].* set=lab ' "$here/fixes/series")
}

diff_from_package() { diff -ru "$package/packaged/fs/ocfs2" "$repo/server/fs/ocfs2" || true; }

# Prints how often a diff adds each line, less the removals. That does not depend on the context, or on the order of patches.
count_added_lines() {
  awk '/^[-+]/ && !/^(---|\+\+\+) / { count[substr($0, 2)] += /^-/ ? -1 : 1 } END { for (line in count) if (count[line]) print count[line], line }' | sort
}

# Each package must arrive at the source that the lab tests. The core package must also keep the merged fixes that it does not have.
expect_packages_accept_source() { # WHAT
  local package full_package found_by_full_package fix
  merge_package ocfs2-membership-dkms "$1"
  expect_same "the full set after $1: the difference from the tested source" "$(diff_from_package | sed -n 1,40p)" ''
  full_package=$package found_by_full_package=$out
  merge_package ocfs2-membership-core-dkms "$1"
  expect_same "the core set after $1: the difference from the tested source" "$(diff_from_package | count_added_lines)" "$(
    while read -r fix _; do
      if [[ $out != *"$fix"* ]]; then sed -n '/^diff --git /,$p' "$full_package"/patches/???-"$fix"; fi
    done <<<"$found_by_full_package" | count_added_lines
  )"
}
