// SPDX-License-Identifier: GPL-2.0-or-later
#include "stack/managed_stack.h"

#include "stack/corosync.h"

namespace o2lab {

namespace {

class ManagedStack : public ClusterStack {
 public:
  ManagedStack(const StackParts& parts, Duration fencing)
      : ClusterStack(parts), o2cb_(o2cb_user_stack().make(parts)), fencing_(fencing) {}

  // A fence that is still due would power the node off again. Without quorum, none is.
  void wait_may_boot(const Node& dead) override {
    // Cases on Pacemaker restart a node at moments of their own choice.
    if (parts_.cluster.topology().stack != "watch") return;
    parts_.hub.wait(
        fmt::format("the others to fence {} before it boots", dead.name()),
        Deadline::in(bounds().dead_latest + 60s),
        [&] {
          std::vector<Node*> running = parts_.cluster.running_nodes();
          if (parts_.cluster.size() > 2 && 2 * std::ssize(running) <= parts_.cluster.size())
            return PredicateResult{true, ""};
          std::erase_if(running, [&](const Node* node) { return node == &dead || node->suspended(); });
          return is_unlinked(dead, running);
        },
        2s, WaitHub::Ask::polled);
  }

  std::string mount_script(int volume) const override { return o2cb_->mount_script(volume); }
  NodeSet members(Node& node, int volume) override { return o2cb_->members(node, volume); }
  std::optional<int> dropped_in(const Event& event) const override { return o2cb_->dropped_in(event); }
  std::optional<int> joined_in(const Event& event) const override { return o2cb_->joined_in(event); }

  StackBounds bounds() const override {
    const Duration fenced = Corosync::detected_latest(parts_.cluster.size()) + fencing_;
    return {.dead_earliest = Corosync::kTokenTimeout,
            .dead_latest = fenced,
            .cut_off_earliest = Corosync::kTokenTimeout,
            .cut_off_latest = fenced,
            .fences_itself = false,
            .harmless_pause = Corosync::kTokenTimeout / 4};
  }

 private:
  const std::unique_ptr<ClusterStack> o2cb_;
  const Duration fencing_;
};

}  // namespace

PredicateResult is_unlinked(const Node& member, const std::vector<Node*>& viewers) {
  constexpr const char* kListLinks =
      "for l in /sys/kernel/config/cluster/*/heartbeat/*/{}; do [ ! -L $l ] || echo $l; done";
  for (Node* viewer : viewers)
    if (!viewer->run(fmt::format(kListLinks, member.name())).check().out.empty())
      return {false, fmt::format("{} has the link of {}", viewer->name(), member.name())};
  return {true, ""};
}

std::unique_ptr<ClusterStack> make_managed_stack(const StackParts& parts, Duration fencing) {
  return std::make_unique<ManagedStack>(parts, fencing);
}

}  // namespace o2lab
