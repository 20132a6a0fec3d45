# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Captures the output of a tool, and finds the tool's error in it. The output is kept in the variable tool_output, because a log on
# a full disk would lack just that error.

tool_output=

# run_captured COMMAND...: runs COMMAND in a subshell, and sets tool_output.
run_captured() { tool_output=$("$@" 2>&1); }

# run_with_log [-a] LOG COMMAND...: like run_captured, and also writes the output to LOG, or with -a appends it.
run_with_log() {
  local options=()
  if [[ $1 == -a ]]; then options=(-a) && shift; fi
  tool_output=$("${@:2}" 2>&1 | tee "${options[@]}" "$1" 2>&1)
}

# grep_tool_output ARGUMENT...: a here-string would need a temporary file.
grep_tool_output() { grep -a "$@" < <(printf '%s\n' "$tool_output" 2>/dev/null); }

host_error_pattern='No space left on device|Disk quota exceeded|Read-only file system|Killed signal|Cannot allocate memory|Input/output error'
# tar gives no reason for a short write.
host_error_pattern+='|: Wrote only [0-9]+ of '

# Prints the first error that shows a problem of the host. gcc and patch quote their input behind a "|".
host_error() { grep_tool_output -m1 -E "^[^|]*($host_error_pattern)"; }

shows_host_error() { host_error >/dev/null; }

# tool_error [DIR]: prints one line with the error in tool_output, with paths relative to DIR. The last line of a tool usually
# reports only that the tool has failed.
tool_error() {
  local text
  text=$(host_error ||
    grep_tool_output -m1 -E ': (fatal )?error: |: Error: |^ERROR: |undefined reference|: syntax error|: ((command )?not found|Permission denied)$' ||
    print_unrecognised_error)
  if [[ -n ${1:-} ]]; then text=${text//"$1/"/}; fi
  printf '%s' "${text:-the tool has printed no error}"
}

# Prints make's first failure with the message before it. For another tool, prints the first and the last message.
print_unrecognised_error() {
  { grep_tool_output -vE '^$|^  [A-Z]|^make[^ ]*: (Entering|Leaving) directory' || true; } | awk '
    found { next }
    /\*\*\* / { found = 1; first = (NR > 1 && /\] Error [0-9]+$/) ? last : $0 }
    NR == 1 { first = $0 }
    { last = $0 }
    END { print (first == last ? first : first "; " last) }'
}
