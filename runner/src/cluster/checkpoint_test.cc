// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/checkpoint.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

#include "base/files/temporary_dir.h"
#include "base/wait.h"
#include "stack/checkpoint_key.h"

namespace o2lab {
namespace checkpoint_test {

using nlohmann::json;

class CheckpointStoreTest : public testing::Test {
 protected:
  void make(const std::string& key, size_t bytes = 4096) {
    auto making = store_.begin(key);
    ASSERT_TRUE(making.has_value());
    write_file(making->dir() / "node1.changes", std::string(bytes, 'm'));
    making->complete({{"what", key}});
  }
  bool exists(const std::string& key) const { return fs::exists(dir_.path() / "store" / key); }
  // Moves the checkpoint's last use into the past.
  void age(const std::string& key, std::chrono::seconds by) {
    const fs::path info = dir_.path() / "store" / key / "checkpoint.json";
    fs::last_write_time(info, fs::last_write_time(info) - by);
  }

  const TemporaryDir dir_{testing::TempDir()};
  CheckpointStore store_{dir_.path() / "store"};
};

TEST_F(CheckpointStoreTest, IsFoundOnceItIsComplete) {
  EXPECT_FALSE(store_.find("one"));
  make("one");
  const auto found = store_.find("one");
  ASSERT_TRUE(found.has_value());
  EXPECT_EQ(found->checkpoint.info.at("what"), "one");
  EXPECT_EQ(read_file(found->checkpoint.node(1).memory).size(), 4096U);
}

TEST_F(CheckpointStoreTest, IncompleteCheckpointIsRemoved) {
  {
    const auto making = store_.begin("one");
    ASSERT_TRUE(making.has_value());
    write_file(making->dir() / "node1.memory", "half");
    EXPECT_FALSE(store_.find("one")) << "found while it is made";
  }
  EXPECT_FALSE(store_.find("one"));
  EXPECT_FALSE(exists("one.part"));
}

TEST_F(CheckpointStoreTest, AllowsOneWriterPerKey) {
  const auto making = store_.begin("one");
  EXPECT_TRUE(making.has_value());
  EXPECT_FALSE(CheckpointStore(dir_.path() / "store").begin("one"));
  EXPECT_TRUE(store_.begin("two"));
}

TEST_F(CheckpointStoreTest, FailureMarkerExpiresAfterHalfAnHourOrARebuild) {
  const fs::path mark = dir_.path() / "one.failed";
  const fs::path image = dir_.path() / "root.erofs";
  write_file(image, "bad");
  EXPECT_FALSE(has_recent_failure_marker(mark, {image}));
  WaitHub().wait(
      "a mark that is younger than the image", Deadline::in(10s),
      [&] {
        write_file(mark, "node1 did not boot\n");
        return PredicateResult{has_recent_failure_marker(mark, {image}), "as old"};
      },
      1ms);
  fs::last_write_time(mark, fs::file_time_type::clock::now() - 31min);
  EXPECT_FALSE(has_recent_failure_marker(mark, {}));
  fs::last_write_time(mark, fs::file_time_type::clock::now() - 1min);
  EXPECT_TRUE(has_recent_failure_marker(mark, {}));
  // Simulate a rebuilt image that has an old mtime.
  write_file(image, "good");
  fs::last_write_time(image, fs::file_time_type::clock::now() - 1h);
  EXPECT_FALSE(has_recent_failure_marker(mark, {image}));
}

TEST_F(CheckpointStoreTest, CheckpointInUseIsNotRemoved) {
  make("one");
  auto found = store_.find("one");
  EXPECT_TRUE(store_.find("one")) << "many may use it";
  store_.prune(0);
  store_.remove("one");
  EXPECT_FALSE(store_.begin("one"));
  EXPECT_TRUE(exists("one"));
  found.reset();
  store_.remove("one");
  EXPECT_FALSE(exists("one"));
}

TEST_F(CheckpointStoreTest, PruneRemovesTheLeastRecentlyUsedFirst) {
  for (const char* key : {"old", "older", "used"}) make(key, 1 << 20);
  age("old", 100s);
  age("older", 200s);
  age("used", 300s);
  EXPECT_TRUE(store_.find("used"));
  store_.prune((2 << 20) + (1 << 19));
  EXPECT_TRUE(exists("used"));
  EXPECT_TRUE(exists("old"));
  EXPECT_FALSE(exists("older"));
}

TEST_F(CheckpointStoreTest, LinkedBaseCountsOnceAndOutlivesItsEntry) {
  make("base", 1 << 20);
  for (const char* key : {"first", "second"}) {
    auto writer = store_.begin(key);
    fs::create_hard_link(dir_.path() / "store/base/node1.changes",
                         Checkpoint{writer->dir(), {}}.base(1).memory);
    writer->complete({{"what", key}});
  }
  store_.prune(3 << 19);
  for (const char* key : {"base", "first", "second"}) EXPECT_TRUE(exists(key)) << key;
  store_.remove("base");
  make("base", 10);
  EXPECT_EQ(fs::file_size(store_.find("first")->checkpoint.base(1).memory), 1U << 20);
}

TEST_F(CheckpointStoreTest, PartialCheckpointOfAKilledWriterIsRemoved) {
  make("one");
  const fs::path part = dir_.path() / "store/two.part";
  fs::create_directory(part);
  store_.prune(1 << 30);
  EXPECT_FALSE(fs::exists(part));
  EXPECT_TRUE(exists("one"));
  fs::create_directory(dir_.path() / "store/three.part");
  write_file(dir_.path() / "store/three.part/node9.memory", "of another one");
  const auto making = store_.begin("three");
  EXPECT_FALSE(fs::exists(making->dir() / "node9.memory"));
}

TEST_F(CheckpointStoreTest, PruneRemovesTheDirectoriesOfLongUnusedHosts) {
  const auto of_host = [&](const std::string& name, std::chrono::hours unused) {
    fs::path dir = dir_.path() / name;
    CheckpointStore(dir).begin("one")->complete({{"what", name}});
    write_file(dir / "two.failed", "no space");
    write_file(dir / "two.lock", "");
    for (const char* file : {"one/checkpoint.json", "one", "one.lock", "two.failed", "two.lock"})
      fs::last_write_time(dir / file, fs::file_time_type::clock::now() - unused);
    return dir;
  };
  const fs::path gone = of_host("gone", 15 * 24h);
  const fs::path lately = of_host("lately", 13 * 24h);
  const fs::path used = of_host("used", 15 * 24h);
  const fs::path found = of_host("found", 15 * 24h);
  const fs::path foreign = dir_.path() / "foreign";
  fs::create_directory(foreign);
  write_file(foreign / "file", "of somebody else");
  fs::last_write_time(foreign / "file", fs::file_time_type::clock::now() - 15 * 24h);
  const auto in_use = CheckpointStore(used).find("one");
  fs::last_write_time(used / "one/checkpoint.json", fs::file_time_type::clock::now() - 15 * 24h);
  EXPECT_TRUE(CheckpointStore(found).find("one"));
  store_.prune(0);
  EXPECT_FALSE(fs::exists(gone));
  EXPECT_TRUE(fs::exists(lately / "one"));
  EXPECT_TRUE(fs::exists(used / "one")) << "its lock is held";
  EXPECT_TRUE(fs::exists(found / "one")) << "it was found just now";
  EXPECT_TRUE(fs::exists(foreign / "file"));
}

TEST(CheckpointEvents, ReplayOmitsGuestTimestampsAndHeartbeats) {
  const std::vector<Event> timeline = {
      {Clock::now(), 1, "trace", "o2hb_beat", {{"guest_s", 1.5}}},
      {Clock::now(), 1, "trace", "o2hb_node_event", {{"guest_s", 2.5}, {"node", "2"}, {"event", "up"}}},
      {Clock::now(), 1, "console", "line", {{"text", "hello"}}}};
  Checkpoint checkpoint;
  checkpoint.info = {{"events", events_to_replay(timeline)}};
  EventLog log;
  replay_events(checkpoint, log);
  const std::vector<Event> replayed = log.since(0, [](const Event&) { return true; });
  ASSERT_EQ(replayed.size(), 1U);
  EXPECT_EQ(replayed[0].node, 1);
  EXPECT_EQ(replayed[0].source, "trace");
  EXPECT_EQ(replayed[0].kind, "o2hb_node_event");
  EXPECT_EQ(replayed[0].fields, (json{{"node", "2"}, {"event", "up"}, {"restored", true}}));
}

struct KeyedPlan {
  KeyedPlan() {
    kernel.info = {{"hash", "k1"}};
    image.info = {{"hash", "i1"}};
    kernel.boot = "/cache/k1/vmlinux";
    kernel.modules = "/cache/k1/modules.erofs";
    image.root = "/cache/i1/root.erofs";
    plan.kernel = &kernel;
    plan.image = &image;
    plan.run_id = "aaaa";
    plan.runtime_dir = "/tmp/run-a";
    plan.log_dir = plan.disk_dir = "/results/a";
  }
  KeyedPlan(const KeyedPlan&) = delete;
  KeyedPlan& operator=(const KeyedPlan&) = delete;
  std::string key(Ready ready = Ready::mounted) const {
    return checkpoint_key(checkpoint_inputs(plan, ready, "libvirt 9.0.0, QEMU 7.2.22"));
  }

  KernelBuild kernel;
  ImageBuild image;
  ClusterPlan plan;
};

TEST(CheckpointKey, IsTheSameInEveryRunAndCheckout) {
  KeyedPlan k;
  const std::string first = k.key();
  EXPECT_EQ(first.size(), 16U);
  k.plan.run_id = "bbbb";
  k.plan.runtime_dir = "/dev/shm/run-b";
  k.plan.log_dir = k.plan.disk_dir = "/results/b";
  k.kernel.boot = "/elsewhere/vmlinux";
  k.plan.clock = {"/tmp/run-b/clock", "/b/clock.so"};
  EXPECT_EQ(k.key(), first);
}

TEST(CheckpointKey, ChangesWithEveryInput) {
  const std::vector<std::function<void(KeyedPlan&)>> changes = {
      [](KeyedPlan& k) { k.kernel.info["hash"] = "k2"; },
      [](KeyedPlan& k) { k.image.info["hash"] = "i2"; },
      [](KeyedPlan& k) { k.plan.kernels[2] = &k.kernel; },
      [](KeyedPlan& k) { k.plan.nodes = 2; },
      [](KeyedPlan& k) { k.plan.volumes = 2; },
      [](KeyedPlan& k) { k.plan.accel = Accel::kvm; },
      [](KeyedPlan& k) {
        k.plan.accel = Accel::kvm;
        k.plan.clock = {"/tmp/run-a/clock", "/b/clock.so", 4};
      },
      [](KeyedPlan& k) { k.plan.extra_cmdline = "slub_debug=P"; },
      [](KeyedPlan& k) { k.plan.topology.dead_threshold = 7; },
      [](KeyedPlan& k) { k.plan.topology.idle_timeout = 5s; },
      [](KeyedPlan& k) { k.plan.topology.fence_method = FenceMethod::panic; },
      [](KeyedPlan& k) { k.plan.topology.heartbeat_mode = HeartbeatMode::user; },
      [](KeyedPlan& k) { k.plan.topology.memory = 512 << 20; },
      [](KeyedPlan& k) { k.plan.topology.watchdog = true; },
      [](KeyedPlan& k) { k.plan.topology.host_power = true; },
      [](KeyedPlan& k) { k.plan.topology.slots = 8; },
      [](KeyedPlan& k) { k.plan.topology.disk_size = 1ULL << 30; }};
  std::set<std::string> keys;
  for (const Ready ready : {Ready::booted, Ready::configured, Ready::heartbeat, Ready::mounted})
    EXPECT_TRUE(keys.insert(KeyedPlan().key(ready)).second) << name_of(ready);
  KeyedPlan managed;
  managed.plan.topology.stack = "pacemaker";
  for (const Ready ready : {Ready::pacemaker, Ready::managed})
    EXPECT_TRUE(keys.insert(managed.key(ready)).second) << name_of(ready);
  for (const auto& change : changes) {
    KeyedPlan other;
    change(other);
    EXPECT_TRUE(keys.insert(other.key()).second) << "change " << keys.size() - 5;
  }
}

TEST(CheckpointKey, IsNullForABuildWithoutAHash) {
  KeyedPlan k;
  k.kernel.info = json::object();
  EXPECT_TRUE(checkpoint_inputs(k.plan, Ready::mounted, "QEMU").is_null());
}

struct BasePlan : KeyedPlan {
  BasePlan() {
    image.info["base_checkpoints"] = true;
    kernel.boot = dir.path() / "vmlinux";
    kernel.initrd = dir.path() / "initrd";
    write_file(kernel.boot, "kernel");
    write_file(kernel.initrd, "initrd");
  }
  std::map<int, json> inputs() const { return base_checkpoint_inputs(plan, "QEMU 7.2.22"); }

  const TemporaryDir dir{testing::TempDir()};
};

TEST(BaseCheckpointKey, DiffersBetweenNodeNumbers) {
  const std::map<int, json> inputs = BasePlan().inputs();
  ASSERT_EQ(inputs.size(), 3U);
  EXPECT_EQ((std::set{inputs.at(1), inputs.at(2), inputs.at(3)}).size(), 3U);
}

TEST(BaseCheckpointKey, IsTheSameForOtherModulesDisksAndStacks) {
  BasePlan other;
  other.kernel.flavour = "stock@none";
  other.kernel.info["hash"] = "k2";
  other.kernel.modules = "/cache/k2/modules.erofs";
  other.plan.nodes = 2;
  other.plan.volumes = 2;
  other.plan.topology.disk_size = 1ULL << 30;
  other.plan.topology.storage = "multipath";
  other.plan.topology.heartbeat_mode = HeartbeatMode::user;
  other.plan.topology.requirements.modules = {"fuse"};
  EXPECT_EQ(other.inputs().at(2), BasePlan().inputs().at(2));
}

TEST(BaseCheckpointKey, ChangesWithEverythingThatAffectsTheBoot) {
  const std::vector<std::function<void(BasePlan&)>> changes = {
      [](BasePlan&) {},
      [](BasePlan& b) { write_file(b.kernel.boot, "patched"); },
      [](BasePlan& b) { write_file(b.kernel.initrd, "patched"); },
      [](BasePlan& b) { b.kernel.initrd.clear(); },
      [](BasePlan& b) { b.image.info["hash"] = "i2"; },
      [](BasePlan& b) { b.plan.accel = Accel::kvm; },
      [](BasePlan& b) { b.plan.extra_cmdline = "slub_debug=P"; },
      [](BasePlan& b) { b.plan.topology.requirements.cmdline = {"nokaslr"}; },
      [](BasePlan& b) { b.plan.topology.memory = 512 << 20; },
      [](BasePlan& b) { b.plan.topology.vcpus = 2; },
      [](BasePlan& b) { b.plan.topology.watchdog = true; },
      [](BasePlan& b) { b.plan.topology.host_power = true; }};
  std::set<json> seen;
  for (const auto& change : changes) {
    BasePlan other;
    change(other);
    EXPECT_TRUE(seen.insert(other.inputs().at(1)).second) << "change " << seen.size();
  }
}

TEST(BaseCheckpointKey, FollowsTheKernelOfEachNode) {
  BasePlan mixed;
  KernelBuild other = mixed.kernel;
  other.boot = other.initrd;
  mixed.plan.kernels[2] = &other;
  EXPECT_EQ(mixed.inputs().at(1), BasePlan().inputs().at(1));
  EXPECT_NE(mixed.inputs().at(2), BasePlan().inputs().at(2));
}

TEST(BaseCheckpointKey, ImageWithAnOlderInitHasNoBases) {
  BasePlan old;
  old.image.info.erase("base_checkpoints");
  EXPECT_TRUE(old.inputs().empty());
}

}  // namespace checkpoint_test
}  // namespace o2lab
