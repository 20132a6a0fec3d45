// SPDX-License-Identifier: GPL-2.0-or-later
// Shares HostClaims between a nightly run and its commands, in an anonymous file that ends with them.
#pragma once

#include <optional>

#include "base/fd.h"
#include "run/host_claims.h"
#include "worker/trial.h"

namespace o2lab {

/// Has SharedClaims::address_of() in the environment of a command.
inline constexpr const char* kClaimVariable = "O2LAB_CLAIM";

class SharedClaims {
 public:
  explicit SharedClaims(const HostClaims& claims);
  explicit SharedClaims(UniqueFd file) : file_(std::move(file)) {}

  /// Calls `change` with the current claims, under a lock, and stores the result.
  void update(const std::function<void(HostClaims&)>& change) const;
  /// Returns the text with which another process opens this claim.
  std::string address_of(int id) const;

 private:
  void store(const HostClaims& claims) const;

  UniqueFd file_;
};

struct OpenedClaim {
  SharedClaims claims;
  int id;
};
/// Returns nothing if the address is not that of a running night.
std::optional<OpenedClaim> open_claim(const std::string& address);
/// Returns the claim of this process, or null outside a nightly run.
const OpenedClaim* inherited_claim();

/// Requests the trials of one worker pool.
class SharedAdmission {
 public:
  SharedAdmission(const OpenedClaim& claim, Admission host, int max_labs)
      : claim_(claim), host_(std::move(host)), max_labs_(max_labs) {}

  /// See HostClaims::admit_trial() and set_running().
  bool admit(const std::vector<const Trial*>& running, const Trial& next);
  void set_running(const std::vector<const Trial*>& running);

 private:
  RunningTrials sum_of(const std::vector<const Trial*>& trials);

  const OpenedClaim& claim_;
  Admission host_;
  int max_labs_;
  std::map<std::pair<std::string, std::string>, HostResources> resources_;  ///< by case and kernel
};

}  // namespace o2lab
