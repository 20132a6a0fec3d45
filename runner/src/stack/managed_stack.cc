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
          const std::vector<Node*> running = parts_.cluster.running_nodes();
          if (parts_.cluster.size() > 2 && 2 * std::ssize(running) <= parts_.cluster.size())
            return PredicateResult{true, ""};
          for (Node* node : running)
            if (node != &dead && !node->suspended() && has_membership_link(*node, dead))
              return PredicateResult{false, node->name() + " still has its link"};
          return PredicateResult{true, ""};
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

bool has_membership_link(Node& viewer, const Node& member) {
  constexpr const char* kScript =
      "for l in /sys/kernel/config/cluster/*/heartbeat/*/{}; do [ ! -L $l ] || exit 0; done; exit 1";
  return viewer.run(fmt::format(kScript, member.name())).ok();
}

std::unique_ptr<ClusterStack> make_managed_stack(const StackParts& parts, Duration fencing) {
  return std::make_unique<ManagedStack>(parts, fencing);
}

}  // namespace o2lab
