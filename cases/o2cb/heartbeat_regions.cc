// SPDX-License-Identifier: GPL-2.0-or-later
// Cases that start and stop disk heartbeat regions through configfs, without ocfs2-tools.
#include "bugs/kernel_bugs.h"
#include "o2cb/simulated_peers.h"

namespace o2lab::simulated_peers {
namespace heartbeat_regions_cases {

constexpr int kThreshold = 4;
constexpr Duration kDeadTime = kThreshold * Topology::heartbeat_period;

/// Returns the process IDs of the heartbeat threads.
std::string heartbeat_threads(const RealNode& node) {
  return node.sh(
      "cd /proc; for pid in [0-9]*; do read -r name < $pid/comm || continue; case $name in o2hb-*) echo $pid; esac; done");
}

void expect_not_started(const RealNode& node, const DiskRegion& region) {
  EXPECT_EQ(node.sh(fmt::format("cat {0}/dev {0}/pid", region.dir())), "");
  EXPECT_EQ(heartbeat_threads(node), "");
  EXPECT_EQ(node.read_debugfs("o2hb/livenodes"), "|");
}

/// Writes dead_threshold and returns its value afterwards. The kernel ignores a value without an error.
int try_threshold(const RealNode& node, int value) {
  return std::stoi(node.sh(fmt::format("cd heartbeat; echo {} > dead_threshold; cat dead_threshold", value)));
}

void expect_own_block(const RealNode& node, const DiskRegion& region, uint64_t generation) {
  const Sector sector = region.read(kSelf);
  const uint64_t sequence = decode_heartbeat(sector, kSectorBytes).at(0).sequence;
  EXPECT_EQ(
      sector,
      encode({.sequence = sequence, .node = kSelf, .generation = generation, .dead_ms = kDeadTime / 1ms}));
  EXPECT_NEAR(static_cast<double>(sequence), std::stod(node.sh("date +%s")), 10)
      << "hb_seq is the node's time";
}

void check_refused_starts(const RealNode& node, const DiskRegion& region) {
  node.lab().step("start with invalid parameters");
  const std::string with_disk = " 3<>" + o2cb_script::device(0);
  for (const char* value : {"3x", "99", "2147483647", "4 4</dev/null"})
    EXPECT_EQ(node.call(fmt::format("write {}/dev {}{}", region.dir(), value, with_disk)), "EINVAL") << value;
  EXPECT_EQ(node.sh("cd heartbeat; mkdir empty; o2work call write empty/dev 3" + with_disk + "; rmdir empty"),
            "EINVAL")
      << "no location";
  node.sh(fmt::format("echo 1024 > {}/block_bytes", region.dir()));
  EXPECT_EQ(region.start(), "EINVAL") << "not the sector size";
  node.sh(fmt::format("echo {} > {}/block_bytes", kSectorBytes, region.dir()));
  if (!avoid_known_bug(node.lab(), "local-flag-stays-cleared")) {
    node.set_local(false);
    EXPECT_EQ(region.start(), "EINVAL") << "no local node";
    node.set_local(true);
  }
  {
    const Undo fault = node.lab().fault_disk(node.lab().node(1), disk_eio().reads());
    EXPECT_EQ(region.start(), "EIO");
  }
  expect_not_started(node, region);
  EXPECT_EQ(region.read(kSelf), Sector(kSectorBytes));
  node.take_log().expect({{"Unable to stabilize", 0}});
}

/// A start needs three steady iterations, and is aborted after nine iterations.
void check_aborted_starts(const RealNode& node, const DiskRegion& region) {
  node.lab().step("start while writes fail");
  {
    const Undo fault = node.lab().fault_disk(node.lab().node(1), disk_eio().writes());
    EXPECT_EQ(region.start(), "EIO");
  }
  node.take_log().expect({{"Write error -5", 9}, {"Unable to stabilize", 1}});

  node.lab().step("start while another server writes to the own slot");
  const std::string result = region.start_and_count_beats([&] { region.overwrite_own_slot(); });
  // The membership patch series does not count the iteration in which the node becomes live.
  const bool has_series = node.lab().node(1).run(fmt::format("test -e {}", o2cb_script::kHeartbeatMode)).ok();
  EXPECT_TRUE(result == "EIO after 10" || (!has_series && result == "EIO after 9")) << result;
  expect_not_started(node, region);
  node.take_log().expect({{"Unable to stabilize", 1}});

  node.lab().step("interrupt a start with a signal");
  EXPECT_EQ(node.sh(fmt::format("timeout 3 {} || echo $?", region.start_command())), "124");
  expect_not_started(node, region);
  EXPECT_GT(region.own_block().generation, 1u)
      << "an aborted start must not sign off in a slot that may be in use";
}

LAB_CASE(
    Heartbeat, RegionStartsAfterFailedStartsAndStopsCleanly, one_real_node,
    Guards(
        "a refused or aborted start leaves nothing behind, a running region pins its node, and a stopped one signs off and leaves no thread or timer")) {
  const RealNode node(lab, {}, kThreshold);
  EXPECT_EQ(try_threshold(node, 3), 3);
  EXPECT_EQ(try_threshold(node, 2), 3) << "below the minimum";
  ASSERT_EQ(try_threshold(node, kThreshold), kThreshold);
  const DiskRegion region(node, 'A');
  EXPECT_EQ(try_threshold(node, 9), kThreshold) << "a region exists";
  check_refused_starts(node, region);
  if (!avoid_known_bug(lab, "aborted-start-keeps-thread")) check_aborted_starts(node, region);

  lab.step("start the same region");
  const uint64_t aborted_generation = region.own_block().generation;
  region.write(kSelf, Sector(kSectorBytes));
  ASSERT_EQ(region.start_and_count_beats(), "ok after 5");
  const uint64_t generation = region.own_block().generation;
  EXPECT_NE(generation, 0u);
  EXPECT_NE(generation, aborted_generation);
  expect_own_block(node, region, generation);
  EXPECT_EQ(region.start(), "EINVAL") << "already running";
  EXPECT_EQ(node.sh(fmt::format("cat {}/pid", region.dir())), heartbeat_threads(node));
  const std::string remove_own_node = fmt::format("rmdir node/{}", kSelf);
  EXPECT_EQ(node.call(remove_own_node), "EBUSY");
  region.wait_beat();
  EXPECT_EQ(node.read_debugfs("o2hb/livenodes o2hb/live_regions o2hb/quorum_regions"), "5|||");

  lab.step("remove the region");
  EXPECT_EQ(region.remove(), "ok");
  expect_own_block(node, region, 0);
  EXPECT_EQ(heartbeat_threads(node), "");

  // The old region's timers would fire during the start of this region.
  const DiskRegion second(node, 'B');
  ASSERT_EQ(second.start(), "ok");
  if (!avoid_known_bug(lab, "slot-255-without-local")) {
    second.wait_beat();
    node.set_local(false);
    lab.let_pass("without a local node, the thread ends and disarms its timers", kDeadTime);
    EXPECT_EQ(second.own_block().generation, 0u);
    EXPECT_EQ(heartbeat_threads(node), "");
  }
  EXPECT_EQ(second.remove(), "ok");
  EXPECT_EQ(node.call(remove_own_node), "ok");
  node.take_log().expect({{"o2hb:", 0}, {"ERROR", 0}});
}

LAB_CASE(
    HeartbeatGlobal, DomainPinsUpToThreeQuorumRegions, one_real_node,
    Guards(
        "a global region counts for quorum once it is steady and has all live nodes, and a lock domain pins the regions while at most three count")) {
  constexpr int kPeer = 6;
  const RealNode node(lab, {kPeer}, 200);
  node.sh("echo global > heartbeat/mode");
  const auto live_and_quorum_regions = [&] {
    return node.read_debugfs("o2hb/live_regions o2hb/quorum_regions");
  };
  const auto pinned_flags = [&] { return node.read_debugfs("o2hb/*/pinned"); };
  // An iteration updates the quorum regions after its write, so only the next write proves the update.
  const auto wait_whole_iteration = [](const DiskRegion& region) {
    region.wait_beat();
    region.wait_beat();
  };

  lab.step("start two regions, with a peer in the first only");
  DiskRegion a(node, 'A');
  EXPECT_EQ(a.start_and_count_beats(), "ok after 7") << "the first region needs two more steady iterations";
  a.join({kPeer});
  const KernelLog log = node.take_log();
  log.expect({{"Heartbeat started", 1}, {"is now a quorum device", 1}});
  EXPECT_LT(log.text.find("Heartbeat started"), log.text.find("is now a quorum device"));
  const DiskRegion b(node, 'B');
  // Only with the membership patch series is joining a second region a change that costs an iteration.
  const std::string result = b.start_and_count_beats();
  EXPECT_TRUE(result == "ok after 4" || result == "ok after 5") << result;
  wait_whole_iteration(b);
  EXPECT_EQ(live_and_quorum_regions(), "0 1|0|");
  a.leave({kPeer});

  lab.step("create a domain, then start a third and a fourth region");
  const DiskRegion c(node, 'C');
  EXPECT_EQ(pinned_flags(), "0|0|0|");
  node.sh("mkdir /dlm/domain");
  EXPECT_EQ(c.start(), "ok");
  wait_whole_iteration(c);
  EXPECT_EQ(live_and_quorum_regions(), "0 1 2|0 1 2|");
  EXPECT_EQ(pinned_flags(), "1|1|1|");
  ASSERT_EQ(b.remove(), "EBUSY");
  const DiskRegion d(node, 'D');
  EXPECT_EQ(DiskRegion(node, 'E').remove(), "ok");
  EXPECT_EQ(pinned_flags(), "1|1|1|0|") << "only the removal of a quorum region pins again";
  EXPECT_EQ(d.start(), "ok");
  wait_whole_iteration(d);
  EXPECT_EQ(pinned_flags(), "0|0|0|0|");

  lab.step("remove the second region, and reuse its number");
  EXPECT_EQ(b.remove(), "ok");
  EXPECT_EQ(live_and_quorum_regions(), "0 2 3|0 2 3|");
  EXPECT_EQ(pinned_flags(), "1|1|1|");
  const DiskRegion unstarted(node, 'F');
  EXPECT_EQ(node.read_debugfs("o2hb/*/num"), "0|2|3|1|");
  if (!avoid_known_bug(lab, "aborted-start-keeps-thread")) {
    EXPECT_EQ(node.sh(fmt::format("timeout 3 {} || echo $?", unstarted.start_command())), "124");
  }
  EXPECT_EQ(live_and_quorum_regions(), "0 2 3|0 2 3|") << "after an interrupted start";
  node.sh("rmdir /dlm/domain heartbeat/*/");
  EXPECT_EQ(live_and_quorum_regions(), "||");
  node.take_log().expect({{"Heartbeat started", 3}, {"is now a quorum device", 3}, {"Heartbeat stopped", 6}});
}

}  // namespace heartbeat_regions_cases
}  // namespace o2lab::simulated_peers
