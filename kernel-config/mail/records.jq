# SPDX-License-Identifier: GPL-2.0-only
# Parses the records of mail.sh: "key: value" lines, and an empty line after each mail. The fields of a mail:
#
#   number, input, argument   the position of the mail, of its file, and of the command line argument that names the file
#   diff                      the name of its diff in the directory of mail.sh
#   listed, from_log          a series file lists it; it is a commit of git log. Neither has tags in its subject.
#   id, references            the Message-Id; the ids of its ancestors, from the root of the thread to the parent
#   sent                      it went through a mail program, so that its date is the time of posting, not of the commit
#   title, version, part, parts, target, reply, resent   from the subject; version, part and parts are null if it has none

def captures($pattern): [match($pattern; "i").captures[].string];

def words: (. // "") | split(" ") | map(select(. != ""));

# The stable kernels that a backport is for: "6.12.y", "4.19/5.4", "stable". "v6.1-rc1" and "for-6.2" name the base of a mainline patch.
def stable_target:
  captures("[\\[ ,](?:linux-|stable[-/])?((?:[2-9]\\.[0-9]+(?:\\.[0-9y]+)?[-/,+]?)+|v[2-9]\\.[0-9]+\\.y)[\\] ,]")[0]
  // captures("[\\[ ,](stable)[\\] ,]")[0] // "";

# "Re: [PATCH 6.12.y v2 3/6] title"
def parse_subject:
  captures("^\\s*((?:(?:re|aw|sv|fwd?|回复|答复)\\s*[:：]\\s*|\\[(?:[^][]|\\[[^][]*\\])*\\]\\s*|\\[[^]]*\\]\\s*)*)(.*)$") as [$tags, $title]
  | ($tags // "") as $tags
  | ($tags | captures("[^0-9.]([0-9]{1,4})/([0-9]{1,4})[^0-9.]") | map(tonumber)) as [$part, $parts]
  | {title: ($title // ""), $part, $parts, target: ($tags | stable_target),
     version: ($tags | captures("(?:\\b|patch|rfc|resend)v([0-9]{1,3})\\b(?![.])") | map(tonumber)[0]),
     reply: ($tags | test("(^|[]: ])(re|aw|sv|回复|答复)\\s*[:：]"; "i")), resent: ($tags | test("resend"; "i"))};

# A list that rewrites From: gives all senders its own address, and keeps their names.
def sender_identity: ascii_downcase | captures("^[ \"]*(.*) via ")[0] // captures("<([^<>]*)>")[0] // .;

def parse_record:
  split("\n") | map(split(": ") | select(length > 1) | {(.[0]): (.[1:] | join(": "))}) | reverse | add
  | (.listed == "true") as $listed | (.from_log == "true") as $from_log
  | {number: (.number | tonumber), diff: .number, input, argument, name, $listed, $from_log, has_diff: has("has_diff"), damage,
     blobs: (.blobs | words | map(split(".."))), date: ((.date | tonumber?) // 0), subject: (.Subject // ""),
     author: .Email, sender: (.sender // "" | sender_identity), id: (.id // ""),
     references: (if $listed then [] else .references | words end),
     sent: (has("id") and (has("written_by_git") or $listed | not))}
  | . + if $from_log then {title: .subject, target: ""}
        elif $listed then {title: (.subject | parse_subject.title), target: ""}
        else .subject | parse_subject end;

def parse_records: split("\n\n") | map(select(. != "") | parse_record);
