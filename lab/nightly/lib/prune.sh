# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Removes old nights, and the entries of the cache that nothing has used for as many days.

# Prints the names of the nights, oldest first.
list_nights() {
  local file
  for file in "$nights"/*/shards; do
    if [[ $file =~ /([0-9]{8}T[0-9]{6}Z)/shards$ ]]; then echo "${BASH_REMATCH[1]}"; fi
  done
}

# prune_nights COUNT: keeps the newest COUNT nights and $night. The matrix and the histories keep the results of the others.
prune_nights() {
  local old
  for old in $(list_nights | head -n "-$1"); do
    # The latest night is not the newest if the clock was set back.
    [[ $nights/$old != "$night" ]] || continue
    echo "== removing the old nightly run $old"
    rm -rf "${nights:?}/$old"
  done
}

prune_cache() { # DAYS
  local checkout checkouts=()
  for checkout in "$nights"/roots/*/; do checkouts+=(--checkout "$checkout"); done
  O2LAB_ROOT=$repository "$O2LAB" cache --prune --days "$1" "${checkouts[@]}"
}
