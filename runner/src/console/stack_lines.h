// SPDX-License-Identifier: GPL-2.0-or-later
// Adds source files and line numbers to kernel stack traces.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/fd.h"

namespace o2lab {

/// Adds file and line to each "function+0x1c/0x70 [module]" in kernel reports and /proc/PID/stack, from the
/// debug information of the kernel. Frames are resolved by symbol name, so KASLR and load addresses do not
/// matter.
class StackTraceSymbolizer {
 public:
  /// `kernel_dir` is the output of kernel-config/build.sh, with vmlinux.debug and unstripped
  /// modules/**/NAME.ko. Frames without line information (most of vmlinux) are left unchanged.
  explicit StackTraceSymbolizer(fs::path kernel_dir);
  ~StackTraceSymbolizer();

  /// Returns the text with " (fs/ocfs2/super.c:123)" after each frame that can be resolved. A return address
  /// resolves to the line of the call.
  std::string add_source_locations(const std::string& text);
  /// Returns a source location such as "fs/ocfs2/super.c:123". `size` is the number that the kernel prints
  /// after the slash; it distinguishes functions of the same name.
  std::optional<std::string> source_location_of(const std::string& function, uint64_t offset, uint64_t size,
                                                const std::string& module);

 private:
  class DebugInfoFile;
  DebugInfoFile* debug_file_for_module(const std::string& module);

  fs::path kernel_dir_;
  /// open ELF files by module name ("" for vmlinux); null for a file that cannot be read
  std::map<std::string, std::unique_ptr<DebugInfoFile>> files_;
};

}  // namespace o2lab
