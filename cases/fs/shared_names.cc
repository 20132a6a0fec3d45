// SPDX-License-Identifier: GPL-2.0-or-later
// Cases in which several nodes create, remove and list the same directory entries at the same time.
#include <gtest/gtest.h>

#include "same_data.h"

namespace o2lab {
namespace shared_names_cases {

/// Makes all nodes operate on the same file names at the same time. Returns one string per node, with a 1 for
/// each name on which the node's operation succeeded and a 0 for the other names.
std::vector<std::string> race_nodes_for_file_names(Lab& lab, size_t name_count,
                                                   const std::string& option = "") {
  std::vector<std::unique_ptr<RemoteProcess>> racers;
  for (Node* node : lab.nodes())
    racers.push_back(node->start(
        fmt::format("exec o2work race /mnt/race --count {} --node {} {}", name_count, node->number(), option),
        [&lab](const StampedLine&) { lab.hub().notify(); }));
  // The nodes proceed in lockstep, because a node that is ahead would win every name without a race.
  for (size_t name = 0; name < name_count; ++name) {
    for (const auto& racer : racers)
      lab.wait_until(fmt::format("all nodes to be ready for name {}", name), 60s, [&] {
        return PredicateResult{racer->lines().size() > name || !racer->running(), "one is not"};
      });
    for (const auto& racer : racers) racer->write("\n");
  }
  std::vector<std::string> out;
  for (const auto& racer : racers) {
    out.push_back(racer->wait(Deadline::in(60s)).check().out);
    std::erase_if(out.back(), [](char c) { return c != '0' && c != '1'; });
  }
  return out;
}

/// Returns the number of the winning node for each name, such as "1213…". Fails the case unless each name has
/// exactly one winner.
std::string winning_node_per_name(Lab& lab, size_t name_count, const std::vector<std::string>& results) {
  std::string out(name_count, '-');
  for (size_t name = 0; name < name_count; ++name) {
    int count = 0;
    for (size_t node = 0; node < results.size(); ++node)
      if (results[node].at(name) == '1') out[name] = static_cast<char>('1' + node), ++count;
    if (count != 1) lab.fail_with_data_corruption(fmt::format("{} nodes got name {}", count, name));
  }
  return out;
}

/// The names are in turn those of a file, a directory, a hard link and a symlink.
void create_and_remove_names_concurrently(Lab& lab, size_t name_count) {
  lab.node(1).sh("mkdir /mnt/race");
  const std::string made = winning_node_per_name(lab, name_count, race_nodes_for_file_names(lab, name_count));
  for (Node* node : lab.nodes()) {
    std::string seen = node->sh(fmt::format("o2work race /mnt/race --look --count {}", name_count), 120s);
    std::erase(seen, '\n');
    expect_same_data(lab, seen, made, "makers of the names as " + node->name() + " sees them");
  }
  winning_node_per_name(lab, name_count, race_nodes_for_file_names(lab, name_count, "--remove"));
  for (Node* node : lab.nodes()) {
    std::string seen = node->sh(fmt::format("o2work race /mnt/race --look --count {}", name_count), 120s);
    std::erase(seen, '\n');
    expect_same_data(lab, seen, std::string(name_count, '-'), "what is left as " + node->name() + " sees it");
  }
}

LAB_CASE(
    SharedNames, OneNodeGetsEachName, Nodes(2),
    Guards(
        "when several nodes create or remove the same file, directory, hard link or symlink at once, exactly one succeeds, and all nodes see its result")) {
  create_and_remove_names_concurrently(lab, 24);
}

LAB_CASE(
    SharedNames, OneNodeGetsEachOfManyNames, Nodes(2), Nightly(),
    Guards("when two nodes create or remove each of 120 names at once, exactly one succeeds for each name")) {
  create_and_remove_names_concurrently(lab, 120);
}

LAB_CASE(
    SharedNames, ListingHasEachNameOnce, Nodes(2), Nightly(),
    Guards(
        "a name that exists throughout is listed exactly once while another node fills and empties the directory")) {
  lab.node(1).sh("mkdir /mnt/list");
  // The names are short enough for glibc to read the directory with one system call.
  const auto changer =
      lab.node(2).start("exec o2work listing /mnt/list --stay 300 --make 250 --node 2 --length 10");
  lab.wait_until("node 2 to have made the names", 60s, [&] {
    return PredicateResult{!changer->lines().empty(), "not yet"};
  });
  const auto lister = lab.node(1).start("exec o2work listing /mnt/list --stay 300");
  lab.let_pass("node 1 lists the directory while node 2 changes it", 10s);
  lister->close_stdin();
  lister->wait(Deadline::in(60s)).check();
  changer->close_stdin();
  changer->wait(Deadline::in(60s)).check();
}

}  // namespace shared_names_cases
}  // namespace o2lab
