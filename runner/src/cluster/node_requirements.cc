// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/node_requirements.h"

#include <fmt/ranges.h>

#include "base/error.h"
#include "base/shell_words.h"
#include "base/text/strings.h"
#include "base/text/valid_text.h"

namespace o2lab {

/// Prints a warning for each argument that is an unknown kernel parameter. The kernel passes those without a
/// dot to init. It does the same with a few that it has read before it parses its command line.
constexpr const char* kCheckKernelParameters =
    R"sh(cat /proc/1/cmdline /proc/1/environ | tr '\0' '\n' | cut -d= -f1 >/run/o2lab-init-words
for word; do
  name=${word%%=*}
  case $name in
    nokaslr | no5lvl | noxsave* | nopti | pti | *spectre_v2* | *spec_store_bypass_disable | *.dyndbg | *.async_probe) continue ;;
    sysctl.*) [ ! -e "/proc/sys/$(echo "${name#*.}" | tr . /)" ] || continue ;;
    *.*)
      modinfo -n "${name%%.*}" 2>/dev/null | grep -q ^/ || continue
      ! modinfo -p "${name%%.*}" | tr - _ | grep -q "^$(echo "${name#*.}" | tr - _):" || continue ;;
    *) grep -qxF -e "$name" /run/o2lab-init-words || continue ;;
  esac
  echo "the kernel parameter $word has no effect: it is misspelt, or this kernel was built without it"
done
)sh";

/// Each line that the script prints is a warning. The script is empty if a node has nothing to do.
static std::string node_requirements_script(const Requirements& requirements) {
  std::string steps;
  if (!requirements.packages.empty()) steps += "/usr/lib/o2lab/layer/configure-packages\n";
  if (!requirements.modules.empty())
    steps += fmt::format("modprobe -a {}\n", fmt::join(requirements.modules, " "));
  if (!requirements.cmdline.empty())
    steps += fmt::format("set -- {}\n{}", shell_line(requirements.cmdline), kCheckKernelParameters);
  if (steps.empty()) return "";
  return fmt::format(
      "set -e\nout=/run/o2lab-requirements\n[ -e $out ] || {{\n{{\n{}}} >$out.part\nmv $out.part $out\n}}\ncat $out",
      steps);
}

std::vector<std::string> apply_requirements(Node& node, const Requirements& requirements) {
  const std::string script = node_requirements_script(requirements);
  if (script.empty()) return {};
  const CommandResult result = node.run(script, 15min);
  if (!result.ok())
    fail(ErrorKind::input, "{}: cannot set up the required modules and packages: {}", node.name(),
         to_truncated_line(last_line(result.err)));
  return split_lines(result.out);
}

std::vector<std::string> requirement_warnings(Cluster& cluster) {
  const std::vector<Node*> nodes = cluster.running_nodes();
  if (nodes.empty()) return {};
  std::vector<std::string> warnings = apply_requirements(*nodes.front(), cluster.topology().requirements);
  warnings.insert(warnings.end(), cluster.topology().warnings.begin(), cluster.topology().warnings.end());
  return warnings;
}

}  // namespace o2lab
