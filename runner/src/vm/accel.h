// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <sys/types.h>

#include <functional>
#include <string>

#include "base/clock.h"
#include "base/fd.h"

namespace o2lab {

/// How guests execute. resolve() turns `automatic` into kvm or tcg.
enum class Accel { automatic, kvm, tcg };

const char* name_of(Accel accel);
/// "auto", "kvm" or "tcg"; anything else throws input.
Accel accel_from(const std::string& text);

struct KvmProbe {
  bool usable = false;
  std::string reason;      ///< one line for the user: why KVM is not usable, or how long the loop took
  bool timed_out = false;  ///< the loop did not end in time
};

/// Checks whether KVM executes guests at a useful speed. The device node alone does not prove it: on some
/// hosts KVM opens, creates a VM and runs about a million instructions a second, but never boots a guest.
/// So a forked child creates a temporary VM and runs a loop of a million rounds in it. If that takes
/// longer than `limit`, the child is killed and the probe repeated once with twice the time, because the
/// first guest after a host's boot waits for KVM to set itself up. Never throws: if the probe fails, KVM is
/// not usable.
KvmProbe probe_kvm(const fs::path& device = "/dev/kvm", Duration limit = 300ms);
/// The result of a probe whose loop ended after this much CPU time.
KvmProbe judge_loop_time(Duration cpu_time);
/// What to do about a device of this mode and group that the user may not open.
std::string remedy_for_closed(const fs::path& device, mode_t mode, gid_t owner);
/// Calls `probe` with `limit`, and again with twice the limit if it timed out.
KvmProbe probe_patiently(const std::function<KvmProbe(Duration limit)>& probe, Duration limit);

struct ResolvedAccel {
  Accel accel = Accel::tcg;
  std::string notice;  ///< message for the user when `automatic` fell back to tcg; else empty
};

/// automatic: kvm where `probe` finds it usable, else tcg with the reason. kvm: as asked, or throws
/// environment with the reason. tcg: as asked, without a probe.
ResolvedAccel resolve(
    Accel wanted, const std::function<KvmProbe()>& probe = [] { return probe_kvm(); });

}  // namespace o2lab
