// SPDX-License-Identifier: GPL-2.0-or-later
// The part of gdb's remote serial protocol that shows whether the target runs.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace o2lab {

/// Splits one direction of a connection into messages: packets ("$DATA#CHECKSUM") and the single bytes
/// between them (acknowledgements and the interrupt request).
class GdbMessageSplitter {
 public:
  /// Returns the messages that `bytes` completes. An incomplete packet is kept for the next call.
  std::vector<std::string> feed(std::string_view bytes);

 private:
  std::string pending_;
};

/// Returns whether gdb makes the target run with this message: continue, step or detach.
bool resumes_target(std::string_view message);
bool detaches_from_target(std::string_view message);
/// Returns whether this message of a running target reports that it has stopped.
bool reports_stop(std::string_view message);

/// Makes QEMU remove all breakpoints and continue, whether the guest is running or not. It consists of an
/// acknowledgement of the last packet, an interrupt request, and the packet that detaches from process 1.
inline constexpr std::string_view kGdbDetachSequence = "+\x03$D;1#b0";

}  // namespace o2lab
