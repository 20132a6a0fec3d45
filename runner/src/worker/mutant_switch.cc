// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/mutant_switch.h"

#include "base/error.h"
#include "cluster/cluster.h"
#include "kernel/build_request.h"
#include "kernel/kernel_ref.h"

namespace o2lab {

bool has_mutants(const std::string& kernel) {
  return KernelRef(kernel).variant() == "mutants";
}

bool tests_mutants(const std::string& kernel) {
  return has_mutants(kernel) && !build_variable(kMutantsVariable).empty();
}

bool tests_mutants_from_load(const std::string& kernel) {
  return has_mutants(kernel) && !build_variable(kMutantsFromLoadVariable).empty();
}

void switch_mutants(Cluster& cluster) {
  if (!has_mutants(cluster.plan().kernel->flavour)) return;
  const std::string list = build_variable(kMutantsVariable);
  if (list.find_first_not_of("0123456789,-") != std::string::npos)
    fail(ErrorKind::input, "{}={}: invalid list of mutants: write it like 3,7-9", kMutantsVariable, list);
  // The parameter is written even if no mutant is on, because the write marks the end of the set-up.
  const std::string script = fmt::format(
      "set -e; echo options ocfs2_nodemanager mutants={0} >/etc/modprobe.d/o2lab-mutants.conf\n"
      "m=/sys/module/ocfs2_nodemanager; [ ! -d $m ] || echo {0} >$m/parameters/mutants",
      list.empty() ? "0" : list);
  const auto set_parameter = [script](Node& node) {
    if (has_mutants(node.kernel().flavour)) node.sh(script);
  };
  cluster.after_boot(set_parameter);
  on_each(cluster.running_nodes(), set_parameter);
}

}  // namespace o2lab
