#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests how `make test` selects and counts tests, the total that CI prints, and the lint rule for tests that nothing runs.
set -euo pipefail

# shellcheck source=runner/tests/lib/lib.sh
source "$(dirname "$0")/../lib/lib.sh"
trap 'rm -rf "$tmp" "$rt"' EXIT
unset MAKEFLAGS MAKELEVEL PART

mkdir "$tmp/a tree"
cd "$repository"
cp -r --parents .ci lab/make runner/tests/{lib/needs.sh,lint/test_list.sh} "$tmp/a tree"
cd "$tmp/a tree"
git init -q
list=runner/tests/CMakeLists.txt
sed '/^endfunction/q' "$repository/$list" >$list
cat >>$list <<'TEXT'
o2lab_test(gtest unit 90 sh -c "cat gtest.log && false")
o2lab_test(script scripts 60 echo "3 passed, 0 failed")
o2lab_test(failing scripts 60 sh -c "echo 1 passed, 2 failed, 0 skipped && false")
o2lab_test(hang scripts 1 sleep 100)
o2lab_test(after-hang scripts 60 true AFTER hang)
o2lab_test(unavailable scripts 60 false NEEDS sh no-such-program)
o2lab_test(available nodes 60 true NEEDS no-such-program|sh)
TEXT
printf '[==========] 10 tests from 2 test suites ran. (5 ms total)\n[  PASSED  ] 7 tests.\n[  SKIPPED ] 1 test.\n' >gtest.log
printf 'test:\n\t@lab/make/ctest.sh "unit scripts" ""\nlab-test:\n\t@cat gtest.log; echo 9 passed, 0 failed, 1 skipped, 1 failed as expected\n' >Makefile

ends_with() { # CODE LAST_LINE_REGEX COMMAND…
  local code=0
  "${@:3}" >"$tmp/out" 2>&1 || code=$?
  [[ $code == "$1" && $(tail -n 1 "$tmp/out") =~ $2 ]] || ! sed 's/^/  # /' "$tmp/out"
}

check '.ci/run continues after a failure, and counts each check once' ends_with 1 '^20 passed, 6 failed, 3 skipped$' .ci/run
check 'a label selects tests' ends_with 0 '^1 passed, 0 failed, 0 skipped$' lab/make/ctest.sh nodes ''
check 'names select tests' ends_with 0 '^3 passed, 0 failed, 1 skipped$' lab/make/ctest.sh '' 'script un.*'
check 'a misspelt name is refused' ends_with 2 'TESTS=scrpt matches no test' lab/make/ctest.sh '' 'available scrpt'
check 'a misspelt label is refused' ends_with 2 'LABELS=node matches no test' lab/make/ctest.sh node ''
check 'an empty selection is no success' ends_with 1 . lab/make/ctest.sh nodes script

mkdir "$tmp/bin"
ln -s /bin/false "$tmp/bin/docker"
check 'a docker client without an engine counts as missing' \
  ends_with 77 'needs docker' env PATH="$tmp/bin:$PATH" runner/tests/lib/needs.sh docker -- true

touch new_test.sh
check 'lint finds a script that is not listed' ends_with 1 'nothing runs new_test.sh' runner/tests/lint/test_list.sh
echo 'o2lab_test(new manual 60 sh new_test.sh)' >>$list
check 'lint finds a label that nothing runs' ends_with 1 'nothing runs the test new' runner/tests/lint/test_list.sh
sed -i 's/new manual/new nightly/' $list
check 'lint accepts a nightly test' runner/tests/lint/test_list.sh
summary
