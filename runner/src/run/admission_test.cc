// SPDX-License-Identifier: GPL-2.0-or-later
#include "run/admission.h"

#include <gtest/gtest.h>

#include <thread>

#include "caseapi/topology_file.h"

namespace o2lab {
namespace admission_test {

RegisteredCase case_with_nodes(int nodes) {
  RegisteredCase one;
  one.spec.nodes = nodes;
  return one;
}

HostResources by_nodes(const RegisteredCase& one) {
  return {static_cast<uint64_t>(one.spec.nodes) << 30, one.spec.nodes};
}

TEST(Admission, WithoutKvmWorkersExceedCpusByAtMostOne) {
  EXPECT_LE(static_cast<unsigned>(parallel_worker_count(0, Accel::tcg)),
            std::thread::hardware_concurrency() + 1);
}

TEST(Admission, WorkersGrowWithTheHost) {
  EXPECT_EQ(automatic_worker_count(128, Accel::automatic), 129);
  EXPECT_GT(automatic_worker_count(8, Accel::kvm), 32) << "with KVM, labs mostly wait";
  EXPECT_EQ(automatic_worker_count(1024, Accel::tcg), kMaxWorkers);
}

TEST(Admission, AdmitsCasesUpToTheMemoryAndCpuLimits) {
  const RegisteredCase three = case_with_nodes(3), five = case_with_nodes(5);
  const Admission by_memory({uint64_t{8} << 30, 100}, by_nodes);
  EXPECT_TRUE(by_memory.fits({&three}, five));
  EXPECT_FALSE(by_memory.fits({&five}, five));
  EXPECT_FALSE(by_memory.fits({&three, &three}, three));
  const Admission by_cores({uint64_t{1} << 50, 8}, by_nodes);
  EXPECT_TRUE(by_cores.fits({&three}, five));
  EXPECT_FALSE(by_cores.fits({&five}, five));
}

TEST(Admission, ACaseThatIsTooLargeForTheHostRunsByItself) {
  const RegisteredCase sixteen = case_with_nodes(16), one = case_with_nodes(1);
  const Admission small({uint64_t{4} << 30, 4}, by_nodes);
  EXPECT_TRUE(small.fits({}, sixteen));
  EXPECT_FALSE(small.fits({&one}, sixteen));
}

TEST(Admission, BusyHostAdmitsNoFurtherCase) {
  const RegisteredCase one = case_with_nodes(1);
  bool busy = true;
  const Admission host({uint64_t{8} << 30, 100}, by_nodes, [&](const HostResources&) { return busy; });
  EXPECT_FALSE(host.fits({&one}, one));
  EXPECT_TRUE(host.fits({}, one)) << "otherwise no case would ever run";
  busy = false;
  EXPECT_TRUE(host.fits({&one}, one));
}

TEST(Admission, UsesTheTopologyOfTheCase) {
  const Admission here = Admission::for_this_host("lab", "");
  const RegisteredCase two = case_with_nodes(2);
  EXPECT_TRUE(here.fits({}, two));
  EXPECT_FALSE(here.fits(std::vector<const RegisteredCase*>(10000, &two), two));
}

TEST(Admission, DebugKernelAndClusterManagerEachDoubleTheWeight) {
  CaseSpec spec = case_with_nodes(3).spec;
  const auto vcpus = [&](const char* topology, const char* kernel) {
    return resources_for_case(spec, find_topology(topology), kernel).vcpus;
  };
  EXPECT_EQ(vcpus("three-node", "lab"), 3);
  EXPECT_EQ(vcpus("three-node", "debug"), 6);
  EXPECT_EQ(vcpus("stack-three-node", "lab"), 6);
  EXPECT_EQ(vcpus("stack-three-node", "debug"), 12);
  spec.kernels = {{2, "debug@none"}};
  EXPECT_EQ(vcpus("three-node", "lab"), 4);
}

TEST(Admission, ChargesAllMemoryOnlyToNodesThatMayUseIt) {
  CaseSpec spec = case_with_nodes(2).spec;
  const auto mib = [&](const char* kernel) {
    return resources_for_case(spec, find_topology("three-node"), kernel).memory >> 20;
  };
  EXPECT_EQ(mib("lab"), 2 * 384U) << "an unknown case";
  spec.suite = "SharedChanges";
  spec.name = "Content";
  EXPECT_EQ(mib("lab"), 2 * 288U);
  EXPECT_EQ(mib("debug"), 2 * 384U);
  EXPECT_EQ(resources_for_case(spec, find_topology("stack-three-node"), "lab").memory >> 20, 2 * 640U);
  spec.kernels = {{2, "kasan"}};
  EXPECT_EQ(mib("lab"), 288U + 640U);
}

TEST(Admission, ServersCountAlthoughTheCaseHasNoNodes) {
  const HostResources servers =
      resources_for_case(case_with_nodes(0).spec, find_topology("three-node"), "lab");
  const HostResources nodes = resources_for_case(case_with_nodes(3).spec, find_topology("three-node"), "lab");
  EXPECT_GT(servers.memory, nodes.memory);
  EXPECT_GT(servers.vcpus, nodes.vcpus);
}

}  // namespace admission_test
}  // namespace o2lab
