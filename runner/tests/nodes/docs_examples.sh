#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Executes the examples of a page of the manual, in a copy of the checkout that has no build/. lab/docs/dev/contributing.md describes
# the comments that mark an example. The nightly configuration `manual` calls this script.
# Usage: docs_examples.sh PAGE DIR      runs the examples of PAGE.md in lab/docs or its dev/, and leaves their results in DIR
#        docs_examples.sh --print PAGE  prints the examples as a script; PAGE may be a path
#        docs_examples.sh --list        prints the pages that have examples
# Exit codes: 0 passed, 1 an example failed, 2 bad usage.
set -euo pipefail
unset CDPATH
repository=$(cd -P "$(dirname "$0")/../../.." && pwd)

die() {
  echo "docs_examples.sh: $1" >&2
  exit 2
}

print_script() { # PAGE
  local file=$1 script
  if [[ $file != */* ]]; then
    file=$repository/lab/docs/$1.md
    [[ -f $file ]] || file=$repository/lab/docs/dev/$1.md
  fi
  [[ -f $file ]] || die "$file: no such page"
  script=$(awk -v page="${file#"$repository"/}" '
    function end_block(    i) {
      print "place=\"" page ":" marker_line "\"; echo \"# $place\""
      if (marker[2] == "file:") print "cat >\"" marker[3] "\" <<\047END OF THE EXAMPLE\047"
      for (i = 1; i < count; i++) print lines[i]
      if (marker[3] == "exit") print "code=0; { " lines[count] "\n} || code=$?; test \"$code\" = " marker[4]
      else print lines[count]
      if (marker[2] == "file:") print "END OF THE EXAMPLE"
      print "echo \"ok $place\""
      state = ""
    }
    state == "indented" && !/^    / && !/^$/ { end_block() }
    state == "fenced" && /^```/ { end_block(); next }
    state == "fenced" { lines[++count] = $0; next }
    state == "marked" && /^```/ { state = "fenced"; next }
    state != "" && /^    / { state = "indented"; lines[++count] = substr($0, 5); next }
    state == "marked" && !/^$/ { exit 1 }
    /^<!-- (run|run: exit [0-9]+|file: [^ ]+) -->$/ { split($0, marker, " "); marker_line = NR; count = 0; state = "marked"; next }
    /^<!-- *(run|file)/ { state = "marked"; exit 1 }
    END { if (state == "indented") end_block(); else if (state != "") exit 1 }
  ' "$file") || die "$file: a marker of an example is malformed, or is not followed by a code block"
  [[ -n $script ]] || die "$file: has no marked example"
  # shellcheck disable=SC2016 # expanded by the printed script
  printf '%s\n' 'set -e -o pipefail' 'trap '\''(($? == 0)) || echo "not ok $place"'\'' EXIT' "$script"
}

run_examples() { # PAGE DIR
  local script
  script=$(print_script "$1")
  mkdir -p "$2"
  out=$(realpath "$2")
  checkout=$out/checkout
  mkdir "$checkout" || die "$2 holds an earlier copy of the checkout: remove it, or choose another directory"
  trap clean_up EXIT
  trap 'exit 143' INT TERM
  cp -a "$repository"/{.ci,.clang-format,.clang-tidy,LICENSES,Makefile,README.md,cases,images,kernel-config,lab,runner} "$checkout"
  # A reader has none of the nightly run's settings. The private state keeps the failures that examples provoke out of the history.
  unset O2LAB O2LAB_ROOT O2LAB_CI MAKEFLAGS MAKELEVEL MAKEOVERRIDES KERNEL KERNEL_SRC KERNEL_CONFIG SERIES FIXES WITH RELEASE CASES ARGS STACK IMAGE
  export XDG_STATE_HOME=$out/state PATH=$checkout/build:$PATH
  env -C "$checkout" bash -c "$script" </dev/null || exit 1
}

clean_up() {
  # An example that failed may have left the nodes of `o2lab up` running.
  if [[ -x $checkout/build/o2lab ]]; then env -C "$checkout" build/o2lab down >/dev/null 2>&1 || true; fi
  if [[ -d $checkout/results ]]; then mv -T --backup=numbered "$checkout/results" "$out/results"; fi
  rm -rf "$checkout"
}

case $#:${1-} in
  1:--list) grep -l '^<!-- *run' "$repository"/lab/docs/{,dev/}*.md | xargs -d '\n' basename -s .md ;;
  2:--print) print_script "$2" ;;
  2:[!-]*) run_examples "$1" "$2" ;;
  *) die 'usage: docs_examples.sh PAGE DIR | --print PAGE | --list' ;;
esac
