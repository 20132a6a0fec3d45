# SPDX-License-Identifier: GPL-2.0-only
# Prints the header fields of a mail that git mailinfo does not report, as fields of the mail's record. Prints nothing if the text is not a mail.

# Sets id[1..N] to the message ids in the text, and returns N.
function split_ids(text,   piece, pieces, i, count) {
  pieces = split(text, piece, "<")
  for (i = 2; i <= pieces; i++) if (match(piece[i], /^[^<> \t]+>/)) id[++count] = substr(piece[i], 1, RLENGTH - 1)
  return count
}

NR == 1 && !/^(From |[A-Za-z][A-Za-z0-9-]*:)/ { exit }
NR == 1 && /^From [0-9a-f]+ Mon Sep 17 00:00:00 2001$/ && length($2) >= 40 { written_by_git = 1 }
/^$/ { exit }
/^[^ \t]/ { name = tolower(substr($0, 1, index($0, ":") - 1)); $0 = substr($0, length(name) + 2) }
name ~ /^(subject|from|date|message-id|references|in-reply-to|content-type)$/ { field[name] = field[name] $0 }

END {
  if (field["subject"] field["from"] == "") exit
  print "date_text: " field["date"]
  print "sender: " field["from"]
  if (written_by_git) print "written_by_git: true"
  if (field["content-type"] ~ /text\/html/) print "html: true"
  if (split_ids(field["message-id"])) print "id: " id[1]
  # Keep only the root of the thread and the nearest ancestors. With --chain-reply-to, each mail references all earlier mails.
  count = split_ids(field["references"])
  for (i = 1; i <= count; i++) if (i == 1 || i > count - 10) references = references " " id[i]
  if (split_ids(field["in-reply-to"])) references = references " " id[1]
  print "references:" references
}
