// SPDX-License-Identifier: GPL-2.0-or-later
// Parses the options of mkfs.ocfs2 and mkfs.gfs2, alone or in a pasted command line.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "storage/volume_identity.h"

namespace o2lab {

struct MkfsOptions {
  struct Option {
    std::string name;  ///< the short form if there is one: "-b", "--fs-features"
    std::string value;
  };
  std::vector<Option> options;
  std::string file_system;  ///< from the name of the command; empty if the text has only options
  uint64_t blocks = 0;      ///< the size of the file system, if it follows the device
  std::string error;        ///< the first mistake in the text. The other fields have all that could be read

  bool has(std::string_view name) const;
  /// Returns the value of the last option `name`, or an empty string.
  std::string value(std::string_view name) const;
  /// Returns value() as a number, with a suffix such as K applied; 0 if it is no number.
  uint64_t number(std::string_view name) const;
  /// Returns a size option of mkfs.gfs2 in bytes, or 0. That program counts in MiB, and ignores a unit.
  uint64_t gfs2_size(std::string_view name) const;
  bool has_feature(std::string_view feature) const;
  /// Returns the size of -J in the notation of mkfs.ocfs2 or mkfs.gfs2, or 0.
  uint64_t journal_bytes() const;
  VolumeIdentity identity() const;
  /// Returns the options, quoted for a shell.
  std::string shell_text() const;
};

/// Reads options with a shell's quoting. A prompt, sudo, the command and the device are dropped.
MkfsOptions parse_mkfs_options(const std::string& text);

}  // namespace o2lab
