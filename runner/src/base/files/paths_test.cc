// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/files/paths.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <string>

#include "base/error.h"

namespace o2lab {
namespace paths_test {

TEST(Paths, ErrorForAnUncreatableDirectoryNamesTheVariable) {
  const char* set = std::getenv("XDG_CACHE_HOME");
  const std::string before = set != nullptr ? set : "";
  ::setenv("XDG_CACHE_HOME", "/proc/none", 1);
  std::string message;
  try {
    cache_dir();
  } catch (const Error& error) {
    message = error.what();
  }
  if (before.empty())
    ::unsetenv("XDG_CACHE_HOME");
  else
    ::setenv("XDG_CACHE_HOME", before.c_str(), 1);
  EXPECT_NE(message.find("set XDG_CACHE_HOME"), std::string::npos) << message;
}

}  // namespace paths_test
}  // namespace o2lab
