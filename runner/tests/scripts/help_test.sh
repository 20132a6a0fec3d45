#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests what o2lab says about itself: version, help, manual page, bash completion and the list of cases. Needs no VM.
set -euo pipefail

# shellcheck source=runner/tests/lib/lib.sh
source "$(dirname "$0")/../lib/lib.sh"
trap 'rm -rf "$tmp" "$rt"' EXIT
export O2LAB_ROOT=$repository LC_ALL=C.UTF-8
unset COLUMNS GTEST_TOTAL_SHARDS GTEST_SHARD_INDEX

version=$(lab --version)
check 'the command version is the same as --version' test "$(lab version)" = "$version"
for package in runner/package/o2lab kernel-config/dkms images/agent; do
  check "$package has the version of the program" \
    test "o2lab $(sed -nE '1s/.*\((.*)\).*/\1/p' "$repository/$package/debian/changelog")" = "${version% (*}"
done
commit=$(git --git-dir="$repository/.git" rev-parse --short=12 HEAD 2>/dev/null) || commit=unknown
check '--version names the commit of the checkout' grep -qE " \\(commit $commit(-dirty)?\\)\$" <<<"$version"

lab --help >"$tmp/help"
code=0
lab >"$tmp/out" || code=$?
check 'no command: the help, and exit code 2' test "$code" = 2 -a "$(<"$tmp/out")" = "$(<"$tmp/help")"
check 'help is --help' cmp <(lab help) "$tmp/help"
check 'help run is run --help' cmp <(lab help run) <(lab run --help)
check '--help shows the commands of the first hour' test "$(sed -nE 's/^  ([a-z-]+)  +[A-Z].*/\1/p' "$tmp/help" | paste -sd' ')" = \
  'doctor smoke list run up exec shell fault heal down try nightly fuzz triage repro'
check '--help names the manual' test -s "$(sed -n 's/^The manual begins at //p' "$tmp/help")"
count=$(lab help run | grep -cE '^  -')
check 'help run shows about twelve options' test "$count" -ge 10 -a "$count" -le 12
check 'help run --all shows the others' grep -q -- --until-confident <(lab help run --all)
check 'make help shows ten targets' test "$(make -s -C "$repository" help | grep -c '^  make ')" = 10
check 'make help-all shows the others' grep -q '^  make posting ' <(make -s -C "$repository" help-all)
check 'smoke runs the selection smoke' cmp <(lab smoke --gtest_list_tests) <(lab run --selection smoke --gtest_list_tests)
sed -i '/^The manual begins/d' "$tmp/help"
mapfile -t commands < <(lab help --all | sed -nE 's/^  ([a-z-]+)  +[A-Z].*/\1/p')
check 'help --all names the commands' test "${#commands[@]}" -ge 27
for command in "${commands[@]}"; do
  lab help "$command" --all >"$tmp/out"
  check "$command --help" grep -q "^Usage: o2lab $command" "$tmp/out"
  cat "$tmp/out" >>"$tmp/help"
done
# Examples and single words, such as paths, are not broken.
check 'the help fits into 80 columns' test -z "$(grep -E '^.{81}' "$tmp/help" | grep -vE '^  [^ ].*o2lab |^  o2lab |^ *[^ ]+$')"
check 'the help shows no internals of the parser' test -z "$(grep -E 'TEXT:|INT:|FLOAT|UINT|Excludes:|Needs:' "$tmp/help")"

check 'the help calls the default kernel patched' test -z "$(grep -w stock "$tmp/help")"
check 'so does doctor, except in its JSON' test "$(lab doctor | grep -c ' kernel patched ') $(lab doctor --json | grep -c '"kernel stock"')" = '1 1'

# check_old_spelling COMMAND OLD CURRENT ARGUMENT…: the ARGUMENTs cause an error that names the option, or that only the option can cause.
check_old_spelling() {
  local old current
  read -ra old <<<"$2"
  read -ra current <<<"$3"
  lab "$1" "${old[@]}" "${@:4}" >"$tmp/old" 2>&1 || true
  lab "$1" "${current[@]}" "${@:4}" >"$tmp/current" 2>&1 || true
  check "$1 $2 is $3" test "$(<"$tmp/old")" = "$(<"$tmp/current")" -a "$(grep -c -e "${current[0]}" "$tmp/current")" = 1 \
    -a "$(grep -c 'unknown option' "$tmp/current")" = 0
  check "the help of $1 omits ${old[0]}" test -z "$(lab help "$1" --all | grep -E -e "${old[0]}([^a-z-]|\$)")"
}
check_old_spelling run --against --baseline debian --until-fail
check_old_spelling run --compare-unpatched '--baseline unpatched'
check_old_spelling run --expected --known-failures "$tmp/missing"
check_old_spelling fuzz --against --baseline nosuch
check_old_spelling fuzz --known --known-failures "$tmp/missing"
check_old_spelling fuzz --time --budget 0
check_old_spelling repro --both --baseline --json
check_old_spelling nightly --base --baseline HEAD --plan
check_old_spelling nightly --keep --keep-nights 0
check_old_spelling try --base --kernel
check_old_spelling morning --against --earlier-runs 0
check_old_spelling compare --case --cases
parses() { O2LAB_PARSE_ONLY=1 lab "$@"; }
check 'an old spelling with =' parses fuzz --time=1h30m
check 'the flag --baseline of repro takes no kernel for --with' parses repro --both append-lost --with lockdep
check '--against unpatched names a directory' grep -qF ./unpatched <(lab run --against unpatched 2>&1)
check 'the value of --run-argument is not respelt' parses nightly --run-argument --keep --keep 1
check 'the selection nightly works' cmp <(lab list --selection nightly) <(lab list --selection all)
check 'no help or message offers it' test -z "$({ lab help list && lab list --selection wrong; } 2>&1 | grep -E 'all, ?nightly')"
touch "$tmp/results.txt" "$tmp/kernel.deb"
for baseline in unpatched earlier.tsv "$tmp/results.txt"; do
  check "xfstests: the baseline ${baseline##*/} is no kernel, so it allows a budget" parses run --xfstests "$tmp" --baseline "$baseline" --budget 1h
done
check 'xfstests: a package is a kernel' grep -q excludes <(parses run --xfstests "$tmp" --baseline "$tmp/kernel.deb" --budget 1h 2>&1)

lab help --man >"$tmp/o2lab.1"
check 'the manual page has every command' test "$(grep -c '^\.SS' "$tmp/o2lab.1")" = "${#commands[@]}"
if command -v groff >/dev/null; then
  check 'groff has no warning about the manual page' test -z "$(groff -man -Tutf8 -k -ww -z "$tmp/o2lab.1" 2>&1)"
fi

# shellcheck source=/dev/null
source <(lab help --bash-completion)
# check_completion WANTED WORD…: completes the last word.
check_completion() {
  local COMP_WORDS=("$O2LAB" "${@:2}") COMP_CWORD=$(($# - 1)) COMPREPLY
  XDG_STATE_HOME=$tmp/state _o2lab "$O2LAB" "${COMP_WORDS[-1]}" "${COMP_WORDS[-2]}"
  check "completion of: ${*:2}" test "${COMPREPLY[*]}" = "$1"
}
check_completion bisect bis
check_completion bisect help bis
check_completion '--until-fail --until-confident' run --until
check_completion 'disk user' up --mode ''
check_completion user up --mode = u
check_completion Fencing.SplitOfTwoFencesTheHigherNumber run --fresh Fencing.SplitOfTwoFencesTheH
check_completion Fencing.SplitOfTwoFencesTheHigherNumber try a.patch --cases Fencing.SplitOfTwoFencesTheH
check_completion '' run --results Fencing
check_completion '' exec node1 -- ls --l

check 'list in a pipe: one line for each case' grep -qE '^Fencing\.SplitOfTwoFencesTheHigherNumber +2 nodes  lab-test +(-|[0-9.]+ [a-z]+)  when ' <(lab list Fencing)
env "${env_of_lab[@]}" COLUMNS=80 script -qec "$(printf '%q list' "$O2LAB")" /dev/null </dev/null | tr -d '\r' >"$tmp/table"
check 'list on a terminal: a table' grep -qE '^CASE +NODES  SELECTION  LAST RUN$' "$tmp/table"
check 'list on a terminal: the subjects of the lab come first' \
  test "$(sed -nE 's/^== (.*) ==$/\1/p' "$tmp/table" | head -4 | paste -sd' ')" = 'Heartbeat Membership Failover Fencing'
check 'list on a terminal: fits into its width' test -z "$(grep -E '^.{81}' "$tmp/table" | grep ' ')"
check 'list --selection lab-test: the cases that run selects' \
  test "$(lab list --selection lab-test | wc -l)" = "$(lab run --gtest_list_tests | grep -c '^  ')"
summary
