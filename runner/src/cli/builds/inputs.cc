// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/builds/inputs.h"

#include <fmt/format.h>

#include "caseapi/topology_file.h"
#include "kernel/build_record.h"

namespace o2lab {

std::set<std::string> kernel_flavours_for_case(const RunOptions& run_options, const CaseSpec& spec) {
  std::set<std::string> out{effective_flavour(spec, run_options.flavour)};
  const Topology topology = find_topology(effective_topology_name(spec, run_options.topology));
  for (const auto& [node, flavour] : kernels_in(spec, topology, run_options.flavour)) out.insert(flavour);
  return out;
}

RunInputHashes hash_run_inputs(const RunOptions& run_options,
                               const std::vector<const RegisteredCase*>& cases) {
  RunInputHashes out;
  out.image_hash = image_record_of(load_image(run_options.repository, "default")).hash;
  // The kernel selected by --kernel is required, so load_kernel() is allowed to throw if it is not built.
  // Kernels that only single cases need are optional.
  out.kernel_hashes[run_options.flavour] =
      build_record_of(load_kernel(run_options.repository, run_options.flavour)).hash;
  for (const RegisteredCase* one : cases)
    for (const std::string& flavour : kernel_flavours_for_case(run_options, one->spec))
      if (out.kernel_hashes.count(flavour) == 0 && kernel_is_built(run_options.repository, flavour))
        out.kernel_hashes[flavour] = build_record_of(load_kernel(run_options.repository, flavour)).hash;
  return out;
}

std::string changed_inputs_error(const RunInputHashes& before, const RunInputHashes& current) {
  for (const auto& [flavour, hash] : before.kernel_hashes) {
    const auto now = current.kernel_hashes.find(flavour);
    if (now == current.kernel_hashes.end())
      return fmt::format("the {} kernel {} is not built here", flavour, hash);
    if (now->second != hash)
      return fmt::format("the {} kernel has changed: its hash is {}, was {}", flavour, now->second, hash);
  }
  for (const auto& [flavour, hash] : current.kernel_hashes)
    if (before.kernel_hashes.count(flavour) == 0)
      return fmt::format("the {} kernel is built now, but was not when the run was started or planned",
                         flavour);
  if (before.image_hash != current.image_hash)
    return fmt::format("the image has changed: its hash is {}, was {}", current.image_hash,
                       before.image_hash);
  return {};
}

}  // namespace o2lab
