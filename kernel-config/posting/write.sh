#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-only
# Writes the mails for posting the fixes and the series, one directory for each file in groups/. Sends nothing.
set -euo pipefail
shopt -s nullglob inherit_errexit
unset CDPATH SERIES FIXES

here=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
for library in lib/common lib/debian lib/source lib/series lib/fixes posting/evidence; do
  # shellcheck source=/dev/null
  . "$here/$library.sh"
done

if (($#)); then
  cat >&2 <<'TEXT'
usage: [VARIABLE=VALUE...] write.sh

  FROM        the sender, who also signs off: 'Name <address>'; prompted for on a terminal
  KERNEL_SRC  the source that the patches are made for, as for build.sh; default: Debian's newest
  RESULTS     the directory with the runs of `o2lab repro`, `run` and `series`; default: results

The result is build/posting, which is replaced.
TEXT
  exit 2
fi

cache_root=${XDG_CACHE_HOME:-${HOME:?set it, or XDG_CACHE_HOME}/.cache}/o2lab
cache=$cache_root/kernel
flavour=posting
results=${RESULTS:-${here%/*}/results}
out=${here%/*}/build/posting
# A group with the header field "Security: IMPACT" goes to this address and the maintainers before any public list.
security_address=security@kernel.org

read_sender_identity() {
  local form='^([^<>@[:cntrl:]]*[^<>@[:space:]]) <([^<>@[:space:]]+@[^<>@[:space:]]+)>$'
  if [[ -z ${FROM:-} && -t 0 ]]; then read -rp 'Who sends and signs off (Name <address>)? ' FROM || true; fi
  [[ ${FROM:-} =~ $form ]] || die 2 "FROM=${FROM:-}: name the person who sends and signs off: make posting FROM='Name <address>'"
  sender_name=${BASH_REMATCH[1]} sender_address=${BASH_REMATCH[2]}
}

# Runs git without the user's settings and hooks, which would change the mails.
git_in_posting_tree() {
  env -i PATH="$PATH" GIT_CONFIG_NOSYSTEM=1 git -C "$work/tree" -c user.name="$sender_name" -c user.email="$sender_address" "$@"
}

posting_group_field() { sed -n "/^\$/q; s/^$1: //p" "$group"; } # NAME: prints this header field of the group file

# A mistyped field is an error, because ignoring it would address the mails to the public lists.
check_security_field() {
  local line
  line=$(sed -n '/^$/q; /^Security: [^ ]/d; /^ *security/I{p;q}' "$group")
  [[ -z $line ]] || die 2 "$group: malformed header field '$line': write 'Security: IMPACT', with a sentence on what is exposed to whom"
}

# list_selected_patches: prints the paths of the selected patches, one per line. Each argument is the number of a fix, "fixes"
# or "series". A fix that is not applied to this source is skipped. A patch of the series may have the same number as a fix.
list_selected_patches() { # NUMBER|fixes|series...
  local word i name
  for word; do
    for i in "${!patches[@]}"; do
      name=${patches[i]##*/}
      case $word-$((i < fixes_end)) in
        fixes-1 | series-0 | "${name%%-*}-1") printf '%s\n' "${patches[i]}" ;;
      esac
    done
  done
}

subject_of() { git mailinfo /dev/null /dev/null <"$1" | sed -n 's/^Subject: //p'; } # PATCH

# commit_patches: commits the patches as the sender, and replaces the project's sign-off by the sender's.
commit_patches() { # PATCH...
  local patch
  for patch; do
    git_in_posting_tree apply --index --whitespace=nowarn "$patch" 2>"$work/log" ||
      die 3 "$group: ${patch##*/} does not apply to Linux $source_version ($(head -n1 "$work/log")): list the patches that it depends on in the After: field of that file"
    { subject_of "$patch"; sed -n '/^---$/q; /^Signed-off-by: /d; /^$/,$p' "$patch"; } | git_in_posting_tree commit -q -s --cleanup=whitespace -F -
  done
}

print_cover_letter_text() {
  local patch
  if [[ -n $security ]]; then printf 'Security impact: %s\n\n' "$security" | fold -s -w 72 | sed 's/ $//'; fi
  sed '1,/^$/d' "$group"
  printf '\nBased on Linux %s' "${source_version%%-[0-9]*}"
  if [[ $(posting_group_field After) == fixes ]]; then
    printf ' and %d fixes that are not part of this posting.\n' "${#after[@]}"
  elif ((${#after[@]})); then
    printf ' and:\n\n'
    for patch in "${after[@]}"; do printf '  %s\n' "$(subject_of "$patch")"; done
  else
    printf '.\n'
  fi
  printf '\nTest results, from QEMU clusters run by o2lab:\n\n'
  cat "$dir/evidence.txt"
}

# Writes the mails of a group with git format-patch. A single patch gets no cover letter, as is usual on kernel mailing lists; the
# cover text goes below its "---" line.
write_mails() {
  local prefix letter=$dir/0000-cover-letter.patch text
  prefix=$(posting_group_field Prefix)
  local format=(format-patch -q -o "$dir" --patience --no-signature --subject-prefix="${prefix:-PATCH}" "-${#own[@]}")
  if [[ -n $security ]]; then format+=(--to="$security_address"); fi
  if ((${#own[@]} == 1)); then
    print_cover_letter_text | git_in_posting_tree notes add -F -
    git_in_posting_tree "${format[@]}" --notes
    return
  fi
  git_in_posting_tree "${format[@]}" --cover-letter
  text=$(<"$letter")
  text=${text/'*** SUBJECT HERE ***'/"$(posting_group_field Subject)"}
  printf '%s\n' "${text/'*** BLURB HERE ***'/"$(print_cover_letter_text)"}" >"$letter"
}

list_recipients() { # [--nol] MAIL...: --nol omits the mailing lists
  (cd "$pristine" && perl scripts/get_maintainer.pl --no-tree --nogit --nogit-fallback --nofixes --roles "$@") ||
    die 3 "get_maintainer.pl of $pristine fails"
}

write_checkpatch_and_recipients() {
  local mail mails=() ignore=()
  # Without git history, checkpatch cannot look up commit IDs.
  if [[ ! -e $pristine/.git ]]; then ignore=(--ignore UNKNOWN_COMMIT_ID); fi
  for mail in "$dir"/*.patch; do
    if [[ $mail == */0000-cover-letter.patch ]]; then continue; fi
    mails+=("$mail")
    printf '== %s\n' "${mail##*/}"
    # checkpatch exits with 1 if it has any complaint.
    (cd "$pristine" && perl scripts/checkpatch.pl --no-tree --strict --terse --show-types --summary "${ignore[@]}" - <"$mail" 2>&1) || (($? == 1)) ||
      die 3 "$pristine/scripts/checkpatch.pl could not check ${mail##*/}"
  done >"$dir/checkpatch.txt"
  if [[ -n $security ]]; then
    { echo "$security_address"; list_recipients --nol "${mails[@]}"; } >"$dir/recipients.txt"
    list_recipients "${mails[@]}" >"$dir/recipients-after-disclosure.txt"
  else
    list_recipients "${mails[@]}" >"$dir/recipients.txt"
  fi
}

# print_index_entries: prints the security warning of the group, if it has one, and a paragraph of index.txt for each fix.
print_index_entries() {
  local number bug patch
  if [[ -n $security ]]; then
    printf '  SECURITY, for %s first: %s\n' "$security_address" "$security"
    echo '  Send with git send-email --suppress-cc=all; otherwise the Cc: stable tags copy the mails to a public list.'
  fi
  while read -r number bug; do
    if [[ $number == series ]]; then continue; fi
    patch=$(list_selected_patches "$number")
    if [[ -z $patch ]]; then
      printf '  %s not for this source\n' "$number"
      continue
    fi
    printf '  %s %s%s\n' "$number" "$(subject_of "$patch")" "$(grep -q '^Fixes: ' "$patch" || echo ' (no Fixes: tag)')"
    print_fix_test_results "$patch" "$bug" | sed 's/^/       /'
  done < <(posting_group_field Patch)
}

print_group_test_results() {
  local number bug patch
  while read -r number bug; do
    patch=$(list_selected_patches "$number")
    if [[ $number == series ]]; then
      summarise_series_results | sed 's/^/  /'
    elif [[ -n $patch ]]; then
      printf '  %s\n' "$(subject_of "$patch")"
      print_fix_test_results "$patch" "$bug" | sed 's/^/    /'
      grep -q '^Fixes: \|^Cc: <stable+noautosel@' "$patch" || echo '    No Fixes: tag, as no commit was found that introduced it.'
    fi
  done < <(posting_group_field Patch)
}

# shellcheck disable=SC2046  # lists of numbers
write_posting_group() {
  local name dir own after last security
  check_security_field
  security=$(posting_group_field Security | paste -sd' ')
  name=$(basename "$group" .txt)
  dir=$work/posting/$name
  { printf '\n%s: %s\n' "$name" "$(posting_group_field State)"; print_index_entries; } >>"$work/posting/index.txt"
  mapfile -t own < <(list_selected_patches $(posting_group_field Patch | cut -d' ' -f1))
  if [[ -z $(posting_group_field Subject) ]] || ((${#own[@]} == 0)); then return; fi
  last=$(printf '%s\n' "${own[@]}" | sed -n "\,/$(posting_group_field Last)-[^/]*\$,p")
  if [[ -n $last ]]; then mapfile -t own < <(printf '%s\n' "${own[@]}" | grep -vxF "$last"; printf '%s\n' "$last"); fi
  mapfile -t after < <(list_selected_patches $(posting_group_field After))
  git_in_posting_tree checkout -q --detach source
  commit_patches "${after[@]}" "${own[@]}"
  mkdir "$dir"
  print_group_test_results >"$dir/evidence.txt"
  write_mails
  write_checkpatch_and_recipients
  printf '%-22s %2d  %s\n' "$name" "${#own[@]}" "$(posting_group_field Subject)${security:+ (for $security_address first)}"
}

read_sender_identity
[[ -z ${RESULTS:-} || -d $RESULTS ]] || die 2 "RESULTS=$RESULTS: no such directory"
for tool in git perl jq patch; do require_tool "$tool" "$tool"; done
require_cache_dir
KERNEL_SRC=${KERNEL_SRC:-$(debian_versions | sed -n 1p)}
source_identify
series_load
source_choose_version
prepend_fixes_to_series
prepare_source_for_patch_check

mkdir -p "${out%/*}"
work=$(mktemp -d "$out.XXXXXX")
trap 'code=$?; rm -rf "$work"; report_unchecked_failure $code' EXIT
copy_files_to_staging_dir "$work/tree" "${patches[@]}"
git_in_posting_tree init -q -b source
git_in_posting_tree add -A
git_in_posting_tree commit -q -m source
mkdir "$work/posting"
list_stored_case_results >"$work/plain-runs"
printf 'For Linux %s. Send one group at a time, the next when the last is accepted.\n' "$source_version" >"$work/posting/index.txt"
for group in "$here"/posting/groups/*.txt; do write_posting_group; done
rm -rf "$out"
mv "$work/posting" "$out"
printf 'Nothing was sent. State and evidence of each group: %s\n' "$out/index.txt"
