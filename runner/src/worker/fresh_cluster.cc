// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/fresh_cluster.h"

#include <fstream>
#include <random>

#include "base/pass_time.h"
#include "base/paths.h"
#include "base/valid_text.h"
#include "stack/checkpoint_key.h"
#include "stack/stack.h"

namespace o2lab {

namespace {

/// Size limit for all checkpoints together; one with three mounted nodes takes about 200 MB.
constexpr uint64_t kMostBytes = 16ULL << 30;
constexpr uint64_t kLeastFree = 4ULL << 30;

std::string cluster_in_words(const ClusterPlan& plan, const CaseSpec& spec) {
  return fmt::format(
      "{} nodes of {}, {}{}, kernel {}", plan.nodes, plan.topology.name, name_of(spec.ready),
      spec.ready == Ready::booted ? "" : fmt::format(", {} on {}", spec.file_system, stack_in(spec)),
      plan.kernel->flavour);
}

/// Random delays between the heartbeats of restored nodes, and between the last heartbeat and the start of
/// the case. Without them, all cases from one checkpoint would start at the same point of the heartbeat
/// cycle, find fewer bugs than on booted nodes, and measure other times.
struct Drift {
  std::map<int, Duration> of_node;
  Duration of_case{};
};

Drift drift(const Topology& topology, int nodes, const std::string& seed_text) {
  std::seed_seq seed(seed_text.begin(), seed_text.end());
  std::mt19937_64 random(seed);
  const auto up_to = [&](Duration most) {
    return Duration(std::uniform_int_distribution<Duration::rep>(0, most.count())(random));
  };
  // Well below the time after which a connection counts as dead.
  const Duration most =
      std::min<Duration>(Topology::heartbeat_period, (topology.idle_timeout - topology.keepalive_delay) / 2);
  Drift out;
  for (int node = 1; node <= nodes; ++node) out.of_node[node] = up_to(most);
  // Long enough for every node to write a heartbeat after the last one woke: a node that slept longer sees
  // earlier heartbeats too late.
  out.of_case = Topology::heartbeat_period + up_to(Topology::heartbeat_period / 2);
  return out;
}

/// Copies the consoles of a checkpoint that could not be made into the run directory, with any report of the
/// kernel that prevented it.
void keep_consoles(const fs::path& from, const fs::path& to) {
  std::error_code ignored;
  fs::create_directory(to, ignored);
  for (const auto& file : fs::directory_iterator(from, ignored))
    if (file.path().extension() == ".console")
      fs::copy_file(file.path(), to / file.path().filename(), ignored);
}

/// Removes the recordings made while a checkpoint was created, as they belong to no case.
void remove_records(const ClusterPlan& plan) {
  std::error_code ignored;
  fs::remove(plan.log_dir / "network.pcapng", ignored);
  for (int node = 1; node <= plan.nodes; ++node)
    for (int volume = 0; volume < plan.volumes; ++volume)
      fs::remove(plan.log_dir / disk_log_name(node, volume), ignored);
}

}  // namespace

FreshCluster::FreshCluster(LabContext& lab, LiveCluster& live, CaseEvidence& evidence)
    : lab_(lab), live_(live), evidence_(evidence), store_(checkpoint_dir()) {}

bool FreshCluster::get_ready(const CaseSpec& spec) {
  failed_consoles_.clear();
  found_ = find_or_make(spec);
  return !evidence_.record.failed();
}

void FreshCluster::end(const fs::path& case_dir) {
  live_.drop();
  if (!failed_consoles_.empty()) keep_consoles(std::exchange(failed_consoles_, {}), case_dir);
}

std::string FreshCluster::bring_up(const CaseSpec& spec, const fs::path& case_dir, uint64_t seed) {
  return bring_up(spec, case_dir, std::optional(seed));
}

std::string FreshCluster::bring_up_as_saved(const CaseSpec& spec, const fs::path& dir) {
  return bring_up(spec, dir, std::nullopt);
}

void FreshCluster::do_without_checkpoint(const std::string& why) {
  lab_.events().add(0, event_type::kNoCheckpoint, {{"why", why}});
  if (std::exchange(told_, true)) return;
  fmt::print(stderr, "o2lab: nodes boot, as there is no checkpoint to begin from: {}\n", why);
}

std::optional<CheckpointStore::Found> FreshCluster::find_or_make(const CaseSpec& spec) {
  const RunOptions& options = lab_.options();
  // With the gcov kernel, the counters of every case would include the making of the checkpoint.
  if (options.fresh || spec.fresh || options.naive_disk || !options.connect.empty() ||
      flavour_in(spec, options.flavour) == "gcov")
    return std::nullopt;
  evidence_.reset();
  fs::path failed;
  std::vector<fs::path> builds;
  try {
    const ClusterPlan plan = lab_.plan_of(spec, lab_.run_dir());
    if (!stack_lacks(plan).empty()) return std::nullopt;  // the case says why
    builds = {plan.image->root, plan.kernel->boot, plan.kernel->modules};
    const nlohmann::json inputs = checkpoint_inputs(plan, spec.ready, lab_.result().host.at("hypervisor"));
    if (inputs.is_null()) return std::nullopt;
    const std::string key = checkpoint_key(inputs);
    std::optional<CheckpointStore::Found> found;
    std::optional<CheckpointStore::Making> making;
    lab_.hub().wait(
        "another lab to make checkpoint " + key, Deadline::of_host(5min),
        [&] {
          found = store_.find(key);
          if (found) return Seen{true, ""};
          if (auto mine = store_.begin(key)) making.emplace(std::move(*mine));
          return Seen{making.has_value(), "it is locked"};
        },
        100ms, WaitHub::Ask::polled);
    if (found) return found;
    for (uint64_t most = kMostBytes; free_bytes(cache_dir()) < kLeastFree; most /= 4) {
      if (most == 0)
        fail(ErrorKind::environment, "{}: less than {} GiB free", cache_dir().native(), kLeastFree >> 30);
      store_.prune(most);
    }
    failed = checkpoint_dir() / (key + ".failed");
    if (failed_lately(failed, builds))
      fail(ErrorKind::environment, "checkpoint {} could not be made just now: {}", key,
           one_line(read_file(failed)));
    make(spec, inputs, std::move(*making));
    making.reset();
    fs::remove(std::exchange(failed, {}));
    store_.prune(kMostBytes);
    return store_.find(key);
  } catch (const std::exception& error) {
    live_.drop();
    // An interrupted run reports that itself.
    if (lab_.interrupted()) return std::nullopt;
    if (const auto death = evidence_.oracle.complaint(); death && !evidence_.record.failed())
      evidence_.record.fail(FailureClass::kernel, *death);
    do_without_checkpoint(error.what());
    // Remember the failure, or every case that uses this checkpoint would try to make it again.
    if (!failed.empty() && !failed_lately(failed, builds)) std::ofstream(failed) << error.what() << '\n';
    return std::nullopt;
  }
}

void FreshCluster::make(const CaseSpec& spec, const nlohmann::json& inputs,
                        CheckpointStore::Making making) try {
  EventLog& events = lab_.events();
  const TimePoint begun = Clock::now();
  const size_t position = events.position();
  ClusterPlan plan = lab_.plan_of(spec, making.dir());
  plan.savable = true;
  const std::string what = cluster_in_words(plan, spec);
  live_.make(plan);
  try {
    live_.prepare(spec);
  } catch (const Error& error) {
    // It would fail the case as well if the case itself had booted these nodes. A host that cannot run nodes
    // to be saved may run others.
    if (error.kind() != ErrorKind::environment && error.kind() != ErrorKind::infra)
      lab_.record(error, evidence_.record);
    throw;
  }
  const Duration there = Clock::now() - begun;
  for (const Node* node : live_.cluster().nodes())
    evidence_.oracle.expect(node->number(), Cause::host_power, within(30s), Clock::now());
  live_.cluster().save();
  const nlohmann::json replayed = events_to_replay(
      events.since(position, [](const Event& event) { return event.source == event_source::kTrace; }));
  const nlohmann::json regions = live_.regions();
  live_.drop();
  remove_records(plan);
  CaseResult seen;
  evidence_.record.into(seen);
  if (!seen.kernel_reports.empty() || evidence_.record.failed())
    fail(ErrorKind::kernel, "the kernel complained on the way there: {}",
         seen.kernel_reports.empty() ? seen.reason() : seen.kernel_reports[0].title);
  if (!evidence_.record.lost_lines().empty())
    fail(ErrorKind::infra, "{}", evidence_.record.lost_lines().front().text);
  making.complete({{"made", wall_time(Clock::now())},
                   {"what", what},
                   {"seconds", to_seconds(there)},
                   {"inputs", inputs},
                   {"events", replayed},
                   {"regions", regions}});
  events.add(
      0, event_type::kCheckpointMade,
      {{"key", checkpoint_key(inputs)}, {"what", what}, {"seconds", to_seconds(Clock::now() - begun)}});
} catch (const std::exception&) {
  failed_consoles_ = lab_.run_dir() / ("checkpoint-" + checkpoint_key(inputs));
  keep_consoles(making.dir(), failed_consoles_);
  throw;
}

std::string FreshCluster::bring_up(const CaseSpec& spec, const fs::path& dir,
                                   std::optional<uint64_t> drift_seed) {
  std::optional<CheckpointStore::Found> from = std::exchange(found_, std::nullopt);
  live_.make(lab_.plan_of(spec, dir));
  if (from) {
    std::string key = from->checkpoint.dir.filename();
    const auto discard = [&] {
      from.reset();  // one that is in use is not removed
      store_.remove(key);
    };
    try {
      if (restore(spec, *from, drift_seed)) return key;
    } catch (const Error&) {
      if (!lab_.interrupted()) discard();  // it may be the cause
      throw;
    }
    discard();
    live_.make(lab_.plan_of(spec, dir));
  }
  live_.prepare(spec);
  return {};
}

bool FreshCluster::restore(const CaseSpec& spec, const CheckpointStore::Found& found,
                           std::optional<uint64_t> drift_seed) {
  evidence_.record.set_step("restore the checkpoint");
  Cluster& cluster = live_.cluster();
  Drift by;
  if (begins_with_disk_heartbeat(spec) && drift_seed)
    // The cases of a run share the seed, so add the name of the case.
    by = drift(cluster.topology(), cluster.size(),
               fmt::format("{} {}.{}", *drift_seed, spec.suite, spec.name));
  const TimePoint begun = Clock::now();
  const size_t position = lab_.events().position();
  try {
    cluster.restore(found.checkpoint, by.of_node);
    live_.o2cb().know_regions(found.checkpoint.info.at("regions").get<std::map<int, HeartbeatRegion>>());
    live_.publish(spec);
  } catch (const Error& error) {
    // A QEMU that cannot load a damaged checkpoint ends without a cause, which is no fault of the kernel.
    const auto deaths = lab_.events().since(position, [](const Event& event) {
      const std::string cause = event.is(event_type::kDeath) ? event.fields.value("cause", "") : "";
      return !cause.empty() && cause != name_of(Cause::unknown) && cause != name_of(Cause::host_power);
    });
    if (error.kind() == ErrorKind::kernel || evidence_.record.failed() || !deaths.empty()) throw;
    live_.drop();
    if (lab_.interrupted()) throw;
    do_without_checkpoint(fmt::format("{}: {}", found.checkpoint.dir.native(), error.what()));
    evidence_.reset();
    return false;
  }
  lab_.events().add(0, event_type::kCheckpointRestored,
                    {{"checkpoint", found.checkpoint.dir.filename().native()},
                     {"seconds", to_seconds(Clock::now() - begun)}});
  pass_time(lab_.hub(), "a part of a heartbeat period to pass", Clock::now() + by.of_case);
  return true;
}

}  // namespace o2lab
