// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/inputs.h"

#include <fmt/format.h>

#include "stack/topology_file.h"

namespace o2lab {

std::set<std::string> flavours_of(const RunOptions& run_options, const CaseSpec& spec) {
  std::set<std::string> out{flavour_in(spec, run_options.flavour)};
  const Topology topology = find_topology(topology_in(spec, run_options.topology));
  for (const auto& [node, flavour] : kernels_in(spec, topology, run_options.flavour)) out.insert(flavour);
  return out;
}

RunInputs run_inputs(const RunOptions& run_options, const std::vector<const RegisteredCase*>& cases) {
  RunInputs out;
  out.image = load_image(run_options.repository, "default").info.value("hash", "");
  // The kernel selected by --kernel is required, so load_kernel() is allowed to throw if it is not built.
  // Kernels that only single cases need are optional.
  out.kernels[run_options.flavour] =
      load_kernel(run_options.repository, run_options.flavour).info.value("hash", "");
  for (const RegisteredCase* one : cases)
    for (const std::string& flavour : flavours_of(run_options, one->spec))
      if (out.kernels.count(flavour) == 0 && kernel_is_built(run_options.repository, flavour))
        out.kernels[flavour] = load_kernel(run_options.repository, flavour).info.value("hash", "");
  return out;
}

std::string differs(const RunInputs& before, const RunInputs& current) {
  for (const auto& [flavour, hash] : before.kernels) {
    const auto now = current.kernels.find(flavour);
    if (now == current.kernels.end()) return fmt::format("the {} kernel {} is not built here", flavour, hash);
    if (now->second != hash)
      return fmt::format("the {} kernel has changed: its hash is {}, was {}", flavour, now->second, hash);
  }
  for (const auto& [flavour, hash] : current.kernels)
    if (before.kernels.count(flavour) == 0)
      return fmt::format("the {} kernel is built now, but was not when the run was started or planned",
                         flavour);
  if (before.image != current.image)
    return fmt::format("the image has changed: its hash is {}, was {}", current.image, before.image);
  return {};
}

}  // namespace o2lab
