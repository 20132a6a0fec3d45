// SPDX-License-Identifier: GPL-2.0-or-later
// Cases that measure the cost of common workloads. They fail only if an operation fails; the costs are judged
// by comparing two kernels (lab/docs/suites.md).
#include <string>

#include "caseapi/cost_meter.h"

namespace o2lab {
namespace cost_cases {

constexpr int kRounds = 60;

/// CostMeter counts only the messages of o2net, and the cases use mount options and ioctls of OCFS2. A clock
/// that skips idle time would stretch the short disk latency by a varying amount.
CaseOption MeasuresCost() {
  return [](CaseSpec& spec) {
    for (const CaseOption& option : {Nodes(2), Nightly(), RealTime(), OnStack("o2cb"), OnFileSystem("ocfs2")})
      option(spec);
  };
}

/// Creates /mnt/f with 8 MiB of written extents.
void create_written_file(Lab& lab) {
  lab.node(1).sh("xfs_io -fd -c 'pwrite -q -b 1m 0 8m' /mnt/f");
}

/// Returns the command that writes 4 KiB to the file that `io open` has opened.
std::string write_block(int block) {
  return fmt::format("io pwrite -q {} 4k", block * 4096);
}

void measure_overwrites_from_two_nodes(Lab& lab, const std::string& mount_options) {
  create_written_file(lab);
  CostMeter meter(lab, mount_options);
  for (const int node : {1, 2}) meter.run(node, "io open -d /mnt/f");
  meter.measure(kRounds, [&](int round) {
    meter.run(1, write_block(round));
    meter.run(2, write_block(1024 + round));
  });
}

LAB_CASE(Cost, DirectOverwritesFromTwoNodes, MeasuresCost(),
         Guards("measures direct overwrites of one file by two nodes in turn")) {
  measure_overwrites_from_two_nodes(lab, "coherency=full");
}

LAB_CASE(Cost, DirectOverwritesWithBufferedCoherency, MeasuresCost(),
         Guards("measures direct overwrites of one file by two nodes in turn, with coherency=buffered")) {
  measure_overwrites_from_two_nodes(lab, "coherency=buffered");
}

LAB_CASE(Cost, SynchronousDirectOverwrites, MeasuresCost(),
         Guards("measures overwrites of a file with O_DIRECT and O_SYNC by one node")) {
  create_written_file(lab);
  CostMeter meter(lab);
  meter.run(1, "io open -ds /mnt/f");
  meter.measure(kRounds, [&](int round) { meter.run(1, write_block(round)); });
}

LAB_CASE(Cost, DirectWritesIntoHoles, MeasuresCost(),
         Guards("measures direct writes that allocate space in a sparse file")) {
  lab.node(1).sh("truncate -s 8M /mnt/f");
  CostMeter meter(lab);
  meter.run(1, "io open -d /mnt/f");
  meter.measure(kRounds, [&](int round) { meter.run(1, write_block(2 * round)); });
}

LAB_CASE(Cost, StatAgainstWriter, MeasuresCost(),
         Guards("measures stat of a file after each direct overwrite by another node")) {
  create_written_file(lab);
  CostMeter meter(lab);
  meter.run(1, "io open -d /mnt/f");
  meter.measure(kRounds, [&](int round) {
    meter.run(1, write_block(round));
    meter.run(2, "test -s /mnt/f");
  });
}

LAB_CASE(Cost, AppendsFromTwoNodes, MeasuresCost(),
         Guards("measures buffered appends to one file by two nodes in turn")) {
  CostMeter meter(lab);
  for (const int node : {1, 2}) meter.run(node, "exec {log}>>/mnt/log");
  meter.measure(kRounds / 2, [&](int) {
    for (const int node : {1, 2}) meter.run(node, "printf %1000s . >&$log");
  });
}

LAB_CASE(Cost, SmallFiles, MeasuresCost(),
         Guards("measures small files that one node creates, and another reads and renames")) {
  lab.node(1).sh("mkdir /mnt/new /mnt/read");
  CostMeter meter(lab);
  meter.measure(kRounds / 3, [&](int round) {
    meter.run(1, fmt::format("printf '%6000s\\n' . >/mnt/new/{}", round));
    meter.run(2, fmt::format("read -r </mnt/new/{}", round));
    meter.run(2, fmt::format("mv /mnt/new/{} /mnt/read/", round));
  });
}

LAB_CASE(Cost, ReflinkAndWrite, MeasuresCost(),
         Guards("measures reflink snapshots of a file, each followed by a direct write that needs CoW")) {
  create_written_file(lab);
  CostMeter meter(lab);
  meter.run(1, "io open -d /mnt/f");
  meter.measure(kRounds / 3, [&](int round) {
    meter.run(1, fmt::format("[[ $(o2work call reflink /mnt/f /mnt/snapshot{}) == ok ]]", round));
    meter.run(1, write_block(64 * round));
  });
}

// Direct writes in further sync modes, and at a queue depth of 8. Most have two writers, because a journaled
// change costs most when the lock moves.

constexpr int kWriteRounds = 20;

enum class SyncMode { none, dsync, sync, fsync, reopen };

struct WriteLoad {
  SyncMode mode = SyncMode::none;
  int writers = 1;
  int depth = 1;  ///< with more than 1, an operation is a batch of asynchronous writes
  int bytes = 4096;
};

/// Defines the shell function `calls`, which passes its arguments as lines to `o2work calls`, and fails
/// unless all succeed. Unlike xfs_io, that program can submit asynchronous writes. Its file 0 is /mnt/a.
constexpr const char* kStartCalls =
    "cd /mnt; mkfifo /run/calls /run/results; o2work calls /mnt </run/calls >/run/results & "
    "exec {calls}>/run/calls {results}</run/results; "
    "calls() { local line error; printf '%s\\n' \"$@\" >&$calls; for line; do read -r error _ <&$results; "
    "[[ $error == 0 ]] || { echo \"$line: error $error\"; return 1; }; done; }";

std::string call_line(const char* name, int offset = 0, int length = 0, int argument = 0) {
  return fmt::format(" '{} 0 0 {} {} {} 1'", name, offset, length, argument);
}

std::string write_command(const WriteLoad& load, int first_offset) {
  const int sync_argument = load.mode == SyncMode::dsync ? 1 : load.mode == SyncMode::sync ? 2 : 0;
  std::string command = "calls";
  for (int i = 0; i < load.depth; ++i)
    command += call_line(load.depth == 1 ? "direct-write" : "aio-write", first_offset + i * load.bytes,
                         load.bytes, sync_argument);
  if (load.depth > 1) command += call_line("aio-wait");
  if (load.mode == SyncMode::fsync) command += call_line("fsync");
  if (load.mode == SyncMode::reopen) command += call_line("open");
  return command;
}

/// Each writer has its own 8 MiB of /mnt/a.
void measure_writes(Lab& lab, const WriteLoad& load) {
  // The block layer merges concurrent flushes, so their number would depend on the host.
  CostMeter meter(lab, load.depth > 1 && load.mode != SyncMode::none ? "barrier=0" : "");
  for (int node = 1; node <= load.writers; ++node) {
    meter.run(node, kStartCalls);
    meter.run(node, "calls" + call_line("open"));
  }
  meter.measure(kWriteRounds, [&](int round) {
    for (int node = 1; node <= load.writers; ++node)
      meter.run(node, write_command(load, (node - 1) * (8 << 20) + round * load.depth * load.bytes));
  });
}

void measure_overwrites(Lab& lab, SyncMode mode, int writers, int depth) {
  lab.node(1).sh("xfs_io -fd -c 'pwrite -q -b 1m 0 1m' -c 'pwrite -q -b 1m 8m 1m' /mnt/a");
  measure_writes(lab, {.mode = mode, .writers = writers, .depth = depth});
}

LAB_CASE(Cost, DsyncOverwritesFromTwoNodes, MeasuresCost(),
         Guards("measures direct overwrites with RWF_DSYNC by two nodes in turn")) {
  measure_overwrites(lab, SyncMode::dsync, 2, 1);
}

LAB_CASE(Cost, SyncOverwritesFromTwoNodes, MeasuresCost(),
         Guards("measures direct overwrites with RWF_SYNC by two nodes in turn")) {
  measure_overwrites(lab, SyncMode::sync, 2, 1);
}

LAB_CASE(Cost, FsyncedOverwritesFromTwoNodes, MeasuresCost(),
         Guards("measures direct overwrites, each with an fsync, by two nodes in turn")) {
  measure_overwrites(lab, SyncMode::fsync, 2, 1);
}

LAB_CASE(Cost, ReopenedOverwritesFromTwoNodes, MeasuresCost(),
         Guards("measures direct overwrites, each with a close and an open, by two nodes in turn")) {
  measure_overwrites(lab, SyncMode::reopen, 2, 1);
}

LAB_CASE(Cost, QueuedOverwritesFromOneNode, MeasuresCost(),
         Guards("measures batches of 8 asynchronous overwrites by one node")) {
  measure_overwrites(lab, SyncMode::none, 1, 8);
}

LAB_CASE(Cost, QueuedSyncOverwritesFromTwoNodes, MeasuresCost(),
         Guards("measures batches of 8 asynchronous overwrites with RWF_SYNC by two nodes in turn")) {
  measure_overwrites(lab, SyncMode::sync, 2, 8);
}

LAB_CASE(Cost, QueuedWritesIntoHoles, MeasuresCost(), FormattedBy("-b 4096 -C 65536"),
         Guards("measures batches of 8 asynchronous writes that each allocate or fill half a cluster")) {
  lab.node(1).sh("truncate -s 8M /mnt/a");
  measure_writes(lab, {.depth = 8, .bytes = 32768});
}

}  // namespace cost_cases
}  // namespace o2lab
