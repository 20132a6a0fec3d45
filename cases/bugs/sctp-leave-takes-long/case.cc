// SPDX-License-Identifier: GPL-2.0-or-later
#include "cases/dlm_case.h"

namespace o2lab {
namespace {

LAB_CASE(Bug, SctpLeaveTakesLong, OnStack("dlm"), DlmOver("sctp"), Nightly(),
         Guards("a node that unmounts closes its SCTP connections without running into a timeout")) {
  const size_t before = lab.events().position();
  for (Node* node : lab.nodes()) lab.stack().umount(*node);
  const auto late = lab.events().since(before, line_of(0, "shutdown timed out"));
  EXPECT_TRUE(late.empty()) << "node " << late.front().node << ": " << late.front().fields.value("text", "");
}

}  // namespace
}  // namespace o2lab
