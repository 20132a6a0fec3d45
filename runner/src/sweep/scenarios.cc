// SPDX-License-Identifier: GPL-2.0-or-later
#include "sweep/scenarios.h"

#include "sweep/scenario_cluster.h"

namespace o2lab {

// The focus of each section omits the queries that change no state on their receiver. The flocks stand for
// all locks, because they have holders and waiters that the checks know.

void mount_scenario(Lab& lab) {
  ScenarioCluster::run(lab, [](ScenarioCluster& cluster) {
    cluster.unmount({3});
    cluster.hold_locks(1, {1, 2});
    cluster.section({"*JOIN*", "RCOM_*", "slot-map*", "journal*"}, [&] { cluster.mount(3); });
  });
}

void unmount_scenario(Lab& lab) {
  // With a fourth node, the messages of a migration become broadcasts.
  ScenarioCluster::run(lab, [&](ScenarioCluster& cluster) {
    cluster.hold_locks(3, {1, 2});
    cluster.section({"*EXIT_DOMAIN*", "*flock", "RCOM_NAMES*", "RCOM_LO*", "FIN*", "slot-map*"}, [&] {
      cluster.unmount({3});
      // fs/dlm does not migrate: the remaining nodes remaster the locks after the unmount.
      if (!lab.has_o2cb()) cluster.wait_for_recovery();
    });
  });
}

void lock_scenario(Lab& lab) {
  ScenarioCluster::run(lab, [](ScenarioCluster& cluster) {
    cluster.hold_locks(1, {2, 3});
    // Each node later takes the lock again, whichever node has died.
    cluster.section({"*flock*", "*bast"}, [&] {
      cluster.on({2}, "take the first lock",
                 "exec 9</mnt/log; flock -s 9; sleep 1d >&- 2>&- & echo $! >/run/first");
      cluster.on({3}, "share the lock", "flock -s 9 9</mnt/log");
      cluster.on({3}, "convert a lock", "echo a >>/mnt/log");
      cluster.on({3}, "let the unused resource be purged", "sleep 13");
    });
    cluster.on({2}, "release the first lock", "read p </run/first; kill $p");
    cluster.on(cluster.members(), "take the first lock again", "flock 9 9</mnt/log");
  });
}

void recovery_scenario(Lab& lab) {
  ScenarioCluster::run(lab, [](ScenarioCluster& cluster) {
    cluster.hold_locks(4, {1, 2, 3});
    cluster.section({"*RECO*", "*MASTER-*recovery", "*REQUEST-*recovery", "*LOCK-*recovery",
                     "*recovery-flock", "LOCK_REQUEST*", "RCOM_*"},
                    [&] {
                      cluster.kill(4);
                      cluster.wait_for_recovery();
                    });
  });
}

void replay_scenario(Lab& lab) {
  ScenarioCluster::run(lab, [](ScenarioCluster& cluster) {
    cluster.hold_locks(3, {1, 2});
    cluster.on(
        {3}, "leave a dirty journal and an orphan",
        "exec 9>/mnt/orphan; printf %9000s >&9; rm /mnt/orphan; printf '%9000s\\n' synced >/mnt/kept; sync /mnt/kept; sleep 1d >&- 2>&- &");
    constexpr const char* kReadSyncedFile =
        "case $(cat /mnt/kept) in *synced) ;; *) echo a synced write was lost >&2; exit 1; esac";
    cluster.section({"journal*", "commit*", "slot-map*", "allocator*", "inode*", "data*"}, [&] {
      cluster.kill(3);
      cluster.on({1, 2}, "wait for the replay", kReadSyncedFile);
      cluster.on({1, 2}, "let the orphan's deletion be committed", "sleep 8");
    });
    cluster.on(cluster.members(), "read the replayed file", kReadSyncedFile);
  });
}

}  // namespace o2lab
