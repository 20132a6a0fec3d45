// SPDX-License-Identifier: GPL-2.0-or-later
// The checks of ScenarioCluster for the stacks on which o2member sets the membership links.
#include <fmt/ranges.h>

#include "stack/managed_stack.h"
#include "stack/pacemaker.h"
#include "sweep/scenario_cluster.h"

namespace o2lab {

void ScenarioCluster::check_manager() {
  if (!has_membership_agent(lab_.topology().stack)) return;
  check_dead_nodes_are_unlinked();
  if (has_pacemaker(lab_.spec().ready)) check_pacemaker_is_idle();
}

// The lock domain does not show a link that remains, because the recovery master also tells its peers of the
// death.
void ScenarioCluster::check_dead_nodes_are_unlinked() {
  lab_.step("wait for the removal of the links");
  const Deadline end = Deadline::in(step_limit());
  for (Node* dead : lab_.nodes()) {
    if (dead->running()) continue;
    std::optional<PredicateResult> links;  // empty during a query, which has a timeout of its own
    const auto query = [&] {
      links.reset();
      return links.emplace(is_unlinked(*dead, lab_.survivors()));
    };
    try {
      lab_.hub().wait("the removal of the links", end, query, 3s, WaitHub::Ask::polled);
    } catch (const Error& error) {
      if (error.kind() != ErrorKind::timeout || !links) throw;
      end_with("a dead node is still a member", fmt::format("{} after {}", links->last, human(step_limit())));
    }
  }
}

void ScenarioCluster::check_pacemaker_is_idle() {
  on({lab_.survivors().front()->number()}, "wait for Pacemaker's transition", "crm_resource --wait");
  const PacemakerView view = Pacemaker::running_on(lab_.cluster(), lab_.hub()).view();
  if (!view.failures.empty())
    end_with("an action of Pacemaker has failed", fmt::format("{}", fmt::join(view.failures, "\n")));
  for (const Node* node : lab_.survivors()) {
    const auto state = view.nodes.find(node->number());
    if (state == view.nodes.end() || !state->second.online || state->second.unclean)
      end_with("Pacemaker has given up a living node", node->name() + " is offline or about to be fenced");
  }
}

void ScenarioCluster::leave_volume_to_lab() {
  // Pacemaker must not react when the lab unmounts the volume for its audits.
  if (has_pacemaker(lab_.spec().ready))
    on({lab_.survivors().front()->number()}, "leave the volume to the lab",
       "crm_attribute --name maintenance-mode --update true");
}

}  // namespace o2lab
