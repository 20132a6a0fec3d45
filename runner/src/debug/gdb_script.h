// SPDX-License-Identifier: GPL-2.0-or-later
// Writes the commands with which gdb loads the symbols of a node's kernel and attaches to it.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "kernel/builds.h"

namespace o2lab {

/// Where a node has loaded its kernel and modules.
struct KernelLayout {
  struct Module {
    std::string build_id;                         ///< in hexadecimal; empty if unknown
    std::map<std::string, std::string> sections;  ///< address by section name
  };
  std::string stext;  ///< the address of the symbol _stext; empty if unknown
  std::map<std::string, Module> modules;
};

/// Returns a shell command for a node, whose output parse_kernel_layout() reads.
std::string kernel_layout_command(const KernelBuild& kernel);
KernelLayout parse_kernel_layout(const std::string& output);

/// Returns whether the build has any file with symbols.
bool has_symbol_files(const KernelBuild& kernel);

struct GdbSymbols {
  std::string commands;               ///< the gdb commands that load the symbols
  std::vector<std::string> names;     ///< "vmlinux" and the modules whose symbols are loaded
  std::vector<std::string> warnings;  ///< about loaded modules that differ from those of the build
};
GdbSymbols gdb_symbols(const KernelBuild& kernel, const KernelLayout& layout);

/// Returns the whole script. `source_commands` tell gdb where the source files are.
std::string gdb_script(const GdbSymbols& symbols, const std::string& source_commands, const fs::path& socket);

}  // namespace o2lab
