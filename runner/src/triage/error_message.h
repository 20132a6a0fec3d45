// SPDX-License-Identifier: GPL-2.0-or-later
// Recognises the error messages of cluster file systems and daemons that have no rule of their own.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace o2lab {

struct ClusterErrorMessage {
  std::string key;  ///< the same for repetitions
  std::string_view text;
};

/// The result points into `message`.
std::optional<ClusterErrorMessage> cluster_error_in(std::string_view message);

}  // namespace o2lab
