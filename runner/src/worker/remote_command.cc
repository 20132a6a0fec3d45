// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/remote_command.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace o2lab {

std::string join_remote_command(const std::vector<std::string>& words) {
  return fmt::format("{}", fmt::join(words, " "));
}

}  // namespace o2lab
