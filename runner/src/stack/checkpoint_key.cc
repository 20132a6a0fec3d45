// SPDX-License-Identifier: GPL-2.0-or-later
#include "stack/checkpoint_key.h"

#include <unistd.h>

#include <array>

#include "base/error.h"
#include "base/files/archive.h"
#include "base/files/paths.h"
#include "base/files/sha256.h"
#include "base/text/valid_text.h"
#include "cluster/suite_disk.h"
#include "cluster/volume_disks.h"
#include "kernel/build_record.h"
#include "stack/stack.h"
#include "vm/domain_xml.h"
#include "vm/kvm_approval.h"

namespace o2lab {

namespace {

constexpr size_t kKeyHexDigits = 16;

/// Returns the domain XML of a node, with fixed values for everything that differs between runs: file paths,
/// sockets and port numbers.
std::string normalized_domain_xml(ClusterPlan plan, int number) {
  plan.runtime_dir = "/runtime";
  // A checkpoint can be restored with any lab clock, unless its guests were booted with a non-default clock
  // rate.
  plan.clock = {plan.clock.rate == 1 ? "" : "/clock", "/clock-library", plan.clock.rate};
  NodeSpec spec = spec_of(node_plan(plan, number));
  spec.name = "node";
  spec.kernel = "/kernel";
  if (!spec.initrd.empty()) spec.initrd = "/initrd";
  spec.root_image = "/root-image";
  spec.modules_image = "/modules";
  spec.ssh_port = 1;
  spec.cluster_socket = "/switch";
  for (int volume = 0; volume < plan.volumes; ++volume)
    for (Disk& device : scsi_devices_of_volume(plan.topology, volume, "/disk"))
      spec.disks.push_back(std::move(device));
  // The content of the disk with the user's test suite is not part of the checkpoint key. All such disks have
  // the same size, and a node reads the disk only after the case has started. Otherwise the set-up script
  // identifies the content.
  if (suite_disk(plan.topology)) spec.disks.push_back({Disk::Kind::raw_file, "/suite", "suite"});
  for (Disk& disk : private_disks(plan.topology, "/private")) spec.disks.push_back(std::move(disk));
  return domain_xml(spec);
}

}  // namespace

nlohmann::json checkpoint_inputs(const ClusterPlan& plan, Ready ready, const std::string& hypervisor) {
  const std::string kernel = build_record_of(*plan.kernel).hash;
  const std::string image = image_record_of(*plan.image).hash;
  if (kernel.empty() || image.empty()) return nullptr;
  // A checkpoint would leave a copy of the user's volume in the cache, and its first mount is part of the
  // test.
  if (!plan.topology.requirements.disk_image.empty()) return nullptr;
  nlohmann::json steps = nlohmann::json::array();
  for (const StackStep& step : steps_until(plan, ready)) steps.push_back(step.scripts);
  nlohmann::json out = {{"format", kCheckpointFormatVersion},
                        {"hypervisor", hypervisor},
                        {"flavour", plan.kernel->flavour},
                        {"kernel", kernel},
                        {"image", image},
                        {"nodes", plan.nodes},
                        {"volumes", plan.volumes},
                        {"disk_size", plan.topology.disk_size},
                        {"machine", normalized_domain_xml(plan, 1)},
                        {"steps", sha256_of(json_text(steps))}};
  if (const StorageRow& storage = storage_of(plan.topology); storage.boot_scripts != nullptr) {
    const StorageBootScripts scripts = storage.boot_scripts(plan.volumes);
    out["storage"] = sha256_of(scripts.start + scripts.attach);
  }
  if (plan.accel == Accel::kvm) out["cpu"] = host_cpu_hash();
  for (const auto& [node, build] : plan.kernels) {
    const std::string own = build_record_of(*build).hash;
    if (own.empty()) return nullptr;
    out["kernels"][std::to_string(node)] = own;
  }
  return out;
}

ClusterPlan without_disks_and_requirements(ClusterPlan plan) {
  plan.extra_cmdline = node_plan(plan, 1).extra_cmdline;
  plan.topology.requirements = {};
  plan.topology.stack = Topology().stack;  // needs nothing of the kernel or the image
  plan.topology.storage = kPlainStorage;
  plan.topology.file.clear();  // see suite_disk()
  plan.volumes = 0;
  return plan;
}

std::map<int, nlohmann::json> base_checkpoint_inputs(const ClusterPlan& plan, const std::string& hypervisor) {
  std::map<int, nlohmann::json> out;
  const ImageRecord image = image_record_of(*plan.image);
  // The init of an older image, as in a bundle, cannot attach disks after a restore.
  if (image.hash.empty() || !image.base_checkpoints) return out;
  // The hash of a kernel build covers its modules too, so the files that boot are identified by their
  // content.
  std::map<fs::path, std::string> digests{{"", ""}};
  const auto digest = [&](const fs::path& file) {
    if (!digests.contains(file)) digests[file] = digest_of(file).sha256;
    return digests[file];
  };
  const ClusterPlan bare = without_disks_and_requirements(plan);
  for (int node = 1; node <= plan.nodes; ++node) {
    out[node] = {{"format", kCheckpointFormatVersion},
                 {"hypervisor", hypervisor},
                 {"boot", digest(kernel_of(plan, node).boot)},
                 {"initrd", digest(kernel_of(plan, node).initrd)},
                 {"image", image.hash + build_record_of(kernel_of(plan, node)).root_disk_hash},
                 {"machine", normalized_domain_xml(bare, node)}};
    if (plan.accel == Accel::kvm) out[node]["cpu"] = host_cpu_hash();
  }
  return out;
}

fs::path checkpoint_dir() {
  std::array<char, 65> host{};  // HOST_NAME_MAX
  if (::gethostname(host.data(), host.size() - 1) != 0) fail_errno("gethostname");
  return cache_dir() / "checkpoints" / host.data();
}

std::string checkpoint_key(const nlohmann::json& inputs) {
  return sha256_of(json_text(inputs)).substr(0, kKeyHexDigits);
}

}  // namespace o2lab
