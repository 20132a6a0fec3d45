// SPDX-License-Identifier: GPL-2.0-or-later
// A fake of Pacemaker's command-line tools, and the test fixture for the mount helpers.
#pragma once

#include "fake_host.h"
#include "mount_helper.h"

namespace o2member {

/// Simulates Pacemaker's tools on a FakeHost, with an in-memory CIB. This machine is node1.
class FakeCrm {
 public:
  explicit FakeCrm(FakeHost& host);

  bool running = true;
  std::string resources;                          ///< XML of the CIB's resources section
  std::string constraints;                        ///< XML of the CIB's constraints section
  std::map<std::string, std::string> attributes;  ///< transient attributes of this node
  std::vector<std::string> failures;              ///< <failure> elements for crm_mon
  std::string nodes = "<node name=\"node1\" online=\"true\" standby=\"false\" maintenance=\"false\"/>";
  std::string quorum = "true";
  std::string policy = "freeze";  ///< no-quorum-policy
  std::string simulated;          ///< the actions that crm_simulate reports
  std::string simulated_cib;      ///< the CIB that was passed to crm_simulate
  /// Called after an attribute has been set, to simulate Pacemaker's reaction.
  std::function<void(const std::string& name, const std::string& value)> on_attribute;

  void fail(const std::string& action, const std::string& reason, int call = 1);
  std::string cib() const;

 private:
  std::optional<CommandResult> run(const Argv& argv);
  CommandResult change(const Argv& argv);
  CommandResult show() const;

  FakeHost& host_;
};

/// Returns the XML of an o2member clone for this device and directory, as an administrator might write it.
std::string clone_xml(const std::string& id, const std::string& device, const std::string& directory,
                      const std::string& options = "");

/// Runs the mount helpers on node1. /dev/sda is the kernel's name of the disk, and /dev/shared0 is its name
/// on all nodes.
class MountHelperTest : public testing::Test {
 protected:
  MountHelperTest();
  FakeHost host;
  FakeCrm crm{host};
  /// The id of the clone that the template creates for the fake host's volume.
  const std::string id = std::string("volume-") + kUuid;

  /// Makes the fake Pacemaker mount and unmount the volume on request, as the resource agent would.
  void simulate_agent();
  void mount_as_agent();
  void stop_as_agent();
  /// mount() and umount() return the error text, or an empty string on success.
  std::string mount(MountRequest request = {.device = "/dev/sda", .directory = "/mnt", .options = {"rw"}}) {
    return error_of([&] { MountHelper(host).mount(request); });
  }
  std::string umount(UmountRequest request = {.target = "/mnt"}) {
    return error_of([&] { status = MountHelper(host).umount(request); });
  }
  int status = 0;  ///< exit status of the last umount()
};

}  // namespace o2member
