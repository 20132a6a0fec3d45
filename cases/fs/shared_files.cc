// SPDX-License-Identifier: GPL-2.0-or-later
// Cases in which several nodes operate on the same files, in turn and concurrently. After each step, every
// node compares the files with their expected state, while its caches still hold what it read earlier.
#include "base/text/strings.h"
#include "fuzz/lockstep_generator.h"
#include "fuzz/program_style.h"
#include "fuzz/replay.h"
#include "stack/file_systems.h"
#include "used_disk.h"

namespace o2lab {
namespace shared_files_cases {

/// Sequences that random steps rarely produce, for clusters of 16 KiB: a handle whose inode is reused, a
/// rename of a name that other nodes have cached, holes with one aligned end, a refcount tree that the nodes
/// change in turn, and the defragmentation of a clone.
constexpr const char* kRareSequences = R"(volume ocfs2 nodes=3
node1 write a length=100 byte=1
node1 save-handle a
node1 unlink a keep-open=1
node1 stat a by-descriptor=1
node1 close a
node1 write b length=65536 byte=2
node1 open-handle a
node2 stat b
node3 stat b
node1 rename a source=b
node2 stat b
node3 stat b
node2 punch a offset=16384 length=5000
node3 punch a offset=45000 length=4152
node1 read a length=65536
node1 reflink b source=a
node2 write a offset=131072 length=16384 byte=3
node2 reflink s/c source=a
node1 write s/c offset=131072 length=100 byte=4
node3 defragment a length=262144 threshold=262144 partial=1
next-program
)";

/// Runs the operations of `prologue`, and then `steps` random steps.
void run_lockstep_workload(Lab& lab, const UsedDisk& disk, int steps, uint64_t seed,
                           const std::vector<FuzzOperation>& prologue = {}) {
  FuzzVolume volume{.file_system = lab.spec().file_system,
                    .nodes = static_cast<int>(lab.nodes().size()),
                    .block = disk.block,
                    .cluster = disk.cluster,
                    .features = split_at(disk.features, ','),
                    .options = split_at(disk.mount_options, ',')};
  std::erase(volume.options, "defaults");
  mount_used_disk(lab, disk);
  FuzzProgram program = draw_lockstep_program(volume, steps, seed);
  program.operations.insert(program.operations.begin(), prologue.begin(), prologue.end());
  if (!file_system_of(lab.topology()).has("reflink"))
    std::erase_if(program.operations,
                  [&](const FuzzOperation& one) { return !FuzzMix().allows(one.kind, volume); });
  run_fuzz_program_on_mounted_volume(lab, std::move(program));
}

LAB_CASE(
    SharedFiles, NodesTakeTheSameTurnsEachTime, NotOnStorage("4k"), Until(Ready::o2cb),
    Guards(
        "every change that one node makes to a file, its clones, names and attributes is visible on the other nodes immediately")) {
  // The seed is fixed, because this case is part of the quick test selection, whose result must not depend on
  // chance. After a change of the program, run runner/tests/nodes/planted_test.sh with the defects of this
  // case.
  run_lockstep_workload(lab, {.cluster = 16384}, 25, 8, parse_fuzz_program(kRareSequences).operations);
}

LAB_CASE(
    SharedFiles, NodesTakeManyFixedTurns, OnFileSystem("ocfs2"), NotOnStorage("4k"), Nightly(),
    Until(Ready::o2cb),
    Guards("every node sees exactly the changes that the other nodes make to files, in 200 fixed steps")) {
  run_lockstep_workload(lab, {.cluster = 16384}, 200, 8);
}

LAB_CASE(
    SharedFiles, NodesTakeTurns, OnFileSystem("ocfs2"), NotOnStorage("4k"), Nightly(), Until(Ready::o2cb),
    Guards(
        "every node sees exactly the changes that the other nodes make to files, with random steps that differ between runs")) {
  run_lockstep_workload(lab, {}, 400, lab.seed());
}

LAB_CASE(
    SharedFiles, NodesTakeTurnsOnLargeClusters, OnFileSystem("ocfs2"), NotOnStorage("4k"), Nightly(),
    Until(Ready::o2cb),
    Guards(
        "with clusters of 1 MiB, a write or clone of part of a cluster leaves the rest unchanged and never exposes stale data")) {
  run_lockstep_workload(lab, {.cluster = 1 << 20, .mount_options = "localalloc=2"}, 100, lab.seed());
}

LAB_CASE(
    SharedFiles, NodesTakeTurnsOnSmallBlocks, OnFileSystem("ocfs2"), NotOnStorage("4k"), Nightly(),
    Until(Ready::o2cb),
    Guards("nodes see exactly what the others do to files, with blocks of 512 bytes in clusters of 32 KiB")) {
  run_lockstep_workload(lab, {.block = 512, .cluster = 32768}, 400, lab.seed());
}

LAB_CASE(SharedFiles, NodesTakeTurnsWithChecksums, OnFileSystem("ocfs2"), NotOnStorage("4k"), Nightly(),
         Until(Ready::o2cb),
         Guards("nodes see exactly what the others do to files, with metaecc and blocks of 1 KiB")) {
  run_lockstep_workload(lab, {.block = 1024, .features = "refcount,metaecc"}, 400, lab.seed());
}

LAB_CASE(SharedFiles, NodesTakeTurnsWithWriteback, OnFileSystem("ocfs2"), NotOnStorage("4k"), Nightly(),
         Until(Ready::o2cb),
         Guards("nodes see exactly what the others do to files, with data=writeback and blocks of 2 KiB")) {
  run_lockstep_workload(lab, {.block = 2048, .cluster = 8192, .mount_options = "data=writeback"}, 400,
                        lab.seed());
}

}  // namespace shared_files_cases
}  // namespace o2lab
