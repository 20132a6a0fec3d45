// SPDX-License-Identifier: GPL-2.0-or-later
#include <cerrno>
#include <cstring>
#include <utility>

#include "watch.h"

namespace o2member {

bool SharedFences::ask(uint32_t node, const char* name, Clock::time_point missed, Clock::time_point now) {
  if (running_[node] != 0 && missed <= began_[node]) return true;
  if (++last_ == 0) ++last_;
  if (!helper_.ask(node, last_, name)) return false;
  running_[node] = last_;
  began_[node] = now;
  return true;
}

bool SharedFences::next(Result& result) {
  Helper::Result ended{};
  while (helper_.next(ended)) {
    if (running_[ended.node] != ended.ticket) continue;
    running_[ended.node] = 0;
    result = {.node = ended.node, .began = began_[ended.node], .success = ended.success};
    return true;
  }
  return false;
}

void AwaitedFences::ask(uint32_t node, uint32_t ticket, Clock::time_point missed) {
  asked_.set(node);
  tickets_[node] = ticket;
  missed_[node] = missed;
}

void AwaitedFences::answer(const SharedFences::Result& result, WatchCore& core, Clock::time_point now) {
  if (!asked_.test(result.node)) return;
  asked_.reset(result.node);
  core.fence_ended(result.node, tickets_[result.node], result.success && missed_[result.node] <= result.began,
                   now);
}

VolumeWatch::VolumeWatch(Host& host, SharedFences& fences, WatchGroup& watches, const ClusterTree& tree,
                         const std::string& uuid, const WatchCore::Patience& patience,
                         Unconfirmed unconfirmed)
    : ProcessGroup(host),
      host_(host),
      fences_(fences),
      watches_(watches),
      tree_(tree),
      region_(host, tree_, uuid),
      core_(*this, own_number(), patience),
      unconfirmed_(std::move(unconfirmed)) {}

NodeSet numbers_of(const ClusterNodes& nodes) {
  NodeSet numbers;
  for (const ClusterNode& node : nodes.nodes) {
    if (node.id > static_cast<uint32_t>(kLastNode))
      fail("corosync has a node " + std::to_string(node.id) + ": OCFS2's numbers end at " +
           std::to_string(kLastNode));
    numbers.set(node.id);
  }
  if (nodes.own > static_cast<uint32_t>(kLastNode) || !numbers.test(nodes.own))
    fail("this machine is none of the nodes that corosync has");
  return numbers;
}

void VolumeWatch::prepare_names(const ClusterNodes& nodes) {
  configured_ = numbers_of(nodes);
  for (const ClusterNode& node : nodes.nodes) fence_names_[node.id] = node.name;
  tree_ = ClusterTree::find(host_, tree_.root(), tree_.name());
  needs_names_ = false;
  core_.configure(configured_);
  for (const auto& [name, number] : tree_.nodes()) {
    if (number < 0 || number >= static_cast<long>(kMaxNodes)) continue;
    const auto at = static_cast<size_t>(number);
    if (names_[at] != name) paths_[at] = tree_.region_path(uuid()) + "/" + name;
    names_[at] = name;
    // configfs keeps a node's old name for as long as a volume is mounted.
    if (fence_names_[at].empty()) fence_names_[at] = name;
  }
}

NodeSet VolumeWatch::linked_now() {
  NodeSet linked;
  const auto links = region_.take_over();
  for (size_t number = 0; number < kMaxNodes; ++number) {
    const auto found = links.find(names_[number]);
    if (names_[number].empty() || found == links.end()) continue;
    paths_[number] = tree_.region_path(uuid()) + "/" + found->second;
    linked.set(number);
  }
  return linked;
}

void VolumeWatch::connect(uint64_t session, const ClusterNodes& nodes) {
  prepare_names(nodes);
  const NodeSet linked = linked_now();
  const uint32_t called = open();
  if (called != own_number())
    throw Failure(Ocf::args, "corosync's nodeid of this machine is " + std::to_string(called) +
                                 ", and its number in configfs " + std::to_string(own_number()));
  core_.begin(linked, configured_, session);
  join("o2member:" + uuid());
}

void VolumeWatch::message(uint32_t from, const void* data, size_t size) {
  Message message;
  if (Message::decode(data, size, message)) core_.received(from, message, Clock::now());
}

void VolumeWatch::changed(const NodeSet& members, const NodeSet& joined, const NodeSet& left,
                          const NodeSet& lost) {
  core_.group(members, joined, left, lost, Clock::now());
}

bool VolumeWatch::leave() {
  if (!host_.tries([this] { region_.leave(); })) return false;
  if (say_good_bye()) return true;
  host_.say("corosync does not take the good-bye of " + uuid() + ": the others may have this node fenced");
  return false;
}

bool VolumeWatch::link(uint32_t node) {
  if (names_[node].empty()) {
    needs_names_ = true;
    return false;
  }
  // o2net takes a rebooted node only after its last old link is gone, of whichever volume.
  if (node != own_number() && unconfirmed_ && unconfirmed_(node)) return false;
  // A mount.ocfs2 that fails removes the region while it is empty.
  host_.make_directory(tree_.region_path(uuid()));
  // EEXIST is no success: a link that this watch has not made may be of an earlier life of the node.
  const int error = host_.make_link(tree_.node_path(names_[node]), paths_[node]);
  if (error == 0) {
    tell("o2member: member of %s: %s\n", uuid().c_str(), names_[node].c_str());
  } else if (error != last_error_) {
    tell("o2member: the kernel refuses to link %s into %s: %s\n", names_[node].c_str(), uuid().c_str(),
         std::strerror(error));
  }
  last_error_ = error;
  return error == 0;
}

bool VolumeWatch::unlink(uint32_t node) {
  const int error = host_.remove_file(paths_[node]);
  tell("o2member: no member of %s any more: %s%s%s\n", uuid().c_str(), names_[node].c_str(),
       error == 0 ? "" : ": ", error == 0 ? "" : std::strerror(error));
  return error == 0 || error == ENOENT;
}

bool VolumeWatch::in_recovery(uint32_t node) {
  try {
    const bool recovering = o2member::in_recovery(host_, uuid(), static_cast<long>(node));
    blind_ = false;
    return recovering;
  } catch (const Failure& failure) {
    if (!std::exchange(blind_, true)) host_.say(uuid() + ": " + failure.what());
    return true;  // asked again at the next look
  }
}

bool VolumeWatch::send(const Message& message) {
  const Message::Bytes bytes = message.encode();
  return multicast(bytes.data(), bytes.size());
}

void VolumeWatch::inquire(uint64_t number) {
  watches_.send({.type = Inquiry::Type::question, .number = number, .uuid = uuid()});
}

bool VolumeWatch::fence(uint32_t node, uint32_t ticket, Clock::time_point missed) {
  const char* name = fence_names_[node].c_str();
  awaited_.ask(node, ticket, missed);
  const bool asked = *name != '\0' && fences_.ask(node, name, missed, host_.now());
  if (asked) {
    tell("o2member: %s: fencing %s\n", uuid().c_str(), name);
  } else {
    awaited_.forget(node);
    tell("o2member: %s: fencing of node %u (%s) cannot be asked for\n", uuid().c_str(), node, name);
  }
  return asked;
}

}  // namespace o2member
