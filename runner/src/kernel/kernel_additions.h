// SPDX-License-Identifier: GPL-2.0-or-later
// What --with adds to a kernel: lockdep, KASAN, the lab's fixes or the membership series. The name of the
// result lists the additions after the name of their source, as in debian+fixes+lockdep.
#pragma once

#include <set>
#include <string>

#include "kernel/build_script.h"
#include "kernel/kernel_ref.h"

namespace o2lab {

using KernelAdditions = std::set<std::string>;

inline constexpr const char* kAdditionsVariable = "WITH";

/// Parses a list such as "fixes,lockdep". Throws ErrorKind::input, with `origin` at the start of its text.
KernelAdditions parse_additions(const std::string& list, const std::string& origin);
bool adds_patches(const KernelAdditions& additions);

/// A name or a path, and the additions at its end.
struct SourceAndAdditions {
  std::string source;
  KernelAdditions additions;

  static SourceAndAdditions split(std::string text);
  std::string joined() const;
};

/// Returns false for a variant, whose base() may have additions.
bool has_additions(const KernelRef& kernel);
KernelRef without_additions(const KernelRef& kernel);

/// Adds to a request (build_request.h). The KERNEL of the result is a flavour. Throws ErrorKind::input if the
/// kernel has no source, or cannot take an addition.
BuildVariables request_with(BuildVariables request, const KernelAdditions& additions);

/// Returns the name of the kernel with these further additions. Throws like request_with().
KernelRef kernel_with(const fs::path& repository, const KernelRef& kernel, KernelAdditions additions);

}  // namespace o2lab
