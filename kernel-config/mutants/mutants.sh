#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-only
# Compiles and starts the mutation tool (lab/docs/dev/mutation.md).
# Usage: mutants.sh build           build the kernel patched@mutants
#        mutants.sh run MUTANTS RUN_DIR… [--jobs N] [--prefer PATTERN]…
#        mutants.sh --help          list all commands and options
set -euo pipefail
unset CDPATH

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
work=$root/build/mutants
tool=$root/build/runner/o2mutants
export O2LAB_ROOT=$root

export_source() {
  local files
  mapfile -t files < <(awk '$1 == "functions" && !seen[$2]++ { print "fs/ocfs2/cluster/" $2 }' "$root/kernel-config/mutants/population")
  KERNEL=stock "$root/kernel-config/build.sh" --files "$work/source" fs/ocfs2/cluster/Makefile "${files[@]}" >&2
}

make -s -C "$root" mutation-tool >&2
case ${1:-} in
  build | draw | list | export) export_source ;;
esac
[[ $* == build ]] || exec "$tool" "$@"
"$tool" patch >"$work/mutants.patch.part"
mv "$work/mutants.patch.part" "$work/mutants.patch"
exec "$root/kernel-config/variant.sh" stock@mutants
