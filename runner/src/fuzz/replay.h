// SPDX-License-Identifier: GPL-2.0-or-later
// Runs one stored program as a step of a case.
#pragma once

#include "caseapi/lab.h"
#include "fuzz/program.h"

namespace o2lab {

struct FuzzReplay {
  std::vector<FuzzFinding> findings;
  std::string trace;  ///< the calls with their results
};

/// Runs the program on a new volume and checks that with fsck, up to three times or until there is a finding.
/// Each finding fails the case. The case needs the cluster of ForFuzzing().
FuzzReplay replay_fuzz_program(Lab& lab, const FuzzProgram& program);

/// Runs the program on volume 0, which all nodes have mounted, with any stack and storage. The first finding
/// fails the case and ends the program. The audits after the case check the volume. The program must not
/// mount, crash or fill the volume.
/// The operations that trigger a known bug of the kernel are omitted.
void run_fuzz_program_on_mounted_volume(Lab& lab, FuzzProgram program);

/// Returns whether the finding only restates a kernel report or a death that has already failed the case. A
/// case omits such a finding, which would keep a known race of the kernel from leading to a retry.
bool repeats_failure_of_lab(Lab& lab, const FuzzFinding& finding);

/// Returns whether the finding is a wrong mtime or ctime that a known bug of the kernel explains, and records
/// that bug. A wrong time does not affect the rest of a program.
bool excuse_known_wrong_time(Lab& lab, const FuzzProgram& program, const FuzzFinding& finding);

}  // namespace o2lab
