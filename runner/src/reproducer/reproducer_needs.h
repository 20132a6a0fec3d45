// SPDX-License-Identifier: GPL-2.0-or-later
// Recognises a reproducer that cannot have reached its bug, because the kernel lacks a debugging feature.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace o2lab {

struct KernelFeature {
  const char* name;
  const char* file;  ///< exists on a node whose kernel has the feature
  const char* remedy;
  std::vector<const char*> signs;  ///< texts in the source of a program that uses the feature
};

std::vector<KernelFeature> kernel_features_used_by(std::string_view source);

/// A line in which a program of syzkaller reports that it could not set something up.
struct SetupComplaint {
  std::string line;
  bool is_decisive = false;  ///< false for what syzbot sets up whether or not the bug needs it, such as USB
};

/// Returns the first few complaints, and the first decisive one.
std::vector<SetupComplaint> setup_complaints_in(std::string_view output);

}  // namespace o2lab
