# SPDX-License-Identifier: GPL-2.0-only
# Splits the output of git log -p or git show into one mail per commit in the directory $SPLIT, and prints their number.
# Prints nothing for any other text.

function begin_commit() {
  if (mail != "") close(mail)
  mail = sprintf("%s/%04d", ENVIRON["SPLIT"], ++commits)
  print "From: git log" >mail
  in_header = 1
}

function end_header(subject) {
  print "Subject: " subject "\n" >mail
  in_header = 0
}

function is_commit_line() { return /^commit [0-9a-f]+( \(.*\))?$/ && length($2) >= 7 }

function is_oneline() { return /^[0-9a-f]+ / && length($1) >= 7 }

NR == 1 && !is_commit_line() && !(oneline = is_oneline()) { exit }
commits > ENVIRON["MAX_COMMITS"] + 0 { exit }
oneline && is_oneline() { begin_commit(); end_header(substr($0, length($1) + 2)); next }
!oneline && is_commit_line() { begin_commit(); next }
in_header && /^(Author)?Date: / { sub(/^Author/, ""); print >mail }
in_header && /^    / { end_header(substr($0, 5)); next }
in_header && /^diff / { end_header("") }
!in_header { print >mail }

END { if (commits) print commits }
