// SPDX-License-Identifier: GPL-2.0-or-later
#include "caseapi/case_spec.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "judge/result.h"

namespace o2lab {
namespace case_spec_test {

using Kernels = std::map<int, std::string>;

CaseSpec spec_of(const std::vector<CaseOption>& options) {
  CaseSpec spec;
  for (const CaseOption& option : options) option(spec);
  return spec;
}

TEST(KernelsOfACase, ListOnlyNodesThatDifferFromTheMainKernel) {
  const Topology plain;
  EXPECT_EQ(kernels_in(spec_of({}), plain, "lab"), Kernels{});
  const CaseSpec mixed = spec_of({KernelOf(1, "lab"), KernelOf(2, "@none"), KernelOf(3, "debug")});
  EXPECT_EQ(kernels_in(mixed, plain, "lab"), (Kernels{{2, "lab@none"}, {3, "debug"}}));
  EXPECT_EQ(kernels_in(mixed, plain, "debug"), (Kernels{{1, "lab"}, {2, "debug@none"}}));
  EXPECT_EQ(kernels_in(spec_of({OnKernel("kasan"), KernelOf(2, "@05")}), plain, "lab"),
            (Kernels{{2, "kasan@05"}}));
}

TEST(KernelsOfACase, ComeFromTheTopologyUnlessTheCaseOverridesThem) {
  Topology topology;
  topology.kernels = {"", "@none", "stock"};
  EXPECT_EQ(kernels_in(spec_of({}), topology, "lab"), (Kernels{{2, "lab@none"}, {3, "stock"}}));
  EXPECT_EQ(kernels_in(spec_of({KernelOf(2, "lab"), KernelOf(1, "debug")}), topology, "lab"),
            (Kernels{{1, "debug"}, {3, "stock"}}));
  EXPECT_EQ(kernels_in(spec_of({Nodes(2)}), topology, "lab"), (Kernels{{2, "lab@none"}}))
      << "there is no node 3";
}

TEST(KernelsOfACase, AreStoredInTheResult) {
  CaseResult result;
  result.kernels = {{2, "lab@none"}, {11, "debug"}};
  EXPECT_EQ(nlohmann::json(result).get<CaseResult>().kernels, result.kernels);
  EXPECT_FALSE(nlohmann::json(CaseResult()).contains("kernels"));
}

TEST(TopologyOfACase, ScriptOfABugKeepsItsTimeouts) {
  CaseSpec spec = spec_of({OnTopology("five-node")});
  spec.settings.emplace_back().name = "Topology";
  EXPECT_EQ(effective_topology_name(spec, "kernel-defaults"), "kernel-defaults");
  spec.suite = kBugSuite;
  EXPECT_EQ(effective_topology_name(spec, "kernel-defaults"), "five-node");
  EXPECT_EQ(effective_topology_name(spec, "smp"), "five-node");
  EXPECT_EQ(effective_topology_name(spec, "sixteen-node"), "sixteen-node");
  spec.topology = "kernel-defaults";
  EXPECT_EQ(effective_topology_name(spec, "smp"), "smp");
}

TEST(TopologyOfACase, RunTopologyOverridesItButKeepsTheStackImage) {
  ::setenv("O2LAB_ROOT", (fs::path(O2LAB_TESTDATA) / "../..").c_str(), 1);
  const CaseSpec stack = spec_of({OnTopology("stack-three-node")});
  EXPECT_EQ(effective_topology_name(stack, ""), "stack-three-node");
  EXPECT_EQ(effective_topology_name(stack, "kernel-defaults"), "stack-kernel-defaults");
  EXPECT_EQ(effective_topology_name(stack, "one-node"), "one-node") << "lab/ has no stack-one-node";
  EXPECT_EQ(effective_topology_name(spec_of({OnTopology("five-node")}), "kernel-defaults"),
            "kernel-defaults");
  ::unsetenv("O2LAB_ROOT");
}

}  // namespace case_spec_test
}  // namespace o2lab
