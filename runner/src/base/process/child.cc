// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/process/child.h"

#include <signal.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <cstdio>

#include "base/error.h"

namespace o2lab {

pid_t fork_child(const std::function<int()>& body) {
  std::fflush(nullptr);  // otherwise both processes would write the buffered output
  const pid_t parent = ::getpid();
  const pid_t child = ::fork();
  if (child < 0) fail_errno("fork");
  if (child > 0) return child;
  ::prctl(PR_SET_PDEATHSIG, SIGTERM);
  if (::getppid() != parent) ::_exit(128 + SIGTERM);  // the parent died before prctl()
  const int code = body();
  std::fflush(nullptr);
  ::_exit(code);
}

}  // namespace o2lab
