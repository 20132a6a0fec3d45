// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/sweep_requests.h"

#include "caseapi/trigger_engine.h"

namespace o2lab {

namespace {

void run_case_as_scenario(Lab& lab, const std::string& name) {
  const RegisteredCase* one = find_case(name);
  if (one == nullptr || fs::path(one->spec.file).extension() != ".cc")
    fail(ErrorKind::input, "scenario {}: name a C++ case, such as Scenario.Recovery", name);
  if (one->spec.nodes != lab.spec().nodes || effective_stack(one->spec) != effective_stack(lab.spec()))
    fail(ErrorKind::input, "scenario {}: the script needs `# Nodes: {}` and `# Stack: {}`", name,
         one->spec.nodes, effective_stack(one->spec));
  one->body(lab);
}

}  // namespace

std::vector<std::string> handle_sweep_request(Lab& lab, const std::vector<std::string>& words) {
  const auto name_of_victim = [&](int node) { return node == 0 ? "" : lab.node(node).name(); };
  if (words.at(0) == "victim") return {name_of_victim(lab.triggers().section_victim())};
  if (words[0] == "end") {
    std::vector<std::string> out{name_of_victim(lab.triggers().end_section())};
    for (const Node* node : lab.survivors()) out.push_back(node->name());
    return out;
  }
  if (words[0] == "begin")
    lab.triggers().begin_section();
  else
    run_case_as_scenario(lab, words.at(1));
  return {};
}

}  // namespace o2lab
