# SPDX-License-Identifier: GPL-2.0-only
# From the mails in the order of input, {number, input, subject, author, ids, date, has_diff, damage}, to the series that they
# post. ids[0] is the Message-Id, the others are those of the mails that it answers.

def first_match($pattern): [match($pattern; "i").captures[].string];

# "Re: [PATCH v2 3/6] title"
def with_tags:
  (.subject | first_match("^\\s*((?:(?:re|aw|sv|fwd?|回复|答复)\\s*[:：]\\s*|\\[[^]]*\\]\\s*)*)(.*)$")) as [$tags, $title]
  | ($tags // "") as $tags | ($title // "") as $title
  | ($tags | first_match("[^0-9.]([0-9]{1,4})/([0-9]{1,4})[^0-9.]") | map(tonumber)) as [$part, $parts]
  | . + {$title, $part, $parts,
         version: ($tags | first_match("(?:\\b|patch|rfc)v([0-9]{1,3})\\b(?![.])") | .[0] // "1" | tonumber),
         reply: ($tags | test("(^|[]: ])(re|aw|sv|回复|答复)\\s*[:：]"; "i")), resent: ($tags | test("resend"; "i"))};

def in_one_thread($other): any(.ids[]; . != "" and IN($other.ids[]));

# Two postings are versions of one work.
def is_like($other):
  any(.[]; . as $mail | any($other[]; (.title != "" and .title == $mail.title) or in_one_thread($mail)
                                      or (.parts and $mail.parts and .input == $mail.input and .author == $mail.author)));

def is_copy_of($later):
  (.ids[0] != "" and .ids[0] == $later.ids[0] and .number < $later.number)
  or (.title == $later.title and .version == $later.version and .part == $later.part and .parts == $later.parts
      and (.parts or $later.resent) and [.resent, .date, .number] < [$later.resent, $later.date, $later.number]);

# [1, 2, 3, 7] -> "1-3, 7"
def ranges:
  reduce .[] as $n ([]; if length > 0 and .[-1][1] == $n - 1 then .[-1][1] = $n else . + [[$n, $n]] end)
  | map(if .[0] == .[1] then "\(.[0])" else "\(.[0])-\(.[1])" end) | join(", ");

def missing:
  select(.[0].parts) | .[0].parts as $parts | [range(1; $parts + 1)] - map(.part)
  | select(length > 0) | "\(ranges) of \($parts)";

map(with_tags) as $mails
| ($mails | map(select(.has_diff and .part != 0))) as $diffs
# A diff in a reply is a suggestion, unless there is nothing else.
| ($diffs | map(select(.reply | not))) as $posted
| (if $posted == [] then $diffs | sort_by(.date) | .[-1:] | map(.part = null | .parts = null) else $posted end) as $taken
| ($taken | map(select(. as $mail | any($taken[]; . as $later | $mail | is_copy_of($later)) | not))
   # Two series of one length follow each other.
   | . as $all | map(. as $mail | .turn = ($all | map(select(.number < $mail.number and [.version, .part, .parts] == [$mail | .version, .part, .parts])) | length))
   | group_by(if .parts then [.version, .parts, .turn] else .number end) | sort_by(map(.number) | min)) as $postings
| ($postings | map(select(. as $own | any($postings[]; .[0].version > $own[0].version and is_like($own)) | not) | sort_by(.part))) as $newest
| ($newest | add // []) as $patches
| ($patches | map(.version) | max) as $version
| ($mails | map(select(.part == 0 and (.reply | not) and .version == $version)) | last) as $cover
| {title: (($cover // $patches[0]).title // ""), $version,
   message_id: (($cover // $patches[0]).ids[0] // ""),
   older_versions: ([$postings[][] | select(.number | IN($patches[].number) | not).version] | unique),
   replies_with_diff: (($diffs | length) - ($taken | length)),
   missing: ([$newest[] | missing] | join("; ")),
   # The same for all mails of one posting; empty for a patch that stands alone.
   posting: ($patches[0] // {} | if .parts and .parts > 1 then "\(.sender) v\(.version) of \(.parts) \(.ids[1] // .ids[0])" else "" end),
   error: ([$patches[] | select(.damage != "") | "\(.name): \(.damage)"][0] // ""),
   patches: ($patches | map({number, title, name}))}
