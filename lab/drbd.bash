# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Commands for script cases on dual-primary DRBD between node1 and node2; see lab/docs/topologies.md. A script needs:
#   # Volumes: 2
#   # Ready: configured
#   # Modules: drbd
#   # Packages: drbd-utils
#   source "$O2LAB_ROOT/lab/drbd.bash"

# Further lines for the section net of the resource r0.
drbd_net_options='after-sb-0pri discard-zero-changes; after-sb-1pri discard-secondary;'

drbd_write_configuration() {
  "$1" 'cat >/etc/drbd.conf' <<END
global { usage-count no; }
resource r0 {
  net { protocol C; allow-two-primaries yes; $drbd_net_options }
  device /dev/drbd0;
  meta-disk internal;
  on node1 { disk /dev/shared0; address 10.77.0.1:7789; }
  on node2 { disk /dev/shared1; address 10.77.0.2:7789; }
}
END
}

drbd_promote() {
  wait_until 300 expect UpToDate/UpToDate "$1" drbdadm dstate r0
  "$1" drbdadm primary r0
}

# drbd_start: creates an empty /dev/drbd0 that is primary on both nodes. The two volumes are erased and become the replicas, which
# are then equal without a first synchronisation.
drbd_start() {
  local n
  node2 test -b /dev/shared1 || { echo 'drbd_start: each replica needs a disk: add "# Volumes: 2"' >&2; return 1; }
  for n in 1 2; do
    drbd_write_configuration "node$n"
    "node$n" "set -e
      if grep -Eq ' (ocfs2|gfs2) ' /proc/mounts; then echo 'a volume is mounted: add \"# Ready: configured\"' >&2; exit 1; fi
      blkdiscard --force --zeroout /dev/shared$((n - 1)) 2>&1
      drbdadm create-md --force r0 2>&1
      drbdadm up r0"
  done
  wait_until 60 expect Connected node1 drbdadm cstate r0
  node1 drbdadm new-current-uuid --clear-bitmap r0/0
  drbd_promote node1
  drbd_promote node2
}

# drbd_rejoin NODE: attaches the replica of a node that has rebooted, waits until it is up to date, and makes it primary.
drbd_rejoin() {
  drbd_write_configuration "$1"
  "$1" drbdadm up r0
  drbd_promote "$1"
}
