# SPDX-License-Identifier: GPL-2.0-only
# Copies only the unified diff of a text to the file $DIFF. The rest is dropped, because patch(1) would also run an ed script.
# Prints fields of the mail's record: "has_diff", "damage" with the reason if the diff is damaged, and "blobs" with the
# OLD..NEW ids of its first files. Three lines are in memory at a time; the sections are kept in the directory $SECTIONS.

function read_line(   text) {
  if ((getline text) <= 0) return ""
  lines_read++
  sub(/\r$/, "", text)
  return text
}

function advance() {
  previous = line; line = second; second = third; third = read_line()
  number++
}

function refuse(reason) {
  print "has_diff: true\ndamage: " reason
  exit
}

function refuse_wrapped(text) {
  refuse("the mail program wrapped or changed a line of the diff for " file ", at \"" substr(text, 1, 40) \
    "\": ask the author to use git send-email, or download the mail from lore.kernel.org")
}

function section_file(section) { return ENVIRON["SECTIONS"] "/" section }

function take_line() {
  print line >spool
  bytes += length(line) + 1
  advance()
}

function size(range) { return range ~ /,/ ? substr(range, index(range, ",") + 1) + 0 : 1 }

function is_hunk_header(text) { return text ~ /^@@ -[0-9,]+ \+[0-9,]+ @@/ }

function take_hunk(   word, old, new, mark) {
  split(line, word, " ")
  old = size(word[2]); new = size(word[3])
  last_hunk = line
  for (take_line(); old > 0 || new > 0 || line ~ /^\\ /; take_line()) {
    # Editors drop the empty lines at the end of a text.
    if (number > lines_read && (old != new || old > 3)) refuse("the diff for " file " ends in the middle of a hunk: the mail is cut off")
    # A mail that was converted from HTML may have no-break spaces.
    if (line ~ /^[-+ ]?\302\240/) gsub(/\302\240/, " ", line)
    if (line == "" || line ~ /^\t/) line = " " line
    mark = substr(line, 1, 1)
    if (mark == " " || mark == "-") old--
    if (mark == " " || mark == "+") new--
    if (old < 0 || new < 0 || index(" -+\\", mark) == 0) refuse_wrapped(line)
  }
  # patch(1) would silently drop an added or removed line after the end of the hunk.
  if (line ~ /^[-+]/ && line !~ /^(-+ ?$|--- |--[^ \t])/) refuse_wrapped(line)
}

function files_equal(one, other,   a, b, equal) { # the files must have the same size
  for (equal = 1; equal && (getline a <one) > 0 && (getline b <other) > 0;) equal = (a "" == b "")
  close(one); close(other)
  return equal
}

# The same diff may be in the text and in an attachment.
function is_repeated(key,   i) {
  for (i = 1; i <= count[key]; i++) if (files_equal(spool, section_file(similar[key, i]))) return 1
  return 0
}

function end_section(   key, text) {
  close(spool)
  key = file SUBSEP last_hunk SUBSEP bytes
  if (changes && !is_repeated(key)) {
    while ((getline text <spool) > 0) print text >ENVIRON["DIFF"]
    close(spool)
    similar[key, ++count[key]] = sections++
    spool = section_file(sections)
  }
  changes = in_header = bytes = 0; last_hunk = ""
}

BEGIN {
  spool = section_file(sections = 0)
  second = read_line(); third = read_line()
  for (advance(); number <= lines_read;) {
    if (line ~ /^diff --git /) {
      end_section()
      file = line; sub(/.* (b\/)?/, "", file)
      in_header = 1
      take_line()
    } else if (in_header && line ~ /^(GIT binary patch|Binary files |(new file |old |new )mode 1[26]0000|index .* 1[26]0000$)/) {
      refuse(file " is a binary file or a link: only changes to text files are supported")
    } else if (in_header && line ~ /^(index|(old|new|new file|deleted file) mode|(dis)?similarity index|(rename|copy) (from|to)) /) {
      if (line ~ /^(rename|copy) /) changes = 1
      if (sections < 20 && match(line, /^index [0-9a-f]+\.\.[0-9a-f]+/)) blobs = blobs substr(line, 6, RLENGTH - 5)
      take_line()
    } else if (line ~ /^--- / && second ~ /^\+\+\+ / && is_hunk_header(third)) {
      if (!in_header) end_section()
      # Patches from the -mm tree append ~PATCH-NAME to the name of the old file.
      sub(/~[^\/\t]*/, "", line)
      file = substr(second ~ /\/dev\/null/ ? line : second, 5); sub(/\t.*/, "", file); sub(/^[ab]\//, "", file)
      take_line(); take_line()
      while (is_hunk_header(line)) take_hunk()
      changes = 1
      end_section()
    } else if (file != "" && is_hunk_header(line)) {
      # This hunk belongs to no file, so the previous hunk had more lines than its header states.
      refuse_wrapped(previous)
    } else {
      advance()
    }
  }
  end_section()
  if (sections) print "has_diff: true\nblobs:" blobs
}
