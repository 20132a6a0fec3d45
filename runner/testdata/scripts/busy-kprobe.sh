#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: the lab sees an idle connection although the kernel skips a kprobe that interrupts another
# Nodes: 2
# Topology: short
# Ready: heartbeat
# Timeout: 10m
arguments=$(printf " +0(\$arg2):ustring%.0s" {1..8})
long_path=/dev$(printf '/%.0s' {1..300})null
for node in node1 node2; do
  $node "set -e; cd /sys/kernel/tracing
    echo 'p:busy/open do_sys_openat2 $arguments' >>kprobe_events
    echo 'common_pid == 0' >events/busy/open/filter
    echo 1 >events/busy/open/enable
    setsid sh -c 'while :; do : <$long_path; done' >/dev/null 2>&1 </dev/null &"
done
fault sequence --text "$(printf 'cut node1 node2 --for idle_timeout+2s\n%.0s' {1..4})"
# The last column counts the skipped hits.
node1 "grep -E 'o2cb_mlog +[0-9]+ +[1-9]' /sys/kernel/tracing/kprobe_profile || test ! -e /sys/kernel/tracing/events/o2cb/o2cb_mlog"
