# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Tests of what counts as a changed fix, and of the fixes that the DKMS package gets. Sourced by test.sh.

current_hash() { "$repo/kernel-config/check-fixes/review.sh" 'Ann: no findings' "$1" | cut -d' ' -f2; } # NUMBER

test_package_hash_ignores_changelog_and_line_numbers() {
  new_checked_repo fix_hash
  add_fix 01-a.patch 10
  local fixes=$repo/kernel-config/fixes original edit
  original=$(current_hash 01)
  cp -r "$fixes" "$repo/original"
  out=
  sed -i -e '1i Subject: why\n\n- a list\n+ more\n---\n super.c | 2 +-' -e 's/^@@ -7,7 +7,7 @@.*/@@ -8,6 +8,6 @@ f()/' -e '/line 7$/d' \
    -e 's/line 8$/other context/' -e '$a -- \n2.39' "$fixes/01-a.patch"
  mkdir "$fixes/6.1"
  cp "$repo/original/01-a.patch" "$fixes/6.1/"
  expect_same 'the hash after a change of changelog, line numbers and context' "$(current_hash 01)" "$original"
  for edit in 's/ fixed$/  fixed/ 01-a.patch' 's/^-\/\/.*/--x/ 01-a.patch' 's/super.c/file.c/ 01-a.patch' 's/fixed$/old/ 6.1/01-a.patch' \
    's/$/since=6.12/ series' 's/line.9$/before/ 01-a.patch' 's/line.11$/after/ 01-a.patch' '/^6.1 /a7.3\tsid\t7.3.1-1 ../versions'; do
    cp "$repo"/original/* "$fixes/"
    cp "$repo/original/01-a.patch" "$fixes/6.1/"
    sed -i "${edit% *}" "$fixes/${edit##* }"
    if [[ $(current_hash 01) == "$original" ]]; then fail_check "the hash ignores $edit"; else pass_check; fi
  done
}

hash_of_hunk() { # LINE...
  printf '%s\n' '--- a/f.c' '+++ b/f.c' "@@ -1,$(($# - 1)) +1,$# @@" "$@" >"$repo/kernel-config/fixes/01-a.patch"
  current_hash 01
}

test_package_hash_covers_place_and_version() {
  new_checked_repo fix_hash_place
  add_fix 01-a.patch 10
  local fixes=$repo/kernel-config/fixes original
  out=
  original=$(hash_of_hunk '  a();' ' ' '+ wait();' ' ' '  /* why */' '  lock();')
  expect_same 'the hash with another comment' "$(hash_of_hunk '  a();' ' ' '+ wait();' ' ' '  /*' '   * because')" "$original"
  if [[ $(hash_of_hunk '  lock();' ' ' '+ wait();' ' ' '  /* why */' '  b();') == "$original" ]]; then fail_check 'the hash ignores a move'; fi
  mkdir "$fixes/6.1"
  sed s/wait/old/ "$fixes/01-a.patch" >"$fixes/6.1/01-a.patch"
  original=$(current_hash 01)
  mv "$fixes/6.1" "$fixes/6.12"
  if [[ $(current_hash 01) == "$original" ]]; then fail_check 'the hash ignores which version gets a text'; fi
}

# Creates a repository whose only kernel is the fake tree as Debian's Linux 6.1.
new_package_repo() { # NAME
  new_checked_repo "$1"
  cp -r "$here/dkms" "$repo/kernel-config/"
  echo '6.1 bookworm 6.1.1-1' >"$repo/kernel-config/versions"
  echo 'MODULE_LICENSE("GPL");' | tee "$tree/fs/gfs2/file.c" >"$tree/fs/ocfs2/ver.c"
  mkdir -p "$repo/cache/o2lab/kernel/debian"
  tar -cJf "$repo/cache/o2lab/kernel/debian/linux-source-6.1.1-1.tar.xz" -C "$repo" --transform 's,^tree,linux-source-6.1,' tree
  echo '6.1.1-1 bookworm 6.1.1-1' >"$repo/cache/o2lab/kernel/debian/6.1"
}

add_package_series() {
  patch_line_twenty
  edited_copy
  echo text >"$repo/new/Documentation/filesystems/ocfs2-heartbeat.rst"
  add_patch 0002-document.patch
}

mark_as() { # STATE NUMBER...
  local number
  for number in "${@:2}"; do echo "$number $(current_hash "$number") $1" >>"$repo/kernel-config/check-fixes/passed"; done
}

write_package_source() {
  code=0
  rm -rf "$repo/package"
  out=$(XDG_CACHE_HOME="$repo/cache" "$repo/kernel-config/dkms/source.sh" "$repo/package" 2>&1) || code=$?
}

test_package_has_only_fixes_that_have_passed() {
  new_package_repo package_fixes
  add_fix 01-released.patch 1
  add_fix 02-new.patch 5
  add_fix 03-dependent.patch 10 needs=02
  add_fix 04-changed.patch 14
  add_fix 05-passed.patch 30
  edited_copy
  echo fixed >"$repo/new/fs/gfs2/file.c"
  add_patch 06-gfs2.patch
  mv "$repo/kernel-config/patches/06-gfs2.patch" "$repo/kernel-config/fixes/"
  echo 06-gfs2.patch >>"$repo/kernel-config/fixes/series"
  : >"$repo/kernel-config/patches/series"
  add_package_series
  # The context of the last fix has the line that 02 changes.
  sed -i 's/line 5$/& fixed/' "$tree/fs/ocfs2/super.c"
  add_fix 07-on-top.patch 6
  mark_as released 01 04
  mark_as passed 03 05 06 07
  sed -i 's/ fixed$/ better/' "$repo/kernel-config/fixes/04-changed.patch"
  write_package_source
  expect_code 3
  expect_same 'the refusal' "$(grep -E 'error|left out' <<<"$out")" "kernel: error: the DKMS package for Linux 6.1 would lose the fixes 03 04 07, \
which earlier packages may have had: run make check-fixes, or set ALLOW_LOST_FIXES=1 for a test build"
  ALLOW_LOST_FIXES=1 write_package_source
  expect_code 0
  expect_output 'fix 02: it is new and has not passed'
  expect_output 'fix 03: it needs fix 02, which is left out'
  expect_output 'fix 04: it has changed and has not passed make check-fixes'
  expect_output 'fix 06: it changes fs/gfs2/file.c, and the package has only fs/ocfs2'
  expect_output 'fix 07: it does not apply without the earlier fixes'
  expect_same 'the changed lines' "$(grep -E 'fixed|better|twenty' "$repo/package/6.1/fs/ocfs2/super.c" | cut -c9- | paste -sd,)" '1 fixed,twenty,30 fixed'
  expect_same 'the list in the package' "$(cut -c16-17 "$repo/package/left-out-fixes" | xargs)" '02 03 04 06 07'
}

test_package_is_built_without_new_fixes_and_fixes_of_gfs2() {
  new_package_repo package_new
  add_fix 01-passed.patch 1
  add_fix 02-new.patch 10
  add_fix 03-gfs2.patch 30
  sed -i s,fs/ocfs2/,fs/gfs2/,g "$repo/kernel-config/fixes/03-gfs2.patch"
  add_package_series
  mark_as passed 01 03
  write_package_source
  expect_code 0
  expect_same 'the list in the package' "$(cut -c16-17 "$repo/package/left-out-fixes" | xargs)" '02 03'
}

test_package_needs_the_fixes_under_the_series() {
  new_package_repo package_series
  add_fix 01-a.patch 19
  sed -i 's/line 19$/& fixed/' "$tree/fs/ocfs2/super.c"
  add_package_series
  write_package_source
  expect_code 3
  expect_output '0001-twenty.patch does not apply to Linux 6.1 without the fixes 01: run make check-fixes'
  expect_same 'leftovers' "$(find "$repo/cache" -name 'dkms.*')" ''
  mark_as passed-quick 01
  write_package_source
  expect_code 0
  expect_same 'the list in the package' "$(<"$repo/package/left-out-fixes")" ''
}
