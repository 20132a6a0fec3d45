// SPDX-License-Identifier: GPL-2.0-or-later
#include "run/host_claims.h"

#include <algorithm>

namespace o2lab {

namespace {

/// With two labs each, no two such commands run together on a host with two CPUs.
constexpr RunningTrials kChargeOfUnmanagedCommand{2, {4ULL << 30, 6}};

}  // namespace

int HostClaims::add(int rank, LabUse use) {
  claims_.insert(std::ranges::upper_bound(claims_, rank, {}, &Claim::rank), Claim{++last_id_, rank, use});
  return last_id_;
}

void HostClaims::remove(int id) {
  std::erase_if(claims_, [id](const Claim& claim) { return claim.id == id; });
}

bool HostClaims::has_labs_for(const Claim& claim, int count, int max_labs) const {
  int used = 0;
  for (const Claim& other : claims_) {
    if (&other < &claim && other.wants_lab) return false;
    used += std::max(other.reserved_labs, other.running.labs);
  }
  return used == 0 || used + count <= std::max(labs_, max_labs);
}

bool HostClaims::has_resources_for(const Claim& claim, bool is_host_busy) const {
  HostResources sum;
  for (const Claim& other : claims_) {
    sum += other.running.resources;
    // Small trials must not keep a large one waiting for ever.
    if (&other < &claim) sum += other.wanted;
  }
  // A trial that is too large for the host runs alone.
  if (sum.memory == 0) return true;
  sum += claim.wanted;
  return sum.fits_into(capacity_) && !is_host_busy;
}

bool HostClaims::admit_command(int id) {
  Claim& claim = *std::ranges::find(claims_, id, &Claim::id);
  const RunningTrials charge = claim.use == LabUse::unmanaged ? kChargeOfUnmanagedCommand : RunningTrials();
  const bool has_labs = has_labs_for(claim, std::max(charge.labs, 1), 0);
  claim.wanted = has_labs ? charge.resources : HostResources();
  if (!has_labs || !has_resources_for(claim, false)) return false;
  set_running(id, charge);
  claim.reserved_labs = 1;
  claim.wants_lab = claim.use == LabUse::many;
  return true;
}

bool HostClaims::admit_trial(int id, const TrialRequest& request) {
  const auto claim = std::ranges::find(claims_, id, &Claim::id);
  if (claim == claims_.end()) return true;  // the process has outlived the script that started it
  claim->running = request.running;
  claim->wants_lab = true;
  const bool has_lab =
      claim->running.labs < claim->reserved_labs || has_labs_for(*claim, 1, request.max_labs);
  // A claim that waits for a lab must not hold back memory from the command that has reserved that lab.
  claim->wanted = has_lab ? request.next : HostResources();
  if (!has_lab || !has_resources_for(*claim, request.is_host_busy)) return false;
  ++claim->running.labs;
  claim->running.resources += std::exchange(claim->wanted, {});
  // A run of hours must be able to give its last lab to the bisection of an earlier configuration.
  if (claim->use == LabUse::many) claim->reserved_labs = 0;
  return true;
}

void HostClaims::set_running(int id, const RunningTrials& running) {
  const auto claim = std::ranges::find(claims_, id, &Claim::id);
  if (claim == claims_.end()) return;
  claim->running = running;
  claim->wants_lab = false;
  claim->wanted = {};
}

}  // namespace o2lab
