# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Tests of which patches mail.sh selects from a thread or from git log, and in which order. Sourced by test.sh, after mail.sh.

# send DAY SUBJECT ID PARENT [LINE]: prints a mail whose patch writes the mail's ID into this line of super.c. The sender is
# $sender, if set.
send() {
  printf 'From x Mon Sep 17 00:00:00 2001\nFrom: %s\nDate: %d Jul 2024 10:00:00 +0000\nSubject: %s\nMessage-Id: <%s>\n' \
    "${sender:-A U Thor <a@example.org>}" "$1" "$2" "$3"
  if [[ -n $4 ]]; then printf 'In-Reply-To: <%s>\n' "$4"; fi
  echo
  if (($# > 4)); then mail_body "$5" "$3"; else echo 'Text.'; fi
}

# expect_series IDS MISSING [ARGUMENT...]: reads mails from standard input or the arguments, and checks which are applied and
# which parts are reported missing.
expect_series() {
  if (($# > 2)); then read_mails "${@:3}"; else read_mails -; fi
  expect_code 0
  expect_same series "$(series_diffs | sed -n 's/^+.*= \(.*\), long.*/\1/p' | xargs)" "$1"
  expect_same missing "$(jq -r .missing "$series_dir/about.json")" "$2"
}

first_version() {
  send 1 '[PATCH 0/3] three things' cover ''
  send 1 '[PATCH 1/3] a' a cover 5
  send 1 '[PATCH 2/3] b' b cover 15
  send 1 '[PATCH 3/3] c' c cover 25
  send 2 'Re: [PATCH 2/3] b' review b
}

test_thread_is_joined_through_replies() {
  new_repo thread_is_joined_through_replies
  expect_series v5 '' < <(
    send 1 '[PATCH v2][next] dlm: first title' v2 absent 5
    send 2 'Re: [PATCH v2][next] dlm: first title' review v2
    send 3 'Re: [PATCH v2][next] dlm: first title' answer review
    send 4 '[PATCH v4] [next] dlm: second title' v4 answer 5
    send 5 'Re: [PATCH v4] [next] dlm: second title' again v4
    send 6 '[PATCH v5] [next] dlm: second title' v5 again 5
  )
  expect_output 'using v5; left out: v2, v4'
  # Damaged headers: each mail replies to the other.
  expect_series two '' < <(send 1 '[PATCH] a' one two 5 && send 2 '[PATCH v2] a' two one 5)
}

test_thread_with_a_patch_sent_twice() {
  new_repo thread_with_a_patch_sent_twice
  expect_series new '' < <(send 9 '[PATCH] a' new report 5 && send 2 '[PATCH] a' old report 5)
  expect_output 'Sent more than once, and the newest is used: "a".'
  expect_same left_out "$(jq -c .left_out "$series_dir/about.json")" '[{"subject":"[PATCH] a","message_id":"old","reason":"sent_again"}]'
  expect_series new '' < <(send 1 '[PATCH] a' old '' 5 && send 2 '[PATCH] a' new '' 5)
  expect_series new '' < <(send 1 '[PATCH v2] a' old '' 5 && send 2 '[PATCH] a' new old 5)
  expect_series new '' < <(send 1 '[PATCH] a' old '' 5 && send 2 '[PATCH] a, reworded' new old 5)
  expect_output 'Left out: "a" from the same thread.'
  expect_series 'a2 b2 c2' '' < <(
    first_version
    send 3 '[PATCH 0/3] three things' cover2 review
    send 3 '[PATCH 1/3] a' a2 cover2 5 && send 3 '[PATCH 2/3] b, reworded' b2 cover2 15 && send 3 '[PATCH 3/3] c' c2 cover2 25
  )
  expect_series 'a b c' '' < <(first_version && first_version)
  expect_output 'Left out: 3 duplicate mails.'
}

test_thread_with_a_part_sent_again() {
  new_repo thread_with_a_part_sent_again
  local parent
  for parent in b review cover; do
    expect_series 'a b2 c' '' < <(first_version && send 3 '[PATCH v2 2/3] b' b2 "$parent" 15)
    expect_output 'Not sent again as v2, so taken from v1: part 1, 3.'
    expect_same about "$(jq -c '[.title, .version, .older_versions]' "$series_dir/about.json")" '["three things",2,[]]'
  done
  expect_series 'a2 b c' '' < <(first_version && send 3 '[PATCH v2 1/3] a, reworded' a2 a 5)
  expect_series 'a b3 c2' '' < <(
    first_version && send 3 '[PATCH v2 2/3] b' b2 b 15 && send 3 '[PATCH v2 3/3] c' c2 c 25 && send 4 '[PATCH v3 2/3] b' b3 b2 15
  )
  expect_series 'a b2 c' '' < <(first_version && send 3 '[PATCH] b' b2 review 15)
  expect_series 'a b2 c' '' < <(first_version && send 3 '[PATCH RESEND 2/3] b' b2 '' 15)
  expect_series 'a b c' '' < <(send 1 '[PATCH 1/3] a' a '' 5 && send 1 '[PATCH 3/3] c' c a 25 && send 2 '[PATCH 2/3] b' b c 15)
  expect_output 'Sorted the mails by their part numbers.'
}

# Filling the gaps with parts of the old version would give a series that nobody has posted.
test_thread_with_an_incomplete_new_version() {
  new_repo thread_with_an_incomplete_new_version
  expect_series b2 '1, 3 of 3' < <(first_version && send 3 '[PATCH v2 0/3] three things' cover2 cover && send 3 '[PATCH v2 2/3] b' b2 cover2 15)
  expect_series b2 '1, 3 of 3' < <(first_version && send 3 '[PATCH v2 2/3] b' b2 absent 15)
  expect_series a2 '2-3 of 3' < <(first_version && send 3 '[PATCH v2 1/3] a' a2 cover 5)
  expect_series 'a2 b2' '3 of 3' < <(first_version && send 3 '[PATCH v2 1/3] a' a2 a 5 && send 3 '[PATCH v2 2/3] b' b2 a2 15)
  expect_series b2 '1, 3-4 of 4' < <(first_version && send 3 '[PATCH v2 2/4] b' b2 b 15)
  expect_series 'a b2' '3 of 3' < <(send 1 '[PATCH 1/3] a' a '' 5 && send 1 '[PATCH 2/3] b' b a 15 && send 2 '[PATCH v2 2/3] b' b2 b 15)
  expect_series 'a b c' '' < <(first_version && send 3 '[PATCH v2 0/3] three things' cover2 cover)
  expect_output 'The input has only the cover letter of v2.'
}

test_thread_with_backports() {
  new_repo thread_with_backports
  expect_series main '' < <(send 1 '[PATCH] a' main '' 5 && send 2 '[PATCH 6.12.y] a' stable main 5)
  expect_output 'Left out: the backport for 6.12.y.'
  expect_series new '' < <(send 1 '[PATCH 6.12] a' new '' 5 && send 2 '[PATCH 5.4/6.6] a' old '' 5)
  expect_series 'main stable' '' < <(send 1 '[PATCH v6.1-rc1] a' main '' 5 && send 2 '[PATCH 6.12.y] b' stable '' 15)
}

test_thread_with_other_patches() {
  new_repo thread_with_other_patches
  expect_series 'a b c' '' < <(first_version && send 3 '[PATCH] something else' other review 35)
  expect_output 'Left out: "something else" from the same thread.'
  send 1 '[PATCH] a' a '' 5 >"$repo/a.eml"
  sender=b@example.org send 2 '[PATCH] how about this' other a 15 >"$repo/other.eml"
  expect_series a '' < <(cat "$repo/a.eml" "$repo/other.eml")
  expect_series 'a other' '' "$repo/a.eml" "$repo/other.eml"
  expect_series 'a b' '' < <(send 1 '[PATCH] a' a '' 5 && send 1 '[PATCH] b' b a 15)
  expect_output 'One thread has 2 separate patches or series; all are applied.'
  # Stale files of an earlier git format-patch went out with the series.
  expect_series 'a b c' '' < <(first_version && send 1 '[PATCH 2/2] c' stale cover 25)
  # Only the cover letter names the version.
  expect_series a2 '' < <(first_version && send 3 '[PATCH v2 0/1] one thing' cover2 cover && send 3 '[PATCH 1/1] all' a2 cover2 5)
}

# Creates a repository whose commits one, two and three change the given lines of super.c. All commits have the same date.
three_commits() { # LINE LINE LINE
  local word
  rm -rf "$repo/git"
  cp -r "$tree" "$repo/git"
  in_git init -q
  in_git add .
  in_git commit -qm base
  for word in one two three; do
    sed -i "$1s/.*/& = $word, long/" "$repo/git/fs/ocfs2/super.c"
    in_git commit -qam "[tag] ocfs2: $word"
    shift
  done
}

in_git() {
  GIT_CONFIG_GLOBAL=/dev/null GIT_CONFIG_NOSYSTEM=1 GIT_AUTHOR_DATE='2024-07-01 10:00' \
    git -C "$repo/git" -c user.name=A -c user.email=a@example.org "$@"
}

test_git_log_is_applied_oldest_first() {
  new_repo git_log_is_applied_oldest_first
  three_commits 5 6 7
  local format
  for format in --pretty=email --oneline --pretty=fuller --decorate; do
    expect_series 'one two three' '' < <(in_git log -p --stat -3 "$format")
    expect_output 'Reversed the order of 3 commits from git log'
  done
  expect_same titles "$(jq -c '[.patches[].title]' "$series_dir/about.json")" '["[tag] ocfs2: one","[tag] ocfs2: two","[tag] ocfs2: three"]'
  run KERNEL_SRC="$tree" SERIES="$series_dir"
  expect_code 0
  expect_series 'one two three' '' < <(in_git log -p -3 --reverse)
  expect_same remarks "$out" ''
  expect_series 'one two three' '' < <(in_git format-patch --stdout -N -3)
  in_git commit -qm empty --allow-empty
  expect_series 'one two three' '' < <(in_git log -p -4 | grep -v '^index ')
  expect_output 'Left out: 1 commit without a diff.'
}
