// SPDX-License-Identifier: GPL-2.0-or-later
#include "stats/stored_case.h"

namespace o2lab {

CaseKey key_of(const StoredCase& one) {
  return {one.name, one.flavour, one.topology};
}

std::string label_of(const CaseKey& key) {
  std::string out = key.name.empty() ? key.flavour : key.name + " on " + key.flavour;
  if (!key.topology.empty() && key.topology != kTopologyPerCase) out += ", " + key.topology;
  return out;
}

}  // namespace o2lab
