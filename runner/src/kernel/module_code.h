// SPDX-License-Identifier: GPL-2.0-or-later
// Reads the machine code of a kernel module in a form that does not depend on addresses, so that the
// functions of two builds can be compared.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/fd.h"

namespace o2lab {

/// A call instruction. Its symbols keep the suffixes of the compiler, like those of a KernelPlace.
struct CallSite {
  std::string function, callee;
  int ordinal = 1;      ///< among the calls of `callee` in `function`
  std::string address;  ///< in kprobe syntax: "ocfs2:ocfs2_mknod+291"
};

/// The code of one function, with all its copies and fragments: f.isra.0, f.part.0, f.cold.
struct FunctionCode {
  /// The instructions without the offsets of fields, and without constants that may be line numbers.
  std::string logic;
  std::string offsets;
  std::string possible_line_numbers;
  std::set<std::string> callees;
  std::vector<CallSite> calls;
};

/// The functions by their names in the source. Code that runs only while the module is loaded or unloaded is
/// omitted.
using ModuleCode = std::map<std::string, FunctionCode>;

std::string without_compiler_suffix(const std::string& symbol);

/// Throws ErrorKind::environment if objdump is missing or refuses the file.
ModuleCode read_module_code(const fs::path& module);

}  // namespace o2lab
