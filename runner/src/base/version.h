// SPDX-License-Identifier: GPL-2.0-or-later
// The version of o2lab.
#pragma once

namespace o2lab {

/// `o2lab --version` prints it and run.json stores it. tests/scripts/help_test.sh checks that the changelogs of the
/// three Debian packages have the same version.
inline constexpr const char* kVersion = "0.1";

}  // namespace o2lab
