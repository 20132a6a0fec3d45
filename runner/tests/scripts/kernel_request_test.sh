#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests which kernel each spelling requests from the program, from a nightly run and from make. The build scripts are stubs that
# report their input, so nothing is built.
set -euo pipefail

# shellcheck source=runner/tests/lib/lib.sh
source "$(dirname "$0")/../lib/lib.sh"
trap 'rm -rf "$tmp" "$rt"' EXIT
unset KERNEL KERNEL_SRC KERNEL_CONFIG SERIES FIXES WITH MAKEFLAGS JOBS LABS CASES O2LAB_KEEP_BUILDS GTEST_TOTAL_SHARDS GTEST_SHARD_INDEX
export O2LAB_ROOT=$tmp/root XDG_CACHE_HOME=$tmp/cache

cd "$tmp"
mkdir -p root/{kernel-config,images} linux/scripts/kconfig
ln -s "$repository/lab" root
ln -s "$repository/kernel-config/versions" root/kernel-config
touch fix.patch my.config own.deb linux.tar.xz
for script in kernel-config/{build,binary,variant}.sh images/build.sh; do
  install /dev/stdin "root/$script" <<'SCRIPT'
#!/bin/sh
echo "kernel: error: <${1:-$KERNEL},${KERNEL_SRC##*/},$SERIES,$FIXES>"
exit 3
SCRIPT
done
printf '%s\n' 'main | cases | KERNEL | | Fencing' 'kasan | cases | kasan | | Fencing' 'old | cases | patched | KERNEL_SRC=6.1 | Fencing' >table

# Reads rows of VARIABLES | COMMAND | PATTERN. The output must match the pattern, and may have a warning only if the pattern has one.
# A stub reports <KERNEL,KERNEL_SRC,SERIES,FIXES>. The variable STORED is the default kernel that an earlier build has stored.
check_rows() {
  local variables command pattern words output
  while IFS='|' read -r variables command pattern; do
    read -ra variables <<<"$variables"
    read -ra words <<<"$command"
    rm -rf root/build nights && mkdir root/build
    if [[ ${variables[0]:-} == STORED=* ]]; then echo "${variables[0]#*=}" >root/build/default-kernel; fi
    command="${variables[*]} ${words[*]}"
    case ${words[0]} in
      run) words=("$O2LAB" "${words[@]}" --build-only Fencing) ;;
      nightly) words=("$O2LAB" "${words[@]}" --table table --keep all --dir nights) ;;
      make) words+=(-n -C "$repository" -o deps -o runner -o browser -o debugger) ;;
      *) words=("$O2LAB" "${words[@]}") ;;
    esac
    output=$(env "${env_of_lab[@]}" "${variables[@]}" "${words[@]}" 2>&1 </dev/null) || true
    if [[ $output =~ ${pattern# } && ($pattern == *warning* || $output != *warning:*) ]]; then ok "$command"; else not_ok "$command" "$output"; fi
  done
}

# The spellings of the releases.
check_rows <<'TABLE'
                                 | run                                     | <stock,,,>
                                 | run --kernel patched                    | <stock,,,>
                                 | run --kernel stock@none                 | <stock@none,,,>
                                 | run --kernel=patched@05                 | <stock@05,,,>
                                 | run --kernel 6.12                       | <debian,,,>
                                 | run --kernel debian-7.3                 | <debian-7.3,,,>
                                 | run --kernel linux-image-6.1.0-47-amd64 | <debian-6.1.0-47-amd64,,,>
                                 | run --kernel ./linux                    | <lab,linux,none,>
                                 | run --kernel linux.tar.xz               | <lab,linux.tar.xz,none,>
                                 | run --kernel own.deb                    | <binary-own-[0-9a-f]{6},,,>
STORED=debug                     | run                                     | <debug,,,>
STORED=debug KERNEL_SRC=6.1      | run                                     | <stock,6.1,,>
KERNEL_SRC=./linux               | run                                     | <lab,linux,,>
KERNEL_SRC=linux SERIES=none     | run --kernel kasan                      | <kasan,linux,none,>
SERIES=fix.patch FIXES=none      | run                                     | <stock,,fix.patch,none>
SERIES=none                      | run --kernel debian                     | <debian,
SERIES=fix.patch                 | run --kernel own.deb                    | gets no patches
KERNEL_CONFIG=my.config          | run                                     | <custom,,,>
KERNEL_CONFIG=my.config          | run --kernel lab                        | has its own configuration
KERNEL=nonsense                  | run --kernel lab                        | <lab,,,>
KERNEL=nonsense                  | run --help                              | --selection
KERNEL=debug                     | build patched                           | <stock,,,>
STORED=debug                     | nightly --only main                     | <stock,6.12,,>
KERNEL=debug                     | nightly --only main                     | <debug,6.12,,>
KERNEL_CONFIG=my.config          | nightly --only main                     | <custom,6.12,,>
KERNEL_SRC=./linux               | nightly --only main                     | <lab,linux,,>
KERNEL_SRC=./linux SERIES=none   | nightly --only kasan                    | <kasan,linux,none,>
KERNEL=./linux                   | nightly --only main                     | <lab,linux,none,>
KERNEL=./linux                   | nightly --only old                      | <stock,6.1,,>
                                 | make kernel                             | build-kernel.sh 'stock'
KERNEL=patched@05                | make kernel                             | build-kernel.sh 'stock@05'
KERNEL=debian                    | make kernel                             | build-kernel.sh 'debian'
KERNEL_SRC=/                     | make kernel                             | build-kernel.sh 'lab'
KERNEL_CONFIG=my.config          | make kernel                             | build-kernel.sh 'custom'
KERNEL=6.1.0-47-amd64            | make kernel                             | o2lab build '6.1.0-47-amd64'
JOBS=8                           | make lab-nightly LABS=3 CASES=Fencing   | PATTERNS="Fencing".*--jobs '3'
TABLE

# A variable means the same everywhere, or gets a warning.
check_rows <<'TABLE'
KERNEL=./linux                   | run                                     | <lab,linux,none,>
STORED=debug KERNEL=patched      | run                                     | <stock,,,>
KERNEL=6.1                       | build                                   | <debian-6.1,
KERNEL=./missing                 | run                                     | KERNEL=./missing: .*no such file
KERNEL=nonsense                  | try fix.patch                           | KERNEL=nonsense: no such flavour
KERNEL=./linux                   | nightly --only kasan                    | <kasan,linux,none,>
SERIES=fix.patch                 | run --kernel debian                     | warning: SERIES=fix.patch .* use --kernel patched
SERIES=fix.patch                 | run --kernel 6.1.0-47-amd64             | warning: .* patched with KERNEL_SRC=6.1[^0-9.]
SERIES=fix.patch                 | build 5.10                              | warning: .* its source tree
SERIES=fix.patch                 | run --kernel patched@none               | warning: SERIES=fix.patch
SERIES=fix.patch KERNEL=debian   | nightly --only main                     | warning: SERIES=fix.patch
FIXES=core                       | run --kernel ./linux                    | warning: FIXES=core
SERIES=fix.patch                 | try fix.patch                           | warning: SERIES=fix.patch
SERIES=fix.patch                 | try fix.patch --kernel ./linux          | warning: SERIES=fix.patch
KERNEL_SRC=7.3                   | series --kernel ./linux                 | warning: KERNEL_SRC=7.3
FIXES=core SERIES=none           | run                                     | warning: FIXES=core
KERNEL_SRC=./linux               | run --kernel debian                     | warning: .* use --kernel ./linux
SERIES=fix.patch KERNEL=debian   | make kernel                             | o2lab build 'debian'
                                 | make lab-nightly JOBS=2 PATTERNS=Quorum | PATTERNS="Quorum".*--jobs '2'
TABLE

mkdir -p built/scripts/kconfig
touch built/{.config,Makefile,vmlinux}
echo 'fixes | cases | KERNEL | WITH=fixes | Fencing' >>table
check_rows <<'TABLE'
                                 | run --kernel ./linux --with lockdep     | <debug,linux,none,>
KERNEL=./linux WITH=kasan,fixes  | run                                     | <kasan,linux,none,usable>
KERNEL=./linux WITH=kasan        | run --with membership                   | <lab,linux,,usable>
                                 | run --kernel ./linux+fixes --with=kasan | <kasan,linux,none,usable>
                                 | run --kernel ./built --with fixes       | <lab,built,none,usable>
                                 | run --kernel 7.3 --with fixes           | <stock,7.3,none,usable>
                                 | build 6.1.0-47-amd64 --with lockdep     | <debug,debian-6.1.0-47-amd64,none,>
                                 | run --with lockdep                      | <debug,,,>
                                 | run --kernel patched@none --with fixes  | <stock@fixes,,,>
                                 | run --kernel patched@05 --with kasan    | <kasan@05,,,>
KERNEL_SRC=./linux SERIES=none   | run --kernel lab@none --with fixes      | <lab,linux,none,usable>
SERIES=fix.patch FIXES=none      | run --with fixes                        | <stock,,fix.patch,usable>
KERNEL=./linux WITH=fixes        | build                                   | <lab,linux,none,usable>
KERNEL=./linux                   | fuzz --with fixes                       | <lab,linux,none,usable>
KERNEL=./linux                   | up --with lockdep                       | <debug,linux,none,>
KERNEL=./linux                   | series --with lockdep                   | <--parts,linux,,>
                                 | try fix.patch --base own.deb --with fixes | own.deb with fixes: .* has no source
                                 | run --with lockdep,kasan                | two configurations
WITH=kcsan                       | run                                     | WITH=kcsan: no such addition
                                 | run --kernel nonsense --with fixes      | no such flavour
KERNEL_CONFIG=my.config          | run --with lockdep                      | enable it in KERNEL_CONFIG
SERIES=fix.patch                 | run --with membership                   | cannot be added to SERIES
KERNEL=./linux WITH=lockdep      | nightly --only main                     | <debug,linux,none,>
KERNEL=./linux+fixes             | nightly --only kasan --with lockdep     | <kasan,linux,none,usable>
KERNEL=./linux WITH=fixes        | nightly --only old                      | <stock,6.1,,>
KERNEL_SRC=./linux SERIES=none   | nightly --only fixes                    | <lab,linux,none,usable>
KERNEL=debian                    | nightly --only fixes                    | <stock,6.12,none,usable>
KERNEL=./own.deb                 | nightly --only main                     | fixes: omitted, because
KERNEL=./own.deb                 | nightly --only main --with fixes        | has no source
                                 | make kernel WITH=lockdep                | o2lab build 'stock'
KERNEL=debian+fixes              | make kernel                             | o2lab build 'debian\+fixes'
TABLE

mkdir -p nights/history/binary-old-123456-all
touch nights/history/binary-old-123456-all/history.db
check 'a leg keeps its history when its kernel has a new path' grep -q 'there are binary-old-123456-all debug-all$' \
  <(LEGS='./own.deb:all debug:all' env "${env_of_lab[@]}" "$O2LAB" nightly --dir nights --only unknown 2>&1)

summary
