#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: fsx of xfstests finds no wrong data in three formats, on a disk with stale data and while another node reads its file
# Nodes: 2
# Ready: configured
# Timeout: 14400
#
# The script formats the disk itself, so it is a script case and not a --suite. It reads these variables:
#   XFSTESTS          the directory of a built xfstests
#   OPERATIONS, SEED  fsx's -N and -S; the defaults are 2000 and 1
#   FSX_OPTIONS       further options of fsx, such as -H for no hole punching
#   FORMAT            options of mkfs.ocfs2, to test only this format instead of the three below
# The disk is filled with stale data before each format. The first failure ends the script. steps.log in the directory of the case
# then has the log of fsx, and file.fsxops has the operations for fsx --replay-ops. The script also fails if fsx completes no
# operation, or if node 2 never reads the file while fsx runs. A nightly run has the item fsx if $SUITES/xfstests exists.
fsx=${XFSTESTS-}/ltp/fsx
fail() { echo "$1" >&2 && exit 1; }
[[ ${XFSTESTS-} && -f $fsx && -x $fsx ]] || fail "$fsx: no such program: set XFSTESTS to the directory of a built xfstests"
formats=('-b 4096 -C 4096' '-b 1024 -C 65536' '-b 4096 -C 16384 --fs-features=nosparse,nounwritten,norefcount')
[[ -z ${FORMAT-} ]] || formats=("$FORMAT")
case_dir=$(dirname "$O2LAB_TRACE")

# The default image has libc, but not libaio or liburing.
node1 mkdir /run/fsx
copy "$fsx" node1:/run/fsx/
for library in $(ldd "$fsx" | awk '$3 ~ /^\// && $1 !~ /^libc\./ { print $3 }' || true); do
  node1 "cat >/run/fsx/${library##*/}" <"$library"
done

for format in "${formats[@]}"; do
  node1 'xfs_io -d -c "pwrite -q -S 0x6f -b 4m 0 128m" /dev/shared0'
  block=4096
  if [[ "$format " =~ -b\ ?([0-9]+)\  ]]; then block=${BASH_REMATCH[1]}; fi
  echo "format: $format"
  node1 -n "mkfs.ocfs2 -q -F -b 4096 -J size=4M -N 2 --nodiscard --cluster-stack=o2cb --cluster-name=lab $format \
    /dev/shared0 $(((128 << 20) / block))" >/dev/null
  nodes 'mount -t ocfs2 -o localalloc=4 /dev/shared0 /mnt'
  node1 touch /mnt/file
  node2 -n 'until [ -e /run/stop ]; do cksum </mnt/file || exit; sleep 0.05; done >/run/reads; rm /run/stop' &
  reader=$!
  wait_until 60 node2 test -s /run/reads
  status=0
  node1 "LD_LIBRARY_PATH=/run/fsx /run/fsx/fsx -q -S ${SEED:-1} -N ${OPERATIONS:-2000} -P /run/fsx ${FSX_OPTIONS-} /mnt/file" |
    tee "$case_dir/fsx.log" || status=$?
  node2 touch /run/stop
  if ((status != 0)); then
    copy node1:/run/fsx/file.fsxops "$case_dir/" || true
    wait
    fail "fsx exited with $status on the format $format"
  fi
  wait "$reader" || fail "node2 could not read the file on the format $format"
  grep -qE 'All ([1-9][0-9]* )?operations completed' "$case_dir/fsx.log" ||
    fail "$fsx has completed no operation: check the program, OPERATIONS and FSX_OPTIONS"
  # The reader can see the empty file before fsx starts, and the final contents after it has ended.
  versions=$(node2 'sort -u /run/reads | wc -l; rm /run/reads')
  echo "node2 has read $versions versions of the file"
  ((versions > 2)) || fail "node2 did not read the file while fsx ran on the format $format: raise OPERATIONS"
  expect "$(node1 md5sum /mnt/file)" node2 md5sum /mnt/file
  # fsck.ocfs2 aborts on a file that shares clusters with itself (cases/bugs/fsck-aborts-after-dedupe), and calls space that is
  # preallocated past EOF an error. So it only checks that all space of the file is freed.
  node1 rm /mnt/file
  nodes umount /mnt
  # With small blocks, mkfs.ocfs2 itself leaves the system directory without an index.
  node1 'fsck.ocfs2 -fn /dev/shared0' | awk '/^\[/ && !/^\[DX_TREE_MISSING/ { print; found = 1 } END { exit found }'
done
