# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Keeps the scratch git repository of the postings. Its HEAD has the postings so far, in the order of sending. sent[] has their
# keys, and $work/diffs/KEY the diff of each as it is mailed.

# Runs git without the user's settings and hooks, which would change the mails.
git_in_posting_tree() {
  env -i PATH="$PATH" GIT_CONFIG_NOSYSTEM=1 git -C "$work/tree" -c user.name="$sender_name" -c user.email="$sender_address" \
    -c maintenance.auto=false -c core.compression=0 "$@"
}

subject_of() { git mailinfo /dev/null /dev/null <"$1" | sed -n 's/^Subject: //p'; } # PATCH

# create_posting_tree: commits all patches in the lab's order, and tags each with its key. The sender replaces the project as the
# author and in the sign-off. An RFC loses its stable tags.
create_posting_tree() {
  local key dropped_tags
  declare -gA subjects=() files_of=()
  sent=()
  mkdir "$work/diffs"
  copy_files_to_staging_dir "${Source[pristine]}" "$work/tree" "${patches[@]}"
  git_in_posting_tree init -q
  git_in_posting_tree add -A
  git_in_posting_tree commit -q -m source
  git_in_posting_tree tag source
  for key in "${keys[@]}"; do
    subjects[$key]=$(subject_of "${patch_of[$key]}")
    files_of[$key]=$(touched_paths "${patch_of[$key]}")
    git_in_posting_tree apply --index --whitespace=nowarn "${patch_of[$key]}" 2>"$work/log" ||
      die 3 "${patch_of[$key]##*/} does not apply to Linux ${Source[version]} ($(head -n1 "$work/log")): run make rebase with the same KERNEL_SRC"
    dropped_tags='Signed-off-by: '
    if [[ $(group_field "${posting_of[$key]}" Prefix) == *RFC* ]]; then dropped_tags+='|Cc: <?stable@'; fi
    { echo "${subjects[$key]}"; sed -En "/^---\$/q; /^($dropped_tags)/d; /^\$/,\$p" "${patch_of[$key]}"; } |
      git_in_posting_tree commit -q -s --cleanup=whitespace -F -
    git_in_posting_tree tag "$key"
  done
  git_in_posting_tree checkout -q --detach source
}

# commit_posting: merges these patches onto HEAD.
commit_posting() { # KEY...
  local key
  for key; do
    git_in_posting_tree cherry-pick --cleanup=whitespace "refs/tags/$key" >"$work/log" 2>&1 ||
      die 3 "${patch_of[$key]##*/} conflicts in $(git_in_posting_tree diff --name-only --diff-filter=U | paste -sd' ') in the order of sending: add after=NUMBER to the later of the two fixes in $here/fixes/series"
    git_in_posting_tree diff-tree -p -M --patience HEAD >"$work/diffs/$key"
  done
}

diffs_apply_to_source() { # KEY...
  git_in_posting_tree read-tree source
  git_in_posting_tree apply --cached --whitespace=nowarn "${@/#/$work/diffs/}" 2>/dev/null
}

# find_prerequisites: sets prerequisites[] to the patches of sent[] that these patches need: by needs=, or in order to apply.
find_prerequisites() { # KEY...
  local i key files='' needed=' ' applies_alone=no
  prerequisites=()
  for key; do needed+="${FixOptions[$key.needs]:-} " files+=$'\n'${files_of[$key]}; done
  if diffs_apply_to_source "$@"; then applies_alone=yes; fi
  for ((i = ${#sent[@]} - 1; i >= 0; i--)); do
    key=${sent[i]}
    if [[ ${needed//,/ } != *" $key "* ]]; then
      if [[ $applies_alone == yes ]] || ! grep -qxF "$files" <<<"${files_of[$key]}"; then continue; fi
      if diffs_apply_to_source "${sent[@]:0:i}" "${prerequisites[@]}" "$@"; then continue; fi
    fi
    prerequisites=("$key" "${prerequisites[@]}")
    needed+="${FixOptions[$key.needs]:-} " files+=$'\n'${files_of[$key]} applies_alone=no
    if diffs_apply_to_source "${prerequisites[@]}" "$@"; then applies_alone=yes; fi
  done
  git_in_posting_tree reset -q --hard
}
