// SPDX-License-Identifier: GPL-2.0-or-later
#include "check.h"

#include <algorithm>

#include "health.h"
#include "manager.h"
#include "progress.h"
#include "sbd.h"
#include "volume.h"

namespace o2member {

namespace {

constexpr Milliseconds kMaxHealthRecordAge{60'000};
constexpr const char* kNodeManagerModule = "ocfs2_nodemanager";
/// Every version of the DKMS packages has this directory.
constexpr const char* kModulePackageDir = "/usr/lib/ocfs2-membership";
/// Since version 0.3, the DKMS packages install this program. It prints each problem with its remedy.
constexpr const char* kModuleStatusProgram = "/usr/lib/ocfs2-membership/status";
constexpr int kStatusModulesAreOld = 3;

/// Throws Failure with `text`, followed on a new line by `remedy`, the shell command that fixes the problem.
[[noreturn]] void fail_with_remedy(const std::string& text, const std::string& remedy) {
  fail(text + "\n    " + remedy);
}

std::string format_utc(std::time_t when) {
  std::tm utc{};
  char text[32] = {};
  return std::strftime(text, sizeof text, "%Y-%m-%d %H:%M UTC", ::gmtime_r(&when, &utc)) > 0 ? text : "?";
}

std::string shell_quoted(const std::string& text) {
  return "'" + replaced(text, "'", "'\\''") + "'";
}

}  // namespace

Check::Check(Host& host, GetNodes get_nodes, CheckOptions options, ProbePort probe_port,
             ConfigfsSync::Resolve resolve)
    : host_(host),
      get_nodes_(std::move(get_nodes)),
      options_(std::move(options)),
      probe_port_(std::move(probe_port)),
      resolve_(std::move(resolve)),
      user_named_device_(!options_.device.empty()),
      crm_(host) {}

bool Check::check_this_node(const Print& print) {
  const bool has_modules = run_check("modules", &Check::check_modules);
  if (has_modules) run_check("updates", &Check::check_kernel_updates);
  run_check("heartbeat", &Check::check_heartbeat);
  run_check("corosync", &Check::check_corosync);
  // The remaining checks need corosync's node list, which check_corosync() has stored in nodes_ if corosync
  // responded.
  if (nodes_) {
    run_check("manager", &Check::check_cluster_manager);
    run_check("sbd", &Check::check_sbd);
    if (pacemaker_node_name_) run_check("fencing", &Check::check_fencing);
    const bool has_volume = run_check("volume", &Check::check_volume);
    run_check("network", &Check::check_network);
    if (has_volume && run_check("mount", &Check::check_mount)) run_check("progress", &Check::check_progress);
  }
  if (!passed_checks_.empty() && !is_blocked_)
    print(local_node_name() + ": ready: " + joined(passed_checks_, ", ") + "\n");
  for (const std::string& text : warnings_) print(local_node_name() + ": WARNING " + text + "\n");
  for (const std::string& text : failed_checks_) print(local_node_name() + ": MISSING " + text + "\n");
  return failed_checks_.empty();
}

bool Check::run_check(const std::string& topic, std::string (Check::*check)()) {
  try {
    const std::string note = (this->*check)();
    passed_checks_.push_back(note.empty() ? topic : topic + " (" + note + ")");
    return true;
  } catch (const Failure& failure) {
    failed_checks_.push_back(topic + ": " + failure.what());
    return false;
  }
}

void Check::fail_as_blocked(const std::string& text) {
  is_blocked_ = true;
  fail(text);
}

std::string Check::check_modules() {
  if (host_.read(kHeartbeatModePath)) return {};
  const std::string release = host_.read_trimmed("/proc/sys/kernel/osrelease");
  const CommandResult modinfo = host_.run({"modinfo", "-F", "version", kNodeManagerModule});
  if (modinfo.status != 0 || trimmed(modinfo.output).empty()) {
    // If one of the packages is installed, advice to install the other would switch the set of fixes.
    if (host_.read(kModuleStatusProgram)) check_kernel_updates();
    const std::string package =
        host_.is_directory(kModulePackageDir) ? "" : "./ocfs2-membership-core-dkms_*.deb ";
    fail_with_remedy(
        "Linux " + release + " has no modules that support OCFS2 membership from a cluster manager",
        "apt install " + package + "linux-headers-" + release);
  }
  if (host_.is_directory(std::string("/sys/module/") + kNodeManagerModule))
    fail_with_remedy("the kernel's own modules are loaded, not those of the ocfs2-membership package",
                     "reboot");
  const CommandResult loaded = host_.run({"modprobe", "-a", kNodeManagerModule, "ocfs2_stack_o2cb", "ocfs2"});
  if (loaded.output.find("Key was rejected") != std::string::npos)
    fail_with_remedy("Secure Boot refuses the modules: their key is not enrolled",
                     "mokutil --import /var/lib/dkms/mok.pub && reboot");
  if (!host_.read(kHeartbeatModePath))
    fail("the OCFS2 kernel modules cannot be loaded: " + trimmed(loaded.output));
  return {};
}

// Old modules are only a warning, because the node works and a rolling update must be able to go on. A kernel
// without modules is a failure, because the node would not return from its next reboot.
std::string Check::check_kernel_updates() {
  if (!host_.read(kModuleStatusProgram)) {
    // Modules without a version are part of the kernel's own build.
    if (!host_.read(std::string("/sys/module/") + kNodeManagerModule + "/version")) return {};
    if (!host_.is_directory(kModulePackageDir))
      fail_with_remedy(
          "the package of the loaded modules is removed, so this node cannot mount the volume after a reboot",
          "apt install ./ocfs2-membership-core-dkms_*.deb    # or ocfs2-membership-dkms");
    warnings_.emplace_back(
        "updates: this version of ocfs2-membership-dkms hides Debian's later OCFS2 fixes, and cannot report whether the next kernel has modules\n"
        "    apt install ./ocfs2-membership-dkms_*.deb    # version 0.3 or later");
    return "with a warning";
  }
  const CommandResult status = host_.run({kModuleStatusProgram});
  if (status.status == 0) return {};
  if (status.status != kStatusModulesAreOld)
    fail(status.output.empty() ? status.error_text(kModuleStatusProgram) : trimmed(status.output));
  warnings_.push_back("updates: " + trimmed(status.output));
  return "with a warning";
}

// A heartbeat mode other than "user" is a problem only if configfs already has a cluster. Otherwise the agent
// sets the mode when it first starts a volume.
std::string Check::check_heartbeat() {
  const std::string mode = trimmed(host_.read(kHeartbeatModePath).value_or("user"));
  const Names clusters = list_clusters(host_, kConfigfsClusterDir);
  if (mode != "user" && !clusters.empty())
    fail_with_remedy("the heartbeat mode is " + mode + ", and cluster " + joined(clusters, ", ") + " uses it",
                     "systemctl disable --now ocfs2 o2cb");
  if (host_.run({"systemctl", "is-enabled", "ocfs2"}).status != 0) return {};
  warnings_.emplace_back(
      "heartbeat: the service ocfs2 is enabled, which kills the programs that use the volume at a shutdown\n"
      "    systemctl disable ocfs2    # and stop those programs yourself before the next shutdown");
  return "with a warning";
}

std::string Check::check_corosync() {
  try {
    nodes_ = get_nodes_(options_.link);
  } catch (const Failure& failure) {
    fail_with_remedy(failure.what(), "systemctl enable --now corosync");
  }
  validate_corosync_nodes(*nodes_);
  for (const ClusterNode& node : nodes_->nodes)
    if (resolve_(node.address).starts_with("127."))
      fail(node.name + " has the address " + node.address +
           ", which other nodes cannot reach: set nodelist in /etc/corosync/corosync.conf");
  const Names clusters = list_clusters(host_, kConfigfsClusterDir);
  if (clusters.empty()) return {};
  if (clusters.contains(cluster_name())) {
    const Names retired =
        retired_nodes(host_, std::string(kConfigfsClusterDir) + "/" + cluster_name(), *nodes_);
    if (retired.empty()) return {};
    warnings_.push_back("corosync: the kernel still has " + joined(retired, ", ") +
                        ", unlike corosync's nodelist, so a node that restarts may be unable to mount\n"
                        "    o2member sync");
    return "with a warning";
  }
  fail_with_remedy(
      "the kernel has cluster " + joined(clusters, ", ") + ", and corosync has " + cluster_name(),
      "systemctl disable --now ocfs2 o2cb");
}

std::string Check::check_cluster_manager() {
  pacemaker_node_name_ = crm_.local_pacemaker_name();
  if (pacemaker_node_name_) {
    if (const std::string unavailable_reason =
            crm_.query_status("", *pacemaker_node_name_).unavailable_reason;
        !unavailable_reason.empty())
      fail(unavailable_reason);
    return {};
  }
  if (HealthChecker(host_, kWatchHealthRecordName, {}).last_check_is_older_than(kMaxHealthRecordAge))
    fail_with_remedy("`o2member watch` hangs or has exited",
                     "systemctl kill -s KILL o2member-watch; systemctl start o2member-watch");
  // Without Pacemaker, the volume can be mounted once the watch has made this node a member.
  if (volume_members().contains(local_node_name())) return {};
  fail_with_remedy(
      "Pacemaker is not running here, and `o2member watch` has not made this node a member of a volume",
      "systemctl enable --now pacemaker");
}

std::string Check::check_sbd() {
  const std::vector<std::string> disks = sbd_disks(host_, {});
  if (disks.empty()) return {};
  for (const std::string& disk : disks)
    if (host_.run({"sbd", "-d", disk, "dump"}).status != 0)
      fail_with_remedy(disk + " (from /etc/default/sbd) is not a usable sbd disk on this node",
                       "sbd -d " + disk + " create");
  const std::string pid = host_.read_trimmed("/run/sbd.pid");
  if (pid.empty() || !host_.is_directory("/proc/" + pid))
    fail_with_remedy("sbd is not running, so a fence message would not reset this node",
                     "systemctl enable sbd && systemctl restart corosync pacemaker");
  check_sbd_reads_own_slot(host_, local_node_name());
  return {};
}

std::string Check::check_fencing() {
  const Xml status(host_.run(kCrmMonNodesCommand).output);
  if (status.get("summary/cluster_options/@stonith-enabled") == "false")
    fail_with_remedy("fencing is disabled in Pacemaker, so a failed node would never be recovered",
                     "crm_attribute --name stonith-enabled --update true");
  const auto fenced = parse_fence_times(status);
  std::vector<std::string> notes;
  std::vector<std::string> unfenced;
  for (const ClusterNode& node : peers()) {
    if (Xml(host_.run({"stonith_admin", "--list", node.name, "--output-as=xml"}).output)
            .all(".//item")
            .empty())
      unfenced.push_back(node.name);
    notes.push_back(node.name +
                    (fenced.contains(node.name) ? " " + format_utc(fenced.at(node.name)) : " not tried"));
  }
  if (unfenced.empty()) {
    if (status.get("summary/cluster_options/@no-quorum-policy") != "stop") return joined(notes, ", ");
    fail_with_remedy(
        "Pacemaker is set to stop the volume when quorum is lost, but that stop cannot succeed, so a network outage would reset all nodes",
        "crm_attribute --name no-quorum-policy --update freeze");
  }
  const std::string no_device = "no device that fences " + joined(unfenced, ", ");
  if (!crm_.cib().all("configuration/resources//primitive[@class='stonith']").empty())
    fail_with_remedy("Pacemaker's fencer on this node knows " + no_device +
                         ", although one is configured; kill the fencer, and Pacemaker will restart it",
                     "kill -9 $(pidof pacemaker-fenced)");
  if (sbd_disks(host_, {}).empty())
    fail("Pacemaker has " + no_device + ": see FENCING BY SBD in o2member(8)");
  fail_with_remedy("Pacemaker has " + no_device, "cibadmin --modify --xml-file /usr/share/o2member/sbd.xml");
}

std::string Check::check_volume() {
  // Check the disks first, because the reads below would block on a hung disk.
  for (const Mount& mount : clustered_ocfs2_mounts(host_))
    if (const std::string error = disk_error(host_, mount); !error.empty())
      fail_as_blocked(error + ": restore the paths to the disk, or reset this node");
  if (options_.device.empty()) find_volume();
  const std::string& device = options_.device;
  if (!host_.block_device(device)) fail(device + " is not a block device on this node");
  const auto volume = Volume::read(host_, device);
  if (!volume) fail_with_remedy(device + " holds no OCFS2 volume", mkfs_command(device));
  volume->check(device, cluster_name());
  if (!options_.uuid.empty() && options_.uuid != volume->uuid)
    fail(device + " is a different volume on this node: use a path in /dev/disk/by-uuid or /dev/disk/by-id");
  options_.uuid = volume->uuid;
  check_uuid_is_unique(host_, volume->uuid);
  return {};
}

std::string Check::check_mount() {
  for (const Mount& mount : clustered_ocfs2_mounts(host_)) {
    if (read_uuid(host_, mount.source) != options_.uuid) continue;
    const std::string holders =
        VolumeHolders::find(host_, {.device_path = mount.source, .major_minor = mount.major_minor})
            .description();
    return "on " + mount.point + (holders.empty() ? "" : ", used by " + holders);
  }
  const std::string text = options_.device + " is not mounted";
  if (!pacemaker_node_name_) fail_with_remedy(text, "mount -t ocfs2 " + options_.device + " DIRECTORY");
  for (const ManagedVolume& managed : crm_.volumes()) {
    if (read_uuid(host_, managed.device) != options_.uuid) continue;
    const CrmStatus view = crm_.query_status(managed.primitive, *pacemaker_node_name_);
    if (view.failures.empty())
      fail_with_remedy(text, "mount -t o2member " + managed.device + " " + managed.directory);
    fail_with_remedy(
        text + ", because its " + view.failures.back().action_name +
            " has failed: " + view.failures.back().reason,
        "crm_resource --cleanup --resource " + managed.primitive + " --node " + *pacemaker_node_name_);
  }
  fail_with_remedy(text, "mount -t o2member -o everywhere " + options_.device + " DIRECTORY");
}

// Devices are grouped by UUID, so that several paths to one disk count as one volume.
void Check::find_volume() {
  std::map<std::string, std::string> found;
  for (const std::string& device : ocfs2_devices(host_))
    if (const std::string uuid = read_uuid(host_, device);
        !uuid.empty() && (options_.uuid.empty() || uuid == options_.uuid))
      found.emplace(uuid, device);
  if (found.size() > 1)
    fail("there are several OCFS2 volumes on this node: pass the device to check as an argument");
  if (found.empty() && !options_.uuid.empty())
    fail("no disk on this node holds the OCFS2 volume with UUID " + options_.uuid);
  if (found.empty()) fail_with_remedy("no disk on this node holds an OCFS2 volume", mkfs_command("DEVICE"));
  options_.device = found.begin()->second;
}

std::string Check::check_network() {
  const Names connected = volume_members();
  if (connected.contains(local_node_name())) {
    const Names linked = set_minus(connected, {local_node_name()});
    const Names unconnected = set_minus(
        linked, O2netConnections::read_for_peers(
                    host_, ConfigfsCluster::find(host_, kConfigfsClusterDir, cluster_name()), linked)
                    .working);
    if (!unconnected.empty())
      fail_as_blocked("OCFS2 has no working connection to " + joined(unconnected, ", ") +
                      ": check corosync link " + std::to_string(options_.link) + " and TCP port " +
                      std::to_string(options_.port) + ", or fence the node at one end of the connection");
  }
  // The TCP port of a volume member is not probed, because its kernel logs an error when this node opens a
  // second connection.
  for (const ClusterNode& node : peers()) {
    if (connected.contains(node.name)) continue;
    if (const std::string error = probe_port_(resolve_(node.address), options_.port); !error.empty())
      fail(node.name + " (" + node.address + ") cannot be reached on TCP port " +
           std::to_string(options_.port) + ", which the firewall of that node must allow: " + error);
  }
  return {};
}

std::string Check::check_progress() {
  if (const auto region = Region::find(host_, kConfigfsClusterDir, options_.uuid))
    if (const Names silent = members_that_do_not_write(host_, *region, options_.device); !silent.empty())
      fail_as_blocked("the volume gets no writes from " + joined(silent, ", ") +
                      ": check that each of these nodes runs and that its disk takes writes, or fence it");
  if (const Names tasks = tasks_blocked_on_cluster_locks(host_); !tasks.empty())
    fail_as_blocked("these tasks have waited for another node for " +
                    std::to_string(kMaxLockWait / std::chrono::seconds(1)) + " s: " + joined(tasks, ", ") +
                    "; look for errors in the kernel logs of all nodes");
  return {};
}

bool Check::check_other_nodes(const Print& print) {
  std::string command = "PATH=$PATH:/usr/sbin:/sbin o2member check --nodes own --link " +
                        std::to_string(options_.link) + " --port " + std::to_string(options_.port);
  if (!options_.cluster.empty()) command += " --cluster " + shell_quoted(options_.cluster);
  if (!options_.uuid.empty()) command += " --uuid " + options_.uuid;
  if (user_named_device_) command += " " + shell_quoted(options_.device);
  bool ready = true;
  for (const ClusterNode& node : nodes_ ? peers() : std::vector<ClusterNode>{}) {
    const std::string& target = resolve_(node.name).empty() ? node.address : node.name;
    const CommandResult result =
        host_.run({"ssh", "-o", "BatchMode=yes", "-o", "ConnectTimeout=10", "root@" + target, command});
    print(result.status <= 1
              ? result.output
              : node.name + ": MISSING ssh: cannot run the check remotely: " + trimmed(result.output) +
                    "\n    o2member check --nodes own    # run this on that node\n");
    ready = ready && result.status == 0;
  }
  return ready;
}

std::string Check::local_node_name() const {
  if (nodes_)
    for (const ClusterNode& node : nodes_->nodes)
      if (node.id == nodes_->local_node_id) return node.name;
  return trimmed(host_.read("/proc/sys/kernel/hostname").value_or("this node"));
}

Names Check::volume_members() {
  Names members;
  for (const std::string& uuid : list_regions(host_, std::string(kConfigfsClusterDir) + "/" + cluster_name()))
    if (const auto region = Region::find(host_, kConfigfsClusterDir, uuid)) members.merge(region->members());
  return members;
}

std::string Check::mkfs_command(const std::string& device) const {
  return "mkfs.ocfs2 -N " + std::to_string(std::max<size_t>(8, nodes_ ? nodes_->nodes.size() : 0)) +
         " --cluster-stack=o2cb --cluster-name=" + cluster_name() + " " + device;
}

std::string Check::cluster_name() const {
  return options_.cluster.empty() && nodes_ ? nodes_->cluster : options_.cluster;
}

std::vector<ClusterNode> Check::peers() const {
  std::vector<ClusterNode> peers = nodes_->nodes;
  std::erase_if(peers, [this](const ClusterNode& node) { return node.id == nodes_->local_node_id; });
  return peers;
}

}  // namespace o2member
