# SPDX-License-Identifier: GPL-2.0-only
# Prints "BUG<TAB>TABLE.KEY<TAB>VALUE" for each key of the given bug.toml files. An array may span several lines. The runner
# validates the files.

FNR == 1 { table = ""; text = ""; depth = split(FILENAME, path, "/"); bug = path[depth - 1] }
{ sub(/\r$/, ""); gsub(/\t/, " "); sub(/^ *#.*/, ""); sub(/ *#[^"']*$/, "") }
text == "" && /^ *\[/ { table = $0; gsub(/[][ ]/, "", table); table = table "."; next }
{ text = text $0 }
text ~ /^[^=]*= *\[/ && text !~ /\] *(#.*)?$/ { next }
text ~ /=/ {
  key = substr(text, 1, index(text, "=") - 1)
  gsub(/ /, "", key)
  print bug "\t" table key "\t" substr(text, index(text, "=") + 1)
}
{ text = "" }
