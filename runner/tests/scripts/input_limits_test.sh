#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Gives the program and the kernel build scripts each kind of file, too large or nested too deeply, and expects one line and the
# exit code 2. The limits come from the table in lab/docs/commands.md. Large files are sparse, and the memory is limited, so a
# program that reads them fails.
# Usage: O2LAB=build/o2lab runner/tests/scripts/input_limits_test.sh
set -euo pipefail

# shellcheck source=runner/tests/lib/lib.sh
source "$(dirname "$0")/../lib/lib.sh"
trap 'kill_lab_processes; rm -rf "$tmp" "$rt"' EXIT

# A private checkout with empty builds. If an input is accepted by mistake, nothing is downloaded and no node can boot.
mkdir -p "$tmp/tree/"{build/kernel/lab,build/image/default,cases/bugs/mine} && cd "$tmp/tree"
ln -s "$repository/lab" .
cp -r "$repository/kernel-config" .
touch build/kernel/lab/{vmlinux,modules.erofs,release} build/image/default/root.erofs
echo '{}' | tee build/kernel/lab/build.json >build/image/default/image.json
export O2LAB_ROOT=$PWD XDG_CACHE_HOME=$tmp/cache O2LAB_SNAPSHOT_URL=file:///nonexistent O2LAB_KEEP_BUILDS=1
unset GTEST_TOTAL_SHARDS GTEST_SHARD_INDEX KERNEL_SRC KERNEL_CONFIG SERIES FIXES
any=Storage.AdjacentSectorsOfAllNodesAreAllKept
# AddressSanitizer reserves terabytes of address space.
if ! grep -qa __asan_init "$O2LAB"; then ulimit -v $((1 << 20)); fi

# stated_limit TEXT: prints the limit in the manual's first row that contains TEXT.
stated_limit() { sed -n '/^## Input limits/,/^## /p' "$repository/lab/docs/commands.md" | grep -F -- "$1" | sed -E -e '2,$d' -e 's/.*\| (.+) \|$/\1/'; }
repeated() { awk -v text="$1" -v count="$2" 'BEGIN { while (count--) printf "%s", text }'; }

# refused NAME REGEX COMMAND…: checks the exit code 2, and that stderr is one short line that matches.
refused() {
  local code=0
  "${@:3}" >"$tmp/out" 2>"$tmp/err" || code=$?
  if ((code == 2 && $(wc -l <"$tmp/err") == 1 && $(wc -c <"$tmp/err") < 400)) && grep -qE -- "$2" "$tmp/err"; then
    ok "$1"
  else
    not_ok "$1" "${*:3}: exit $code, /$2/ wanted:" "$(head -c 600 "$tmp/err")"
  fi
}

# too_large ROW FILE COMMAND…: runs the command with FILE one byte above the limit of the manual's row, and with 3 GiB.
too_large() {
  local stated size
  stated=$(stated_limit "$1")
  mkdir -p "$(dirname "$2")"
  for size in $(($(numfmt --from=iec-i --suffix=B <<<"${stated/ /}" | tr -d B) + 1)) 3G; do
    truncate -s "$size" "$2"
    refused "$1: $2 of $size bytes" "${2##*/}: .*(larger|more) than $stated.*: " "${@:3}" </dev/null
  done
  rm "$2"
}

too_large cluster.conf cluster.conf lab run --topology ./cluster.conf "$any"
too_large 'nightly tables' table lab nightly --table table --dir nights
mkdir -p xfstests/{common,ltp,src,tests/generic}
touch xfstests/{common/rc,ltp/fsstress,src/feature}
echo 'exit 0' >xfstests/tests/generic/001
echo '001 auto quick' >xfstests/tests/generic/group.list
too_large 'exclude lists' exclude lab run --xfstests xfstests -E exclude
too_large TOML big.toml lab run --topology big.toml "$any"
printf '# Topology: ./big.toml\ntrue\n' >names-topology.sh
too_large TOML big.toml lab run names-topology.sh
too_large TOML expected.toml lab run --expected expected.toml "$any"
too_large TOML known.toml lab fuzz --known known.toml
too_large TOML cases/bugs/mine/bug.toml lab repro mine
too_large schedules schedule.json lab run --schedule schedule.json "$any"
too_large baselines xfstests.tsv lab run --xfstests xfstests --baseline xfstests.tsv
too_large scripts big.sh lab run big.sh
too_large scripts big.sh lab new-bug large --from-script big.sh
# shellcheck disable=SC2016 # the script expands it
echo 'source "$(dirname "$0")/big.bash"' >sources.sh
too_large scripts big.bash lab run sources.sh
too_large reproducers big.c lab run big.c
too_large reproducers big.syz lab run big.syz
printf '#include "big.h"\nint main(void) { return 0; }\n' >includes.c
too_large reproducers big.h lab run includes.c
too_large mails big.mbox lab try big.mbox
too_large plans plan.json lab run --plan plan.json --leg lab-all
too_large manifests bundle/MANIFEST.json lab repro ./bundle
too_large 'other files' run/results.json lab report run
too_large 'other files' run/results.json lab compare run run
too_large 'other files' run/fuzz.json lab fuzz --resume run
too_large 'other files' run/sweep.json lab sweep --resume run
too_large 'each line' run/progress.jsonl lab run --resume run
tar -xf "$repository/runner/testdata/report/fence-late.tar.xz"
rm fence-late/events.jsonl
too_large 'each line' fence-late/events.jsonl lab report fence-late

build=kernel-config/build.sh
too_large 'series files' quilt/series env SERIES=quilt $build --parts
too_large 'series files' quilt/series lab try quilt
too_large mails big.mbox env SERIES=big.mbox $build --parts
echo big.patch >quilt/series
too_large 'other files' quilt/big.patch env SERIES=quilt $build --parts
# shellcheck source=/dev/null
. kernel-config/testdata/fake_tree.sh
fake_tree "$tmp/linux"
configure() { KERNEL_SRC=$tmp/linux SERIES=none KERNEL_CONFIG=$1 $build --config; }
too_large 'kernel configurations' big.config configure big.config

# Endless and compressed input
toml_limit="larger than $(stated_limit TOML)"
refused 'a device' "/dev/zero: .*$toml_limit" lab run --expected /dev/zero "$any"
refused 'a pipe' "/dev/fd/[0-9]+: .*$toml_limit" lab run --expected <(yes '# comment') "$any"
refused 'a pipe with UTF-16' "$toml_limit" lab run --expected <(printf '\xff\xfe' && cat /dev/zero) "$any"
refused 'a fuzz program' "standard input: .*larger than $(stated_limit scripts)" lab fuzz --lab none </dev/zero
refused 'a pipe with mails' "more than $(stated_limit mails)" lab try - < <(yes)
refused 'a device as KERNEL_CONFIG' "$toml_limit" configure /dev/zero
refused 'a compressed KERNEL_CONFIG' "$toml_limit" configure <(gzip -1 </dev/zero)
check 'a refused KERNEL_CONFIG leaves no copy' test -z "$(ls -A build/flavours)"
refused 'a pipe within the limit is parsed' ':2: only \[\[expected\]\] tables' lab run --expected <(printf '\na = 1\n') "$any"
check 'a log has no limit' test "$(stated_limit triage)" = unlimited
code=0
lab triage <(echo 'first line' && head -c 1100M /dev/zero && echo && cat "$repository/runner/testdata/console/bug.log") >"$tmp/out" || code=$?
check "triage reads a log that is larger than its memory (exit $code)" grep -q 'kernel BUG' "$tmp/out"

# Nesting
too_deep="nested deeper than the limit of $(stated_limit nesting): "
for form in "$(repeated a. 200000)a = 1" "[$(repeated a. 200000)a]" "[[$(repeated a. 200000)a]]" "a = $(repeated '[' 200000)" "$(repeated 'a = {' 200000)"; do
  printf '# deep\n%s\n' "$form" | tee deep.toml >cases/bugs/mine/bug.toml
  refused "topology: ${form:0:10}" "deep.toml:2: .*$too_deep" lab run --topology deep.toml "$any"
  refused "bug.toml: ${form:0:10}" "bug.toml:2: .*$too_deep" lab repro mine
  rm cases/bugs/mine/bug.toml
  refused "expected.toml: ${form:0:10}" "deep.toml:2: .*$too_deep" lab run --expected deep.toml "$any"
done
deep_json="{\"schema\": $(repeated '[' 200000)$(repeated ']' 200000)}"
echo "$deep_json" | tee deep.json bundle/MANIFEST.json run/{results,fuzz,sweep}.json >run/progress.jsonl
for command in "run --plan deep.json --leg lab-all" "run --schedule deep.json $any" 'repro ./bundle' 'report run' {run,fuzz,sweep}' --resume run'; do
  # shellcheck disable=SC2086 # the command has several words
  refused "JSON: $command" "json.*$too_deep" lab $command
done
# shellcheck disable=SC2016 # these are pieces of scripts
for open in '( ' '{ ' '$(' '"${a:-' 'if ' 'f() '; do
  printf 'true\n%s\n' "$(repeated "$open" 200000)" >deep.sh
  refused "script: $open" "deep.sh:2: .*$too_deep" lab run deep.sh
done

# Regular expressions, and long texts that they are matched against
regex_limit=$(stated_limit 'regular expressions')
sed "s/^verdict = .*/verdict = \"$(repeated '(' $((${regex_limit% *} + 1)))\"/" "$repository/cases/bugs/fiemap-lockdep/bug.toml" >cases/bugs/mine/bug.toml
refused 'a long regular expression' "bug.toml:[0-9]+: symptom.verdict: .*longer than $regex_limit" lab repro mine
rm cases/bugs/mine/bug.toml
echo "$(repeated a 1000000) | cases | lab | | " >table
refused 'a long name in a table' 'table:1: .*too long for a regular expression' lab nightly --table table --dir nights

summary
