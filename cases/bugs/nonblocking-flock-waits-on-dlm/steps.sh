#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a flock with LOCK_NB for OCFS2 on the kernel's DLM fails at once while another process waits for the lock
# Stack: dlm
# Fs: ocfs2
# Nodes: 2
# Clock: auto
# Selection: nightly
node1 'mkfifo /run/go; exec 3>/mnt/f; flock 3; cat /run/go >/dev/null 2>&1 </dev/null &'
node2 'flock -nE 75 /mnt/f true; test $? = 75'
node1 '(flock /mnt/f true && touch /run/granted) >/dev/null 2>&1 </dev/null &'
wait_until 10 node1 'p=$(pidof flock) && grep ocfs2_file_lock /proc/$p/stack && grep "^State:.S" /proc/$p/status'
# ocfs2_file_lock() first requests an NL lock. Without DLM_LKF_EXPEDITE, fs/dlm queues it behind the waiting conversion.
node2 '(flock -nE 75 /mnt/f true; echo "status $?" >/run/answer) >/dev/null 2>&1 </dev/null &'
sleep 5 # a refusal takes one round trip
node2 '(cat /run/answer || echo waits in $(grep -hos ocfs2_file_lock /proc/$(pidof flock)/stack)) >/run/seen 2>/dev/null'
node1 'echo >/run/go'
wait_until 10 node1 'test -e /run/granted'
wait_until 10 node2 'test -s /run/answer'
expect 'status 75' node2 'cat /run/seen'
