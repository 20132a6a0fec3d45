// SPDX-License-Identifier: GPL-2.0-or-later
// The state of a failed case is captured while its faults are still in force.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/files/paths.h"
#include "caseapi/lab.h"
#include "vm/fake_hypervisor_for_test.h"

namespace o2lab {
namespace last_look_test {

using testing::ElementsAre;

/// A lab whose nodes are powered off.
class FailureStateCapture : public testing::Test {
 protected:
  FailureStateCapture() : cluster_({&events_, &hub_, &hypervisor_, &readers_, nullptr}, plan(), nullptr) {}
  ~FailureStateCapture() override {
    std::error_code ignored;
    fs::remove_all(dir_, ignored);
  }
  ClusterPlan plan() {
    ClusterPlan out;
    out.topology.nodes = out.nodes = 2;
    out.volumes = 1;
    out.kernel = &kernel_;
    out.image = &image_;
    out.runtime_dir = out.disk_dir = out.log_dir = dir_;
    out.naive_disk = true;
    return out;
  }
  std::vector<std::string> faults() const {
    std::vector<std::string> out;
    for (const Event& event : events_.since(0, [](const Event& e) { return e.source == "fault"; }))
      out.push_back(event.kind);
    return out;
  }

  const fs::path dir_ = make_runtime_dir();
  EventLog events_;
  WaitHub hub_;
  FakeHypervisor hypervisor_;
  ReaderLoop readers_;
  KernelBuild kernel_;
  ImageBuild image_;
  Cluster cluster_;
  O2cb o2cb_{cluster_, hub_};
  FenceOracle oracle_;
  CaseRecord record_;
  CaseSpec spec_;
  Lab lab_{spec_, cluster_, o2cb_, hub_, events_, oracle_, record_};
};

TEST_F(FailureStateCapture, HappensBeforeTheFaultsAreRemoved) {
  std::vector<std::vector<std::string>> seen;
  hub_.on_before_release([&] {
    if (std::uncaught_exceptions() > 0) seen.push_back(faults());
  });
  try {
    const Undo cut = lab_.cut({1}, {2});
    fail(ErrorKind::timeout, "waited for ever");
  } catch (const Error&) {
    EXPECT_THAT(seen, ElementsAre(ElementsAre("network_fault")));
  }
  EXPECT_THAT(faults(), ElementsAre("network_fault", "network_fault_over"));
}

}  // namespace last_look_test
}  // namespace o2lab
