// SPDX-License-Identifier: GPL-2.0-or-later
#include "fault/link_faults.h"

#include <algorithm>

namespace o2lab {

size_t LinkFaults::begin(const Links& links, const LinkPolicy& policy) {
  faults_.push_back({next_fault_id_, links, policy});
  try {
    update_link_policies(links);
  } catch (...) {
    faults_.pop_back();  // `set` refused the fault
    throw;
  }
  return next_fault_id_++;
}

void LinkFaults::end(size_t fault) {
  const auto ended =
      std::find_if(faults_.begin(), faults_.end(), [&](const Fault& one) { return one.id == fault; });
  if (ended == faults_.end()) return;
  const Links links = std::move(ended->links);
  faults_.erase(ended);
  update_link_policies(links);
}

void LinkFaults::update_link_policies(const Links& links) const {
  for (const auto& link : links) {
    LinkPolicy wanted;
    unsigned cut_links = 0;
    for (const Fault& fault : faults_) {
      if (std::find(fault.links.begin(), fault.links.end(), link) == fault.links.end()) continue;
      const unsigned own_cuts = fault.policy.cut_corosync_links;
      cut_links |= own_cuts;
      if (own_cuts != 0 && fault.policy == LinkPolicy{.cut_corosync_links = own_cuts}) continue;
      wanted = fault.policy;
      if (wanted.drop && wanted.match == LinkPolicy::Match::all) break;
    }
    wanted.cut_corosync_links = cut_links;
    set_(link.first, link.second, wanted);
  }
}

}  // namespace o2lab
