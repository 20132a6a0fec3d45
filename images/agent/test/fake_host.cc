// SPDX-License-Identifier: GPL-2.0-or-later
#include "fake_host.h"

#include <sys/sysmacros.h>

#include <sstream>

namespace o2member {

namespace {

std::string parent(const std::string& path) {
  return path.substr(0, path.find_last_of('/'));
}

/// A lock that is listed in `all` for its lifetime.
class HeldLock : public NonCopyable {
 public:
  HeldLock(std::multiset<std::string>& all, const std::string& name) : all_(all), at_(all.insert(name)) {}
  ~HeldLock() override { all_.erase(at_); }

 private:
  std::multiset<std::string>& all_;
  std::multiset<std::string>::iterator at_;
};

std::string regions() {
  return std::string(kRoot) + "/lab/heartbeat";
}

}  // namespace

std::string Superblock::bytes() const {
  std::string data(512, '\0');
  data.replace(0, 6, "OCFSV2");
  const auto le32 = [&](size_t at, uint32_t value) {
    for (size_t i = 0; i < 4; ++i) data[at + i] = static_cast<char>(value >> (8 * i));
  };
  le32(0xc0 + 0x20, incompat);
  le32(0xc0 + 0x38, static_cast<uint32_t>(block_bits));
  for (size_t i = 0; i < 16; ++i)
    data[0xc0 + 0x90 + i] = static_cast<char>(std::stoi(uuid.substr(2 * i, 2), nullptr, 16));
  data.replace(0xc0 + 0xa0, stack.size(), stack);
  data[0xc0 + 0xa4] = static_cast<char>(stack_flags);
  data.replace(0xc0 + 0xa8, cluster.size(), cluster);
  return data;
}

FakeHost::FakeHost(const Names& nodes, const std::string& own) : own_(own) {
  add_cluster("lab", nodes, own);
  files["/sys/fs/o2cb/heartbeat_mode"] = "user\n";
  files["/sys/dev/block/8:0/uevent"] = "MAJOR=8\nMINOR=0\nDEVNAME=shared0\n";
  add_disk("/dev/shared0", makedev(8, 0));
  directories_.insert({"/mnt", "/run", "/proc"});
  add_process(2, "kthreadd");
}

void FakeHost::add_process(int pid, const std::string& name) {
  const std::string process = "/proc/" + std::to_string(pid);
  directories_.insert(process);
  files[process + "/comm"] = name + "\n";
}

void FakeHost::set_connections(const std::map<int, int>& unanswered) {
  std::string& table = files["/proc/net/tcp"];
  table =
      "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode\n"
      "   0: 01004D0A:0016 02004D0A:9C40 01 00000000:00000000 00:00000000 00000000 0 0 7\n";  // ssh
  for (const auto& [node, count] : unanswered)
    table += "   1: 01004D0A:1E61 0" + std::to_string(node) +
             "004D0A:9C41 01 00000018:00000000 01:00000040 0000000" + std::to_string(count) + " 0 0 8\n";
}

void FakeHost::add_cluster(const std::string& name, const Names& nodes, const std::string& own) {
  const std::string cluster = std::string(kRoot) + "/" + name;
  directories_.insert({kRoot, cluster, cluster + "/node", cluster + "/heartbeat"});
  files[cluster + "/fence_method"] = "reset\n";
  int number = 0;
  for (const std::string& node : nodes) {
    const std::string dir = cluster + "/node/" + node;
    directories_.insert(dir);
    files[dir + "/num"] = std::to_string(++number) + "\n";
    files[dir + "/local"] = node == own ? "1\n" : "0\n";
    files[dir + "/ipv4_address"] = "10.77.0." + std::to_string(number) + "\n";
    files[dir + "/ipv4_port"] = "7777\n";
  }
}

void FakeHost::forget_cluster(const std::string& name) {
  const std::string cluster = std::string(kRoot) + "/" + name;
  std::erase_if(directories_, [&](const std::string& path) { return is_within(path, cluster); });
  std::erase_if(files, [&](const auto& file) { return is_within(file.first, cluster); });
}

Names FakeHost::members(const std::string& uuid) const {
  Names names;
  for (const auto& [path, target] : links_)
    if (parent(path) == regions() + "/" + uuid) names.insert(last_component(target));
  return names;
}

bool FakeHost::region_exists(const std::string& uuid) const {
  return directories_.contains(regions() + "/" + uuid);
}

bool FakeHost::mounted(const std::string& point) const {
  return std::ranges::any_of(mounts, [&](const Mount& mount) { return mount.point == point; });
}

void FakeHost::add_links(const std::vector<std::string>& nodes, const std::string& uuid) {
  directories_.insert(regions() + "/" + uuid);
  for (const std::string& node : nodes)
    links_[regions() + "/" + uuid + "/" + node] = "../../../../lab/node/" + node;
}

void FakeHost::add_mount(const std::string& point, const std::string& device) {
  mounts.push_back({.major_minor = format_device_number(devices.at(device)),
                    .point = point,
                    .fstype = "ocfs2",
                    .source = device,
                    .super_options = "rw,heartbeat=local"});
}

int FakeHost::record_call(const std::string& call) {
  const auto found = injected_errors.find(call);
  if (found != injected_errors.end()) return found->second;
  calls.push_back(call);
  return 0;
}

bool FakeHost::in_use(const std::string& uuid) const {
  if (domains.contains(uuid)) return true;
  return std::ranges::any_of(mounts, [&](const Mount& mount) {
    return mount.fstype == "ocfs2" && std::ranges::any_of(superblocks, [&](const auto& entry) {
             const auto device = devices.find(entry.first);
             return device != devices.end() && format_device_number(device->second) == mount.major_minor &&
                    entry.second == Superblock{.uuid = uuid}.bytes();
           });
  });
}

// Returns the region's UUID if `link` is a path in an existing region, else an empty string.
std::string FakeHost::find_region(const std::string& link) const {
  return parent(parent(link)) == regions() && directories_.contains(parent(link))
             ? last_component(parent(link))
             : "";
}

int FakeHost::make_directory(const std::string& path) {
  if (directories_.contains(path)) return EEXIST;
  if (path.starts_with(std::string(kRoot) + "/") && parent(path) != regions()) return make_config(path);
  const bool region = parent(path) == regions();
  if (!region && path != "/run/o2member" && path[0] != '/') unexpected_changes.push_back("mkdir " + path);
  if (region && parent(parent(path)) != std::string(kRoot) + "/lab")
    unexpected_changes.push_back("mkdir " + path);
  if (!directories_.contains(parent(path))) return ENOENT;
  if (path != "/run/o2member")
    if (const int error = record_call("mkdir " + (region ? last_component(path) : path)); error != 0)
      return error;
  directories_.insert(path);
  return 0;
}

bool FakeHost::is_node(const std::string& path) const {
  return last_component(parent(path)) == "node" && parent(parent(parent(path))) == kRoot &&
         directories_.contains(path);
}

// Creates a cluster or a node with the attributes that the kernel would add.
int FakeHost::make_config(const std::string& path) {
  if (parent(path) == kRoot) {
    if (!list(kRoot)->empty()) return ENOSPC;
    calls.push_back("mkdir " + last_component(path));
    directories_.insert({path, path + "/node", path + "/heartbeat"});
    files[path + "/fence_method"] = "reset\n";
    return 0;
  }
  if (last_component(parent(path)) != "node" || !directories_.contains(parent(path))) {
    unexpected_changes.push_back("mkdir " + path);
    return EPERM;
  }
  if (const int error = record_call("mkdir " + last_component(path)); error != 0) return error;
  directories_.insert(path);
  files[path + "/num"] = "0\n";
  files[path + "/local"] = "0\n";
  files[path + "/ipv4_address"] = "0.0.0.0\n";
  files[path + "/ipv4_port"] = "0\n";
  return 0;
}

int FakeHost::set_node_attribute(const std::string& path, const std::string& text) {
  const std::string node = parent(path);
  if (const int error = record_call("set " + last_component(node) + "/" + last_component(path) + " " + text);
      error != 0)
    return error;
  if (path == "/sys/fs/o2cb/heartbeat_mode" && !list(kRoot)->empty()) return EBUSY;
  if (last_component(path) == "num") {
    if (files[node + "/ipv4_address"] == "0.0.0.0\n" || files[node + "/ipv4_port"] == "0\n") return EINVAL;
    for (const auto& [file, value] : files)
      if (last_component(file) == "num" && file != path && trimmed(value) == text && text != "0")
        return EEXIST;
  }
  files[path] = text + "\n";
  return 0;
}

int FakeHost::remove_directory(const std::string& path) {
  if (!directories_.contains(path)) return ENOENT;
  if (is_node(path)) {
    if (const int error = record_call("rmdir " + last_component(path)); error != 0) return error;
    for (const auto& [link, target] : links_)
      if (last_component(target) == last_component(path)) return EBUSY;
    std::erase_if(files, [&](const auto& file) { return parent(file.first) == path; });
    directories_.erase(path);
    return 0;
  }
  if (parent(path) != regions()) {
    unexpected_changes.push_back("rmdir " + path);
    return EPERM;
  }
  if (in_use(last_component(path))) return EBUSY;
  if (!members(last_component(path)).empty()) return ENOTEMPTY;
  if (const int error = record_call("rmdir " + last_component(path)); error != 0) return error;
  directories_.erase(path);
  return 0;
}

int FakeHost::make_link(const std::string& target, const std::string& path) {
  const std::string uuid = find_region(path);
  if (uuid.empty() || target[0] != '/') {
    unexpected_changes.push_back("ln " + target + " " + path);
    return EPERM;
  }
  if (!directories_.contains(target)) return ENOENT;
  if (parent(target) != std::string(kRoot) + "/lab/node") return EINVAL;
  const std::string node = last_component(target);
  if (links_.contains(path) || members(uuid).contains(node)) return EEXIST;
  if (const int error = record_call("link " + node); error != 0) return error;
  links_[path] = target;
  return 0;
}

int FakeHost::remove_file(const std::string& path) {
  if (path.starts_with("/run/o2member/")) return files.erase(path) == 1 ? 0 : ENOENT;
  const std::string uuid = find_region(path);
  if (uuid.empty()) {
    unexpected_changes.push_back("rm " + path);
    return EPERM;
  }
  const auto found = links_.find(path);
  if (found == links_.end()) return ENOENT;
  const std::string node = last_component(found->second);
  if (const int error = record_call("unlink " + node); error != 0) return error;
  fenced = fenced || (node == own_ && in_use(uuid));
  links_.erase(found);
  return 0;
}

void FakeHost::throw_if_unreadable(const std::string& path) const {
  const auto found = unreadable.find(path);
  if (found != unreadable.end())
    throw Failure(Ocf::generic, path + " cannot be read: " + errno_text(found->second));
}

std::optional<std::string> FakeHost::link_target(const std::string& path) {
  throw_if_unreadable(path);
  const auto found = links_.find(path);
  return found == links_.end() ? std::nullopt : std::optional(found->second);
}

int FakeHost::write(const std::string& path, const std::string& text) {
  if (files.contains(path) && path.starts_with("/sys/")) return set_node_attribute(path, text);
  if (!path.starts_with("/run/o2member/")) unexpected_changes.push_back("write " + path);
  files[path] = text;
  return 0;
}

std::optional<std::string> FakeHost::read(const std::string& path) {
  throw_if_unreadable(path);
  if (path == "/proc/self/mountinfo") {
    std::ostringstream text;
    int id = 20;
    for (const Mount& mount : mounts)
      text << ++id << " 1 " << mount.major_minor << " / " << mount.point << " rw,relatime shared:1 - "
           << mount.fstype << " " << mount.source << " " << mount.super_options << "\n";
    return text.str();
  }
  const auto found = files.find(path);
  return found == files.end() ? std::nullopt : std::optional(found->second);
}

std::optional<std::string> FakeHost::read_at(const std::string& path, long offset, size_t size,
                                             ReadFrom from) {
  if (!devices.contains(path) || (disk_hangs && from == ReadFrom::disk)) return std::nullopt;
  const auto found = superblocks.find(path);
  return found != superblocks.end() && offset == 2L << 12 ? found->second.substr(0, size)
                                                          : std::string(size, '\0');
}

std::optional<Names> FakeHost::list(const std::string& path) {
  throw_if_unreadable(path);
  if (!directories_.contains(path)) return std::nullopt;
  Names names;
  for (const std::string& directory : directories_)
    if (parent(directory) == path) names.insert(last_component(directory));
  for (const auto& [file, text] : files)
    if (parent(file) == path) names.insert(last_component(file));
  for (const auto& [link, target] : links_)
    if (parent(link) == path) names.insert(last_component(link));
  return names;
}

std::optional<dev_t> FakeHost::block_device(const std::string& path) {
  const auto found = devices.find(path);
  return found == devices.end() ? std::nullopt : std::optional(found->second);
}

CommandResult FakeHost::run(const Argv& argv, const std::function<void()>& while_waiting) {
  const std::string line = joined(argv);
  if (const MaybeResult answer = on_run ? on_run(argv) : std::nullopt) {
    calls.push_back(line);
    return *answer;
  }
  for (const std::string& key : {line, argv[0]})
    if (const auto found = command_results.find(key); found != command_results.end()) {
      calls.push_back(line);
      return found->second;
    }
  if (argv[0] == "debugfs.ocfs2" && argv[2] == "hb") {
    std::string area = "\tnode: node seq generation checksum deadms\n";
    for (const auto& [node, writes] : heartbeat_slots)
      area +=
          "\t0: " + std::to_string(node) + " " + std::to_string(writes ? wall_time() : 0) + " 7f 5e 62000\n";
    return {0, area};
  }
  if (argv[0] == "debugfs.ocfs2") return {0, "\tSlot#   Node#\n" + slots};
  if (argv[0] == "mount") return mount(argv, while_waiting);
  if (argv[0] == "umount" && argv.size() == 3 && argv[1] == "-i") return umount(argv[2], while_waiting);
  if (argv[0] == "umount" && argv.size() == 2) {
    // Without -i, umount(8) would run umount.ocfs2, which is this program.
    const auto top = std::find_if(mounts.rbegin(), mounts.rend(),
                                  [&](const Mount& mount) { return mount.point == argv[1]; });
    if (top != mounts.rend() && top->fstype == "ocfs2")
      unexpected_changes.push_back("umount without -i of " + argv[1]);
    return umount(argv[1], while_waiting);
  }
  calls.push_back(line);
  return {127, "no such program"};
}

bool FakeHost::wait_for_blocking_nodes(Milliseconds timeout, const std::function<void()>& while_waiting) {
  for (const auto deadline = now_ + timeout; set_minus(blocking_nodes, members()) != blocking_nodes;
       while_waiting()) {
    if (now_ >= deadline) return false;
    pause(Milliseconds(100));
  }
  return true;
}

CommandResult FakeHost::mount(const Argv& argv, const std::function<void()>& while_waiting) {
  calls.push_back("mount");
  if (!wait_for_blocking_nodes(seconds(60), while_waiting))
    return {1, "mount.ocfs2: Transport endpoint is not connected"};
  const std::string& device = argv.at(argv.size() - 2);
  if (!members().contains(own_)) return {1, "mount.ocfs2: Invalid argument"};
  if (!directories_.contains(argv.back())) return {32, "mount point does not exist"};
  if (!mount_does_nothing) add_mount(argv.back(), device);
  return {0, ""};
}

CommandResult FakeHost::umount(const std::string& point, const std::function<void()>& while_waiting) {
  calls.push_back("umount " + point);
  if (!wait_for_blocking_nodes(seconds(600), while_waiting)) return {137, "killed after ten minutes"};
  if (busy.contains(point)) return {32, "umount: " + point + ": target is busy."};
  if (umount_does_nothing) return {0, ""};
  const auto found =
      std::find_if(mounts.rbegin(), mounts.rend(), [&](const Mount& mount) { return mount.point == point; });
  if (found == mounts.rend()) return {32, "not mounted"};
  mounts.erase(std::next(found).base());
  return {0, ""};
}

Lock FakeHost::lock(const std::string& name, Milliseconds timeout) {
  throw_if_unreadable("/run/o2member/" + name + ".lock");
  if (!all_locks_taken && !locks_taken.contains(name)) return std::make_unique<HeldLock>(held_locks, name);
  now_ += timeout;
  return nullptr;
}

}  // namespace o2member
