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
  // The run's own kernel first: load_kernel() throws if it is missing, as there can be no run without it.
  out.kernels[run_options.flavour] =
      load_kernel(run_options.repository, run_options.flavour).info.value("hash", "");
  for (const RegisteredCase* one : cases)
    for (const std::string& flavour : flavours_of(run_options, one->spec))
      if (out.kernels.count(flavour) == 0 && kernel_is_built(run_options.repository, flavour))
        out.kernels[flavour] = load_kernel(run_options.repository, flavour).info.value("hash", "");
  return out;
}

std::string differs(const RunInputs& was, const RunInputs& is) {
  for (const auto& [flavour, hash] : was.kernels) {
    const auto now = is.kernels.find(flavour);
    if (now == is.kernels.end()) return fmt::format("the {} kernel {} is not built here", flavour, hash);
    if (now->second != hash)
      return fmt::format("the {} kernel is another one: {}, was {}", flavour, now->second, hash);
  }
  for (const auto& [flavour, hash] : is.kernels)
    if (was.kernels.count(flavour) == 0) return fmt::format("the {} kernel was not built then", flavour);
  if (was.image != is.image) return fmt::format("the image is another one: {}, was {}", is.image, was.image);
  return {};
}

}  // namespace o2lab
