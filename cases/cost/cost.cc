// SPDX-License-Identifier: GPL-2.0-or-later
// Cases that measure the cost of common workloads. They fail only if an operation fails; the costs are judged
// by comparing two kernels (lab/docs/costs.md).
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

}  // namespace cost_cases
}  // namespace o2lab
