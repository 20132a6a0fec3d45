# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Tests with series files, patches, fragments and trees in various encodings and diff formats. Sourced by test.sh.

encode_as() { # FORMAT, 0 to 4: filters standard input
  case $1 in
    0) cat ;;
    1) sed 's/$/\r/' ;;
    2) sed '1s/^/\xef\xbb\xbf/' ;;
    3) sed 's/$/\r/' | iconv -t UTF-16 ;;
    4) head -c -1 ;;
  esac
}

diff_with_method() { # METHOD (0 to 5) FILE: prints the difference between old/ and new/
  case $1 in
    0) diff -ruN old new ;;
    1) diff -u --label "$2.orig" --label "$2" {old,new}/"$2" ;;
    2) diff -u --label "./$2" --label "./$2.new" {old,new}/"$2" ;;
    3) diff -u --label "kernel.orig/$2" --label "kernel/$2" {old,new}/"$2" ;;
    4) git diff --no-index --no-prefix old new | sed -E 's, (old|new)/, ,g' ;;
    5) diff -u --label "a/$2" --label "b/$2" {old,new}/"$2" ;;
  esac || true
}

# Random edits, each with a different diff method and file format, must add up to the edited tree.
test_patches_of_any_form() {
  new_repo patches_of_any_form
  local i file files=(fs/ocfs2/super.c kernel/spare.c) options=('' ' -p0' $'\t-p1 # quilt') list=$repo/list
  RANDOM=1
  edited_copy
  cp -r "$tree" "$repo/old"
  for i in {0..29}; do
    file=${files[RANDOM % 2]}
    sed -i "$((RANDOM % $(wc -l <"$repo/new/$file") + 1))a // edit $i" "$repo/new/$file"
    if ((i == 0)); then mv "$repo/new/kernel/core.c" "$repo/core.c"; elif ((i == 6)); then mv "$repo/core.c" "$repo/new/kernel/"; fi
    (cd "$repo" && diff_with_method $((i % 6)) "$file") | encode_as $((i % 5)) >"$repo/my $i.diff"
    printf '  my %d.diff%s\n' "$i" "${options[RANDOM % 3]}" >>"$list"
    rsync -rI --delete "$repo/new/" "$repo/old/"
  done
  run KERNEL_SRC="$tree" SERIES="$list"
  expect_code 0
  expect_same 'difference to the edited tree' "$(diff -r "$repo/new" "$repo"/cache/o2lab/kernel/work/lab-tree-*/src 2>&1)" ''
}

test_series_of_any_form() {
  new_repo series_of_any_form
  patch_line_twenty
  local format
  for format in {1..4}; do
    printf '# part 00: one\n0001-twenty.patch\n' | encode_as "$format" >"$repo/kernel-config/patches/series"
    run_mode --parts KERNEL_SRC="$tree"
    expect_same "parts, saved in file format $format" "$out" $'00\t1\tone'
  done
  # patch(1) would accept an empty file.
  : >"$repo/kernel-config/patches/0001-twenty.patch"
  run KERNEL_SRC="$tree"
  expect_code 2
  expect_output '0001-twenty.patch: contains no unified diff'
}

test_fragment_and_tree_of_windows() {
  new_repo fragment_and_tree_of_windows
  echo CONFIG_PROVE_LOCKING=y | encode_as 3 >"$repo/kernel-config/fragments/debug.config"
  mv "$tree" "$repo/My Tree (2)"
  run KERNEL=debug KERNEL_SRC="$repo/My Tree (2)/"
  expect_code 0
  expect_same option "$(grep -a PROVE "$repo/build/kernel/debug/config")" CONFIG_PROVE_LOCKING=y
  sed -i 's/$/\r/' "$repo/My Tree (2)/Makefile"
  run KERNEL_SRC="$repo/My Tree (2)"
  expect_code 2
  expect_output 'its lines end in CR LF'
}
