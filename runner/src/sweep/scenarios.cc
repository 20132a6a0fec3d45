// SPDX-License-Identifier: GPL-2.0-or-later
#include "sweep/scenarios.h"

#include "bugs/kernel_bugs.h"
#include "fault/write_classifier.h"
#include "sweep/scenario_cluster.h"

namespace o2lab {

namespace {

constexpr const char* kReadSyncedFile =
    "case $(cat /mnt/kept) in *synced) ;; *) echo a synced write was lost >&2; exit 1; esac";

void leave_dirty_journal(ScenarioCluster& cluster) {
  cluster.on(
      {3}, "leave a dirty journal and an orphan",
      "exec 9>/mnt/orphan; printf %9000s >&9; rm /mnt/orphan; printf '%9000s\\n' synced >/mnt/kept; sync /mnt/kept; sleep 1d >&- 2>&- &");
}

std::vector<std::string> with_all_writes(std::vector<std::string> focus) {
  focus.insert(focus.end(), std::begin(kWriteClasses), std::end(kWriteClasses));
  return focus;
}

}  // namespace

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
    leave_dirty_journal(cluster);
    cluster.section(with_all_writes({}), [&] {
      cluster.kill(3);
      cluster.on({1, 2}, "wait for the replay", kReadSyncedFile);
      cluster.on({1, 2}, "let the orphan's deletion be committed", "sleep 8");
    });
    cluster.on(cluster.members(), "read the replayed file", kReadSyncedFile);
  });
}

void rejoin_scenario(Lab& lab) {
  ScenarioCluster::run(lab, [](ScenarioCluster& cluster) {
    cluster.hold_locks(3, {1, 2});
    leave_dirty_journal(cluster);
    cluster.on({1, 2}, "write back the changes of the survivors", "sync");
    cluster.reboot_and_delay_recovery(3, [&] {
      cluster.section(with_all_writes({"*JOIN*", "RECO_DATA_DONE*", "FINALIZE_RECO*", "RCOM_*"}),
                      [&] { cluster.mount(3); });
    });
    cluster.on(cluster.members(), "read the replayed file", kReadSyncedFile);
  });
}

void names_scenario(Lab& lab) {
  // The messages of fs/dlm about an existing lock have no name, and therefore no type.
  std::vector<std::string> focus{"commit", "CONVERT", "CONVERT-reply", "BAST", "GRANT", "UNLOCK"};
  for (const char* message : {"*_LOCK", "PROXY_AST", "REQUEST"})
    for (const char* type : {"dentry", "open", "inode"})
      focus.push_back(fmt::format("{}*-{}", message, type));
  const bool avoids_signal =
      lab.topology().file_system == "gfs2" && avoid_known_bug(lab, "gfs2-killed-holder-leaks-file");
  const std::string start_reader =
      avoids_signal ? "[ -p /run/end ] || mkfifo /run/end; cat /run/end" : "sleep 1d";
  const std::string end_reader = avoids_signal ? ": >/run/end" : "kill $p";
  ScenarioCluster::run(lab, [&](ScenarioCluster& cluster) {
    cluster.on({3}, "create two files",
               R"(cd /mnt; : >log; printf 'old\n%7000s' >name; printf 'new\n%7000s' >next; sync)");
    cluster.on({1}, "open the old file",
               fmt::format("[ -e /mnt/next ]; exec 9</mnt/name; {} >/dev/null 2>&1 & echo $! >/run/reader",
                           start_reader));
    cluster.section(focus, [&] {
      cluster.on({2}, "replace the file", "mv /mnt/next /mnt/name; sync /mnt");
      cluster.on(
          {1}, "read and close the replaced file",
          fmt::format(
              "read p </run/reader; read x </proc/$p/fd/9; [ $x = old ]; {}; while [ -e /proc/$p ]; do sleep 3; done; sync",
              end_reader));
    });
    // Only the death of the node that renames may undo the rename.
    cluster.on(cluster.members(), "see the whole rename or none of it",
               fmt::format("read x </mnt/name; if [ -e /mnt/next ]; then {}; else [ $x = new ]; fi",
                           cluster.members().contains(2) ? "false" : "[ $x = old ]"));
    cluster.on({*cluster.members().begin()}, "remove both names", "rm -f /mnt/name /mnt/next");
    cluster.on(cluster.members(), "see that the names are gone", "[ ! -e /mnt/name ]; [ ! -e /mnt/next ]");
  });
}

}  // namespace o2lab
