# SPDX-License-Identifier: GPL-2.0-or-later
# Prints "PASSED FAILED SKIPPED": the numbers of tests in the logs of `make test` and `make lab-test`.

/^([a-z]+: )?[0-9]+ passed, [0-9]+ failed(, [0-9]+ skipped)?$/ {
  sub(/^[a-z]+: /, ""); split($0, count, /[ ,]+/)
  passed += count[1]; failed += count[3]; skipped += count[5]
}

# all.sh announces the unit tests. A run of cases prints GoogleTest's lines too, but has a line of the form above as well.
FNR == 1 { in_unit_tests = 0 }
/^# unit tests of / { in_unit_tests = 1 }
# GoogleTest's brief output has no number of failed tests.
in_unit_tests && /^\[==========\] [0-9]+ tests? from .* ran\./ { failed += $2 }
in_unit_tests && /^\[  PASSED  \] [0-9]+ tests?\.$/ { failed -= $4; passed += $4 }
in_unit_tests && /^\[  SKIPPED \] [0-9]+ tests?\.$/ { failed -= $4; skipped += $4 }

END { print passed + 0, failed + 0, skipped + 0 }
