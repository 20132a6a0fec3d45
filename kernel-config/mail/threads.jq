# SPDX-License-Identifier: GPL-2.0-only
# Joins mails to threads, and the patches of a thread to postings. A posting is one version of a series, or one patch without a number.
# Mails are matched through sorting and look-up tables, never pair by pair: there may be 1,000 of them.

# Replaces each link (an index into the same array) by the end of its chain. Ten rounds of pointer doubling cover 1,024 links, and
# terminate even if there is a cycle.
def follow_links: reduce range(10) as $round (.; . as $links | map($links[.]));

# Builds a lookup table. If several elements have the same key, the last one is kept.
def table(key): map({(key | tojson): .}) | add // {};
def lookup($table): $table[tojson];

def with_index: [range(length) as $index | .[$index] + {$index}];

def is_posted: (.reply | not) and (.has_diff or .part == 0);

# A sort key: newer mails have greater values.
def age_rank: [.version, .date, .resent, .number];

# Adds `thread`, `has_parent` (the direct parent is in the input), and `above`: the index of the nearest patch or cover letter up the thread.
def with_threads:
  with_index | . as $mails | (map(select(.id != "")) | table(.id)) as $by_id
  | map(.index as $own | [.references[] | lookup($by_id).index | values | select(. != $own)] | last) as $parents
  | (map($parents[.index] // .index) | follow_links) as $roots
  | (map(if is_posted then .index else $parents[.index] // .index end) | follow_links) as $posted
  | map(. + {thread: ($mails[$roots[.index]] | .references[0] // (.id | select(. != "")) // .number),
             has_parent: (.references[-1] | lookup($by_id) != null),
             above: (($parents[.index] | values | $posted[.] | select($mails[.] | is_posted)) // null)});

# A patch without a version has the version of the cover letter or patch that it replies to.
def with_versions:
  . as $mails
  | (map(if .version == null and .above and ($mails[.above].parts // 1) == (.parts // 1) then .above else .index end) | follow_links) as $sources
  | map(. + {version: ($mails[$sources[.index]].version // 1)});

# A part that is sent again often lacks its number.
def with_part_numbers:
  def key: [.thread, .version, .target, .title];
  (map(select(is_posted and .part > 0)) | table(key)) as $parts
  | map((key | lookup($parts)) as $part | if .parts == null and $part and $part.date <= .date then . + ($part | {part, parts}) else . end);

def series_key: [.target, .version, .parts];

# Adds `anchor`, which the parts of one posting share: the id of the cover letter or first part, even if that mail is not in the input.
def with_anchors:
  . as $mails
  | (map(if .above and .parts and ($mails[.above] | series_key) == series_key and $mails[.above].part < .part then .above else .index end)
     | follow_links) as $heads
  | (map($heads[.index] as $head | select($head != .index) | $head) | table(.)) as $followed
  | map(. + {anchor: ($mails[$heads[.index]] | if .part == 0 or (.index | lookup($followed)) then .id else .references[-1] // "" end)});

def missing_parts: if .[0].parts then (table(.part)) as $parts | [range(1; .[0].parts + 1) | select(lookup($parts) | not)] else [] end;

def is_complete: (.[0].parts // 0) <= (map(select(.part <= .parts)) | length);

# Pieces of one series have different anchors if a mail in between is absent, or if a forgotten part was sent later.
def join_pieces:
  map(select(is_complete))
  + (map(select(is_complete | not)) | group_by(.[0] | series_key)
     | map(add as $all
           | if ($all | (unique_by(.part) | length) == length and (map(select(.references != []).thread) | unique | length) <= 1)
             then $all else .[] end));

# Groups patches into postings, each an array of mails. A second mail with the same part number starts another posting.
def group_postings:
  map(select(.parts == null) | [.])
  + (map(select(.parts)) | group_by([series_key, .anchor, .part])
     | map(sort_by([if .sent then .date else 0 end, .number]) | range(length) as $turn | .[$turn] + {$turn})
     | group_by([series_key, .anchor, .turn]) | join_pieces);

# Merges each incomplete posting that only sends parts again into the posting that it amends. Such a part
#   - replies to the part that it replaces, which is the rule of b4; or
#   - has the same title and replies to the old series. Part 1 does not qualify, because a whole new version begins in the same way; or
#   - has the same title and version.
# Returns {patches, replaced} for each posting.
def merge_resent_parts($mails):
  def part_key: [.target, .parts, .part];
  . as $postings
  | [range(length) as $posting | .[$posting] | is_complete as $complete | .[] + {$posting, $complete}] | sort_by(age_rank)
  | table(.index) as $by_index
  | (map(select(.complete)) | table([.anchor, part_key, .title])) as $by_anchor
  | (reverse | table([.version, part_key, .title])) as $by_version
  | def amended_posting:
      . as $mail
      | [(.above | lookup($by_index) | select(part_key == ($mail | part_key))),
         (select(.part > 1) | [if .has_parent and .above then $mails[.above].anchor else .references[-1] end, part_key, .title] | lookup($by_anchor)),
         ([.version, part_key, .title] | lookup($by_version))]
      | map(values | select(age_rank < ($mail | age_rank)))[0].posting;
    [range($postings | length) as $own | $postings[$own]
     | if is_complete then $own else map(amended_posting) | if all(. != null) then .[0] else $own end end]
  | follow_links | . as $roots
  | [range(length)] | group_by($roots[.])
  | map(map($postings[.][]) | group_by(.part) | map(sort_by(age_rank)) | {patches: map(last), replaced: map(.[:-1][])});
