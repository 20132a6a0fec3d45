// SPDX-License-Identifier: GPL-2.0-or-later
// The fuzzer's source of random numbers.
#pragma once

#include "base/seeded_random.h"

namespace o2lab {

using FuzzRandom = SeededRandom;

}  // namespace o2lab
