// SPDX-License-Identifier: GPL-2.0-or-later
// An owning pointer for libssh keys.
#pragma once

#include <libssh/libssh.h>

#include <memory>

namespace o2lab {

struct FreeKey {
  void operator()(ssh_key key) const { ssh_key_free(key); }
};
using KeyPtr = std::unique_ptr<ssh_key_struct, FreeKey>;

}  // namespace o2lab
