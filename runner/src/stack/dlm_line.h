// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <optional>
#include <string>

#include "base/event_log.h"

namespace o2lab {

/// What fs/dlm says on the console about the members of a lockspace (member.c, lockspace.c, recoverd.c).
struct DlmLine {
  enum class Says {
    joining,    ///< this node joins
    leaving,    ///< this node leaves in order
    added,      ///< `member` is one from now on
    removed,    ///< `member` is none any more: its locks are recovered next
    recovered,  ///< locks can be had again
  };
  Says says = Says::joining;
  std::string lockspace;  ///< the UUID of an OCFS2 volume, the name of a GFS2 one
  int member = 0;
};

std::optional<DlmLine> dlm_line_of(const Event& event);

/// The name of a GFS2 volume, and of its lockspace.
std::string gfs2_name(int volume);

}  // namespace o2lab
