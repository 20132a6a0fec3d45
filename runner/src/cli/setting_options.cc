// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/setting_options.h"

#include "base/error.h"
#include "caseapi/case_stacks.h"
#include "caseapi/setting_values.h"
#include "report/formats/terminal_text.h"
#include "reproducer/reproducer_file.h"
#include "suite/test_result.h"

namespace o2lab {

Args::Option add_setting_option(Args& args, std::vector<SettingValue>& values, const Setting& row) {
  const auto add_value = [&row, &values](const std::string& text) {
    values.push_back({row.name, text, row.option});
    if (const std::string error = setting_error(values.back()); !error.empty())
      throw Error(ErrorKind::input, error);
  };
  return args.add_repeated_callback(row.option, add_value, row.help);
}

void add_setting_options(Args& args, std::vector<SettingValue>& values, std::string_view except) {
  for (const Setting& row : all_settings())
    if (row.option != nullptr && row.option != except) add_setting_option(args, values, row).group("Set-up");
}

void apply_setting_options(const std::vector<SettingValue>& values, const RegisteredCase& one) {
  modify_case(one.full_name(), [&](CaseSpec& spec) {
    const bool is_script = is_case_file(spec.file);
    for (const SettingValue& value : values) {
      const bool is_suite_timeout = spec.suite == kExternalSuiteName && value.name == "Timeout";
      if (const Setting* row = find_setting(value.name);
          row != nullptr && row->only_scripts && !is_script && !is_suite_timeout)
        reject_setting(value,
                       one.full_name() + " is not a script or a reproducer: run it without this option");
      apply_setting(value, spec);
    }
    if (is_script && last_value_of(spec.settings, "Topology") == nullptr) {
      spec.topology.clear();  // the default depends on the number of nodes
      apply_stack_defaults(spec);
    }
  });
}

void check_script_against_options(const CaseSpec& spec, const RunOptions& run) {
  if (!is_case_file(spec.file)) return;
  const Topology topology = topology_of_case(spec, run.topology);
  const SettingValue* nodes = last_value_of(spec.settings, "Nodes");
  // A topology of the run may be too small for some of its cases, each of which then reports that.
  if (nodes != nullptr && spec.nodes > topology.nodes &&
      (run.topology.empty() || run.topology == kAutoTopology))
    reject_setting(*nodes, fmt::format("topology {} has only {} nodes: choose a larger one", topology.name,
                                       topology.nodes));
  if (const SettingValue* kernels = last_value_of(spec.settings, "Kernels");
      kernels != nullptr && spec.kernels.upper_bound(spec.nodes) != spec.kernels.end())
    reject_setting(*kernels, fmt::format("the case has only {} nodes", spec.nodes));
  if (const SettingValue* own = last_value_of(spec.settings, "Topology");
      own != nullptr && effective_topology_name(spec, run.topology) != effective_topology_name(spec, ""))
    print_remark("warning: {}: the command line selects {} instead", own->place, topology.name);
  if (spec.real_time && run.clock && !run.clock->is_real_time())
    print_remark("warning: {} runs in real time: --clock applies only to scripts with `# Clock: auto`",
                 spec.file);
}

}  // namespace o2lab
