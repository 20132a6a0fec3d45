# SPDX-License-Identifier: GPL-2.0-only
# git log prints the newest commit first, unless it was given --reverse. Patches must be applied oldest first.

# True if a commit changes a blob that an earlier commit in the array has created.
def builds_on_earlier:
  [range(length) as $at | .[$at].blobs[] | {$at, blob: .[0], made: false}, {$at, blob: .[1], made: true} | select(.blob | ltrimstr("0000000") == .)]
  | any(group_by(.blob)[]; (map(select(.made).at) | min) as $made | $made and any(.[]; (.made | not) and .at > $made));

# The blob ids decide. Author dates come second, because a rebase leaves them in any order. git log --format=email looks like
# git format-patch, so it is reversed only if the blob ids prove it.
def is_newest_first:
  builds_on_earlier as $forward | (reverse | builds_on_earlier) as $backward
  | if $forward != $backward then $backward else .[0].from_log and .[0].date >= .[-1].date end;

# Renumbers the commits of each file that has the newest first, and marks them as `reversed`.
def oldest_commit_first:
  group_by(.input)
  | map(if length > 1 and all(.id == "" and .parts == null) and is_newest_first
        then (.[0].number + .[-1].number) as $sum | map(. + {number: ($sum - .number), reversed: true}) else . end)
  | add // [] | sort_by(.number);
