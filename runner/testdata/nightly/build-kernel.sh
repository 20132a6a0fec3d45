#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Stands in for kernel-config/build.sh. The kernel of a tree has the tree's files A.*, and the fixes in its file `fixes`.
shopt -s nullglob
version=${KERNEL_SRC##*/} hash=${KERNEL_SRC##*/} fixes=''
[[ ! -e $FAKE/broken-$version ]] || { echo 'kernel: error: patch 0007 does not apply' >&2; exit 3; }
[[ ! -e $KERNEL_SRC/syntax-error ]] || { echo "kernel: error: compiling failed: fs/ocfs2/dir.c:7:1: error: expected ';'" >&2; exit 4; }
[[ ! -e $KERNEL_SRC/serial ]] || hash=$(<"$KERNEL_SRC/serial")
[[ ! -e $KERNEL_SRC/fixes ]] || fixes=$(<"$KERNEL_SRC/fixes")
out=$FAKE/kernels/$hash
mkdir -p "$out" "$O2LAB_ROOT/build/kernel"
for file in "$KERNEL_SRC"/A.*; do cp "$file" "$out"; done
echo "$hash" >"$out/hash"
kind=tree
if [[ $KERNEL_SRC == *@latest ]]; then kind=debian version=${KERNEL_SRC%@*}.1-1; fi
echo "{\"present_fixes\": [$fixes], \"source\": {\"kind\": \"$kind\", \"path\": \"$KERNEL_SRC\", \"version\": \"$version\"}}" >"$out/build.json"
ln -sfn "$out" "$O2LAB_ROOT/build/kernel/$KERNEL"
