#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# Runs the MPI programs of a built ocfs2-test on the lab's volume and prints TAP. ROUNDS scales the work.
rounds=${ROUNDS:-10} count=0

run() { # NAME PROGRAM ARGUMENT…
  name=$1 program=programs/$2 count=$((count + 1))
  shift 2
  if mpirun "$program" "$@" >"$name.log" 2>&1; then
    echo "ok $count - $name"
  else
    echo "not ok $count - $name"
    grep -iE -m 5 'fail|error|signal' "$name.log" | sed 's/^/# /'
  fi
}

# The lab mounts dlmfs only with the cluster stack o2cb, so mount it here if it is missing.
for host in $O2LAB_HOSTS; do
  ssh "$host" 'grep -q " /dlm " /proc/mounts || { modprobe ocfs2_dlmfs && mkdir -p /dlm && mount -t ocfs2_dlmfs none /dlm; }'
done
mnt=$O2LAB_MOUNT uuid=$(blkid -s UUID -o value "$O2LAB_DEVICE")
mkdir "$mnt/racer" "$mnt/xattr" "$mnt/reflink"
touch "$mnt/lock1" "$mnt/lock2"

run write_append_truncate write_append_truncate/write_append_truncate "$mnt/append" "$rounds"
run multi_mmap multi_node_mmap/multi_mmap -i "$rounds" "$mnt/mmap"
run create_racer create_racer/create_racer -i "$rounds" "$mnt/racer"
run open_delete open_delete/open_delete -i "$rounds" "$mnt/deleted"
run flock flock_tests/flock_unit_test -t flock "$mnt/lock1" "$mnt/lock2"
run fcntl flock_tests/flock_unit_test -t fcntl "$mnt/lock1" "$mnt/lock2"
run lvb_torture lvb_torture/lvb_torture -i "$rounds" torture lock
run xattr xattr_tests/xattr-multi-test -i 1 -x "$rounds" -n user -t normal -l 50 -s 200 "$mnt/xattr"
run inline_data inline-data/multi-inline-data -i 1 -u "$uuid" "$mnt"
run inline_dirs inline-data/multi-inline-dirs -i 1 -s "$rounds" -u "$uuid" "$mnt"
run reflink reflink_tests/multi_reflink_test -i 1 -l 1048576 -n "$rounds" -w "$mnt/reflink" -f

for host in $O2LAB_HOSTS; do ssh "$host" umount /dlm; done
echo "1..$count"
