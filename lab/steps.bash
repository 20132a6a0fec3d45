# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The commands of a script case (o2lab run steps.sh), described in lab/docs/case-steps.md. Bash reads this file first.
# runner/src/script/script_run.cc sets the O2LAB_* variables, and script_notes.cc reads the notes that are written here.
# Local variables start with an underscore, because `local` fails for a name that the script has made readonly.

unset BASH_ENV # Bash scripts that the case starts must not load this file.

# Each command is a wrapper around an o2lab_* function. Bash runs no ERR trap for a function that is itself a background job, but
# does for a function that it calls.
for ((o2lab_n = 1; o2lab_n <= O2LAB_NODES; o2lab_n++)); do
  eval "node$o2lab_n() { o2lab_on node$o2lab_n \"\$@\"; }"
done
nodes() { o2lab_on nodes "$@"; }
copy() { o2lab_run copy "$@"; }
fault() { o2lab_run fault "$@"; }
heal() { o2lab_run heal "$@"; }
wait_fault() { o2lab_run wait_fault "$@"; }
sweep_begin() { o2lab_run sweep_begin "$@"; }
sweep_end() { o2lab_run sweep_end "$@"; }
scenario() { o2lab_run scenario "$@"; }
fuzz_program() { o2lab_run fuzz_program "$@"; }
expect_death() { o2lab_run expect_death "$@"; }
expect_report() { o2lab_run expect_report "$@"; }
expect_audit() { o2lab_run expect_audit "$@"; }
expect() { o2lab_expect "$@"; }
refuse() { o2lab_refuse "$@"; }
wait_until() { o2lab_wait_until "$@"; }
wait_for_death() { o2lab_run wait_for_death "$@"; }
[[ $O2LAB_SCRIPT_CLOCK != auto ]] || sleep() { o2lab_run sleep "$@"; }

# o2lab_save_failure_details CHECK ARGUMENT NODES OUTPUT_FILE EXIT_CODE COMMAND…: saves the details of a failed command in
# o2lab_details. The ERR trap writes these details to the notes file for the runner.
o2lab_save_failure_details() {
  local IFS=$'\x1f' _head='' _tail=''
  if [[ -n $4 ]]; then
    _head=$(head -c 400 "$4" | tr -d '\0')
    _tail=$(tail -c 600 "$4" | tr -d '\0')
  fi
  o2lab_details=("$1" "$2" "$3" "$_head" "$_tail" "$5" "${*:6}")
  # In a background job such as `a && b &`, bash runs no trap when `a` fails, so the failure is recorded here.
  if ((BASHPID != $$ && BASHPID == o2lab_pid)) && [[ ${BASH_SOURCE[3]-} == "$0" && $O2LAB_AND_LINES == *" ${BASH_LINENO[2]} "* ]]; then
    o2lab_record_exit_status $(($5 == 127 ? 127 : 1)) "$o2lab_depth" 0
  fi
}

# o2lab_nodes_by_result 0|1 FILE: prints the nodes whose command succeeded (0) or failed (1). FILE is from `o2lab exec
# --exit-codes`.
o2lab_nodes_by_result() {
  [[ ! -e $2 ]] || awk -v failed="$1" '($2 != 0) == failed { printf "%s ", $1 }' "$2"
}

# Passes the exit code of each node to the enclosing expect, refuse or wait_until, if there is one.
o2lab_forward_exit_codes() { [[ -z ${o2lab_codes-} ]] || command cat "$1" >|"$o2lab_codes"; }

# o2lab_on TARGET [-n] COMMAND…: runs a command on one node, or on all if TARGET is `nodes`. -n does not pass stdin on.
o2lab_on() {
  local - _target=$1 _code=0 _codes=$O2LAB_TMP/codes.$BASHPID _failed='' _options=()
  set +xT
  shift
  if [[ ${1-} == -n ]]; then
    _options=(-n)
    shift
  elif ((${#o2lab_loop_inputs[@]})) && o2lab_identify_stdin && [[ -n ${o2lab_loop_inputs[$o2lab_input]-} ]]; then
    _options=(-n)
  fi
  [[ -z ${o2lab_codes-} ]] || : >|"$o2lab_codes"
  if [[ $_target == nodes ]]; then _options+=(--exit-codes "$_codes" all); else _options+=("$_target"); fi
  "$O2LAB" exec --lab "$O2LAB_LAB" "${_options[@]}" -- "$@" || _code=$?
  if [[ $_target == nodes && -e $_codes && -n ${o2lab_codes-} ]]; then
    o2lab_forward_exit_codes "$_codes"
    if [[ -p /dev/stdout && ! /dev/stdout -ef /proc/$o2lab_capturer/fd/1 ]]; then echo piped >>"$o2lab_codes.used"; else : >>"$o2lab_codes.used"; fi
  fi
  ((_code != 0)) || return 0
  [[ $_target != nodes ]] || _failed=$(o2lab_nodes_by_result 1 "$_codes")
  if [[ -n ${o2lab_in_section-} && ${_failed:-$_target } == "$(o2lab_sweep victim) " ]]; then return 0; fi
  o2lab_save_failure_details run '' "$_failed" '' "$_code" "$_target" "$@"
  return "$_code"
}

# o2lab_run NAME ARGUMENT…: calls o2lab_do_NAME, and saves the details if that fails.
o2lab_run() {
  local - _code
  set +xT
  "o2lab_do_$1" "${@:2}" && return
  _code=$?
  o2lab_save_failure_details run '' '' '' "$_code" "$@"
  return "$_code"
}

o2lab_usage() {
  printf 'usage: %s\n' "$1" >&2
  return 2
}

o2lab_do_fault() { "$O2LAB" fault --lab "$O2LAB_LAB" "$@"; }
o2lab_do_heal() { "$O2LAB" heal --lab "$O2LAB_LAB" "$@"; }
o2lab_do_fuzz_program() { "$O2LAB" fuzz --lab "$O2LAB_LAB" "$@"; }

o2lab_do_sleep() { "$O2LAB" --script-wait sleep "$@" >/dev/null; }

o2lab_do_wait_for_death() {
  [[ $# == 1 && -n $1 ]] || o2lab_usage 'wait_for_death NODE[,NODE...]' || return
  "$O2LAB" --script-wait death "$1"
}

# o2lab_pause MILLISECONDS: sleeps on the clock of the script, and sets o2lab_now to its time in milliseconds.
o2lab_pause() {
  if [[ $O2LAB_SCRIPT_CLOCK == auto ]]; then
    o2lab_now=$("$O2LAB" --script-wait sleep "$1e-3")
  else
    (($1 == 0)) || command sleep "$1e-3"
    o2lab_now=$((${EPOCHREALTIME/[!0-9]/} / 1000))
  fi
}

o2lab_do_copy() {
  local _n _target=${*: -1}
  (($# >= 2)) || o2lab_usage 'copy SOURCE... TARGET' || return
  [[ $_target == nodes:* ]] || { "$O2LAB" cp --lab "$O2LAB_LAB" -- "$@" </dev/null; return; }
  for ((_n = 1; _n <= O2LAB_NODES; _n++)); do o2lab_do_copy "${@:1:$#-1}" "node$_n:${_target#nodes:}" || return; done
}

# Sets o2lab_seconds to the number of seconds in 90, 90s or 2m.
o2lab_parse_seconds() {
  local _number=${1%[sm]}
  [[ -n $_number && $_number != *[!0-9]* ]] || return 1
  o2lab_seconds=$((10#$_number))
  [[ $1 != *m ]] || o2lab_seconds=$((o2lab_seconds * 60))
}

o2lab_do_expect_death() {
  local _candidates o2lab_seconds=${3-}
  (($# == 2)) || o2lab_parse_seconds "${3-}" || [[ ${3-} == [0-9]*[0-9] ]] ||
    o2lab_usage 'expect_death NODE[,NODE...] CAUSE [SECONDS] (such as 90, 90s or 2m)' || return
  IFS=, builtin read -r -a _candidates <<<"$1"
  [[ $1 != *,* ]] || _candidates+=(--one-of)
  o2lab_do_fault expect-death "${_candidates[@]}" --cause "$2" ${3:+--by "${o2lab_seconds}s"}
}

o2lab_sweep() { "$O2LAB" sweep --lab "$O2LAB_LAB" -- "$@"; }
o2lab_do_sweep_begin() { o2lab_sweep begin && o2lab_in_section=1; }

# shellcheck disable=SC2034 # the script reads the variables
o2lab_do_sweep_end() {
  o2lab_in_section=''
  o2lab_sweep end >|"$O2LAB_TMP/section" || return
  { builtin read -r victim && builtin mapfile -t survivors; } <"$O2LAB_TMP/section"
}

o2lab_do_scenario() {
  (($# == 1)) || o2lab_usage 'scenario CASE (such as Scenario.Recovery)' || return
  o2lab_sweep scenario "$1"
}

o2lab_do_wait_fault() {
  local o2lab_seconds
  (($# == 1)) && o2lab_parse_seconds "$1" || o2lab_usage 'wait_fault SECONDS (such as 90, 90s or 2m)' || return
  o2lab_do_fault wait --by "${o2lab_seconds}s"
}

o2lab_do_expect_report() {
  [[ $# == 1 && -n $1 ]] || o2lab_usage "expect_report 'TEXT' (one argument, not empty)" || return
  o2lab_do_fault expect-report "--text=$1"
}

o2lab_do_expect_audit() {
  [[ -n ${1-} && ($# == 1 || ($# == 2 && -n $2)) ]] || o2lab_usage "expect_audit NAME ['TEXT'] (TEXT not empty)" || return
  o2lab_do_fault expect-audit "--audit=$1" ${2:+"--text=$2"}
}

# Runs a command and saves its output in the file $o2lab_output, because a variable would hold all of it in memory. Two more files
# describe calls of `nodes` within the command. $o2lab_output.codes has the exit code of each node, if the last node command was
# `nodes`. $o2lab_output.codes.used exists if `nodes` was called at all, and is non-empty if its output went into a pipe or a
# command substitution.
o2lab_capture_output() {
  [[ -z ${o2lab_codes-} ]] || : >|"$o2lab_codes"
  local o2lab_codes=$o2lab_output.codes
  : >|"$o2lab_codes"
  [[ ! -e $o2lab_codes.used ]] || rm -f "$o2lab_codes.used"
  { o2lab_capturer=$BASHPID; "$@"; } 2>&1 | command cat >|"$o2lab_output"
  return "${PIPESTATUS[0]}"
}

# o2lab_file_contains TEXT FILE: succeeds if FILE contains TEXT. grep cannot be used, because TEXT may have several lines.
o2lab_file_contains() {
  local LC_ALL=C _block _window=''
  while IFS='' builtin read -r -N 65536 _block || [[ -n $_block ]]; do
    ((${#_window} <= ${#1})) || _window=${_window: -${#1}}
    _window+=$_block
    [[ $_window != *"$1"* ]] || return 0
  done <"$2"
  return 1
}

# Prints the first 16 KiB of a file as one line, with " / " in place of each newline.
o2lab_print_as_one_line() {
  local LC_ALL=C _text
  _text=$(head -c 16384 "$1" | tr -d '\0')
  printf '%s' "${_text//$'\n'/ / }"
}

# True if expect must find this text in the output of each node. The combined output is searched instead if the text starts with
# the name of a node, or if a filter has removed all lines of a node, as in: nodes dmesg | grep TEXT
o2lab_must_match_each_node() {
  local _n
  [[ -e $o2lab_output.codes.used && $O2LAB_NODES -gt 1 && "$1 " != node[0-9]:\ * && "$1 " != node[0-9][0-9]:\ * ]] || return 1
  if [[ -s $o2lab_output.codes.used ]]; then
    for ((_n = 1; _n <= O2LAB_NODES; _n++)); do LC_ALL=C grep -aq "^node$_n: " "$o2lab_output" || return 1; done
  fi
  [[ $2 == nodes ]] || LC_ALL=C grep -aq '^node[0-9][0-9]*: ' "$o2lab_output"
}

# Searches the output of each node for a text; lines without a node prefix count for every node. Sets _lacking to the nodes
# without the text, and _shown to the output file of the first such node.
o2lab_search_each_node_output() {
  local _n _failed _matching='' _results=$o2lab_output.results _separator=''
  [[ $1 != ': '* ]] || _separator=': '
  _failed=" $(o2lab_nodes_by_result 1 "$o2lab_output.codes")"
  for ((_n = O2LAB_NODES; _n >= 1; _n--)); do
    LC_ALL=C sed -e "s/^node$_n: /$_separator/;t" -e '/^node[0-9][0-9]*: /d' "$o2lab_output" >|"$o2lab_output.node"
    if o2lab_file_contains "$1" "$o2lab_output.node"; then
      [[ $_failed == *" node$_n "* && ${FUNCNAME[*]} != *o2lab_refuse* ]] || _matching="node$_n $_matching"
    else
      _lacking="node$_n $_lacking" _shown=$o2lab_output.lacking
      mv -f "$o2lab_output.node" "$_shown"
    fi
  done
  for ((_n = 1; _n <= O2LAB_NODES; _n++)); do
    if [[ $_matching == *"node$_n "* ]]; then echo "node$_n 0"; else echo "node$_n 1"; fi
  done >|"$_results"
  o2lab_forward_exit_codes "$_results"
  # If only some nodes match, `if expect …` takes its else branch and hides the difference, so the partial match is recorded for
  # the runner. refuse needs no record, because it checks each node itself.
  [[ -n $_matching && ${FUNCNAME[*]} != *o2lab_refuse* ]] || return 0
  [[ -n $_lacking || $_failed == *node* ]] || _matching=''
  for ((_n = 1; _n < ${#BASH_SOURCE[@]} - 1; _n++)); do [[ ${BASH_SOURCE[_n]} != "$0" ]] || break; done
  o2lab_note partial "${BASH_LINENO[_n - 1]}" "$_matching"
}

# The patterns of bug.toml and expected.toml match the messages that the next three functions print. Do not reword them.
o2lab_expect() {
  local - o2lab_output=$O2LAB_TMP/output.$BASHPID o2lab_code=0
  set +xT
  if [[ -z ${1-} ]]; then
    printf 'expect: no text to look for; every output contains that: %s\n' "${*:2}" >&2
    o2lab_save_failure_details run '' '' '' 2 expect "$@"
    return 2
  fi
  o2lab_capture_output "${@:2}" || o2lab_code=$?
  local _lacking='' _shown=$o2lab_output
  if o2lab_must_match_each_node "$1" "${2-}"; then
    o2lab_search_each_node_output "$1"
    [[ -n $_lacking || $o2lab_code != 0 ]] || return 0
    # In `refuse expect TEXT …`, a node that prints the text counts as a match even if its command fails.
    [[ -n $_lacking || ${FUNCNAME[*]} != *o2lab_refuse* || $o2lab_code -ge 126 ]] || return 0
  elif ((o2lab_code == 0)) && o2lab_file_contains "$1" "$o2lab_output"; then
    return 0
  fi
  if ((o2lab_code != 0)); then
    command cat "$o2lab_output" >&2
    o2lab_save_failure_details expect "$1" "$(o2lab_nodes_by_result 1 "$o2lab_output.codes")" "$o2lab_output" "$o2lab_code" "${@:2}"
    # refuse must not mistake a command that could not run for the absence of the text.
    ((o2lab_code < 126)) || [[ ${FUNCNAME[*]} != *o2lab_refuse* ]] || return "$o2lab_code"
    return 1
  fi
  printf 'expected "%s", got: %s\n' "${1//$'\n'/ / }" "$(o2lab_print_as_one_line "$o2lab_output")" >&2
  o2lab_save_failure_details expect "$1" "$_lacking" "$_shown" 0 "${@:2}"
  return 1
}

o2lab_refuse() {
  local - o2lab_output=$O2LAB_TMP/output.$BASHPID o2lab_code=0
  set +xT
  o2lab_capture_output "$@" || o2lab_code=$?
  local _outcome='it succeeded' _succeeded=''
  # An exit code of 126 or more means that the command was not found, was killed by a signal, or lost its node.
  if ((o2lab_code >= 126)); then
    _outcome="it could not run (exit $o2lab_code)"
  elif ((o2lab_code > 0)); then
    LC_ALL=C grep -aF -m 1 '(error token is' "$o2lab_output" >&2 || : # the runner searches the log for bash's own errors
    _succeeded=$(o2lab_nodes_by_result 0 "$o2lab_output.codes")
    [[ -n $_succeeded && -n $(o2lab_nodes_by_result 1 "$o2lab_output.codes") ]] || return 0
    _outcome="it succeeded on ${_succeeded% }" o2lab_code=0
  fi
  printf 'expected a failure of "%s", but %s: %s\n' "$*" "$_outcome" "$(o2lab_print_as_one_line "$o2lab_output")" >&2
  o2lab_save_failure_details refuse '' "$_succeeded" "$o2lab_output" "$o2lab_code" "$@"
  return 1
}

o2lab_wait_until() {
  local - o2lab_output=$O2LAB_TMP/output.$BASHPID o2lab_code o2lab_seconds
  set +xT
  # If the seconds were omitted, "node1" would evaluate to 0 s and its command would run on the host. The seconds may be an
  # expression such as 2*30.
  if (($# < 2)) || declare -F -- "$1" >/dev/null ||
    ! { o2lab_parse_seconds "$1" || o2lab_seconds=$({ echo "$(($1))"; } 2>/dev/null); }; then
    o2lab_usage 'wait_until SECONDS COMMAND... (SECONDS such as 90, 90s or 2m)' || o2lab_save_failure_details run '' '' '' 2 wait_until "$@"
    return 2
  fi
  set -- "$o2lab_seconds" "${@:2}"
  local o2lab_now o2lab_start o2lab_left o2lab_interval=200
  o2lab_pause 0 || return
  o2lab_start=$o2lab_now
  while true; do
    o2lab_capture_output "${@:2}" && return
    o2lab_code=$?
    o2lab_pause 0 || return
    o2lab_left=$((o2lab_start + $1 * 1000 - o2lab_now))
    ((o2lab_left > 0)) || break
    # Each attempt keeps the lab's clock from skipping time, so the attempts become rarer.
    [[ $O2LAB_SCRIPT_CLOCK != auto ]] || o2lab_interval=$((200 + (o2lab_now - o2lab_start) / 8))
    o2lab_pause $((o2lab_interval < o2lab_left ? o2lab_interval : o2lab_left)) || return
  done
  o2lab_forward_exit_codes "$o2lab_output.codes"
  printf 'waited %s s for: %s; last seen: ' "$1" "${*:2}" >&2
  if [[ -n $(o2lab_print_as_one_line "$o2lab_output") ]]; then command cat "$o2lab_output" && echo; else echo 'no output'; fi >&2
  o2lab_save_failure_details wait_until "$1" "$(o2lab_nodes_by_result 1 "$o2lab_output.codes")" "$o2lab_output" "$o2lab_code" "${@:2}"
  return 1
}

# A node command forwards its stdin, as ssh does, and would consume the input of a `while read` loop. So this wrapper of `read`
# records its stdin, and o2lab_on does not forward that input. O2LAB_NON_LOOP_READ_LINES lists the lines whose `read` does not
# feed a loop.
declare -A o2lab_loop_inputs=()
read() {
  local -
  set +xT
  # shellcheck disable=SC2162 # the caller chooses the options
  builtin read "$@" || return
  if [[ ${BASH_SOURCE[1]-} != "$0" || $O2LAB_NON_LOOP_READ_LINES != *" ${BASH_LINENO[0]} "* ]] && o2lab_identify_stdin; then
    o2lab_loop_inputs[$o2lab_input]=1
  fi
}

# Sets o2lab_input to an identifier of the open file on stdin. A second open of the same file gets a different identifier, because
# its offset is 0.
o2lab_identify_stdin() {
  local _info
  [[ -e /proc/self/fdinfo/0 ]] && builtin mapfile -t -u 9 _info 9</proc/self/fdinfo/0 || return
  [[ ${_info[3]-} == ino:* ]] || _info[3]=$(stat -Lc %i /dev/stdin) # before Linux 5.14
  o2lab_input="${_info[2]} ${_info[3]} $((${_info[0]#pos:} > 0))"
}

# Wraps the builtin wait, and records the jobs for which it returned a failure. The runner does not report these jobs, because the
# script handles their failure itself, as in: wait PID || true
wait() {
  builtin wait "$@" && return
  local o2lab_code=$? o2lab_job
  for o2lab_job; do o2lab_note waited 0 0 "$o2lab_job"; done
  return "$o2lab_code"
}

# Appends one line of tab-separated fields to the notes file. The fields are truncated, so that the line is written atomically.
o2lab_note() {
  local LC_ALL=C _field _line=''
  for _field; do
    _field=${_field:0:640}
    _field=${_field//$'\t'/ }
    _line+=${_field//$'\n'/$'\x1e'}$'\t'
  done
  printf '%s\n' "$_line" >>"$O2LAB_NOTES"
}

# Sets o2lab_offset to the number of bytes that the script has printed.
o2lab_read_log_offset() { IFS=$' \t' builtin read -r _ o2lab_offset </proc/self/fdinfo/250; }

# The DEBUG trap: o2lab_debug_trap STATUS LINE. For each depth of function calls, it stores the line number and text of the running
# command and the log offset at which its output starts. Bash runs no ERR trap for the `a` of `a && b`. So for the script lines
# with && (O2LAB_AND_LINES), this function also records the exit status of each command.
declare -A o2lab_noted=()
o2lab_lines=() o2lab_commands=() o2lab_offsets=() o2lab_previous=(0 '' 0) o2lab_depth=0 o2lab_pid=$$
o2lab_recent_offsets=() o2lab_count=0
o2lab_debug_trap() {
  local - _depth=${#FUNCNAME[@]}
  set +x
  if ((BASHPID != o2lab_pid)); then
    o2lab_pid=$BASHPID
    [[ $O2LAB_AND_LINES != *[0-9]* ]] || trap : EXIT # so that this function sees the end of the subshell's last command
  elif [[ $_depth -le $o2lab_depth && $O2LAB_AND_LINES == *" ${o2lab_lines[_depth]-0} "* ]]; then
    o2lab_record_exit_status "$1" "$_depth" "$2"
  fi
  if ((BASHPID == $$)); then
    [[ ${o2lab_trap_changed-} != 1 ]] || o2lab_install_exit_trap
    if [[ "$BASH_COMMAND " == 'exit '* && $_depth -gt 2 && ${BASH_SOURCE[2]} == "$0" ]]; then
      o2lab_note exit "${BASH_LINENO[1]}" "${FUNCNAME[1]}"
    fi
  fi
  o2lab_previous=("${o2lab_lines[_depth]-0}" "${o2lab_commands[_depth]-}" "${o2lab_offsets[_depth]-0}")
  o2lab_read_log_offset
  o2lab_depth=$_depth o2lab_lines[_depth]=$2 o2lab_commands[_depth]=$BASH_COMMAND o2lab_offsets[_depth]=$o2lab_offset
  o2lab_recent_offsets[++o2lab_count % 16]=$o2lab_offset
}

# o2lab_record_exit_status STATUS DEPTH NEXT_LINE: records the exit status of the last command at this call depth, unless the same
# record exists.
o2lab_record_exit_status() {
  local _line=${o2lab_lines[$2]-0} _command=${o2lab_commands[$2]-}
  [[ -z ${o2lab_noted["$_line $1 $3 $_command"]-} ]] || return 0
  o2lab_noted["$_line $1 $3 $_command"]=1
  o2lab_read_log_offset
  o2lab_note ended "$_line" "$1" "$BASHPID" "$_command" "$3" "${o2lab_offsets[$2]-0}" "$o2lab_offset"
}

# The ERR trap: o2lab_err_trap STATUS LINE PIPESTATUS…. Records a failed command in the notes file for the runner. The recorded line
# is always in the script, even if the failure was in a function of another file. The status is recorded as 0 if the script has
# turned "set -e" off and so checks the status itself.
o2lab_err_trap() {
  local IFS=' ' _code=$1 _line=$2 _depth=1 _stages='' _details=()
  local _running=("${o2lab_previous[@]}") # the DEBUG trap has run for this trap, too
  while [[ "${BASH_SOURCE[_depth]:-$0}" != "$0" ]]; do ((++_depth)); done
  if ((_depth > 1)); then
    local _at=$((${#FUNCNAME[@]} - _depth + 1))
    _line=${BASH_LINENO[_depth - 1]} _running=("${o2lab_lines[_at]-0}" "${o2lab_commands[_at]-}" "${o2lab_offsets[_at]-0}")
    [[ ${BASH_SOURCE[1]} != "${BASH_SOURCE[0]}" ]] || _details=("${o2lab_details[@]}")
  elif (($# > 3)); then
    _running[2]=${o2lab_recent_offsets[(o2lab_count + 18 - $#) % 16]-0} # the output of a pipeline starts with its first command
  fi
  ((_running[0] == _line)) || _running[1]=''
  o2lab_read_log_offset
  if ((BASHPID != $$)) && [[ -p /dev/stdout ]]; then
    # This is a command substitution, where bash turns "set -e" off. The runner needs the status of each pipeline stage: 1 from
    # grep only means "no match", but 1 from gzip is an error.
    ((_depth > 1 || _code > 1)) || _stages=${*:3}
  elif [[ $- != *e* ]]; then
    ((_code != 127)) || o2lab_note missing "$_line" "${_running[1]}" "${_running[2]}" "$o2lab_offset"
    _code=0
  fi
  o2lab_note failed "$_line" "$_code" "$BASHPID" "${_running[1]}" "${_running[2]}" "$o2lab_offset" "${FUNCNAME[_depth - 1]}" \
    "$_stages" "${_details[@]}"
}

# Prepends o2lab_exit_trap to the script's EXIT trap, so that the runner can tell where the script ends and its cleanup begins.
o2lab_install_exit_trap() {
  # shellcheck disable=SC2016 # expanded when the trap runs
  local _hook='{ o2lab_exit_trap "$?" && :; } 251>/dev/null; ' _words=()
  o2lab_trap_changed=0
  eval "_words=($(trap -p EXIT))"
  # shellcheck disable=SC2064 # the text of the trap is composed now
  [[ ${_words[2]-} == "$_hook"* ]] || trap -- "$_hook${_words[2]-}" EXIT
}

# Runs first in the EXIT trap. Records the exit status of the script and the log offsets of the output of its last command. The
# newest saved offset is skipped, because the DEBUG trap has also run for the EXIT trap.
o2lab_exit_trap() {
  o2lab_read_log_offset
  o2lab_note ending "$1" "${o2lab_recent_offsets[(o2lab_count + 15) % 16]-0}" "$o2lab_offset"
  echo '+ end of the script' >>"$O2LAB_TRACE"
  return "$1"
}

o2lab_install_exit_trap
exec 250>&2 251>>"$O2LAB_TRACE" # file descriptors that a script is unlikely to use
BASH_XTRACEFD=251
PS4='+ ${BASH_SOURCE[0]##*/}:$LINENO: '
set -eET -o pipefail
# Install the ERR and DEBUG traps. The redirection of descriptor 251 keeps them out of the xtrace output. Passing "$_" as the last
# argument preserves its value. "set -T" is turned off when the script sets a RETURN trap, which would otherwise also run after
# each nested function. Each trap must be one line, because LINENO would count further lines.
trap '{ o2lab_err_trap "$?" "$LINENO" "${PIPESTATUS[@]}"; } 251>/dev/null' ERR
trap '{ case $BASH_COMMAND:${BASH_SOURCE-} in trap*RETURN*) set +T ;; *:"$0") o2lab_debug_trap "$?" "$LINENO" "$_" || : ;;& trap\ *) o2lab_trap_changed=1 ;; esac; } 251>/dev/null' DEBUG
set -x
