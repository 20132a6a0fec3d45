#!/busybox sh
# shellcheck shell=dash
# SPDX-License-Identifier: GPL-2.0-or-later
# The init of the emulated KVM host. It takes /usr from the real host, and runs the steps in /snapshot/due.
set -e
for module in /modules/*; do /busybox insmod "$module"; done
/busybox mount -t 9p -o ro,trans=virtio,msize=512000,cache=loose usr /usr
export PATH=/lab/build:/usr/bin:/usr/sbin HOME=/root O2LAB_ROOT=/lab
mount -t proc proc /proc
mount -t sysfs sysfs /sys
mount -t devtmpfs devtmpfs /dev
mount -t 9p -o ro,trans=virtio,msize=512000,cache=loose lab /lab
mount -t 9p -o trans=virtio,msize=512000 snapshot /snapshot
mount -t tmpfs -o size=20G tmpfs /root
mkdir /dev/shm /root/.cache
mount -t ext4 -o noatime,noinit_itable /dev/vda /root/.cache
ln -s /proc/self/fd /dev/fd
ln -s fd/0 /dev/stdin
ln -s fd/1 /dev/stdout
ln -s fd/2 /dev/stderr
/busybox ip link set lo up
/busybox hostname localhost
stty -onlcr
# For its first second, Linux has only a provisional clock source.
until grep -qx tsc /sys/devices/system/clocksource/clocksource0/current_clocksource; do sleep 0.1; done
cd /root
/lab/runner/tests/kvm/steps.sh </dev/null || true
/busybox poweroff -f
