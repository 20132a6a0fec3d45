#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# `make lint`: runs the static checks of the C++ sources and the shell scripts. Stops at the first check that fails.
# Usage: lint.sh [BASE]    clang-tidy checks only the files that have changed since the commit BASE (see tidy_changed.sh)
set -euo pipefail
unset CDPATH
cd "$(dirname "$0")/../../.."

# Two classes with the same name violate the one-definition rule, which the linker does not report.
check_class_names() {
  local duplicates
  duplicates=$(git grep -hoE '^(struct|class) [A-Z][A-Za-z0-9]+ ' -- 'runner/src/*.h' 'cases/*.h' | awk '{print $2}' | sort | uniq -d)
  if [[ -n $duplicates ]]; then
    echo "lint: more than one header defines these classes; rename one of each: $duplicates" >&2
    exit 1
  fi
}

# A misspelt event kind matches nothing, so the project's own code uses the constants of base/event_types.h.
check_event_types() {
  if git grep -nE '[.>]is\("' -- runner/src cases ':!*_test.cc' >&2; then
    echo 'lint: these lines name an event with strings; use a constant of runner/src/base/event_types.h' >&2
    exit 1
  fi
}

# Finding has a field of the same name, which only judge/ and variables named finding assign.
check_writers_of_excuses() {
  if git grep -nP '(?<!finding)(?<=[\w)\]])(\.|->)expected = ' -- runner/src cases ':!*_test.cc' ':!runner/src/judge' >&2; then
    echo 'lint: these lines write the excuse of a result; call excuse_failure() of runner/src/judge/excuse.h' >&2
    exit 1
  fi
}

# list_files CONDITION: prints the files whose first line meets this awk condition. Symbolic links are skipped, because those
# of an image overlay point to files of the guest.
list_files() {
  # shellcheck disable=SC2016 # expanded by sh
  git ls-files -co --exclude-standard | xargs -r sh -c 'find "$@" -type f' sh |
    xargs -r awk "$1 { print FILENAME } { nextfile }" 2>/dev/null
}

runner/tests/lint/format.sh --dry-run -Werror
check_class_names
check_event_types
check_writers_of_excuses
runner/tests/lint/include_order.sh
runner/tests/lint/public_headers.sh
runner/tests/lint/test_list.sh
runner/tests/lint/case_times.sh
list_files '/^#!.*sh/' | xargs -r -P "$(nproc)" -n 40 shellcheck -x
# Sourced files are checked by name, because --check-sourced misses those whose path is computed. They share variables with their
# callers, so unused and unassigned variables are not reported.
list_files '!/^#!/ && FILENAME ~ /\.(ba)?sh$/' | xargs -r shellcheck -x --exclude=SC2034,SC2154
kernel-config/test/locals.sh
# Debian has no package of actionlint.
if command -v actionlint >/dev/null; then actionlint lab/ci/github.yml; fi
exec runner/tests/lint/tidy_changed.sh "$@"
