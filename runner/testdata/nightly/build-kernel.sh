#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Stands in for kernel-config/build.sh. The kernel of a tree has the tree's files A.*, and the fixes in its file `fixes`.
shopt -s nullglob
version=${KERNEL_SRC##*/} hash=${KERNEL_SRC##*/} fixes=''
[[ ! -e $FAKE/broken-$version ]] || { echo 'kernel: error: patch 0007 does not apply' >&2; exit 3; }
[[ ! -e $KERNEL_SRC/syntax-error ]] || { echo "kernel: error: compiling failed: fs/ocfs2/dir.c:7:1: error: expected ';'" >&2; exit 4; }
[[ ! -e $KERNEL_SRC/serial ]] || hash=$(<"$KERNEL_SRC/serial")
[[ ! -e $KERNEL_SRC/fixes ]] || fixes=$(<"$KERNEL_SRC/fixes")
# With FIXES=usable, each file $FAKE/fixes/NUMBER/A.* is added, unless LEAVE_OUT or the tree's file `conflicts` has that number.
added=() patches='' left_out=''
for fix in "$FAKE"/fixes/*; do
  if [[ ${FIXES:-} != usable ]]; then break; fi
  if grep -qsw "${fix##*/}" "$KERNEL_SRC/conflicts" - <<<"${LEAVE_OUT:-}"; then
    left_out+="${left_out:+,}{\"number\": \"${fix##*/}\"}"
  else
    added+=("$fix"/A.*) hash+=+${fix##*/}-$(cat "$fix"/A.*)
    patches+="${patches:+,}{\"name\": \"${fix##*/}\", \"origin\": \"fixes\", \"sha256\": \"$(cat "$fix"/A.*)\"}"
  fi
done
out=$FAKE/kernels/$hash${left_out:+-partly}
mkdir -p "$out" "$O2LAB_ROOT/build/kernel"
for file in "$KERNEL_SRC"/A.* "${added[@]}"; do cp "$file" "$out"; done
echo "$hash" >"$out/hash"
kind=tree of_fixes=''
if [[ ${FIXES:-} == usable ]]; then of_fixes="\"patches\": [$patches], \"left_out_fixes\": [$left_out],"; fi
if [[ $KERNEL_SRC == *@latest ]]; then kind=debian version=${KERNEL_SRC%@*}.1-1; fi
echo "{$of_fixes\"present_fixes\": [$fixes], \"source\": {\"kind\": \"$kind\", \"path\": \"$KERNEL_SRC\", \"version\": \"$version\"}}" >"$out/build.json"
ln -sfn "$out" "$O2LAB_ROOT/build/kernel/$KERNEL"
