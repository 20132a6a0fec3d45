# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Commands for script cases in which nodes reach the volume over iSCSI; see lab/docs/topologies.md. A script needs:
#   # Ready: configured
#   # Modules: iscsi_tcp
#   # Packages: open-iscsi tgt
#   source "$O2LAB_ROOT/lab/iscsi.bash"

iscsi_target=iqn.2026-01.org.example:shared0
# The seconds for which requests wait for a lost session before they fail. This is the default of open-iscsi.
iscsi_replacement_timeout=120

# iscsi_serve NODE: exports /dev/shared0 from the node, over the cluster network. Direct I/O keeps acknowledged writes out of the
# node's page cache.
iscsi_serve() {
  iscsi_portal=10.77.0.${1#node}
  "$1" 'tgtd >/dev/null 2>&1'
  wait_until 30 "$1" tgtadm --mode system --op show >/dev/null
  "$1" "set -e
    tgtadm --lld iscsi --mode target --op new --tid 1 --targetname $iscsi_target
    tgtadm --lld iscsi --mode logicalunit --op new --tid 1 --lun 1 --backing-store /dev/shared0 --bsoflags direct
    tgtadm --lld iscsi --mode target --op bind --tid 1 --initiator-address ALL"
}

# iscsi_login NODE: logs the node in to the target, and links /dev/iscsi0 to the new disk. Without the trace markers, the audits
# would take that disk for the next volume.
iscsi_login() {
  local record="iscsiadm --mode node --targetname $iscsi_target --portal ${iscsi_portal:?call iscsi_serve first}"
  # shellcheck disable=SC2016 # expanded on the node
  "$1" 'for disk in /dev/shared?; do
    echo "volume_device=$(stat -L -c %Hr:%Lr $disk) volume=${disk#/dev/shared}" >/sys/kernel/tracing/trace_marker
  done'
  "$1" "set -e
    echo InitiatorName=iqn.2026-01.org.example:$1 >/etc/iscsi/initiatorname.iscsi
    pidof iscsid >/dev/null || iscsid
    $record --op new
    $record --op update --name node.session.timeo.replacement_timeout --value $iscsi_replacement_timeout
    $record --login"
  # shellcheck disable=SC2016 # expanded on the node
  wait_until 30 "$1" 'set -- /sys/class/iscsi_session/*/device/target*/*/block/*
    [ -e "$1" ] && blockdev --getsz "/dev/${1##*/}" >/dev/null && ln -sf "/dev/${1##*/}" /dev/iscsi0'
}

# iscsi_logout NODE: ends the session, which removes the disk even if it is mounted.
iscsi_logout() { "$1" "iscsiadm --mode node --targetname $iscsi_target --logout && rm /dev/iscsi0"; }

# iscsi_stop NODE: kills the target. The sessions resume after the next iscsi_serve on that node.
iscsi_stop() {
  "$1" killall -KILL tgtd
  wait_until 30 refuse "$1" pidof tgtd
}
