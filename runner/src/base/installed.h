// SPDX-License-Identifier: GPL-2.0-or-later
// An installed program, PREFIX/lib/o2lab/o2lab, has its cases, topologies and build recipes in
// PREFIX/share/o2lab. It writes nothing there.
#pragma once

#include <string>
#include <vector>

#include "base/fd.h"

namespace o2lab {

/// Whether this program is an installed one. False if O2LAB_ROOT names another repository.
bool is_installed();
/// The path of `name` in the folder of this program, where its libraries are. The file may be missing.
fs::path beside_program(const char* name);
/// The repository of an installed program: a folder in the cache with links to the installed files. Build
/// scripts that are called through it leave their links there, as in a checkout.
fs::path installed_root();
/// cases/ of the working directory, if the program is installed and that folder is there; else empty.
fs::path own_cases();
/// The folders with cases and bugs: cases/ of the repository, then own_cases().
std::vector<fs::path> case_folders(const fs::path& repository);
/// The folder for new cases: cases/ of a checkout, or of the working directory.
fs::path folder_for_new_cases(const fs::path& repository);
/// This program as the user called it, quoted for a shell. Every command that it suggests begins with this.
std::string typed_program();
/// Whoever starts a copy of the program for the user puts the user's name for it into this variable.
inline constexpr const char* kCalledAs = "O2LAB_CALLED_AS";
/// What a user types to build a kernel or an image for nodes.
std::string command_for_kernel(const std::string& kernel);
std::string command_for_image(const std::string& image);
/// The default folder for run directories. Installed: results/ of the working directory if that is there or
/// if there are own_cases(), else results/ in state_dir().
fs::path default_results(const fs::path& repository);

}  // namespace o2lab
