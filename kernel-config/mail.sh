#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-only
# Reads patches as people have them and leaves a series: for `o2lab try`, `o2lab bisect --series` and SERIES= of build.sh.
set -euo pipefail
shopt -s nullglob inherit_errexit

unset CDPATH
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# shellcheck source=lib/common.sh
. "$here/lib/common.sh"
# shellcheck source=lib/input.sh
. "$here/lib/input.sh"

usage() {
  cat <<'TEXT'
usage: mail.sh --into DIR INPUT...

INPUT is a diff, a mail, an mbox (also gzipped), a folder of them, a maildir, a folder with a series file, or - for standard input.
Prints the name of a folder below DIR that holds the patches of the newest version in their order, a file `series` that lists them,
and about.json. What is left out or missing is said on standard error.
Exit: 0 read, 2 no patch or a damaged one, 3 the environment failed.
TEXT
}

most_mib=64
most_mails=1000

# files_of FOLDER: NUL after each.
files_of() {
  local name
  if [[ -f $1/series ]]; then
    while IFS= read -r name; do
      if [[ $name == /* ]]; then printf '%s\0' "$name"; else printf '%s\0' "$1/$name"; fi
    done < <(unix_text "$1/series" | sed -E -e 's/#.*//' -e 's/[[:space:]]+-p ?[0-9]+[[:space:]]*$//' -e 's/^[[:space:]]+|[[:space:]]+$//g' -e '/^$/d')
  elif [[ -d $1/cur && -d $1/new ]]; then
    find "$1/cur" "$1/new" -type f -print0 | LC_ALL=C sort -z
  else
    find -L "$1/" -maxdepth 1 -type f -regextype egrep -iregex '.*/[^./][^/]*[.](patch|diff|eml|mbox|mbx)([.]gz)?' -print0 | LC_ALL=C sort -zV
  fi
}

header() { # NAME MAIL: unfolded
  LC_ALL=C awk -v name="$1:" '/^$/ { exit } /^[^ \t]/ { wanted = tolower(substr($0, 1, length(name))) == name; if (wanted) $0 = substr($0, length(name) + 1) }
    wanted { printf "%s", $0 }' "$2"
}

read_mail() { # FILE NAME: adds a line to mails.json, and leaves its diff
  local code=0 damage='' info='' text=$1
  mails=$((mails + 1))
  ((mails <= most_mails)) || die 2 "$2: more than $most_mails mails: give one thread"
  if [[ $(head -n1 "$1") =~ ^(From\ |[A-Za-z][A-Za-z0-9-]*:) && -n $(header subject "$1")$(header from "$1") ]]; then
    text=$work/text
    info=$(LC_ALL=C awk -f "$here/mail/no_html.awk" "$1" |
      git -C "$work" -c mailinfo.scissors=false mailinfo -k --quoted-cr=strip message text 2>"$work/log") ||
      die 2 "$2: not readable as a mail: $(tail -n1 "$work/log")"
    if [[ $(header content-type "$1") == *text/html* ]]; then html=yes; fi
  fi
  LC_ALL=C sed 's/\r$//' "$text" | LC_ALL=C awk -f "$here/mail/diff.awk" >"$work/$mails.diff" || code=$?
  if ((code == 2)); then damage=$(tail -n1 "$work/$mails.diff"); fi
  jq -nc --argjson number "$mails" --argjson input "$inputs" --arg name "$2" --arg info "$info" --arg damage "$damage" --argjson code "$code" \
    --arg ids "$(header message-id "$1")" --arg answers "$(header references "$1") $(header in-reply-to "$1")" \
    --arg sender "$(header from "$1")" --arg date "$(date -d "$(header date "$1")" +%s 2>/dev/null)" --argjson listed "$listed" '
    def field($key): [$info | split("\n")[] | select(startswith($key + ": "))[($key | length) + 2:]][0] // "";
    def ids: [scan("<([^<> ]+)>")[]];
    # A series file has decided what counts, and in which order.
    {$number, $input, $name, $damage, $sender, has_diff: ($code != 1), author: field("Email"), date: ($date | tonumber? // 0),
     subject: (field("Subject") | if $listed then sub("^(\\[[^]]*\\] *)+"; "") else . end),
     ids: ([($ids | ids)[0] // ""] + ($answers | ids))}' >>"$work/mails.json"
}

read_file() { # FILE NAME
  local mail count
  [[ -e $1 ]] || die 2 "$2: no such file or folder"
  [[ -r $1 ]] || die 2 "$2: Permission denied"
  inputs=$((inputs + 1))
  if [[ $2 == 'standard input' ]]; then gzip -dcf; else gzip -dcf <"$1"; fi 2>"$work/log" | head -c $((most_mib * 1024 * 1024 + 1)) >"$work/raw" || true
  (($(stat -c %s "$work/raw") <= most_mib * 1024 * 1024)) || die 2 "$2: more than $most_mib MiB: give one thread"
  [[ ! -s $work/log ]] || die 2 "$2: $(tail -n1 "$work/log")"
  unix_text "$work/raw" | LC_ALL=C sed '/./,$!d' >"$work/mbox"
  if [[ ! -s $work/mbox ]]; then return; fi
  rm -rf "$work/split"
  mkdir "$work/split"
  count=$(git -C "$work" mailsplit -b --mboxrd -osplit mbox 2>"$work/log") || die 2 "$2: not readable as an mbox: $(tail -n1 "$work/log")"
  ((count <= most_mails)) || die 2 "$2: more than $most_mails mails: give one thread"
  for mail in "$work"/split/*; do
    if ((count > 1)); then read_mail "$mail" "$2, mail $((10#${mail##*/}))"; else read_mail "$mail" "$2"; fi
  done
}

read_input() {
  local file
  listed=false
  if [[ $1 == - ]]; then
    read_file /dev/null 'standard input'
  elif [[ -d $1 ]]; then
    if [[ -f $1/series ]]; then listed=true; fi
    while IFS= read -rd '' file <&4; do read_file "$file" "$file"; done 4< <(files_of "${1%/}")
  else
    read_file "$1" "$1"
  fi
}

# write_series DIR: a patch keeps the name of its file, if it had one of its own.
write_series() {
  local number name title file count=0
  mkdir "$1"
  while IFS= read -r number && IFS= read -r name && IFS= read -r title; do
    count=$((count + 1))
    file=${name##*/}
    if [[ ! $file =~ ^[A-Za-z0-9][A-Za-z0-9._+-]*[.](patch|diff)$ || -e $1/$file ]]; then
      file=$(LC_ALL=C sed -E -e 's/[^A-Za-z0-9_]+/-/g' -e 's/^(.{52}).*/\1/' -e 's/^-|-$//g' <<<"${title:-patch}")
      file=$(printf '%04d-%s.patch' "$count" "$file")
    fi
    git_style_patch "$work/$number.diff" >"$1/$file"
    if grep -qE '^(--- |\+\+\+ |diff --git |(rename|copy) (from|to) )(.*[ /])?[.][.]/' "$1/$file"; then
      die 2 "$name: it names a file outside the kernel's tree"
    fi
    printf '%s\n' "$file" >>"$1/series"
  done < <(jq -r '.patches[] | .number, (.name, .title | gsub("[\n\r]"; " "))' "$work/about.json")
  jq --rawfile files "$1/series" 'del(.error) | .patches |= [to_entries[] | {title: .value.title, file: ($files | split("\n"))[.key]}]' \
    "$work/about.json" >"$1/about.json"
}

if [[ ${1:-} == -h || ${1:-} == --help ]]; then
  usage
  exit 0
fi
[[ ${1:-} == --into && $# -ge 3 ]] || die 2 "usage: mail.sh --into DIR INPUT..."
into=$2
shift 2
need_tool git git
need_tool jq jq
mkdir -p "$into" || die 3 "$into: cannot be made"
work=$(mktemp -d "$into/mail.XXXXXX")
work=$(realpath "$work")
trap 'code=$?; rm -rf "$work"; on_exit $code' EXIT
mails=0 inputs=0 html=no
: >"$work/mails.json"
for input; do read_input "$input"; done
jq -s -f "$here/mail/choose.jq" "$work/mails.json" >"$work/about.json"

error=$(jq -r .error "$work/about.json")
[[ -z $error ]] || die 2 "$error"
if [[ $(jq '.patches | length' "$work/about.json") == 0 ]]; then
  name=$*
  if [[ $name == - ]]; then name='standard input'; fi
  [[ $html == no ]] || die 2 "$name: a mail in HTML, without a diff as plain text: ask for it by git send-email"
  [[ ! -d $1 || $mails != 0 ]] || die 2 "$name holds no file named series, and no *.patch, *.diff, *.eml or *.mbox"
  die 2 "$name: no patch in it: a cover letter or a reply? Give the whole thread, or a diff made by git diff or diff -u"
fi
write_series "$work/out"
jq -r '(select(.older_versions != []) | "v\(.version) counts; left out: \(.older_versions | map("v\(.)") | join(", "))"),
  (select(.missing != "") | "missing in the series: part \(.missing)"),
  (select(.replies_with_diff > 0) | "left out: diffs in replies (\(.replies_with_diff))") | "kernel: " + .' "$work/about.json" >&2
out=$into/$(cd "$work/out" && sha256sum -- * | hash_of)
# Named by what it holds: if it is there, it is the same.
[[ -d $out ]] || mv -T "$work/out" "$out" 2>/dev/null || [[ -d $out ]]
printf '%s\n' "$out"
