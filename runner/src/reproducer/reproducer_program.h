// SPDX-License-Identifier: GPL-2.0-or-later
// Turns the source of a reproducer into the files and the command that a node runs.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/fd.h"

namespace o2lab {

/// The directory of the reproducer's files on the node. It is on a tmpfs.
inline constexpr const char* kReproducerNodeDir = "/run/o2lab-reproducer";

struct ReproducerProgram {
  std::map<std::string, fs::path> files;  ///< the files on the host, by their name in kReproducerNodeDir
  std::vector<std::string> command;
};

/// Compiles a C program statically, unless the cache has the result. For a syz program, finds syz-execprog
/// and syz-executor next to it or in PATH. `arguments` are passed to the program. Throws ErrorKind::input
/// with one line if the program does not compile or is for another architecture, or if a tool is missing.
ReproducerProgram prepare_reproducer_program(const fs::path& file, const std::vector<std::string>& arguments,
                                             bool is_emulated = false);

}  // namespace o2lab
