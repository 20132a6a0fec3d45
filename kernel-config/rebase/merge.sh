# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Moves patches in the scratch git repository $work. A patch is identified by its listed path. The results are:
#   merged[PATH]   the commit of a patch that needs a new text
#   dropped[]      the patches that the new source already has
#   conflicts[]    "PATH PARENT COMMIT": COMMIT of the old source does not merge onto PARENT of the new one

declare -A old_commit=() merged=()
dropped=() conflicts=() later_conflicts=() skipped_files='' unchanged_count=0

# Runs git without the user's settings and hooks.
scratch_git() {
  env -i PATH="$PATH" GIT_CONFIG_NOSYSTEM=1 git -C "$work" -c user.name=o2lab -c user.email=o2lab@example.invalid -c maintenance.auto=false \
    -c core.compression=0 -c rerere.enabled=true -c rerere.autoUpdate=true -c merge.conflictStyle=diff3 "$@"
}

commit_index() { scratch_git commit -q --allow-empty -m "${1#"$root/"}" 2>/dev/null; } # PATH

import_source() { # SOURCE TAG
  copy_files_to_staging_dir "$1" "$work.import" "${old_text[@]}" "${new_text[@]}"
  scratch_git read-tree --empty
  scratch_git --work-tree="$work.import" add -A -f
  scratch_git tag -f "$2" "$(scratch_git commit-tree -m "$2" "$(scratch_git write-tree)")" >/dev/null
  rm -rf "$work.import"
}

start_repository() { # OLD_SOURCE NEW_SOURCE
  scratch_git init -q
  # Records how the user has resolved the conflict at which the last run has stopped.
  scratch_git rerere 2>/dev/null
  import_source "$1" old-source
  import_source "$2" new-source
}

switch_to() { # COMMIT
  scratch_git rerere clear
  scratch_git checkout -q -f --detach "$1"
}

can_apply() { scratch_git apply --index --check "$@" 2>/dev/null; } # [-R] FILE

commit_text() { scratch_git apply --index --whitespace=nowarn "$2" 2>/dev/null && commit_index "$1"; } # PATH FILE

commit_old_stack() { # PATH...
  local path
  switch_to old-source
  scratch_git clean -qfd
  for path; do
    if commit_text "$path" "${old_text[$path]}"; then
      old_commit[$path]=$(scratch_git rev-parse HEAD)
    else
      notice "warning: ${path#"$root/"} does not apply to Linux $old_version, so it cannot be merged from there"
    fi
    if [[ $path == "$here"/fixes/* ]]; then scratch_git tag -f old-fixes >/dev/null; fi
  done
  scratch_git tag -f old-series >/dev/null
}

list_unmerged_files() { scratch_git diff --name-only --diff-filter=U; }

# A conflict in a file that a skipped patch changes is probably a consequence, and is listed apart.
record_conflict() { # PATH FILES
  if grep -qxF "${skipped_files:-none}" <<<"$2"; then
    later_conflicts+=("${1##*/}")
  else
    notice "conflict: ${1#"$root/"}: ${2//$'\n'/ }"
  fi
  skipped_files+=${skipped_files:+$'\n'}$(touched_paths "${new_text[$1]}")
  conflicts+=("$1 $(scratch_git rev-parse HEAD) ${old_commit[$1]:-none}")
  switch_to HEAD
}

# move_patch: commits the patch onto HEAD, unless HEAD has it or it conflicts.
move_patch() { # PATH
  local text=${new_text[$1]} unmerged
  if ! can_apply -R "$text"; then
    if commit_text "$1" "$text"; then
      unchanged_count=$((unchanged_count + 1))
      return
    fi
  elif ! can_apply "$text"; then
    dropped+=("$1")
    notice "already there: ${1#"$root/"}"
    return
  fi
  if [[ ! -v old_commit[$1] ]]; then
    record_conflict "$1" "Linux $old_version does not have this patch, so it cannot be merged: refresh it by hand"
    return
  fi
  if ! scratch_git cherry-pick -n "${old_commit[$1]}" >"$work.log" 2>&1; then
    unmerged=$(list_unmerged_files)
    if [[ -n $unmerged ]]; then
      record_conflict "$1" "$unmerged"
      return
    fi
    grep -q 'previous resolution' "$work.log" || die 3 "git cannot merge $1: $(tail -n1 "$work.log")"
  fi
  if scratch_git diff --cached --quiet; then
    dropped+=("$1")
    notice "already there: ${1#"$root/"}"
    switch_to HEAD
  else
    commit_index "$1"
    merged[$1]=$(scratch_git rev-parse HEAD)
    notice "merged: ${1#"$root/"}"
  fi
}

move_stack() { # PATH...
  local path
  switch_to new-source
  for path; do
    move_patch "$path"
    if [[ $path == "$here"/fixes/* ]]; then scratch_git tag -f new-fixes >/dev/null; fi
  done
  scratch_git tag -f new-series >/dev/null
}

# move_patches_on_top: moves each patch from the series, the fixes or the unpatched source, whichever it first applies to. The
# others are for another version of Linux, or on top of another patch of their folder.
move_patches_on_top() { # PATH...
  local path base others=0
  for path; do
    for base in series fixes source ''; do
      if [[ -n $base && -v old_text[$path] ]] && switch_to "old-$base" && commit_text "$path" "${old_text[$path]}"; then break; fi
    done
    if [[ -z $base ]]; then
      others=$((others + 1))
      continue
    fi
    old_commit[$path]=$(scratch_git rev-parse HEAD)
    switch_to "new-$base"
    move_patch "$path"
  done
  if ((others)); then notice "not moved: $others patches of planted/ and cases/bugs/ that apply only to other kernels; kernel-config/test.sh checks them"; fi
}

stop_at_first_conflict() {
  local rest=${conflicts[0]% *} commit=${conflicts[0]##* }
  if ((${#later_conflicts[@]})); then notice "also conflict, perhaps only because of the above: ${later_conflicts[*]%%-*}"; fi
  if [[ $commit == none ]]; then return; fi
  switch_to "${rest##* }"
  scratch_git cherry-pick -n "$commit" >"$work.log" 2>&1 || true
  rest=${rest% *}
  notice "no patch was changed. Resolve the conflict of ${rest##*/} in $(list_unmerged_files | sed "s,^,$work/," | paste -sd' '), then run the same command again"
}
