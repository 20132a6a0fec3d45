// SPDX-License-Identifier: GPL-2.0-or-later
// Parses the JUnit XML files of an external test suite.
#pragma once

#include <string>
#include <string_view>

#include "suite/test_result.h"

namespace o2lab {

/// Reads the tests of a JUnit XML file. Other XML files yield no tests. A file that starts as JUnit but
/// cannot be parsed is listed in TestReport::problems. `name` identifies the file in messages.
TestReport read_junit(std::string_view xml, const std::string& name);

}  // namespace o2lab
