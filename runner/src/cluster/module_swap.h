// SPDX-License-Identifier: GPL-2.0-or-later
// Replaces the cluster modules of a running node, so that each prefix of the membership patch series can be
// tested without a reboot.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/fd.h"
#include "cluster/node.h"

namespace o2lab {

/// The modules built from one prefix of the patch series, as listed in prefixes.json of the build
/// FLAVOUR-prefixes (kernel-config/lib/prefixes.sh).
struct ModulePrefix {
  int number = 0;    ///< number of parts applied; 0: the unpatched source
  std::string part;  ///< name of the last part applied; "none" for prefix 0
  std::string title;
  std::vector<std::string> patches;              ///< file names of the last part's patches
  std::string hash;                              ///< cache key of the build
  fs::path dir;                                  ///< build directory, bootable with these modules
  std::string flavour;                           ///< kernel flavour of the build
  std::string tree;                              ///< path of the module tree in modules.erofs
  std::map<std::string, std::string> build_ids;  ///< build ID of each cluster module, by name
};

/// Reads prefixes.json and returns the prefixes in order, starting with 0. If the file is missing, incomplete
/// or lacks build IDs, throws ErrorKind::environment with a message that ends with `remedy`.
std::vector<ModulePrefix> load_module_prefixes(const fs::path& kernel_dir, const std::string& remedy);

/// These functions return shell scripts as text, so that they can be tested without a node.
namespace module_swap_script {

/// Returns a script that unloads the cluster modules, mounts the prefix's module tree, loads the modules from
/// that tree, and prints "NAME BUILD-ID" for each loaded module. The script stops at the first failing
/// command. The node must have booted with the build's modules.erofs as its second disk, and no cluster may
/// be configured.
std::string swap_to_prefix(const ModulePrefix& prefix);
/// Returns a script that unloads the OCFS2 and o2cb kernel modules.
std::string unload_modules();

}  // namespace module_swap_script

/// Compares `printed`, the output of the script from swap_to_prefix(), with the prefix's build IDs. Returns a
/// one-line error if a required module is missing or a loaded module is from another build, and otherwise an
/// empty string.
std::string loaded_modules_error(const std::string& printed, const ModulePrefix& prefix);

/// Replaces the node's cluster modules by those of `prefix`, verifies their build IDs, and adds a module_swap
/// event with the duration. Throws ErrorKind::infra with a message that names the node and the module.
void swap_modules(Node& node, const ModulePrefix& prefix, EventLog& events);

}  // namespace o2lab
