#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests what the scripts do on unsuitable and unusual hosts, and lab/record-times.sh. Needs no VM and no network.
set -euo pipefail

# shellcheck source=runner/tests/lib/lib.sh
source "$(dirname "$0")/../lib/lib.sh"
trap 'rm -rf "$tmp" "$rt"' EXIT
unset MAKEFLAGS MAKELEVEL

fake_program() { # DIRECTORY NAME SCRIPT
  mkdir -p "$tmp/$1"
  printf '#!/bin/sh\n%s\n' "$3" >"$tmp/$1/$2"
  chmod +x "$tmp/$1/$2"
}

# fails_with TEXT COMMAND…: the command must fail, and its last line other than make's own must contain TEXT.
fails_with() {
  if "${@:2}" >"$tmp/out" 2>&1 </dev/null; then return 1; fi
  grep -v -e '^make: \*' -e '^$' "$tmp/out" | tail -n1 | grep -qF -- "$1"
}

fake_program offline apt-get "echo \"\$http_proxy\" >$tmp/apt-ran; echo 'E: Failed to fetch' >&2; exit 100"
fake_program offline sudo "case \$1 in --preserve-env=http_proxy,*) shift ;; *) unset http_proxy ;; esac; exec \"\$@\""
fake_program offline dpkg-query 'exit 1'
fake_program arm uname 'echo aarch64'
on_host() { # OS_RELEASE_TEXT COMMAND…
  printf '%b\n' "$1" >"$tmp/os-release"
  O2LAB_OS_RELEASE=$tmp/os-release PATH=$tmp/offline:$PATH "${@:2}"
}
lab_test=(make --no-print-directory -C "$repository" lab-test)
for release in 'ID=ubuntu\nID_LIKE=debian\nVERSION_ID="24.04"' 'ID=debian\nVERSION_ID="11"' ''; do
  check "${release%%\\*}: make names the container" fails_with 'lab/container/o2lab make lab-test' on_host "$release" "${lab_test[@]}"
done
check 'arm64: make refuses' fails_with 'this host is aarch64' on_host ID=debian env PATH="$tmp/arm:$tmp/offline:$PATH" "${lab_test[@]}"
check 'nothing is installed on these hosts' test ! -e "$tmp/apt-ran"
check 'no network: the last line guesses no cause' \
  fails_with 'packages: see the error above' on_host 'ID=debian\nVERSION_ID="13"' env http_proxy=http://127.0.0.1:1 "${lab_test[@]}"
check "no network: the output has apt's error" grep -qx 'E: Failed to fetch' "$tmp/out"
check 'the proxy reaches apt' grep -qx http://127.0.0.1:1 "$tmp/apt-ran"

container=$repository/lab/container/o2lab
fake_program engine podman "echo \"\$*\" >>$tmp/engine-calls; case \$1 in inspect | image) exit 1 ;; build) echo status \$BUILD_STATUS >&2; exit \$BUILD_STATUS ;; esac"
mkdir "$tmp/temporary"
in_container=(env XDG_CACHE_HOME="$tmp/cache" XDG_STATE_HOME="$tmp/state" TMPDIR="$tmp/temporary" O2LAB_ENGINE="$tmp/engine/podman"
  O2LAB_BASE_IMAGE=localhost/base O2LAB_MICROMAMBA_IMAGE=localhost/micromamba http_proxy=http://user:secret@127.0.0.1:1)
check 'arm64: the container refuses' fails_with 'this host is aarch64' "${in_container[@]}" PATH="$tmp/arm:$PATH" "$container" make
check 'container: a failed build guesses no cause' fails_with 'see the error above' "${in_container[@]}" BUILD_STATUS=1 "$container" make
check "container: the output has the engine's error" grep -qx 'status 1' "$tmp/out"
check 'container: a failed build leaves nothing' test -z "$(ls "$tmp/temporary")"
"${in_container[@]}" BUILD_STATUS=0 "$container" make 2>/dev/null </dev/null
check 'container: the build gets both images and the proxy' \
  grep -q '^build --build-arg=BASE=localhost/base --build-arg=MICROMAMBA=localhost/micromamba --build-arg=http_proxy ' "$tmp/engine-calls"
check 'container: the command gets the proxy' grep -q '^exec .* --env=http_proxy ' "$tmp/engine-calls"
check "container: the proxy's password is on no command line" test "$(grep -c secret "$tmp/engine-calls")" = 0

# apt without package lists, as in a container image.
mkdir "$tmp/lists"
printf 'Dir::State::Lists "%s";\nDir::Etc::SourceList "%s";\nDir::Etc::SourceParts "/dev/null";\nDir::Cache "%s";\n' \
  "$tmp/lists" "$tmp/sources.list" "$tmp/lists" >"$tmp/apt.conf"
sources() { APT_CONFIG=$tmp/apt.conf "$repository/images/debian-sources.sh" "$@" | cut -d' ' -f3,4 | paste -sd,; }
printf 'deb http://127.0.0.1:1/%s\n' 'other trixie stable' 'main trixie main' 'security trixie-security main' >"$tmp/sources.list"
check 'the mirror is found without package lists' \
  test "$(sources bookworm bookworm-security)" = 'http://127.0.0.1:1/main bookworm,http://127.0.0.1:1/security bookworm-security'
echo 'deb http://127.0.0.1:1/ubuntu noble main' >"$tmp/sources.list"
check "Ubuntu's mirror is not taken for Debian's" fails_with 'use lab/container/o2lab' sources trixie

mkdir -p "$tmp/cases" "$tmp/lab" "$tmp/run"
cp "$repository/lab/record-times.sh" "$tmp/lab/"
touch "$tmp/cases/is-shipped.sh"
printf 'S.A\t1\t1\t1\nS.Old\t2\t3\t4\n' >"$tmp/cases/times.tsv"
jq -n '{accel: "kvm+tcg", host: {clock: "auto"}, topology: "kernel-defaults", kernel: {flavour: "stock"}, cases: [
    {suite: "Script", name: ("IsShipped", "Private")},
    {duration_ns: 9e9}, {duration_ns: 2e9}, {duration_ns: 3.04e9}, {name: "Failed", verdict: "fail"}, {name: "Kvm", facts: {used_kvm: 1}}
    | {suite: "S", name: "A", nodes: 3, verdict: "pass", attempts: 1, duration_ns: 1e9, facts: {node_cpu_seconds: 1.5}} * .]}' \
  >"$tmp/run/results.json"
"$tmp/lab/record-times.sh" "$tmp/run" >/dev/null
check 'record-times.sh refuses a directory without results' fails_with 'no readable results.json' "$tmp/lab/record-times.sh" "$tmp"
check 'record-times.sh records medians and keeps other cases' \
  test "$(grep -v '^#' "$tmp/cases/times.tsv" | xargs)" = 'S.A 3 3 1.5 S.Old 2 3 4 Script.IsShipped 3 1 1.5'
printf 'Script.IsShipped\t3\t1\t0.5\n' >"$tmp/cases/times.tsv"
"$tmp/lab/record-times.sh" --add "$tmp/run" >/dev/null
check 'record-times.sh --add scales new cases to the host of the table' \
  test "$(grep -v '^#' "$tmp/cases/times.tsv" | xargs)" = 'S.A 3 2 0.5 Script.IsShipped 3 1 0.5'
printf 'S.Old\t2\t3\t4\n' >"$tmp/cases/times.tsv"
check 'record-times.sh --add needs a recorded case' fails_with 'no recorded case' "$tmp/lab/record-times.sh" --add "$tmp/run"
sed -i 's|"S"|"Bug"|; s|"A"|"A/good"|' "$tmp/run/results.json"
"$tmp/lab/record-times.sh" "$tmp/run" >/dev/null
check 'record-times.sh accepts a run of o2lab repro' grep -q $'^Bug.A\t' "$tmp/cases/times.tsv"

mkdir -p "$tmp/lab/nightly" "$tmp/lab/docs/dev"
cp "$repository/lab/nightly/record.sh" "$tmp/lab/nightly/"
printf '%s\n' '| configuration |' '|---|' '| old |' '' '| other |' >"$tmp/lab/docs/dev/tested.md"
record_night() {
  jq -n "{configurations: {idle: {cells: {a: {}}}, main: {kernel: \"K\", cells: ($1 | map_values({result: .}))}}}" >"$tmp/run/matrix.json"
  "$tmp/lab/nightly/record.sh" "$tmp/run" >/dev/null
}
record_night '{a: "known", b: "fail", c: "error", removed: "skip"}'
record_night '{a: null, b: "pass", c: null, new: null}'
check 'record.sh adds up nights, and changes only its table' \
  test "$(tr -d '`' <"$tmp/lab/docs/dev/tested.md" | paste -sd/)" = '| configuration |/|---|/| main | K | 1 | 1 | 0 | 1 | 1 |//| other |'

summary
