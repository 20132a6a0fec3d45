# SPDX-License-Identifier: GPL-2.0-or-later
# Prints "PASSED FAILED SKIPPED": the numbers of tests in the logs of `make test` and `make lab-test`.

# CTest prints the output of failed tests, whose checks are also in the total that follows.
FNR == 1 || /^Total Test time/ { in_ctest = 0 }
/^Test project / { in_ctest = 1 }

!in_ctest && /^[0-9]+ passed, [0-9]+ failed, [0-9]+ skipped(,|$)/ { passed += $1; failed += $3; skipped += $5 }

END { print passed + 0, failed + 0, skipped + 0 }
