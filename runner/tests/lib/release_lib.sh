# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Helpers for tests that use the recorded runs of a release (see record_release.sh). Source this file after lib.sh.
# shellcheck disable=SC2154 # repository, tmp and release are set by lib.sh and the test

data=$repository/runner/testdata/releases

# check_command NAME CODE REGEX COMMAND…: checks that the command exits with CODE and prints a matching line. The output is in $tmp/out.
check_command() {
  local code=0 name="$release: ${1//$tmp\//}"
  "${@:4}" >"$tmp/out" 2>&1 </dev/null || code=$?
  if ((code == $2)) && grep -qE -- "$3" "$tmp/out"; then ok "$name"; else not_ok "$name" "exit $code ($2 wanted), /$3/ wanted:" "$(tail -n 8 "$tmp/out")"; fi
}
# check_o2lab CODE REGEX ARGUMENT…: the same check for an o2lab command.
check_o2lab() { limit=600 check_command "o2lab ${*:3}" "$1" "$2" lab "${@:3}"; }
# check_script CODE REGEX SCRIPT ARGUMENT…: the same check for a script that calls o2lab.
check_script() { check_command "${3##*/} ${*:4}" "$1" "$2" env "${env_of_lab[@]}" O2LAB="$O2LAB" "${@:3}"; }

# unpack_checkout DIR: makes DIR a checkout with the cases, topologies and runs of $release, and the current build scripts.
unpack_checkout() {
  mkdir "$1"
  tar -xf "$data/$release.tar.xz" -C "$1"
  ln -s "$repository"/{kernel-config,images} "$1"
  ln -s "$repository"/lab/*.bash "$1/lab"
  find "$1" -name progress.jsonl -exec sed -i "1s|/srv/o2lab|$1|g" {} +
  find "$1/cases" -name expected.toml -exec sed -i 's/^expires = .*/expires = 2099-12-31/' {} +
}

# add_empty_builds DIR [RUN]: creates empty kernels and an empty image with the hashes of the recorded runs. These suffice to resume a
# run that has no cases left. With RUN, only its hashes count: the hash of a kernel changes when deferred modules are built.
add_empty_builds() {
  local flavour hash journals=("$1"/runs/*/progress.jsonl)
  (($# == 1)) || journals=("$1/$2/progress.jsonl")
  while read -r flavour hash; do
    mkdir -p "$1/build/kernel/$flavour"
    touch "$1/build/kernel/$flavour/"{vmlinux,modules.erofs,release}
    echo "{\"hash\": \"$hash\"}" >"$1/build/kernel/$flavour/build.json"
  done < <(head -qn 1 "${journals[@]}" | jq -r '.asked.kernels | to_entries[] | "\(.key) \(.value)"' | sort -u)
  mkdir -p "$1/build/image/default"
  touch "$1/build/image/default/root.erofs"
  jq '{hash: .image_hash}' "$1/runs/passed/run.json" >"$1/build/image/default/image.json"
}
