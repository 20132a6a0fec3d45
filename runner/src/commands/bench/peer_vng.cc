// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/bench/peer_vng.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cstdlib>

#include "base/error.h"
#include "base/files/paths.h"
#include "base/process/process.h"
#include "base/text/strings.h"
#include "kernel/builds.h"

namespace o2lab {

namespace {

constexpr const char* kStockKernelFlavour = "stock";

/// Returns the path of Debian's original vmlinuz, from which the "stock" kernel flavour was made.
/// kernel-config/lib/stock.sh unpacks that file together with all of its modules.
fs::path debian_kernel_image_path(const std::string& release) {
  return cache_dir() / "kernel/stock" / release / "boot" / ("vmlinuz-" + release);
}

}  // namespace

fs::path find_virtme_ng() {
  const char* named = std::getenv("VNG");
  if (named == nullptr || *named == '\0') return find_program("vng");
  if (::access(named, X_OK) != 0) fail(ErrorKind::input, "VNG={}: no such program", named);
  return named;
}

std::string virtme_ng_install_hint() {
  return "no vng in PATH: set VNG=… to the program, for instance in a checkout of virtme-ng (GitHub, arighi)";
}

bool virtme_ng_can_boot(const std::string& config) {
  for (const std::string& line : split_lines(config))
    for (const char* root : {"CONFIG_9P_FS=", "CONFIG_VIRTIO_FS="})
      if (line == std::string(root) + "y" || line == std::string(root) + "m") return true;
  return false;
}

VirtmeNgKernel kernel_for_virtme_ng(const fs::path& repository, const std::string& flavour) {
  VirtmeNgKernel out;
  if (flavour != kStockKernelFlavour) {
    const KernelBuild build = load_kernel(repository, flavour);
    if (virtme_ng_can_boot(read_file_or_empty(build.dir / "config"))) return {flavour, build.boot, {}};
  }
  out.flavour = kStockKernelFlavour;
  if (!kernel_is_built(repository, kStockKernelFlavour)) {
    out.unavailable_reason = fmt::format(
        "kernel {} has neither 9p nor virtiofs, and kernel patched is not built: run `make bench-peers`",
        flavour);
    return out;
  }
  out.image = debian_kernel_image_path(load_kernel(repository, kStockKernelFlavour).release);
  if (::access(out.image.c_str(), R_OK) != 0)
    out.unavailable_reason = fmt::format(
        "{}: cannot be read: remove build/kernel/stock and what it links to, and run `make bench-peers`",
        out.image.native());
  return out;
}

bool virtiofsd_usable() {
  return !find_program("virtiofsd").empty() || fs::exists("/usr/libexec/virtiofsd") ||
         fs::exists("/usr/lib/virtiofsd");
}

std::vector<std::string> virtme_ng_command(const fs::path& vng, const fs::path& image,
                                           const QemuMachineConfig& machine, bool virtiofs) {
  std::vector<std::string> out{vng,
                               "--run",
                               image,
                               "--cpus",
                               std::to_string(machine.vcpus),
                               "--memory",
                               fmt::format("{}M", machine.memory_bytes >> 20)};
  if (machine.accel == Accel::tcg) out.emplace_back("--disable-kvm");
  if (!virtiofs) out.emplace_back("--force-9p");
  out.insert(out.end(), {"--", "true"});
  return out;
}

}  // namespace o2lab
