# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A checkout for the tests of `o2lab nightly`, with the fake builds and runs of runner/testdata/nightly. Source it after lib.sh.
# shellcheck disable=SC2154 # set by lib.sh

trap 'kill_lab_processes; rm -rf "$tmp" "$rt"' EXIT
unset KERNEL KERNEL_{SRC,CONFIG,GIT,BASE} SERIES WITH ARGS PATTERNS JOBS LEGS BUDGET SAMPLE ONLY SUITES FAIL_ON NOTIFY KEEP_NIGHTS GITHUB_STEP_SUMMARY
export GIT_CONFIG_GLOBAL=/dev/null GIT_{AUTHOR,COMMITTER}_NAME=A GIT_{AUTHOR,COMMITTER}_EMAIL=a@example.org

tree=$tmp/tree nights="$tmp/the nights" fake=$tmp/fake linux=$tmp/linux serial=0
mkdir -p "$tree"/{lab,kernel-config,images,cases/bugs/{some,other}-bug,runner} "$fake"
cp -r "$repository"/lab/{nightly,ci} "$tree/lab"
touch "$tree"/cases/bugs/{some,other}-bug/bug.toml
cp "$repository/runner/testdata/nightly/build-kernel.sh" "$tree/kernel-config/build.sh"
git init -q -b next "$linux"
launcher=(env "${env_of_lab[@]}" XDG_CACHE_HOME="$tmp/cache" FAKE="$fake" REAL_O2LAB="$O2LAB" O2LAB="$repository/runner/testdata/nightly/o2lab"
  NIGHTS="$nights" CONFIGURATIONS="$tmp/table" "$tree/lab/nightly/o2lab-nightly")

# nightly NAME CODE REGEX ARGUMENT…: checks the exit code and the output, which is in $tmp/out.
nightly() {
  local code=0
  : >"$fake/ran"
  "${launcher[@]}" "${@:4}" >"$tmp/out" 2>&1 || code=$?
  if ((code == $2)) && grep -qE -- "$3" "$tmp/out"; then ok "$1"; else not_ok "$1" "exit $code ($2 wanted), /$3/ wanted:" "$(tail -n 20 "$tmp/out")"; fi
}

# commit SUBJECT [FILE=TEXT…]: commits to the fake kernel tree. An empty text removes the file.
commit() {
  local change
  for change in "serial=$((++serial))" "${@:2}"; do
    if [[ $change == *= ]]; then rm "$linux/${change%=}"; else echo "${change#*=}" >"$linux/${change%%=*}"; fi
  done
  git -C "$linux" add -A
  git -C "$linux" commit -qm "$1"
}

# start_hanging_night ARGUMENT…: returns when a case with the result `hang` runs, and sets pid.
start_hanging_night() {
  rm -f "$fake/hanging"
  "${launcher[@]}" "$@" >/dev/null 2>&1 &
  pid=$!
  until_true 120 test -e "$fake/hanging"
}

# kill_night: kills both processes of the night, and lets its budget expire.
kill_night() {
  { kill -9 "$(pgrep -P "$pid")" "$pid" && wait "$pid"; } 2>/dev/null || true
  check 'kill -9 ends the cases too' flock -w 20 "$nights/lock" true
  echo 1 >"$nights/latest/shard-0.deadline"
}

count_nights() { find "$nights" -maxdepth 2 -name shards | wc -l; }

# mock_kvm: sets `mock` to a command prefix that gives the host a KVM, or removes it with MOCK_KVM=no. Ends the test if the host's
# time stamp counter rules out an approval.
mock_kvm() {
  cc -shared -fPIC -o "$tmp/mock_kvm.so" "$repository/runner/testdata/nightly/mock_kvm.c"
  mock=(env LD_PRELOAD="$tmp/mock_kvm.so" MOCK_KVM=yes)
  grep -q 'no stable time stamp counter' <("${mock[@]}" "${env_of_lab[@]}" O2LAB_ROOT="$tree" "$O2LAB" doctor --results "$tmp") || return 0
  skip 'nights with KVM' 'the host has no stable time stamp counter'
  summary
  exit
}
