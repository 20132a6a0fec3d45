#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests o2lab as installed into a staging directory: which files it finds, where it writes, and how it loads the user's own cases.
# Needs no VM, and compiles one small file.
# Usage: runner/tests/scripts/installed_test.sh        after `make runner`
set -euo pipefail

# shellcheck source=runner/tests/lib/lib.sh
source "$(dirname "$0")/../lib/lib.sh"
trap 'kill_lab_processes; rm -rf "$tmp" "$rt"' EXIT
unset O2LAB_ROOT KERNEL_SRC SERIES GTEST_TOTAL_SHARDS GTEST_SHARD_INDEX

DESTDIR=$tmp/stage cmake --install "$repository/build/runner" --prefix /usr >"$tmp/log"
touch "$tmp/installed"
O2LAB=$tmp/stage/usr/bin/o2lab
files=$tmp/stage/usr/share/o2lab
env_of_lab+=(XDG_CACHE_HOME="$tmp/cache")
mkdir "$tmp/empty" "$tmp/own"

# in_dir DIRECTORY ARGUMENT…: runs o2lab in the directory, sets $code, and writes the output to $tmp/out.
in_dir() {
  local dir=$1
  shift
  code=0
  (cd "$dir" && limit=300 lab "$@") >"$tmp/out" 2>&1 </dev/null || code=$?
}
# check_output NAME CODE REGEX: checks the exit code and output of the last in_dir.
check_output() {
  if ((code == $2)) && grep -qE "$3" "$tmp/out"; then ok "$1"; else not_ok "$1" "exit $code ($2 wanted), /$3/ wanted:" "$(head -5 "$tmp/out")"; fi
}

in_dir "$tmp/empty" list
check_output 'list: the cases of the package' 0 '^Heartbeat\.'
check 'the accepted costs are installed' test -s "$files/cases/cost/accepted.toml"
check 'the manual page has the defaults of the installed program' grep -q 'resources for\. Default: auto' "$files/../man/man1/o2lab.1"
check 'the bash completion is installed' grep -q '^complete .* o2lab$' "$files/../bash-completion/completions/o2lab"
check 'the licence texts that the README links to are installed' diff -r "$repository/LICENSES" "$files/LICENSES"
mapfile -t link_targets < <(grep -ohP '\]\(\K[^):#]+(?=[)#])' "$files"/lab/docs/*.md | sort -u)
check 'the manual has no dead link' env -C "$files/lab/docs" stat --printf= "${link_targets[@]}"
in_dir "$tmp/empty" run --help
check_output 'results default to the state directory if there is no cases/' 0 "$tmp/state/o2lab/results"
check 'an empty directory stays empty' test -z "$(ls -A "$tmp/empty")"
in_dir "$tmp/empty" run 'Nope.*'
check_output 'an unknown case is refused before anything is built' 2 'no case matches'
in_dir "$tmp/empty" triage "$repository/runner/testdata/triage/copy-within-file-fails.log"
check_output 'triage: names the installed patch of a known bug' 0 "^fix +$files/kernel-config/fixes/0008-"
in_dir "$tmp/empty" nightly --only nope
check_output 'nightly: has its table, without the rows that need a checkout' 2 'there are main .* bugs suites '
check 'the unit calls the installed program' grep -qx 'ExecStart=/usr/bin/o2lab nightly continue' "$tmp/stage/usr/lib/systemd/system/o2lab-nightly.service"
in_dir "$tmp/empty" doctor
check_output 'doctor: explains how to build a kernel' 0 'not built: .*/usr/bin/o2lab build patched'
in_dir "$tmp/empty" build nope
check_output 'build: neither kernel nor image' 2 'KERNEL=nope: no such flavour'

in_dir "$tmp/own" new-case disk-full
check_output 'new-case writes C++' 0 'o2lab run Case\.DiskFull'
in_dir "$tmp/own" new-case by-hand --script
check_output 'new-case writes a script' 0 'o2lab run Script\.ByHand'
in_dir "$tmp/own" new-case by-hand --script
check_output 'new-case overwrites nothing' 2 'already exists'
in_dir "$tmp/own" list 'Case.*' 'Script.*'
check_output 'list compiles a C++ case' 0 '^Case\.DiskFull .* 2 nodes'
check_output 'list has the script' 0 '^Script\.ByHand .* 2 nodes'
in_dir "$tmp/own" run --help
check_output 'results default to ./results if there is a cases/' 0 "$tmp/own/results"
echo 'int broken = "text";' >"$tmp/own/cases/broken.cc"
in_dir "$tmp/own" list
check_output 'a case that does not compile: file and line' 2 "^o2lab: $tmp/own/cases/broken\\.cc:1:[0-9]+: error: "
rm "$tmp/own/cases/broken.cc"
cp "$tmp/own/cases/disk-full.cc" "$tmp/own/cases/copy.cc"
in_dir "$tmp/own" list
check_output 'duplicate case name: the error names the file' 2 'Case\.DiskFull is already defined in .*copy\.cc'
in_dir "$tmp/own" new-bug lost-write
check_output 'new-bug: writes into the local cases/bugs' 0 "^$tmp/own/cases/bugs/lost-write/bug\\.toml"

check 'nothing is written to the installed files' test -z "$(find "$files" -newer "$tmp/installed")"
env_of_lab+=(HOME='' XDG_CACHE_HOME='')
in_dir "$tmp/empty" list
check_output 'no home' 3 'neither XDG_CACHE_HOME nor HOME is set'
summary
