# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Assertion helper that the shell tests in images/ source. It counts the results in `passed` and `failed`.
passed=0
failed=0

# Runs COMMAND and checks that it exits with STATUS and that its output matches the regular expression PATTERN.
expect() { # STATUS PATTERN COMMAND...
  local status=$1 pattern=$2 output actual_status=0
  shift 2
  output=$("$@" 2>&1 </dev/null) || actual_status=$?
  if [ $actual_status -eq "$status" ] && [[ $output =~ $pattern ]]; then
    passed=$((passed + 1))
  else
    printf 'failed: %s: exit status %d, expected %d and output matching "%s"; output: %s\n' "$*" $actual_status "$status" "$pattern" "$output"
    failed=$((failed + 1))
  fi
}
