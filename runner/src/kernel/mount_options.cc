// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/mount_options.h"

#include <fmt/format.h>

#include "base/files/installed.h"
#include "base/input_limits.h"
#include "base/text/pattern.h"
#include "base/text/strings.h"

namespace o2lab {

std::string unknown_mount_option_error(const KernelBuild& kernel, const std::vector<std::string>& options) {
  // The options of mount(8), of the VFS and of security modules.
  static const Pattern generic(
      "(no)?((dir|rel|strict)?atime|lazytime|dev|exec|suid|mand|iversion|symfollow|auto|users?|owner|group|fail)|"
      "r[ow]|(a|dir)?sync|silent|loud|defaults|_netdev|comment|[Xx]-.*|(fs|def|root)?context|seclabel|smackfs.*");
  std::string modules;  // the image is not compressed
  const auto has_token = [&](const std::string& name) {
    if (modules.empty()) modules = read_file_within_limit(kernel.modules, size_limit::kBundle);
    return contains(modules, name + '\0') || contains(modules, name + '=');
  };
  for (const std::string& option : options) {
    const std::string name = option.substr(0, option.find('='));
    if (generic.match_whole(name) || has_token(name) || (name.starts_with("no") && has_token(name.substr(2))))
      continue;
    return fmt::format("the kernel {} has no mount option {}: see mount(8), mount.ocfs2(8) or gfs2(5)",
                       kernel_name_for_users(kernel.flavour), name);
  }
  return "";
}

}  // namespace o2lab
