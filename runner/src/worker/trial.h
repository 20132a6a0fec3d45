// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <nlohmann/json.hpp>
#include <string>

namespace o2lab {

/// One run of one case: all that a lab has to know.
struct Trial {
  std::string test = {};    ///< Suite.Name
  unsigned repetition = 0;  ///< added to the seed of the run
  std::string kernel = {};  ///< build of its nodes, whatever the case asks for; empty: as case and run say
  /// From 0: the nodes get the modules of this prefix of `kernel`, and stay up for the next trial of the
  /// case.
  int prefix = -1;
  bool boots = false;      ///< use neither a checkpoint nor nodes that stayed up
  std::string as = {};     ///< name in the results, without the suite; empty: that of the case
  bool known_red = false;  ///< it should fail: no state is kept, no bundle
  int side = 0;            ///< for the question, which gets it back with the result
  std::string label = {};  ///< follows the name of the case while it runs; the lab does not get it
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(Trial, test, repetition, kernel, prefix, boots, as, known_red, side)

}  // namespace o2lab
