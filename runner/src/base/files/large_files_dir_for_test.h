// SPDX-License-Identifier: GPL-2.0-or-later
// A directory for tests that keep disk images or guest RAM beside their sockets.
#pragma once

#include <cstdlib>

#include "base/error.h"
#include "base/files/paths.h"

namespace o2lab {

/// Like make_runtime_dir(), but in /tmp if that has too little space, as /dev/shm has in a container.
inline fs::path make_dir_for_large_files() {
  fs::path dir = make_runtime_dir();
  if (free_bytes(dir) >= 1ULL << 30) return dir;
  fs::remove(dir);
  std::string pattern = "/tmp/o2lab-XXXXXX";
  if (::mkdtemp(pattern.data()) == nullptr) fail_errno("create " + pattern);
  return pattern;
}

}  // namespace o2lab
