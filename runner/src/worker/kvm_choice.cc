// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/kvm_choice.h"

#include "vm/kvm_approval.h"

namespace o2lab {

bool skips_time_under_kvm(const RunOptions& options) {
  if (options.accel == Accel::tcg || !options.libvirt_uri.empty() ||
      (options.clock && options.clock->is_constant()))
    return false;
  if (options.kvm_may_skip_time) return *options.kvm_may_skip_time;
  return kvm_approval_of_this_host().state == KvmApproval::State::approved;
}

Accel accel_for_admission(const RunOptions& options) {
  return options.accel == Accel::kvm && skips_time_under_kvm(options) ? Accel::automatic : options.accel;
}

}  // namespace o2lab
