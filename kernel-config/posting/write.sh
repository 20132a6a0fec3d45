#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-only
# Writes the mails for posting the fixes and the series, one directory for each posting (order.sh). Sends nothing.
set -euo pipefail
shopt -s nullglob inherit_errexit
unset CDPATH SERIES SERIES_END FIXES

here=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
for library in lib/{common,debian,source,series,fixes} check-fixes/record posting/{order,tree,evidence}; do
  # shellcheck source=/dev/null
  . "$here/$library.sh"
done

if (($# > 1)) || [[ ${1:---mails-only} != --mails-only ]]; then
  cat >&2 <<'TEXT'
usage: [VARIABLE=VALUE...] write.sh [--mails-only]

  FROM        the sender, who also signs off: 'Name <address>'; prompted for on a terminal
  KERNEL_SRC  the source that the patches are made for, as for build.sh; default: Debian's newest
  RESULTS     the directory with the runs of `o2lab repro`, `run` and `series`; default: results
  BUGS_URL    the address at which you publish cases/bugs, for links to the reproducers
  POSTING     the directory for the result, which is replaced; default: build/posting

  --mails-only  skip checkpatch and get_maintainer.pl, which take most of the time
TEXT
  exit 2
fi

locate_cache
set_stage_label posting
results=${RESULTS:-${here%/*}/results}
out=$(realpath -m "${POSTING:-${here%/*}/build/posting}")
mails_only=${1:-}
# A group with the header field "Security: IMPACT" goes to this address and the maintainers before any public list.
security_address=security@kernel.org

read_sender_identity() {
  local form='^([^<>@[:cntrl:]]*[^<>@[:space:]]) <([^<>@[:space:]]+@[^<>@[:space:]]+)>$'
  if [[ -z ${FROM:-} && -t 0 ]]; then read -rp 'Who sends and signs off (Name <address>)? ' FROM || true; fi
  [[ ${FROM:-} =~ $form ]] || die 2 "FROM=${FROM:-}: name the person who sends and signs off: make posting FROM='Name <address>'"
  sender_name=${BASH_REMATCH[1]} sender_address=${BASH_REMATCH[2]}
}

# A mistyped field is an error, because ignoring it would address the mails to the public lists.
check_security_field() { # GROUP_FILE
  local line group=$1
  line=$(sed -n '/^$/q; /^Security: [^ ]/d; /^ *security/I{p;q}' "$group")
  [[ -z $line ]] || die 2 "$group: malformed header field '$line': write 'Security: IMPACT', with a sentence on what is exposed to whom"
}

# Prints the base of the posting: for readers, and in the form of `git format-patch --base`.
print_base() {
  local key
  printf 'Based on Linux %s' "${Source[version]%%-[0-9]*}"
  if [[ ${Source[kind]} == debian ]]; then printf " (from Debian's package %s)" "${Source[version]}"; fi
  if ((${#prerequisites[@]})); then printf ' and:\n\n'; else printf '.\n'; fi
  for key in "${prerequisites[@]}"; do printf '  %s\n' "${subjects[$key]}"; done
  if [[ -n $base_commit ]]; then printf '\nbase-commit: %s\n' "$base_commit"; elif ((${#prerequisites[@]})); then echo; fi
  for key in "${prerequisites[@]}"; do
    printf 'prerequisite-patch-id: %s\n' "$(git_in_posting_tree patch-id --stable <"$work/diffs/$key" | cut -d' ' -f1)"
  done
}

print_cover_letter_text() {
  if [[ -n $security ]]; then printf 'Security impact: %s\n\n' "$security" | fold -s -w 72 | sed 's/ $//'; fi
  sed '1,/^$/d' "$(group_file "$posting")"
  printf '\nTest results, from QEMU clusters run by o2lab. The patched kernels also\nhad our other patches.\n\n'
  cat "$dir/evidence.txt"
  echo
  print_base
}

# Writes the mails of a posting with git format-patch. A single patch gets no cover letter, as is usual on kernel mailing lists; the
# cover text goes below its "---" line.
write_mails() {
  local prefix letter=$dir/0000-cover-letter.patch text
  prefix=$(group_field "$posting" Prefix)
  local format=(format-patch -q -o "$dir" --patience --no-signature --subject-prefix="${prefix:-PATCH}" "-${#own[@]}")
  if [[ -n $security ]]; then format+=(--to="$security_address"); fi
  if ((${#own[@]} == 1)); then
    print_cover_letter_text | git_in_posting_tree notes add -F -
    git_in_posting_tree "${format[@]}" --notes
    return
  fi
  git_in_posting_tree "${format[@]}" --cover-letter
  text=$(<"$letter")
  text=${text/'*** SUBJECT HERE ***'/"$subject"}
  printf '%s\n' "${text/'*** BLURB HERE ***'/"$(print_cover_letter_text)"}" >"$letter"
}

list_recipients() { # [--nol] MAIL...: --nol omits the mailing lists
  (cd "${Source[pristine]}" && perl scripts/get_maintainer.pl --no-tree --nogit --nogit-fallback --nofixes --roles "$@") ||
    die 3 "get_maintainer.pl of ${Source[pristine]} fails"
}

write_checkpatch_and_recipients() {
  local mail mails=() ignore=()
  # Without git history, checkpatch cannot look up commit IDs.
  if [[ ! -e ${Source[pristine]}/.git ]]; then ignore=(--ignore UNKNOWN_COMMIT_ID); fi
  for mail in "$dir"/*.patch; do
    if [[ $mail == */0000-cover-letter.patch ]]; then continue; fi
    mails+=("$mail")
    printf '== %s\n' "${mail##*/}"
    # checkpatch exits with 1 if it has any complaint.
    (cd "${Source[pristine]}" && perl scripts/checkpatch.pl --no-tree --strict --terse --show-types --summary "${ignore[@]}" - <"$mail" 2>&1) || (($? == 1)) ||
      die 3 "${Source[pristine]}/scripts/checkpatch.pl could not check ${mail##*/}"
  done >"$dir/checkpatch.txt"
  if [[ -n $security ]]; then
    { echo "$security_address"; list_recipients --nol "${mails[@]}"; } >"$dir/recipients.txt"
    list_recipients "${mails[@]}" >"$dir/recipients-after-disclosure.txt"
  else
    list_recipients "${mails[@]}" >"$dir/recipients.txt"
  fi
}

print_test_results() {
  local key
  if [[ $posting == series ]]; then
    summarise_series_results | sed 's/^/  /'
    return
  fi
  for key in "${own[@]}"; do
    printf '  %s\n' "${subjects[$key]}"
    print_fix_test_results "$key" | sed 's/^/    /'
    grep -q '^Fixes: \|^Cc: <stable+noautosel@' "${patch_of[$key]}" || echo '    No Fixes: tag: the commit that introduced the bug is not identified.'
  done
}

# A regression is reported in a mail of its own, which the kernel's regression tracker follows.
copy_regression_report() {
  local key report
  for key in "${own[@]}"; do
    report=${here%/*}/cases/bugs/${FixOptions[$key.bug]:-}/regression-report.txt
    if [[ -f $report ]]; then cp "$report" "$dir/"; fi
  done
}

print_index_entry() {
  local key remark
  printf '\n%s: %s\n' "${dir##*/}" "$subject"
  group_field "$posting" Remark | sed 's/^/  /'
  if [[ -n $security ]]; then
    printf '  SECURITY, for %s first: %s\n' "$security_address" "$security"
    echo '  Send with git send-email --suppress-cc=all; otherwise the Cc: stable tags copy the mails to a public list.'
  fi
  if ((${#prerequisites[@]})); then echo "  on top of: ${prerequisites[*]}"; fi
  cat "$work/missing-runs"
  if [[ $posting == series ]]; then return; fi
  for key in "${own[@]}"; do
    remark=${FixOptions[$key.bug]:+${FixOptions[$key.comment]:-}}
    grep -q '^Fixes: ' "${patch_of[$key]}" || remark="no Fixes: tag${remark:+; $remark}"
    printf '  %s %s%s\n' "$key" "${subjects[$key]}" "${remark:+ ($remark)}"
  done
}

print_index_heading() { # STATE
  case $1 in
    merged) echo 'In mainline already; only this older kernel lacks them' ;;
    first) echo 'Send these small fixes first, each by itself' ;;
    ready) echo 'Then send these, a few at a time' ;;
    posted) echo 'Do not send: these or equivalent fixes are on their way' ;;
    series) echo 'The membership series' ;;
    hold) echo 'Do not send yet' ;;
  esac
}

write_posting() { # NUMBER
  local dir own key security subject label prerequisites state=${state_of[$posting]}
  check_security_field "$(group_file "$posting")"
  security=$(group_field "$posting" Security | paste -sd' ')
  read -ra own <<<"${members[$posting]}"
  subject=$(group_field "$posting" Subject)
  : "${subject:=${subjects[${own[0]}]}}"
  if [[ $state =~ ^(merged|posted|hold)$ ]]; then label=$state-$posting; else label=$posting; fi
  printf -v dir '%s/posting/%02d-%s' "$work" "$1" "$label"
  mkdir "$dir"
  commit_posting "${own[@]}"
  find_prerequisites "${own[@]}"
  : >"$work/missing-runs"
  print_test_results >"$dir/evidence.txt"
  write_mails
  copy_regression_report
  for key in "${prerequisites[@]}"; do echo "${mail_of[$key]}"; done >"$dir/prerequisites.txt"
  local mails=("$dir"/*.patch)
  mails=("${mails[@]: -${#own[@]}}")
  for key in "${!own[@]}"; do mail_of[${own[key]}]=${mails[key]#"$work/posting/"}; done
  sent+=("${own[@]}")
  if [[ -z $mails_only ]]; then write_checkpatch_and_recipients; fi
  if [[ $state != "$previous_state" ]]; then printf '\n== %s\n' "$(print_index_heading "$state")" >>"$work/posting/index.txt"; fi
  previous_state=$state
  print_index_entry >>"$work/posting/index.txt"
  printf '%-24s %2d  %s\n' "${dir##*/}" "${#own[@]}" "$subject${security:+ (for $security_address first)}"
}

read_sender_identity
[[ -z ${RESULTS:-} || -d $RESULTS ]] || die 2 "RESULTS=$RESULTS: no such directory"
[[ ${BUGS_URL:-https://} == http?(s)://* ]] || die 2 "BUGS_URL=$BUGS_URL: not a web address: give the https:// address of cases/bugs"
[[ ! -e $out || -f $out/index.txt ]] || die 2 "$out exists and is not the result of make posting: set POSTING to a new directory"
for tool in git perl jq patch; do require_tool "$tool" "$tool"; done
require_cache_dir
declare -A Source=([name]=${KERNEL_SRC:-$(debian_versions | sed -n 1p)}) Series=()
source_identify Source
series_load Series Source
source_choose_version Source
prepend_fixes_to_series Series Source
prepare_source_for_patch_check Source "${Series[file]}"
split_lines patches "${Series[patches]}"
fixes_end=${Series[fixes_end]}

mkdir -p "${out%/*}"
work=$(mktemp -d "$out.XXXXXX")
trap 'code=$?; rm -rf "$work"; report_unchecked_failure $code' EXIT
load_fix_states
plan_postings
create_posting_tree
mkdir "$work/posting"
list_stored_case_results >"$work/plain-runs"
read_run_files reproduction.json >"$work/reproductions"
base_commit='' previous_state=
declare -A mail_of=()
if [[ ${Source[kind]} == tree && -e ${Source[path]}/.git ]]; then base_commit=$(git -C "${Source[path]}" rev-parse HEAD); fi
printf 'For Linux %s, in the order of sending. The mails apply with git am in this order, and each posting\n%s\n' "${Source[version]}" \
  'also applies on only the mails in its prerequisites.txt. Its test results are in evidence.txt.' >"$work/posting/index.txt"
for index in "${!postings[@]}"; do
  posting=${postings[index]}
  write_posting $((index + 1))
done
rm -rf "$out"
mv "$work/posting" "$out"
printf 'Nothing was sent. The order of sending: %s\n' "$out/index.txt"
