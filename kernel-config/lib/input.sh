# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Normalises series files, patches and fragments: encodings, line endings and path prefixes. The user's file is never modified.
# Also limits their size.

# The limits of runner/src/base/input_limits.h, in MiB.
max_configuration_mib=16 max_mail_mib=64 max_any_file_mib=2048

# require_size_within MIB WHAT FILE...: refuses the first file that is larger. WHAT completes "the limit for".
require_size_within() {
  local large
  large=$(find -L "${@:3}" -maxdepth 0 -size "+$1M" -print -quit 2>/dev/null) || true
  [[ -z $large ]] || die_of_size "$large" "$1" "$2"
}

require_configuration_size() { require_size_within "$max_configuration_mib" 'configuration files' "$(realpath -s -- "$1")"; }

die_of_size() { # NAME MIB WHAT
  local size="$2 MiB"
  if (($2 >= 1024)); then size="$(($2 / 1024)) GiB"; fi
  die 2 "$1: the file is larger than $size, the limit for $3: check that it is the right file"
}

# unpack_within MIB TARGET: copies standard input, which may be gzipped, and stops one byte above the limit. Fails if the input is
# too large. Only standard error shows that the input is damaged.
unpack_within() {
  env -u GZIP gzip -dcf | head -c $((($1 << 20) + 1)) >"$2" || true
  (($(stat -c %s "$2") <= $1 << 20))
}

print_as_utf8_with_lf() { # FILE: prints it as UTF-8 with LF after every line
  local LC_ALL=C start='' line_ends=()
  read -rN4096 start <"$1" || true
  # Detect lines that end in CR alone. An editor may have added one LF at the end.
  start=${start%$'\n'}
  if [[ $start == *$'\r'?* && $start != *$'\n'* ]]; then line_ends=(-e 's/\r/\n/g'); fi
  if [[ $start == $'\xff\xfe'* || $start == $'\xfe\xff'* ]]; then
    iconv -f UTF-16 -t UTF-8 "$1" 2>/dev/null || die 2 "$1: the file is not valid UTF-16: save it as UTF-8"
  else
    cat "$1"
  fi | LC_ALL=C sed -e '1s/^\xef\xbb\xbf//' -e 's/\r*$//' "${line_ends[@]}" -e "\$a\\"
}

is_pipe() { [[ $1 == - || $1 == /dev/* || -p $1 ]]; } # PATH

# is_mail PATH: true if PATH is input for mail.sh (patches or mails), and not a series file.
is_mail() {
  if [[ $1 == - || -d $1 || -p $1 ]]; then return; fi
  [[ -f $1 ]] || return
  # mail.sh refuses such a file without reading all of it.
  if (($(stat -Lc %s -- "$1") > max_mail_mib << 20)); then return; fi
  [[ $1 == *.gz || $(print_as_utf8_with_lf "$1" | grep -aciE '^(subject:|@@ -[0-9]|diff --git )') != 0 ]]
}

# normalise_patch_paths FILE: prints the patch with paths of the form a/PATH and b/PATH, whichever directory the diff was made in.
normalise_patch_paths() {
  print_as_utf8_with_lf "$1" | LC_ALL=C awk '
    function top(path) { sub(/\/.*/, "", path); return path }
    function in_tree(path, other) {
      if (path ~ /^[ab]\//) return substr(path, 3)
      if (match("/" path, /\/fs\/ocfs2\//)) return substr(path, RSTART)
      sub(/^\.\//, "", path); sub(/^\.\//, "", other)
      if ((other != "/dev/null" && top(path) != top(other)) ||
          top(path) !~ /^(Documentation|arch|block|certs|crypto|drivers|fs|include|init|io_uring|ipc|kernel|lib|mm|net|rust|samples|scripts|security|sound|tools|usr|virt)$/)
        sub(/^[^\/]*\//, "", path)
      return path
    }
    function name(header) { sub(/\t.*/, "", header); gsub(/"/, "", header); return substr(header, 5) }
    # Returns a ---/+++ header line with a new path. The timestamp is kept, because diff -N uses it to mark a missing file.
    function renamed(header, path) {
      return name(header) == "/dev/null" ? header : substr(header, 1, 4) path (match(header, /\t/) ? substr(header, RSTART) : "")
    }
    # Only three lines are kept in memory, because a patch may be large.
    function print_first() {
      if (first ~ /^diff --git / && split(first, word, " ") == 4) {
        first = "diff --git a/" in_tree(word[3], word[3]) " b/" in_tree(word[4], word[4])
        changes = 1
      } else if (first ~ /^--- / && second ~ /^\+\+\+ / && third ~ /^@@ /) {
        old = name(first); new = name(second)
        first = renamed(first, "a/" in_tree(old, new))
        second = renamed(second, "b/" in_tree(new, old))
        changes = 1
      }
      print first
    }
    function push(text) { first = second; second = third; third = text; if (++pushed > 2) print_first() }
    { push($0) }
    END {
      push(""); push("")
      exit !changes
    }' || die 2 "$1: contains no unified diff: create the patch with git diff or diff -u"
}

# convert_and_print_path FUNCTION FILE: converts FILE with FUNCTION and prints the path of the result. The result is FILE itself if
# nothing changed, or else a file of the same name in the cache.
convert_and_print_path() {
  local text copy
  text=$("$1" "$2" && echo .) || exit
  text=${text%.}
  if cmp -s "$2" <(printf '%s' "$text"); then
    printf '%s' "$2"
    return
  fi
  require_cache_dir
  copy=$cache/input/$(printf '%s' "$text" | short_sha256)/${2##*/}
  mkdir -p "${copy%/*}"
  printf '%s' "$text" >"$copy.$$"
  mv "$copy.$$" "$copy"
  printf '%s' "$copy"
}

# convert_patches ARRAY: replaces each patch that is not in git's format by a converted copy. A single grep checks all patches,
# because this runs for every build.
convert_patches() {
  local -n given=$1
  local -A git_style=()
  local path i
  if ((!${#given[@]})); then return; fi
  require_size_within "$max_any_file_mib" 'any file that is read whole' "${given[@]}"
  while IFS= read -r path; do git_style[$path]=1; done < <(
    LC_ALL=C grep -lzP '(?s)\A(?!\xef\xbb\xbf)(?!.*\r\n)(?!.*\n\+\+\+ (?!b/|/dev/null))(.*\n)?(--- a|\+\+\+ b)/.*\n\z' "${given[@]}" 2>/dev/null || true)
  for i in "${!given[@]}"; do
    if [[ -z ${git_style[${given[i]}]:-} ]]; then given[i]=$(convert_and_print_path normalise_patch_paths "${given[i]}"); fi
  done
}
