// SPDX-License-Identifier: GPL-2.0-or-later
// Paths that differ between an installed o2lab and a source checkout. An installed program,
// PREFIX/lib/o2lab/o2lab, has its cases, topologies and build recipes in PREFIX/share/o2lab, and never writes
// there.
#pragma once

#include <string>
#include <vector>

#include "base/fd.h"

namespace o2lab {

/// Whether this program is an installed one. False if O2LAB_ROOT names a repository with other build recipes.
bool is_installed();
/// Returns the path of `name` in the directory of this program, which also holds its libraries. The file may
/// be missing.
fs::path path_in_program_dir(const char* name);
/// Returns the directory that an installed program uses as its repository. It is in the cache and holds links
/// to the installed files. Build scripts that are called through it create their result links there, as in a
/// checkout.
fs::path installed_root();
/// Returns cases/ in the working directory if the program is installed and that directory exists; otherwise
/// an empty path.
fs::path user_cases_dir();
/// Returns the directories with cases and bugs: cases/ in the repository, then user_cases_dir().
std::vector<fs::path> case_folders(const fs::path& repository);
/// Returns the directory for new cases: cases/ in the checkout or, if installed, in the working directory.
fs::path folder_for_new_cases(const fs::path& repository);
/// Returns the name by which the user invoked this program, quoted for a shell. Commands that messages
/// suggest begin with this name.
std::string invoked_program_name();
/// When o2lab starts another copy of itself, this environment variable passes on the name that the user
/// typed.
inline constexpr const char* kInvokedNameEnvVar = "O2LAB_CALLED_AS";
/// Returns the name that the manual uses for a kernel: the flavour that is stored as "stock" is "patched".
std::string kernel_name_for_users(std::string kernel);
/// kernel_build_command() and image_build_command() return the command that a user types to build a kernel or
/// a node image.
std::string kernel_build_command(const std::string& kernel);
std::string image_build_command(const std::string& image);
/// Returns the default parent of run directories. An installed program uses results/ in the working directory
/// if that or user_cases_dir() exists, and otherwise results/ in state_dir().
fs::path default_results_dir(const fs::path& repository);

}  // namespace o2lab
