#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: o2cb finds a global heartbeat region on an NVMe disk
# Nodes: 1
# Ready: booted
# Modules: nvme_loop
# The disk is a file that the node exports to itself. A block device behind it would be found in its place.
node1 'set -e
  mkdir /tmp/target && mount -t tmpfs target /tmp/target && truncate -s 64M /tmp/target/disk
  cd /sys/kernel/config/nvmet
  mkdir subsystems/lab subsystems/lab/namespaces/1 ports/1
  echo 1 >subsystems/lab/attr_allow_any_host
  printf /tmp/target/disk >subsystems/lab/namespaces/1/device_path
  echo 1 >subsystems/lab/namespaces/1/buffered_io
  echo 1 >subsystems/lab/namespaces/1/enable
  echo loop >ports/1/addr_trtype
  ln -s "$PWD/subsystems/lab" ports/1/subsystems/
  echo transport=loop,nqn=lab >/dev/nvme-fabrics'
disk=/dev/nvme0n1
wait_until 30 expect 67108864 node1 blockdev --getsize64 $disk

o2cb='o2cb --config-file=/tmp/cluster.conf'
node1 "set -e
  modprobe -a ocfs2_nodemanager ocfs2_stack_o2cb ocfs2_dlmfs
  mkfs.ocfs2 -q --force -b 4096 -N 1 -J size=4M --cluster-stack=o2cb --cluster-name=global --global-heartbeat $disk
  $o2cb add-cluster global
  $o2cb add-node --ip 10.77.0.1 global node1
  $o2cb add-heartbeat global $disk
  $o2cb heartbeat-mode global global
  $o2cb register-cluster global"
node1 "$o2cb start-heartbeat global"
node1 "$o2cb stop-heartbeat global && $o2cb unregister-cluster global"
