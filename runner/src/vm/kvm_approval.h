// SPDX-License-Identifier: GPL-2.0-or-later
// Whether KVM nodes may skip idle time on this host. The host needs certain features, and must have passed
// `o2lab doctor --compare`, whose result is stored here.
#pragma once

#include <map>
#include <string>

#include "base/fd.h"

namespace o2lab {

/// Returns why KVM nodes cannot skip idle time here; empty if the host has all features.
std::string missing_kvm_clock_feature();

/// Returns a hash of the host CPU's model and features. Under KVM a guest sees the host's CPU, and keeps
/// using the features that it found at boot. A host's CPU can change, for example when a cloud machine is
/// migrated or a microcode update removes TSX.
std::string host_cpu_hash();

struct KvmApproval {
  enum class State { unsupported, untested, refused, approved };
  State state = State::untested;
  std::string reason;

  /// Returns one line for the user, with the command that may change the state.
  std::string text() const;
};

/// The stored result of the comparison. It is valid while the parts of the host stay the same.
class KvmApprovalFile {
 public:
  using HostParts = std::map<std::string, std::string>;  ///< the version of each part, by its name

  KvmApprovalFile(fs::path file, HostParts parts) : file_(std::move(file)), parts_(std::move(parts)) {}
  static KvmApprovalFile of_this_host();

  /// A missing or damaged file means State::untested.
  KvmApproval read() const;
  void write(bool approved, const std::string& reason) const;
  /// Makes the host untested.
  void remove() const { fs::remove(file_); }

 private:
  fs::path file_;
  HostParts parts_;
};

KvmApproval kvm_approval_of_this_host();

}  // namespace o2lab
