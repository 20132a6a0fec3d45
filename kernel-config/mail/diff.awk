# SPDX-License-Identifier: GPL-2.0-only
# Prints the unified diff in a text and nothing else: patch(1) would also take a script for ed. Exits with 1 if there is none,
# and with 2 and the reason as the last line if it is damaged.

function refuse(reason) {
  print reason
  exit 2
}

function wrapped(number) {
  refuse("the mail program wrapped or changed a line of the diff for " file ", at \"" substr(line[number], 1, 40) \
    "\": ask for it by git send-email, or take the mail from lore")
}

function size(range) { return range ~ /,/ ? substr(range, index(range, ",") + 1) + 0 : 1 }

# Takes the hunk that begins at line i, and leaves i behind it.
function hunk(   word, old, new, mark) {
  split(line[i], word, " ")
  old = size(word[2]); new = size(word[3])
  section = section line[i] "\n"
  for (i++; old > 0 || new > 0 || line[i] ~ /^\\ /; i++) {
    # Editors drop the empty lines at the end of a text.
    if (i > NR && (old != new || old > 3)) refuse("the diff for " file " ends in the middle of a hunk: the mail is cut off")
    # No-break spaces of a mail that was HTML once.
    if (line[i] ~ /^[-+ ]?\302\240/) gsub(/\302\240/, " ", line[i])
    if (line[i] == "" || line[i] ~ /^\t/) line[i] = " " line[i]
    mark = substr(line[i], 1, 1)
    if (mark == " " || mark == "-") old--
    if (mark == " " || mark == "+") new--
    if (old < 0 || new < 0 || index(" -+\\", mark) == 0) wrapped(i)
    section = section line[i] "\n"
  }
  # patch(1) would drop such a line without a word.
  if (line[i] ~ /^[-+]/ && line[i] !~ /^(-+ ?$|--- |--[^ \t])/) wrapped(i)
}

# The same diff may be in the text and in an attachment.
function end_section() {
  if (changes && !(section in seen)) out = out section
  seen[section]
  section = ""; changes = 0; in_header = 0
}

{ line[NR] = $0 }

END {
  for (i = 1; i <= NR;) {
    if (line[i] ~ /^diff --git /) {
      end_section()
      section = line[i] "\n"; in_header = 1
      file = line[i++]; sub(/.* (b\/)?/, "", file)
    } else if (in_header && line[i] ~ /^(GIT binary patch|Binary files |(new file |old |new )mode 1[26]0000|index .* 1[26]0000$)/) {
      refuse(file " is a binary file or a link: only changes to text are taken")
    } else if (in_header && line[i] ~ /^(index|(old|new|new file|deleted file) mode|(dis)?similarity index|(rename|copy) (from|to)) /) {
      if (line[i] ~ /^(rename|copy) /) changes = 1
      section = section line[i++] "\n"
    } else if (line[i] ~ /^--- / && line[i + 1] ~ /^\+\+\+ / && line[i + 2] ~ /^@@ -[0-9,]+ \+[0-9,]+ @@/) {
      if (!in_header) end_section()
      # As the mm tree names the old file.
      sub(/~[^\/\t]*/, "", line[i])
      file = substr(line[i + (line[i + 1] !~ /\/dev\/null/)], 5); sub(/\t.*/, "", file); sub(/^[ab]\//, "", file)
      section = section line[i] "\n" line[i + 1] "\n"
      for (i += 2; line[i] ~ /^@@ -[0-9,]+ \+[0-9,]+ @@/;) hunk()
      changes = 1
      end_section()
    } else if (line[i] ~ /^@@ -[0-9,]+ \+[0-9,]+ @@/ && file != "") {
      # A hunk that belongs to no file: the lines before it were not what their header counted.
      wrapped(i - 1)
    } else {
      i++
    }
  }
  end_section()
  printf "%s", out
  exit out == ""
}
