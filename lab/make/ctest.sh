#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# `make test`: runs tests of runner/tests/CMakeLists.txt in parallel, and prints the total of their checks.
# Usage: ctest.sh 'LABEL…' 'NAME…'    a NAME is a regular expression for the whole name; an empty list selects all
#        ctest.sh --list              prints the name, the labels and the command of each test, as JSON lines
set -euo pipefail
# Tests compare messages, in which the launcher of the container would change the name of the program.
unset O2LAB_CALLED_AS

# shellcheck source=lab/make/lib.sh
source "$(dirname "$0")/lib.sh"

# Listing has its own directory, because it would replace the log of running tests.
list_tests() (
  directory=$(mktemp -d)
  trap 'rm -rf "$directory"' EXIT
  cmake -S runner/tests -B "$directory" -G Ninja >/dev/null
  ctest --test-dir "$directory" --show-only=json-v1 | sed -n '/^{/,$p' |
    jq -c '.tests[] | {name, labels: [.properties[] | select(.name == "LABELS").value[]], command}'
)

# add_filter OPTION VARIABLE 'WORD…' 'KNOWN…': a misspelt word must not leave a green run of fewer tests.
add_filter() {
  local words word
  read -ra words <<<"$3"
  for word in "${words[@]}"; do
    if grep -qxE -- "$word" <<<"$4" 2>/dev/null; then continue; fi
    echo "make test: $2=$word matches no test: use one of $(sort -u <<<"$4" | paste -sd' ')" >&2
    exit 2
  done
  if ((${#words[@]})); then options+=("$1" "^($(IFS='|' && echo "${words[*]}"))\$"); fi
}

tests=$(list_tests)
if [[ $1 == --list ]]; then exec cat <<<"$tests"; fi
# Many tests mostly wait, so there are more jobs than processors.
options=(--parallel "${CTEST_PARALLEL_LEVEL:-$(($(nproc) + 1))}" --output-on-failure --no-tests=error --no-label-summary)
add_filter -L LABELS "$1" "$(jq -r '.labels[]' <<<"$tests")"
add_filter -R TESTS "$2" "$(jq -r .name <<<"$tests")"

mkdir -p build
configure_cmake runner/tests tests
report=$root/build/tests/junit.xml
rm -f "$report"
code=0
# The variables of this make command must not reach the make commands that tests run.
unset MAKEFLAGS MAKEOVERRIDES MAKELEVEL TESTS LABELS
O2LAB=$(realpath -m "$o2lab") run_step 'the tests' 86400 TERM ctest --test-dir build/tests "${options[@]}" --output-junit "$report" \
  --test-output-size-passed 10000000 --test-output-size-failed 10000000 </dev/null || code=1
if [[ -e $report ]]; then awk -f lab/make/count-checks.awk "$report"; fi
exit "$code"
