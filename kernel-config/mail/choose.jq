# SPDX-License-Identifier: GPL-2.0-only
# Turns the records of the mails into about.json: the patches to apply, in order, and those that are left out or missing.

include "records";
include "git_order";
include "threads";

def left_out($reason): map({subject, title, target, version, message_id: .id, $reason});

# Input and output: {kept, left_out}. Leaves out each posting that shares one of its keys with a posting of higher rank.
def keep_best(keys; rank; $reason):
  (.kept | map({posting: ., rank: rank, keys: [keys]})) as $entries
  | ($entries | sort_by(.rank) | map({key: .keys[], rank}) | table(.key)) as $best
  | ($entries | map(.rank as $rank | {posting, wins: all(.keys[]; lookup($best).rank == $rank)})) as $judged
  | {kept: ($judged | map(select(.wins).posting)),
     left_out: (.left_out + ($judged | map(select(.wins | not).posting.patches[]) | left_out($reason)))};

def title_key: select(.title != "") | .title | ascii_downcase;
def work_keys: .patches[] | ["title", title_key], ["thread", .thread];

def keep_newest_version:
  keep_best(work_keys, (.patches[] | select(.parts) | ["series", .input, .author]); .version; "older_version");

# Prefers the patches for mainline, or else those for the newest stable kernel.
def keep_one_target: keep_best(work_keys; .target | if . == "" then [1] else [0, [scan("[0-9]+") | tonumber]] end; "backport");

# Commits may share a title ("wip"), so outside a thread only the date of posting or RESEND shows that a patch was sent again.
def keep_newest_of_title:
  keep_best(.patches[] | title_key as $title | [.thread, $title], (select(.parts) | [.part, .parts, $title]);
            [.batch, .has_cover, (.patches | map(age_rank) | max)]; "sent_again")
  | keep_best(.patches[] | select(.parts or .listed or .from_log | not) | title_key;
              .patches[0] | [if .sent then .date else 0 end, .resent]; "sent_again");

# Adds `batch`, the time at which the sender began to post: git send-email dates the mails of one call a second apart.
def with_batches:
  group_by([.thread, .sender])
  | map(foreach sort_by(.date)[] as $posting (null; $posting + {batch: (if . and $posting.date - .date <= 60 then .batch else $posting.date end)}));

# As in b4, a series has priority over single patches. A single patch from another sender is a suggestion, and a later patch from
# the same sender is a new version. Mails that the user passes as separate arguments are all kept.
def keep_one_of_thread($starters):
  keep_best(.patches[0] | select(.sent) | [.thread, .argument];
            if .parts then [1, .has_cover, -.batch] else [0, .sender == (.thread | lookup($starters).sender), .batch] end; "other_patch");

def describe_posting($covers):
  . + (.patches[0] | {parts, target, thread, sender})
  + {version: (.patches | map(.version) | max), number: (.patches + .replaced | map(.number) | min),
     date: (.patches + .replaced | map(.date) | min), has_cover: any(.patches[]; [.anchor, .parts] | lookup($covers))};

# [1, 2, 3, 7] -> "1-3, 7"
def ranges:
  . as $numbers | [range(length)] | group_by($numbers[.] - .) | map(map($numbers[.]) | if length == 1 then "\(.[0])" else "\(.[0])-\(.[-1])" end)
  | join(", ");

def count_of($noun): "\(length) \($noun)\(if length == 1 then "" else "s" end)";

def first_title: "\"\(.[0].title)\"" + if length > 1 then " and \(length - 1) more" else "" end;

# Returns remarks on decisions that the keys older_versions, missing and replies_with_diff do not cover. The most important remark
# comes first, because the summary of `o2lab try` is short.
def remarks($mails):
  def with_reason($reason): .left_out | map(select(.reason == $reason)) | select(length > 0);
  (.kept | map(.patches[])) as $patches | ($patches | map(.version) | max) as $version
  | (.kept[] | .version as $newest | .patches | map(select(.version < $newest)) | group_by(.version)[]
     | "Not sent again as v\($newest), so taken from v\(.[0].version): part \(map(.part) | ranges)."),
    (with_reason("backport") | "Left out: the backport for \(map(.target) | unique | join(", "))."),
    (with_reason("other_patch") | "Left out: \(first_title) from the same thread."),
    (with_reason("sent_again") | "Sent more than once, and the newest is used: \(first_title)."),
    ($mails | map(select(.part == 0 and is_posted).version) | max | select(. > $version) | "The input has only the cover letter of v\(.)."),
    (.kept | group_by(.thread) | map(select(length > 1))[0] | values | "One thread has \(length) separate patches or series; all are applied."),
    (.kept | map(.patches[] | select(.parts or .listed or .from_log or .title == "" | not)) | group_by(.title) | map(select(length > 1))[0] | values
     | "\(length) patches have the title \"\(.[0].title)\"; all are applied."),
    ($patches | map(select(.reversed)) | select(length > 0) | "Reversed the order of \(count_of("commit")) from git log, to apply the oldest first."),
    (with_reason("no_diff") | "Left out: \(count_of("commit")) without a diff."),
    (select(any(.kept[]; .replaced == [] and (.patches | map(.number) | . != sort))) | "Sorted the mails by their part numbers."),
    (with_reason("duplicate") | "Left out: \(count_of("duplicate mail")).");

parse_records | oldest_commit_first
| group_by(if .id == "" then .number else .id end) as $copies
| ($copies | map(last) | sort_by(.number) | with_threads | with_versions | with_part_numbers | with_anchors) as $mails
| ($mails | map(select(.part == 0 and is_posted))) as $covers
| ($covers | table([.id, .parts])) as $cover_table
| ($mails | map(select(.has_diff and .part != 0))) as $diffs
# A diff in a reply is a suggestion, unless there is nothing else.
| ($diffs | map(select(.reply | not))) as $posted
| (if $posted == [] then $diffs | sort_by(.date) | .[-1:] | map(. + {part: null, parts: null}) else $posted end) as $taken
| ($taken | group_postings | merge_resent_parts($mails) | map(describe_posting($cover_table)) | with_batches) as $postings
| {kept: $postings,
   left_out: (($copies | map(.[:-1][] | select(.has_diff)) | left_out("duplicate"))
              + ($mails | map(select(.from_log and (.has_diff | not))) | left_out("no_diff"))
              + ($postings | map((.patches | table(.part)) as $newest | .replaced[]
                                 | .version as $own | (.part | lookup($newest).version) as $version
                                 | [.] | left_out(if $own < $version then "older_version" else "sent_again" end)[])))}
| keep_newest_version | keep_one_target
| (.kept | sort_by([.date, .number]) | reverse | table(.thread)) as $starters
| keep_newest_of_title | keep_one_of_thread($starters)
| . + {kept: (.kept | sort_by(.number))}
| (.kept | map(.patches[])) as $patches
| ($patches | map(.version) | max) as $version
| (($patches | map([.anchor, .parts] | lookup($cover_table) | values) | max_by(.version))
   // ($covers | map(select(.version == $version and .target == $patches[0].target)) | last) // $patches[0]) as $head
| {title: ($head.title // ""), $version, message_id: ($head.id // ""),
   # A version that still supplies parts is not left out.
   older_versions: ((.left_out | map(select(.reason == "older_version").version) | unique)
                    - (.kept | map(.version as $newest | .patches[].version | select(. < $newest)) | unique)),
   replies_with_diff: (($diffs | length) - ($taken | length)),
   missing: ([.kept[] | .parts as $parts | .patches | missing_parts | select(length > 0) | "\(ranges) of \($parts)"] | join("; ")),
   remarks: [remarks($mails)],
   left_out: (.left_out | map({subject, message_id, reason})),
   # The same for all mails of one posting; empty for a patch that stands alone.
   posting: ($patches[0] // {} | if .parts > 1 then "\(.sender) v\(.version) of \(.parts) \(.references[0] // .id)" else "" end),
   error: ([$patches[] | select(.damage) | "\(.name): \(.damage)"][0] // ""),
   patches: ($patches | map({diff, title, name}))}
