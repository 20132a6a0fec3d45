# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Divides the patches into postings, and puts the postings into the order of sending. A posting is a group, a fix without a group,
# or the series. A patch is identified by its key: the number of a fix, or "series-" and the number of a patch of the series.
#
# plan_postings sets:
#   keys[]                    all patches, in the order in which the lab applies them
#   patch_of[KEY]             the patch file
#   posting_of[KEY]           the name of its posting
#   members[POSTING]          its keys, separated by spaces
#   state_of[POSTING]         the upstream state, or series
#   postings[]                the names, in the order of sending

# The series does not wait for the fixes that are on hold.
states_in_order=(merged first ready posted series hold)

# group_file POSTING: prints the file with the cover letter, or /dev/null for a fix without a group.
group_file() {
  local files=("$here"/posting/groups/[0-9][0-9]-"$1".txt)
  printf '%s' "${files[0]:-/dev/null}"
}

group_field() { sed -n "/^\$/q; s/^$2: //p" "$(group_file "$1")"; } # POSTING FIELD

add_to_posting() { # KEY FILE POSTING STATE
  [[ ${state_of[$3]:-$4} == "$4" ]] ||
    die 2 "$here/fixes/series: the fixes of group=$3 differ in upstream=: give $1 the state ${state_of[$3]}, or remove it from the group"
  keys+=("$1")
  patch_of[$1]=$2 posting_of[$1]=$3 state_of[$3]=$4
  members[$3]+=${members[$3]:+ }$1
}

# schedule_posting: appends the posting to postings[], after the postings with the fixes that it names in needs= or after=.
schedule_posting() { # POSTING
  local key earlier
  if [[ -n ${is_scheduled[$1]:-} ]]; then return; fi
  is_scheduled[$1]=yes
  for key in ${members[$1]}; do
    earlier="${FixOptions[$key.needs]:-},${FixOptions[$key.after]:-}"
    for earlier in ${earlier//,/ }; do
      if [[ -v posting_of[$earlier] ]]; then schedule_posting "${posting_of[$earlier]}"; fi
    done
  done
  postings+=("$1")
}

plan_postings() {
  local patch key group state file last candidates=()
  local -A is_scheduled=()
  declare -gA patch_of=() posting_of=() members=() state_of=()
  keys=() postings=()
  for file in "$here"/posting/groups/[0-9][0-9]-*.txt; do
    file=${file##*/} file=${file%.txt}
    candidates+=("${file#*-}")
  done
  for patch in "${patches[@]:0:fixes_end}"; do
    key=$(fix_number "$patch") group=${FixOptions[$key.group]:-}
    [[ -z $group || " ${candidates[*]} " == *" $group "* ]] ||
      die 2 "$here/fixes/series: fix $key: group=$group has no cover letter: write $here/posting/groups/NN-$group.txt"
    add_to_posting "$key" "$patch" "${group:-$key}" "${FixOptions[$key.upstream]:-ready}"
    if [[ -z $group ]]; then candidates+=("$key"); fi
  done
  for patch in "${patches[@]:fixes_end}"; do add_to_posting "series-$(fix_number "$patch")" "$patch" series series; done
  last=series-$(group_field series Last)
  if [[ -v patch_of[$last] ]]; then members[series]="${members[series]/$last/} $last"; fi
  for state in "${states_in_order[@]}"; do
    for group in "${candidates[@]}" series; do
      if [[ ${state_of[$group]:-} == "$state" ]]; then schedule_posting "$group"; fi
    done
  done
}
