// SPDX-License-Identifier: GPL-2.0-or-later
// The body of every script case: runs the script in a lab, and records its findings.
#pragma once

namespace o2lab {

class Lab;

void run_script(Lab& lab);

}  // namespace o2lab
