#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# Runs the tests in TESTS from a built xfstests on node 1, while node 2 keeps requesting the cluster locks of their files.
export FSTYP=ocfs2 TEST_DIR="$O2LAB_MOUNT"
TEST_DEV=$(realpath "$O2LAB_DEVICE")
export TEST_DEV
# fsck cannot check a volume that node 2 has mounted. The lab runs fsck after the case.
export FSCK_OPTIONS=-N
ssh node2 'until [ -e /run/stop ]; do ls -lR /mnt; sleep 1; done' >/dev/null 2>&1 &
# shellcheck disable=SC2086 # TESTS holds several arguments
./check $TESTS
status=$?
ssh node2 touch /run/stop
wait
exit "$status"
