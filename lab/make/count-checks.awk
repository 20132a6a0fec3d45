# SPDX-License-Identifier: GPL-2.0-or-later
# Prints the total of the checks in CTest's JUnit report. A test reports its checks in its last line "N passed, N failed", or as
# GoogleTest does. A test that reports none counts as one check.

/^\t<testcase / { result = /status="run"/ ? "passed" : "failed"; passed = failed = skipped = 0 }
/^\t\t<skipped message="SKIP_RETURN_CODE/ { result = "skipped" }
{ sub(/^\t\t<system-out>/, "") }

/^([a-z]+: )?[0-9]+ passed, [0-9]+ failed(, [0-9]+ skipped.*)?$/ {
  sub(/^[a-z]+: /, "")
  passed = $1; failed = $3; skipped = $5
}
# GoogleTest's brief output has no number of failed tests.
/^\[==========\] [0-9]+ tests? from .* ran\./ { failed = $2; passed = skipped = 0 }
/^\[  PASSED  \] [0-9]+ tests?\.$/ { failed -= $4; passed = $4 }
/^\[  SKIPPED \] [0-9]+ tests?\.$/ { failed -= $4; skipped = $4 }

/^\t<\/testcase>/ {
  total["passed"] += passed; total["failed"] += failed; total["skipped"] += skipped
  if (result == "failed" ? failed == 0 : passed + skipped == 0) total[result]++
}

END { printf "%d passed, %d failed, %d skipped\n", total["passed"], total["failed"], total["skipped"] }
