# SPDX-License-Identifier: GPL-2.0-only
# Prints a mail without its text/html parts: they repeat the text, and git mailinfo would take the diff twice.

match(tolower($0), /boundary="?[^";]+/) && (!body || in_part_header) {
  boundary = substr($0, RSTART + 9, RLENGTH - 9)
  sub(/^"/, "", boundary)
  boundaries["--" boundary]; boundaries["--" boundary "--"]
}
body && ($0 in boundaries) { html = 0; in_part_header = 1 }
in_part_header && tolower($0) ~ /^content-type: *text\/html/ { html = 1 }
!html || in_part_header { print }
$0 == "" { body = 1; in_part_header = 0 }
