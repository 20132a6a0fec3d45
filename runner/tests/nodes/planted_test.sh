#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Runs cases on kernels with an injected defect (kernel-config/planted/). Each defect must make its case fail, and both the
# verdict and the HTML report must describe the defect. Takes about a minute per defect. KEEP=1 keeps the run directories.
# RECORD=1 stores the findings in runner/testdata/planted for the test of the symptoms, and does not check the HTML report.
# Usage: O2LAB=build/o2lab runner/tests/nodes/planted_test.sh [--list | --cases | --sample N | [none-]DEFECT…]
#   --cases      lists each defect with its case
#   none-DEFECT  plants the defect in the unpatched source, where known bugs must not hide it
#   --sample N   lists N of the defects that apply to the unpatched source, as none-DEFECT. SEED chooses them (default: 1)
set -euo pipefail

# shellcheck source=runner/tests/lib/lib.sh
source "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=runner/tests/lib/browser_lib.sh
source "$(dirname "$0")/../lib/browser_lib.sh"
export O2LAB_ROOT=$repository
unset GTEST_TOTAL_SHARDS GTEST_SHARD_INDEX SERIES KERNEL_SRC
export GTEST_BRIEF=1
clean_up() {
  if [[ -n ${KEEP:-} ]]; then printf '# runs: %s\n' "$tmp"/results-*; else rm -rf "$tmp"; fi
  rm -rf "$rt"
}
trap clean_up EXIT

# Each line is "DEFECT CASE: REGEX". The verdict of the case must match the regular expression.
wanted='
fence-late Fencing.OneOfThreeCutOffTheNetworkFences: node 3 died by quorum after .*, later than its bound
down-late Failover.DirtyJournalIsReplayedAndLocksAreGranted: node[12] declared node3 down in region .*, too late
down-lost Failover.DirtyJournalIsReplayedAndLocksAreGranted: node1 got no event that node3 is down; node2 got one
orphans-kept Recovery.FileDeletedAndOpenOnTheDeadNode: orphan_dir:000[0-9] has inode [0-9]+ of 4194304 bytes
write-after-fence Nemesis.RandomFaultsCostOnlyTheirVictims: node ?3.*(wrote|write).*recover
o2hb-no-generation Nemesis.EachLocalRegionHasItsOwnMembers: model of o2cb
o2hb-start-never-fails Nemesis.EachLocalRegionHasItsOwnMembers: model of o2cb
o2hb-bad-crc-ignored Nemesis.DiskFaultsFenceAtTheWriteTimeout: model of o2cb
o2hb-misses-add-up Nemesis.DiskFaultsFenceAtTheWriteTimeout: model of o2cb
o2hb-no-quorum-region Nemesis.GlobalHeartbeatNeedsMostOfItsRegions: model of o2cb
o2quo-even-minority-stays Nemesis.QuorumCountsOnlyLiveNodes: model of o2cb
o2quo-no-tie-break Nemesis.QuorumCountsOnlyLiveNodes: model of o2cb
o2net-connect-expires-early Nemesis.LostConnectionsRecoverOrLeadToADecision: model of o2cb
o2net-idle-never-recovers Nemesis.LostConnectionsRecoverOrLeadToADecision: model of o2cb
o2net-peer-count-leaks Nemesis.NodesJoinOnlyWithTheSameSettings: model of o2cb
fs-acl-cache SharedChanges.RightsAndTimes: ACL, on node 2
fs-lvb-gid SharedChanges.RightsAndTimes: owner, on node 2
fs-lvb-size SharedChanges.RightsAndTimes: size above 4 GiB, on node 2
fs-negative-dentry SharedChanges.NamesAndAttributes: new name, on node 2
fs-dx-split SharedChanges.NamesAndAttributes: indexed directory
fs-xattr-long-value SharedChanges.NamesAndAttributes: large attribute, on node 2
fs-cow-hole-end SharedChanges.Content: clones cut and punched, on node
fs-inline-truncate SharedChanges.Content: inline data shrinks, on node
fs-unwritten-zero SharedChanges.Content: write into reserved space, on node
fs-extent-map-stale SharedChanges.Content: write into a punched hole, on node
fs-downconvert-busy-pages SharedChanges.PagesUnderWriteback: the file on node
fs-defrag-shared SharedFiles.NodesTakeTheSameTurnsEachTime: audit fsck_clean|(wrong|lost|stale)-data
fs-nfs-generation SharedFiles.NodesTakeTheSameTurnsEachTime: open-handle-succeeds
fs-punch-edge SharedFiles.NodesTakeTheSameTurnsEachTime: wrong-data: .* expected 0x00
fs-refcount-cache SharedFiles.NodesTakeTheSameTurnsEachTime: kernel BUG in (__ocfs2_decrease_refcount|ocfs2_make_clusters_writable)
fs-rename-old-dentry SharedFiles.NodesTakeTheSameTurnsEachTime: stat-succeeds
fs-link-race SharedNames.OneNodeGetsEachName: 2 nodes got name
fs-quota-usage SharedVolume.QuotasCountForAllNodes: to count 4096 KiB for the user
fs-resize-super SharedVolume.GrowsWhileNodesWrite: SUPERBLOCK_CLUSTERS
fs-own-slot SharedVolume.SecondServerWithOneNumberIsRefused: two servers have mounted as node 1
fs-dlm-dead-lvb FileRecovery.LastChangesToSharedFiles: lost inline data flag|what node 1 sees
fs-flock-upgrade FileRecovery.SharedLockWhoseMasterDies: node 1 has the lock for itself
fs-journal-cached FileRecovery.SamePeerRecoversAgainAndAgain: node 2 wrote in each life
fs-truncate-log-twice SpaceRecovery.DeletedRightBeforeTheDeath: audit fsck_clean
fs-fsync-flush Power.SyncedOverwriteOutlivesItsLoss: the overwritten file
ocfs2-edge-insert ExtentTrees.DeepTreesKeepDataAndHoles: kernel BUG in ocfs2_adjust_adjacent_records
ocfs2-xattr-discontig ExtentTrees.MetadataGrowsInFragmentedFreeSpace: Group descriptor #[0-9]+ has bad signature
ocfs2-seek-data-rounds FileMaps.SeekFiemapAndSendfileSeeEachChange: node [12] seeks from .*Invalid seek result
ocfs2-xattr-old-copy LayoutChanges.AttributesAndDataSurviveEachOthersMoves: wrong-xattr: .* expected absent
ocfs2-dio-orphan-kept FileRecovery.DeathInsideLongOperations: for node 1 to free the clusters of the direct write
o2dlm-waiter-dropped Remastering.WaitersKeepTheirPlace: for the locks to have their expected holders and waiters
ocfs2-lock-before-replay FailoverMatrix.EverySurvivorSeesOneDeath: OCFS2: ERROR|(wrong|lost|stale)-(data|size)
o2dlm-reader-forgotten FailoverMatrix.EverySurvivorSeesOneDeath: wrong-data: node[23] check
o2net-split-header Network.JoinAndLeaveOverABadLinkWithASmallMtu: for connections among nodes 1 2 3|by quorum: .*while: connect with a receive window
o2dlm-mle-written-after-free Scenario.LockUser: o2dlm_mle: Poison overwritten
o2dlm-deref-keeps-reference Scenario.NamesUser: purged resource not freed
ocfs2-fdatasync-flush SyncCalls.EachChangeSurvivesAPowerCut: wrong-data-after-crash
ocfs2-downconvert-writeback SharedChanges.EachHandoverWithOtherOptions: wrong-data: node[12] [a-z-]*read a
ocfs2-symlink-race SharedNames.OneNodeWinsInLargeDirectories: ln -sT x .* has succeeded on 2 nodes
ocfs2-quota-decrease SpaceRecovery.QuotasOfTheDead: for each group to have the usage of its user
dlm-no-grant-after-death Failover.DirtyJournalIsReplayedAndLocksAreGranted/dlm: for node2 to get the lock
dlm-read-beside-write SharedChanges.RightsAndTimes/dlm: on node 2
dlm-ocfs2-not-told NodeDeath.SysrqCrashIsAPanic/dlm: to replay the journal of node 3
dlm-fin-not-answered Membership.MountJoinsAndUmountLeavesOnAllViews/dlm: waited for a timeout at its unmount, because node[0-9] did not answer its FIN
dlm-unlock-answered-twice Membership.MountJoinsAndUmountLeavesOnAllViews/dlm: sent UNLOCK_REPLY for which no request was open
dlm-last-barrier-skipped Membership.MountJoinsAndUmountLeavesOnAllViews/dlm: sent a lock request before all members had reported DLM_RS_DONE
gfs2-journal-forgotten Workload.KillOfOneOfThree/dlm_gfs2: the journals of slots [0-9] need a replay|fatal: invalid metadata block
gfs2-stale-pages Workload.QuietRunIsConsistent/dlm_gfs2: stale read|lost acknowledged write
'

# These defects change lines that the lab's patches add, change or move, or have such lines as context.
needs_lab_patches=' fence-late down-late fs-cow-hole-end fs-own-slot '
needs_lab_patches+='o2hb-no-generation o2hb-start-never-fails o2hb-bad-crc-ignored o2hb-misses-add-up o2hb-no-quorum-region '
needs_lab_patches+='o2quo-no-tie-break o2net-idle-never-recovers '

list_unpatched() { awk -v others="$needs_lab_patches" 'NF && !index(others, " " $1 " ") { print "none-" $1 }' <<<"$wanted"; }

list_sample() { # N
  local defect
  for defect in $(list_unpatched); do echo "$(sha256sum <<<"${SEED:-1} $defect") $defect"; done | LC_ALL=C sort | awk -v n="$1" 'NR <= n { print $3 }'
}

case ${1:-} in
  --sample) list_sample "${2:?give the number of defects}" && exit ;;
  --list) awk 'NF { print $1 }' <<<"$wanted" && list_unpatched && exit ;;
  --cases) awk -F '[ :]' 'NF { print $1, $2 }' <<<"$wanted" && exit ;;
esac

# html_report_contains RUN TEXT: loads the HTML report in headless Chromium. Checks that its script runs without errors, and that the report
# has the text and a "First problem" section.
html_report_contains() {
  dump_dom "file://$1/index.html" >"$tmp/dom" || return
  ! grep -E 'CONSOLE|Uncaught|Content Security Policy' "$tmp/browser.log" || return
  grep -q 'class="cursor"' "$tmp/dom" && grep -q '>First problem<' "$tmp/dom" && grep -qE "$2" "$tmp/dom"
}

record_findings() { # DEFECT VERDICT_FILE
  jq -c '{suite, name, verdict, failure_class, messages: .messages[:10], kernel_reports: .kernel_reports[:3]}' "$2" |
    sed "s|$tmp/||g; s|$repository/||g" >"$repository/runner/testdata/planted/$1.json"
}

# This schedule isolates a node during the workload. The node can keep writing to its own file without requesting a lock.
isolation=$tmp/isolation.json
printf '{"seed":1,"nodes":3,"rounds":[{"lead_ms":1000,"blow":"isolation","victim":3}]}\n' >"$isolation"

defects=("$@")
(($#)) || mapfile -t defects < <(awk 'NF { print $1 }' <<<"$wanted")
for defect in "${defects[@]}"; do
  rest=$(awk -v name="${defect#none-}" '$1 == name { print substr($0, length($1) + 2) }' <<<"$wanted")
  [[ -n $rest ]] || { not_ok "$defect exists" 'see --list'; continue; }
  name=${rest%%: *} text=${rest#*: }
  "$repository/kernel-config/variant.sh" "stock@$defect" >"$tmp/build-$defect" 2>&1 || { not_ok "$defect builds" "$(tail -n 5 "$tmp/build-$defect")"; continue; }
  code=0 options=()
  case $name in
    Nemesis.RandomFaultsCostOnlyTheirVictims) options=(--schedule "$isolation" --shrink 0 --topology short) ;;
    Nemesis.*) options=(--shrink 0) ;; # A fixed sequence has its own faults and topology.
    */*) ;;
    *) options=(--topology short) ;;
  esac
  env "${env_of_lab[@]}" "$O2LAB" run "$name" "${options[@]}" --bundles 0 --kernel "stock@$defect" --results "$tmp/results-$defect" >"$tmp/out-$defect" 2>&1 \
    </dev/null || code=$?
  check "$defect makes $name fail" test "$code" = 1
  verdict=$(case_dir "$tmp/results-$defect/latest" "$name")/verdict.json
  check "$defect: the verdict matches: $text" grep -qE "$text" "$verdict"
  jq -r '.messages[].text' "$verdict" | sed "s/^/# $defect: /"
  [[ -z ${RECORD:-} ]] || { record_findings "${defect#none-}" "$verdict"; continue; }
  command -v chromium >/dev/null || { skip "$defect: the HTML report describes it" 'needs chromium'; continue; }
  check "$defect: the HTML report describes it" html_report_contains "$tmp/results-$defect/latest" "$text"
  measure_layout "$tmp/results-$defect/latest/index.html" >"$tmp/layout.json" || true
  check_layout "$defect: nothing in the HTML report is clipped" "$tmp/layout.json" '.clipped == []'
done
summary
