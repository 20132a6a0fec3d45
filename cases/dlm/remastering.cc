// SPDX-License-Identifier: GPL-2.0-or-later
// A case in which locks get a new master while nodes wait for them. It uses dlmfs (see dlmfs.cc), whose
// requests are not preceded by a null lock as those of flock are.
#include <gtest/gtest.h>

#include "fs/session.h"
#include "same_data.h"

namespace o2lab {
namespace remastering_cases {

constexpr int kMaster = 3;

/// The state of a request when its master goes away.
enum class Request {
  first,       ///< on the master's list of blocked locks
  conversion,  ///< on the master's list of converting locks
  unanswered,  ///< sent to the master, which has not received it
  lookup,      ///< the node is still asking who the master is
};

/// How the master goes away.
enum class Departure {
  leaves,
  leaves_slowly,  ///< a request arrives while the master migrates the lock
  dies,
};

struct Lock {
  std::string name;
  int holder, waiter;
  bool is_held_shared, is_wanted_shared;
  Request request;
};

/// Returns the state of each lock of which `node` is the master, such as "EX 1, waiting PR 2". Null locks are
/// left out. A master must also record a reference for each other node, or it may forget the lock.
std::map<std::string, std::string> locks_mastered_by(Node& node, const std::string& domain) {
  std::map<std::string, std::string> out;
  const NodeNumbers& numbers = node.plan().numbers;
  std::string name;
  NodeSet references;
  bool is_master = false;
  for (const std::string& line :
       split_lines(node.sh("cat /sys/kernel/debug/o2dlm/" + domain + "/locking_state"))) {
    const std::vector<std::string> fields = split_at(line, ',');
    if (line.starts_with("NAME:")) name = line.substr(5);
    if (line.starts_with("LRES:")) is_master = numbers.node_of(std::stoi(fields.at(1))) == node.number();
    if (line.starts_with("RMAP:")) references = numbers.nodes_of(parse_nodes(line.substr(5)));
    if (!line.starts_with("LOCK:") || !is_master || name == "$RECOVERY") continue;
    // The fields are the version, the list, the mode, the mode of a conversion, and the node.
    const std::string& mode = fields.at(fields.at(1) == "1" ? 3 : 2);
    if (mode == "0") continue;
    const int owner = numbers.node_of(std::stoi(fields.at(4)));
    out[name] += fmt::format("{}{}{} {}", out[name].empty() ? "" : ", ", fields[1] == "0" ? "" : "waiting ",
                             mode == "3" ? "PR" : "EX", owner);
    if (owner != node.number() && !references.contains(owner)) out[name] += " without a reference";
  }
  return out;
}

/// A domain whose locks are all mastered by node 3. Each lock has a holder and a waiter, in every combination
/// of nodes and modes, so that it does not matter which node becomes the new master.
class ContendedDomain {
 public:
  ContendedDomain(Lab& lab, const std::string& domain, Departure departure) : lab_(lab), domain_(domain) {
    lab.step("take the locks of domain " + domain);
    // A master migrates one lock at a time.
    if (departure == Departure::leaves_slowly)
      add(1, 2, false, false, Request::unanswered);
    else
      add_combinations(departure == Departure::dies);
    for (const int node : {kMaster, 1, 2})
      (shells_[node] = Session::bash(lab, lab.node(node)))
          ->run_silent(fmt::format("rm -f /tmp/{0}*; mkdir /dlm/{0}; cd /dlm/{0}", domain));
    // The first node that requests a lock becomes its master.
    for_each_lock([](const Lock&) { return std::pair(kMaster, ": >$f"); });
    for_each_lock([](const Lock& one) {
      return std::pair(one.waiter, one.request == Request::conversion ? ": >$f" : ":");
    });
    for_each_lock([](const Lock& one) { return std::pair(one.holder, "echo old >$f"); });
    // A node keeps the exclusive mode until another node asks for the lock.
    for_each_lock([](const Lock& one) { return std::pair(kMaster, one.is_held_shared ? ": <$f" : ":"); });
    for_each_lock([](const Lock& one) {
      return std::pair(one.holder,
                       one.is_held_shared ? "exec {fd}<$f; let $f=fd" : "exec {fd}<>$f; let $f=fd");
    });
    // touch creates the files and tries to lock them, which fails, but tells the node who the master is.
    for (const int node : {1, 2}) {
      std::string files;
      for (const Lock& one : locks_)
        if (one.waiter == node && one.request != Request::lookup) files += " " + one.name;
      if (!files.empty()) shells_[node]->run_silent("touch" + files);
    }
    start_requests(false);
    wait_for_states({kMaster},
                    [](const Lock& one) { return is_late(one.request) ? "" : contended_state(one); });
  }

  void master_leaves() {
    lab_.step("the master leaves");
    leave(kMaster);
  }

  void master_leaves_slowly() {
    lab_.step("the master leaves over a slow link");
    const Undo slow = lab_.degrade_links({{kMaster, 1}}, {.delay = 1s, .match = LinkPolicy::Match::tcp_port});
    Session& master = *shells_[kMaster];
    master.run_silent(fmt::format(
        "rm *; cd /; rmdir /dlm/{} & in_kernel dlm_send_one_lockres || echo no lock migrates", domain_));
    start_requests(true);
    master.run_silent("wait $!");
    master.end();
  }

  void master_dies() {
    lab_.step("the master dies");
    const Undo paused = lab_.pause(lab_.node(kMaster));
    start_requests(true, "in_kernel o2net_send_message || echo $f is not pending");
    lab_.kill(lab_.node(kMaster));
  }

  void expect_grants_in_turn() {
    wait_for_states({1, 2}, [](const Lock& one) {
      return one.holder == kMaster ? fmt::format("EX {}", one.waiter) : contended_state(one);
    });
    lab_.step("release the locks");
    for_each_lock([&](const Lock& one) {
      return std::pair(one.waiter,
                       one.holder == kMaster ? ":" : "[ ! -e /tmp/$f ] || echo $f was granted twice");
    });
    for_each_lock([](const Lock& one) {
      if (one.holder == kMaster) return std::pair(one.waiter, ":");
      return std::pair(one.holder, one.is_held_shared ? "fd=${!f}; exec {fd}<&-"
                                                      : "fd=${!f}; echo new >&$fd; exec {fd}<&-");
    });
    for (const int node : {1, 2}) shells_[node]->run_silent("[ -z \"$waiters\" ] || wait $waiters");
    // The value is lost only if no survivor has held the lock exclusively.
    for (const Lock& one : locks_) {
      const std::string value = shells_[one.waiter]->run(fmt::format("echo $(</tmp/{})", one.name));
      const bool was_written = one.holder != kMaster && !one.is_held_shared;
      if (was_written || value != "\n")
        expect_same_data(lab_, value, was_written ? "new\n" : "old\n", "the value of " + one.name);
    }
    lab_.step("pass the locks back");
    for_each_lock([](const Lock& one) { return std::pair(3 - one.waiter, ": >$f"); });
    wait_for_states({1, 2}, [](const Lock& one) { return fmt::format("EX {}", 3 - one.waiter); });
    for (const int node : {1, 2}) leave(node);
  }

 private:
  static bool is_late(Request request) {
    return request == Request::unanswered || request == Request::lookup;
  }
  static std::string contended_state(const Lock& one) {
    return fmt::format("{} {}, waiting {} {}", one.is_held_shared ? "PR" : "EX", one.holder,
                       one.is_wanted_shared ? "PR" : "EX", one.waiter);
  }

  void add(int holder, int waiter, bool is_held_shared, bool is_wanted_shared, Request request) {
    locks_.push_back({fmt::format("{}{}", domain_, locks_.size()), holder, waiter, is_held_shared,
                      is_wanted_shared, request});
  }

  void add_combinations(bool master_dies) {
    for (const int waiter : {1, 2})
      for (const Request request :
           {Request::first, Request::conversion, Request::unanswered, Request::lookup}) {
        if (!master_dies && is_late(request)) continue;
        add(3 - waiter, waiter, false, false, request);
        if (request != Request::lookup) add(3 - waiter, waiter, false, true, request);
        add(3 - waiter, waiter, true, false, request);
        if (master_dies) add(kMaster, waiter, false, false, request);
      }
  }

  /// `command` returns a node and a shell command for a lock. The shell variable f has the name of the lock.
  void for_each_lock(const std::function<std::pair<int, std::string>(const Lock&)>& command) {
    std::map<int, std::string> scripts;
    for (const Lock& one : locks_) {
      const auto [node, text] = command(one);
      scripts[node] += fmt::format("f={}; {}\n", one.name, text);
    }
    for (const auto& [node, script] : scripts) shells_.at(node)->run_silent(script);
  }

  /// Each waiter stores the value of its lock in /tmp, and releases the lock.
  void start_requests(bool late, const char* after_each = "") {
    for_each_lock([&](const Lock& one) {
      // A waiter closes the descriptors that it inherits, because they would keep the node's locks held.
      const std::string request = fmt::format(
          "(for fd in {{10..60}}; do exec {{fd}}<&-; done; exec 3{}$f; read -r -n 3 -d '' v <&3; echo $v >/tmp/$f) & "
          "waiters+=\" $!\"; {}",
          one.is_wanted_shared ? "<" : "<>", after_each);
      return std::pair(one.waiter, is_late(one.request) == late ? request : ":");
    });
  }

  /// Waits until each lock has its expected state on its master. An empty state is not checked.
  void wait_for_states(const NodeSet& masters, const std::function<std::string(const Lock&)>& expected) {
    lab_.hub().wait(
        "the locks to have their expected holders and waiters", Deadline::in(recovery_latest(lab_) + 30s),
        [&] {
          std::map<std::string, std::string> seen;
          for (Node* node : lab_.nodes(masters))
            for (const auto& [name, state] : locks_mastered_by(*node, domain_)) seen[name] += state;
          for (const Lock& one : locks_)
            if (const std::string state = expected(one); !state.empty() && seen[one.name] != state)
              return PredicateResult{
                  false, fmt::format("{} is \"{}\", not \"{}\"", one.name, seen[one.name], state)};
          return PredicateResult{true, ""};
        },
        500ms, WaitHub::Ask::polled);
  }

  void leave(int node) {
    shells_[node]->run_silent("rm *; cd /; rmdir /dlm/" + domain_);
    shells_[node]->end();
  }

  Lab& lab_;
  const std::string domain_;
  std::vector<Lock> locks_;
  std::map<int, std::unique_ptr<Session>> shells_;
};

LAB_CASE(
    Remastering, WaitersKeepTheirPlace, AnyShape("reversed"), OnStack("o2cb"), Until(Ready::heartbeat),
    Guards(
        "when the master of a lock leaves or dies, a node that waits for its first grant or a conversion gets the lock and its value after the holder, and not before")) {
  ContendedDomain migrated(lab, "migrated", Departure::leaves);
  migrated.master_leaves();
  migrated.expect_grants_in_turn();

  ContendedDomain migrating(lab, "migrating", Departure::leaves_slowly);
  migrating.master_leaves_slowly();
  migrating.expect_grants_in_turn();

  ContendedDomain recovered(lab, "recovered", Departure::dies);
  const size_t before = lab.events().position();
  recovered.master_dies();
  lab.wait_event("the recovery of the locks", before, recovery_latest(lab) + 30s,
                 line_of(0, "o2dlm: End recovery"));
  recovered.expect_grants_in_turn();
}

}  // namespace remastering_cases
}  // namespace o2lab
