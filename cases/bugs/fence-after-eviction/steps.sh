#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a node whose heartbeat writes hang fences itself before it is evicted, so that no synced write is lost
# Nodes: 2
# Topology: threshold-163.toml
# Clock: auto
threshold=$(node2 'cat /sys/kernel/config/cluster/*/heartbeat/dead_threshold')
timeout=$(((threshold - 1) * 2))
# Node 2 keeps the locks of the file, so it needs no reply from node 1 for later writes.
node2 'touch /mnt/log && sync'
# mq-deadline would hold each other write for 10 s while a heartbeat write, which has a higher priority, is in flight.
node2 'echo none >/sys/class/block/$(basename "$(readlink -f /dev/shared0)")/queue/scheduler'

# The timer wheel rounds an expiry up to a multiple of its granularity (calc_wheel_index() in kernel/time/timer.c). The delay is
# longest if the timeout of the last heartbeat, which is up to 2.2 s old, is due just after such a multiple.
node2 "timeout=$timeout bash -e" <<'EOF'
jiffies() { sed -n '/^jiffies: /{s///p;q}' /proc/timer_list; }
centiseconds() { sed 's/\.//; s/ .*//' /proc/uptime; }
ticks=$(jiffies) start=$(centiseconds)
sleep 20
hz=$(((($(jiffies) - ticks) * 100 / ($(centiseconds) - start) + 25) / 50 * 50))
for ((granularity = 1; timeout * hz >= 63 * granularity; granularity *= 8)); do :; done
ticks=$((granularity - ($(jiffies) + timeout * hz - hz * 22 / 10) % granularity))
echo "HZ is $hz, and the granularity is $granularity ticks"
sleep "$((ticks * 1000 / hz))e-3"
EOF
expect_death node2 disk_timeout $((timeout * 8 / 7 + 5))
fault disk-hang node2 --writes --heartbeat
hung_at=$(node2 'cut -d. -f1 /proc/uptime')

# The writer starts late, so that its changes are only in the journal. It ends with the node.
sleep $((timeout - 8))
acks=$(node2 'while echo >>/mnt/log && sync /mnt/log; do IFS=. read -r now _ </proc/uptime; echo synced $now; sleep 0.5; done' || true)
wait_for_death node2
synced=$(grep -c synced <<<"$acks")
wait_until 60 node1 'dmesg | grep "End replay journal"'
present=$(node1 'wc -l </mnt/log')
echo "node 2 has synced $synced lines, and node 1 reads $present"
last_sync=$(awk '$1 == "synced" { time = $2 } END { print time }' <<<"$acks")
echo "its last sync came $((last_sync - hung_at)) s after the fault, with a write timeout of $timeout s"
# bug.toml matches only the first assertion. A loss after a punctual fence is another bug.
if ((last_sync - hung_at > timeout)); then
  ((present >= synced))
else
  lost_despite_punctual_fence=$((synced - present))
  ((lost_despite_punctual_fence <= 0))
fi
