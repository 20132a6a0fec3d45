// SPDX-License-Identifier: GPL-2.0-or-later
#include "sweep/shared_work.h"

#include "bugs/kernel_bugs.h"

namespace o2lab {

std::string hold_lock_command(const std::string& name, const std::string& options) {
  return fmt::format(
      "({{ sleep 1d & echo $! >/run/{0}; }} | o2work lock /mnt/work/{0} --hold {1} &) 2>&- | {{ read x; read x; }}",
      name, options);
}

std::string release_lock_command(const std::string& name) {
  return fmt::format("read p </run/{}; kill $p", name);
}

ScenarioWork::ScenarioWork(Lab& lab, ScenarioCluster& cluster, int master)
    : lab_(lab), cluster_(cluster), master_(master) {
  // The first node that allocates masters the lock of the bitmap.
  cluster.on({1}, "create the names", "cd /mnt; mkdir names; echo >names/name; : >names/lock");
  cluster.on({master}, "create the files",
             "cd /mnt; : >log; mkdir work; cd work; for f in shared new1 new2; do echo >$f; done; "
             "flock 9 9>gate; flock 9 9>kept");
  // o2dlm migrates a lock to the node that has held it longest. The requests of node 2 are thus free to be
  // late.
  cluster.on({1}, "cache and hold the locks",
             fmt::format("cd /mnt; echo >>log; cd work; "
                         "read x <new1; read x <new2; echo >>shared; {}; {}",
                         hold_lock_command("gate"), hold_lock_command("kept")));
  cluster.on(
      {2}, "cache and wait for the locks",
      R"(read x </mnt/log; read x </mnt/work/shared; exec 9</mnt/work/kept; : >/run/kept; : >/run/waiter
(set +e; flock 9 & echo $! >/run/waiter; wait $!; echo $? >/run/kept) >/run/errors 2>&1 &
until sleep 0.2; read p </run/waiter && read _ name state _ </proc/$p/stat && [ $name = '(flock)' ] && [ $state != R ]; do [ ! -s /run/kept ] || break; done 2>&-)");
  // The read of node 2 has taken the exclusive lock to update the atime. Its first append must convert again.
  cluster.on({1}, "share the lock", "read x </mnt/work/shared");
}

void ScenarioWork::append(int node) {
  const std::string line = fmt::format("line{}.", appended_lines_.size());
  appended_lines_.emplace_back(node, line);
  cluster_.start(node, "append", fmt::format("echo {} >>/mnt/work/shared", line),
                 node == master_ ? NodeJobs::Order::in_turn : NodeJobs::Order::at_once);
}

void ScenarioWork::use_files(int round) {
  append(2);
  cluster_.start(2, "read", fmt::format("read x </mnt/work/new{}", round));
  cluster_.start(2, "rename", fmt::format("cd /mnt/names; echo >next{0}; mv -T next{0} name", round));
  // The second use finds a resource that waits to be purged.
  cluster_.start(2, "relock", "for i in 1 2; do flock 9 9</mnt/names/lock; done");
}

void ScenarioWork::start_waiter() {
  waiter_job_ = cluster_.start_waiter(2, "waiter", "o2work lock /mnt/work/gate");
}

void ScenarioWork::start_before_event() {
  use_files(1);
  if (cluster_.members().contains(master_)) append(master_);
}

void ScenarioWork::start_after_event(bool has_two_writers) {
  use_files(2);
  if (has_two_writers) append(1);
  cluster_.start(1, "lookup", "[ -e /mnt/names/name ] || :; flock 9 9</mnt/names/lock");
  if (waiter_job_) cluster_.check_still_waits(*waiter_job_, 2, 1);
  cluster_.start(1, "release", release_lock_command("gate"));
}

void ScenarioWork::check_kept_lock() {
  constexpr const char* kCheckWaiter = "! read error </run/errors || { echo $error >&2; exit 1; }";
  if (cluster_.members().contains(1))
    cluster_.on({2}, "check that the waiter still waits",
                fmt::format("{}; [ ! -s /run/kept ] || {}", kCheckWaiter, kFailForTwoHolders));
  cluster_.on({1}, "hand the lock over", release_lock_command("kept"));
  cluster_.on({2}, "get the lock",
              fmt::format("until [ -s /run/kept ]; do sleep 0.5; done; {}", kCheckWaiter));
}

void ScenarioWork::check_threads_of_unmounted_nodes() {
  NodeSet unmounted = numbers_of(lab_.survivors());
  for (const int node : cluster_.members()) unmounted.erase(node);
  if (unmounted.empty()) return;
  // Such a thread may wait in freed memory, and a report of a hung task would take two minutes. The
  // threads of fs/dlm may belong to the lockspaces of LVM.
  cluster_.on(unmounted, "check that the threads of the mount have ended",
              R"(tries=0
while left=$(cat /proc/[0-9]*/comm 2>&- | grep -Eom 1 '^(ocfs2(rec|dc|cmt)|gfs2_(logd|quotad))'); do
  [ $((tries += 1)) -lt 20 ] || { echo the thread $left has outlived its mount >&2; exit 1; }; sleep 1
done)");
}

void ScenarioWork::check() {
  const NodeSet members = cluster_.members();
  // A lock that is stuck would otherwise show only in the last unmount, which spins for it.
  for (const int node : members)
    cluster_.on({node}, "use the locks again",
                "cd /mnt/work; for f in shared new1 new2 ../names/name; do echo >>$f; done");
  std::string lines;
  if (!avoid_known_bug(lab_, "append-lost"))
    for (const auto& [node, line] : appended_lines_)
      if (lab_.node(node).running()) lines += " " + line;
  cluster_.on(
      members, "see the changes of the others",
      fmt::format(R"(all=; while read line; do all=$all$line; done </mnt/work/shared
for line in{}; do case $all in *$line*) ;; *) echo an appended line was lost >&2; exit 1; esac; done
[ -e /mnt/names/name ] && {} || {{ echo a rename was lost >&2; exit 1; }})",
                  lines, members.contains(2) ? "[ ! -e /mnt/names/next1 -a ! -e /mnt/names/next2 ]" : ":"));
  check_kept_lock();
  check_threads_of_unmounted_nodes();
}

}  // namespace o2lab
