// SPDX-License-Identifier: GPL-2.0-or-later
// A test helper for code that must reject its input.
#pragma once

#include <gtest/gtest.h>

#include <string>

#include "base/error.h"

namespace o2lab {

/// Returns the message of the input error that `call` must throw; "accepted" if it throws none.
template <typename Call>
std::string input_error_of(const Call& call) {
  try {
    call();
  } catch (const Error& error) {
    EXPECT_EQ(error.kind(), ErrorKind::input);
    return error.what();
  }
  return "accepted";
}

}  // namespace o2lab
