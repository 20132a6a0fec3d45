// SPDX-License-Identifier: GPL-2.0-or-later
// Chooses the accelerator for the nodes: KVM if a probe shows that it works, otherwise QEMU's emulator TCG.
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
/// Parses "auto", "kvm" or "tcg". Throws ErrorKind::input for any other text.
Accel accel_from(const std::string& text);

struct KvmProbe {
  bool usable = false;
  std::string reason;      ///< one line for the user: why KVM is not usable, or how long the loop took
  bool timed_out = false;  ///< the guest's test loop did not finish within the timeout
};

/// Checks whether KVM executes guests at a useful speed. The device node alone does not prove it: on some
/// hosts KVM opens, creates a VM and runs about a million instructions a second, but never boots a guest.
/// So a forked child creates a temporary VM and runs a loop of a million rounds in it. If that takes
/// longer than `limit`, the child is killed and the probe repeated once with twice the time, because the
/// first guest after a host's boot waits for KVM to set itself up. Never throws: if the probe fails, KVM is
/// not usable.
KvmProbe probe_kvm(const fs::path& device = "/dev/kvm", Duration limit = 300ms);
/// Decides whether KVM is fast enough, given the CPU time that the probe's test loop has used.
KvmProbe probe_result_for_loop_time(Duration cpu_time);
inline constexpr auto& judge_loop_time = probe_result_for_loop_time;  ///< earlier name
/// Returns advice for a user who has no permission to open `device`, which has this mode and group.
std::string permission_remedy(const fs::path& device, mode_t mode, gid_t owner);
/// Calls `probe` with `limit`, and again with twice the limit if it timed out.
KvmProbe probe_with_retry(const std::function<KvmProbe(Duration limit)>& probe, Duration limit);
inline constexpr auto& remedy_for_closed = permission_remedy;  ///< name in earlier releases
inline constexpr auto& probe_patiently = probe_with_retry;     ///< name in earlier releases

struct ResolvedAccel {
  Accel accel = Accel::tcg;
  std::string notice;  ///< message for the user when `automatic` fell back to tcg; else empty
};

/// Resolves `automatic` to kvm if `probe` finds KVM usable, and otherwise to tcg with a notice. Throws
/// ErrorKind::environment if kvm was requested and is not usable. Does not probe if tcg was requested.
ResolvedAccel resolve(
    Accel wanted, const std::function<KvmProbe()>& probe = [] { return probe_kvm(); });

}  // namespace o2lab
