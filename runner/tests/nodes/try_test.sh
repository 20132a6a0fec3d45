#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests `o2lab try` on nodes: it must find the one defective patch in a series of five, and answer the mails in a watched
# directory. Takes several minutes.
# Usage: O2LAB=build/o2lab runner/tests/nodes/try_test.sh
set -euo pipefail

# shellcheck source=runner/tests/lib/lib.sh
source "$(dirname "$0")/../lib/lib.sh"
export O2LAB_ROOT=$repository
unset GTEST_TOTAL_SHARDS GTEST_SHARD_INDEX SERIES
trap 'kill_lab_processes; rm -rf "$tmp" "$rt"' EXIT
limit=3000

tree=$tmp/tree
in_tree() { git -C "$tree" -c user.name=Tester -c user.email=tester@example.org "$@"; }
SERIES_END=none KERNEL=stock "$repository/kernel-config/build.sh" --files "$tree" fs/ocfs2/{Makefile,dlmglue.c,namei.c,resize.c}
in_tree init -q
in_tree add .
in_tree commit -qm base

change() { # FILE SED_SCRIPT TITLE
  sed -i -E "$2" "$tree/fs/ocfs2/$1"
  in_tree commit -qam "ocfs2: $3"
}
file_contains() { [[ $(tr -s '\n ' ' ' <"$1") == *"$2"* ]]; } # FILE TEXT

# The added comment shifts line numbers, which changes the modules. Modules identical to those of the base would not be tested.
change resize.c 's,if \(new_clusters == 0\),/* Nothing to add. */\n\tif (!new_clusters),' 'shorten a test in ocfs2_group_extend()'
change namei.c 's/mode \| S_IFDIR/S_IFDIR | mode/' 'name the type of a new directory first'
change dlmglue.c 's/^\t\toi->ip_dir_lock_gen\+\+;/\t\tif (lockres->l_level == DLM_LOCK_EX)\n\t&/' 'keep negative dentries where nothing has changed'
change dlmglue.c 's/"generation: %u/"directory generation: %u/' 'say which generation is logged'
change namei.c '0,/^#include <linux\/slab.h>/s//&\n#include <linux\/string.h>/' 'include what namei.c uses'

cat >"$tmp/new-name.sh" <<'TEXT'
# Nodes: 2
node1 'mkdir /mnt/d'; refuse node2 'stat /mnt/d/f'
node1 'touch /mnt/d/f'; node2 'stat /mnt/d/f'
TEXT
common=(--cases "$tmp/new-name.sh" --topology short --results "$tmp/results" --jobs "${JOBS:-2}")

code=0
in_tree format-patch --stdout --cover-letter HEAD~5 | lab try - "${common[@]}" >"$tmp/answer" || code=$?
sed 's/^/# /' "$tmp/answer"
check 'the series fails' test "$code" = 1
check 'the case is named' file_contains "$tmp/answer" 'It breaks Script.NewName:'
check 'an empty cover letter gives no title' file_contains "$tmp/answer" 'Series of 5: ocfs2: shorten a test'
check 'the patch is named' file_contains "$tmp/answer" 'Patch 3 of 5, "ocfs2: keep negative dentries where nothing has changed", causes the failure.'

mails=$tmp/mails
mkdir "$mails"
lab try --watch "$mails" "${common[@]}" &
watcher=$!
in_tree format-patch -q --thread -o "$mails" HEAD~5..HEAD~3
change resize.c 's/!new_clusters/!no_such_name/' 'break the build'
in_tree diff HEAD~6 -- fs/ocfs2/resize.c >"$mails/broken.diff"
change Makefile '1a # more' 'change the build'
in_tree format-patch --stdout -1 >"$mails/build.eml"
printf 'Subject: Re: thanks\n\nLooks good.\n' >"$mails/reply.eml"
all_answered() { [[ $(find "$mails" -name '*.answer' | wc -l) == 5 ]]; }
watch_is_over() { all_answered || ! kill -0 "$watcher"; }
until_true "$limit" watch_is_over || true
check 'each mail is answered' all_answered
sed 's/^/# /' "$mails"/*.answer
check 'both parts of a series get the same answer' cmp "$mails"/0001*.answer "$mails"/0002*.answer
check 'the harmless part passes' file_contains "$mails"/0001*.answer 'No difference in 1 case. Cases ran 1 of 2 changed lines'
check 'lines that no case executed are listed' file_contains "$mails"/0001*.answer 'ocfs2_group_extend(), never called'
check 'the compiler is quoted' file_contains "$mails/broken.diff.answer" 'It does not compile: fs/ocfs2/resize.c:'
check 'a changed Makefile is not run' file_contains "$mails/build.eml.answer" 'Not tried: it changes fs/ocfs2/Makefile'
check 'a reply without a patch is reported' file_contains "$mails/reply.eml.answer" 'no patch in it'
for pid in $(lab_pids); do kill -TERM "$pid" 2>/dev/null || true; done
wait || true
check_no_leftovers 'the watch'
summary
