// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "caseapi/lab.h"
#include "workload/operation_log.h"

namespace o2lab {
namespace {

LAB_CASE(
    Bug, MessageLostAtIdleTimeout, Nightly(), Nodes(3),
    Guards(
        "no DLM message is lost when the network is silent for longer than the idle timeout, and work resumes afterwards")) {
  const auto history = lab.history({1, 2, 3}, HistoryPlan{.threads = 6, .pause = 5ms});
  for (const int node : {1, 2, 3}) history->wait_for(node, 30, 120s);
  const size_t before = lab.events().position();
  {
    const Undo cut = lab.cut({3}, {1, 2});
    for (const int node : {1, 2, 3})
      lab.wait_event(fmt::format("node {} to report an idle peer", node), before,
                     lab.topology().idle_timeout + 15s, line_of(node, "has been idle for"));
  }
  lab.step("the network is back");
  for (const int node : {1, 2, 3}) history->wait_for(node, 30, lab.topology().dead_latest() + 60s);
  history->stop();
  lab.check_history(*history, lab.survivors());
}

}  // namespace
}  // namespace o2lab
