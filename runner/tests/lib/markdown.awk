# SPDX-License-Identifier: GPL-2.0-or-later
# Prints the parts of a Markdown file that docs_test.sh checks, one per line. The fields are separated by \037:
#   anchor LINE NAME     a heading, with the name that GitHub gives it
#   link   LINE TARGET
#   block  LINE WORD…    a simple shell command in a code block, without quotes and redirections
#   inline LINE WORD…    the same in `inline code`

BEGIN { OFS = "\037" }

function end_word() {
  if (has_word && !is_redirected) words = words OFS word
  if (has_word) is_redirected = 0
  word = ""
  has_word = 0
}

# Splits text into simple commands, in commands[1..command_count]. Returns 0 if the text ends within quotes or with a backslash.
function split_commands(text,    i, c, quote, depth) {
  command_count = has_word = is_redirected = depth = 0
  words = word = quote = ""
  text = text "\n"
  for (i = 1; i <= length(text); i++) {
    c = substr(text, i, 1)
    if (c == "\\" && quote != "'") {
      c = substr(text, ++i, 1)
      if (i == length(text)) return 0
      if (c != "\n") { word = word c; has_word = 1 }
    } else if (quote != "") {
      if (c == quote) quote = ""; else word = word (c == "\n" ? " " : c)
    } else if (c == "'" || c == "\"") {
      quote = c
      has_word = 1
    } else if (depth > 0 || (c == "(" && word ~ /\$$/)) {
      depth += (c == "(") - (c == ")")
      word = word c
    } else if (c == "#" && !has_word) {
      i += index(substr(text, i), "\n") - 2
    } else if (c == "<" || c == ">") {
      if (word ~ /^[0-9]$/) has_word = 0
      end_word()
      is_redirected = 1
      if (substr(text, i + 1, 1) == "&") i++
    } else if (index("|&;()\n", c)) {
      end_word()
      if (words != "") commands[++command_count] = words
      words = ""
      is_redirected = 0
    } else if (c == " " || c == "\t") {
      end_word()
    } else {
      word = word c
      has_word = 1
    }
  }
  return quote == ""
}

function print_commands(kind, line,    i) {
  for (i = 1; i <= command_count; i++) print kind, line commands[i]
}

# In a block that has a prompt, the lines without one are output.
function read_code(text) {
  if (continued == "") {
    first_line = FNR
    if (sub(/^ *\$ /, "", text)) has_prompt = 1; else if (has_prompt) return
  }
  text = continued text
  continued = split_commands(text) ? "" : text "\n"
  if (continued == "") print_commands("block", first_line)
}

function end_block() {
  continued = ""
  has_prompt = 0
}

# Inline code may continue on the next line, so an unmatched backquote and what follows it are kept in `unclosed`.
function read_prose(text,    prose, code) {
  text = unclosed text
  unclosed = prose = ""
  gsub(/``([^`]|`[^`])*``/, "", text)
  while (match(text, /`[^`]*`/)) {
    prose = prose substr(text, 1, RSTART - 1)
    code = substr(text, RSTART + 1, RLENGTH - 2)
    text = substr(text, RSTART + RLENGTH)
    gsub(/\\\|/, "|", code)
    if (split_commands(code)) print_commands("inline", FNR)
  }
  if (match(text, /`/)) unclosed = substr(text, RSTART) " "
  prose = prose text
  while (match(prose, /\]\([^) ]+\)/)) {
    print "link", FNR, substr(prose, RSTART + 2, RLENGTH - 3)
    prose = substr(prose, RSTART + RLENGTH)
  }
}

function print_anchor(name) {
  name = tolower(name)
  sub(/^#+ +/, "", name)
  gsub(/\]\([^)]*\)/, "", name)
  gsub(/[^a-z0-9 _-]/, "", name)
  gsub(/ /, "-", name)
  print "anchor", FNR, name (name in headings ? "-" headings[name] : "")
  headings[name]++
}

/^ *```/ {
  is_fenced = !is_fenced
  is_shell = $0 ~ /```(sh|bash|console)? *$/
  end_block()
  next
}
is_fenced { if (is_shell) read_code($0); next }
/^ *$/ || /^<!--.*-->$/ { may_start_code = 1; unclosed = ""; next }
may_start_code && /^    / { read_code($0); next }
{
  end_block()
  may_start_code = 0
  if (/^#+ /) print_anchor($0)
  read_prose($0)
}
