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

/// The size limit for all checkpoints together. A checkpoint with three mounted nodes takes about 200 MB.
constexpr uint64_t kMaxCheckpointBytes = 16ULL << 30;
constexpr uint64_t kMinFreeCacheBytes = 4ULL << 30;

std::string describe_cluster(const ClusterPlan& plan, const CaseSpec& spec) {
  return fmt::format(
      "{} nodes of {}, {}{}, kernel {}", plan.nodes, plan.topology.name, name_of(spec.ready),
      spec.ready == Ready::booted ? "" : fmt::format(", {} on {}", spec.file_system, stack_in(spec)),
      plan.kernel->flavour);
}

/// Random delays between the heartbeats of restored nodes, and before the case body starts. Without them, all
/// cases restored from one checkpoint would start at the same phase of the heartbeat cycle. They would then
/// find fewer bugs and measure different times than on booted nodes.
struct RestoreDelays {
  std::map<int, Duration> per_node;
  Duration before_body{};
};

RestoreDelays random_restore_delays(const Topology& topology, int nodes, const std::string& seed_text) {
  std::seed_seq seed(seed_text.begin(), seed_text.end());
  std::mt19937_64 random(seed);
  const auto up_to = [&](Duration max) {
    return Duration(std::uniform_int_distribution<Duration::rep>(0, max.count())(random));
  };
  // Keep the delay between resuming nodes well below the o2net idle timeout, so that no connection is
  // dropped.
  const Duration max =
      std::min<Duration>(Topology::heartbeat_period, (topology.idle_timeout - topology.keepalive_delay) / 2);
  RestoreDelays out;
  for (int node = 1; node <= nodes; ++node) out.per_node[node] = up_to(max);
  // Wait long enough for every node to write a heartbeat after the last node has resumed. That node observes
  // earlier heartbeats with a delay.
  out.before_body = Topology::heartbeat_period + up_to(Topology::heartbeat_period / 2);
  return out;
}

/// Copies the console logs of a failed checkpoint creation to the run directory, because they may contain the
/// kernel report that caused the failure.
void keep_consoles(const fs::path& from, const fs::path& to) {
  std::error_code ignored;
  fs::create_directory(to, ignored);
  for (const auto& file : fs::directory_iterator(from, ignored))
    if (file.path().extension() == ".console")
      fs::copy_file(file.path(), to / file.path().filename(), ignored);
}

/// Removes the network and disk recordings of the checkpoint creation, because they belong to no case.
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

void FreshCluster::report_no_checkpoint(const std::string& reason) {
  lab_.events().add(0, event_type::kNoCheckpoint, {{"why", reason}});
  if (std::exchange(reported_no_checkpoint_, true)) return;
  fmt::print(stderr, "o2lab: booting the nodes, because no checkpoint is available: {}\n", reason);
}

std::optional<CheckpointStore::Found> FreshCluster::find_or_make(const CaseSpec& spec) {
  const RunOptions& options = lab_.options();
  // The gcov kernel uses no checkpoints, because every case's coverage would include the creation of the
  // checkpoint.
  if (options.fresh || spec.fresh || options.naive_disk || !options.connect.empty() ||
      flavour_in(spec, options.flavour) == "gcov")
    return std::nullopt;
  evidence_.reset();
  fs::path failure_marker;
  std::vector<fs::path> builds;
  try {
    const ClusterPlan plan = lab_.plan_of(spec, lab_.run_dir());
    if (!stack_lacks(plan).empty()) return std::nullopt;  // the case reports the error
    builds = {plan.image->root, plan.kernel->boot, plan.kernel->modules};
    const nlohmann::json inputs = checkpoint_inputs(plan, spec.ready, lab_.result().host.at("hypervisor"));
    if (inputs.is_null()) return std::nullopt;
    const std::string key = checkpoint_key(inputs);
    std::optional<CheckpointStore::Found> found;
    std::optional<CheckpointStore::Making> writer;
    lab_.hub().wait(
        "another lab to make checkpoint " + key, Deadline::of_host(5min),
        [&] {
          found = store_.find(key);
          if (found) return Seen{true, ""};
          if (auto new_writer = store_.begin(key)) writer.emplace(std::move(*new_writer));
          return Seen{writer.has_value(), "it is locked"};
        },
        100ms, WaitHub::Ask::polled);
    if (found) return found;
    for (uint64_t max = kMaxCheckpointBytes; free_bytes(cache_dir()) < kMinFreeCacheBytes; max /= 4) {
      if (max == 0)
        fail(ErrorKind::environment, "{}: less than {} GiB free", cache_dir().native(),
             kMinFreeCacheBytes >> 30);
      store_.prune(max);
    }
    failure_marker = checkpoint_dir() / (key + ".failed");
    if (failed_lately(failure_marker, builds))
      fail(ErrorKind::environment, "a recent attempt to create checkpoint {} failed: {}", key,
           one_line(read_file(failure_marker)));
    make(spec, inputs, std::move(*writer));
    writer.reset();
    fs::remove(std::exchange(failure_marker, {}));
    store_.prune(kMaxCheckpointBytes);
    return store_.find(key);
  } catch (const std::exception& error) {
    live_.drop();
    // After Ctrl-C, return without a checkpoint. The caller reports the interruption.
    if (lab_.interrupted()) return std::nullopt;
    if (const auto death = evidence_.oracle.complaint(); death && !evidence_.record.failed())
      evidence_.record.fail(FailureClass::kernel, *death);
    report_no_checkpoint(error.what());
    // Record the failure. Otherwise every case that needs this checkpoint would try to create it again.
    if (!failure_marker.empty() && !failed_lately(failure_marker, builds))
      std::ofstream(failure_marker) << error.what() << '\n';
    return std::nullopt;
  }
}

void FreshCluster::make(const CaseSpec& spec, const nlohmann::json& inputs,
                        CheckpointStore::Making writer) try {
  EventLog& events = lab_.events();
  const TimePoint begun = Clock::now();
  const size_t position = events.position();
  ClusterPlan plan = lab_.plan_of(spec, writer.dir());
  plan.savable = true;
  const std::string what = describe_cluster(plan, spec);
  live_.make(plan);
  try {
    live_.prepare(spec);
  } catch (const Error& error) {
    // Record the error, because it would also have failed the case if the case had booted these nodes.
    // ErrorKind::environment and ErrorKind::infra are exempt: a host that cannot run savable nodes may still
    // run ordinary ones.
    if (error.kind() != ErrorKind::environment && error.kind() != ErrorKind::infra)
      lab_.record(error, evidence_.record);
    throw;
  }
  const Duration startup_time = Clock::now() - begun;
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
    fail(ErrorKind::kernel, "the kernel logged a warning while the cluster was starting: {}",
         seen.kernel_reports.empty() ? seen.reason() : seen.kernel_reports[0].title);
  if (!evidence_.record.lost_lines().empty())
    fail(ErrorKind::infra, "{}", evidence_.record.lost_lines().front().text);
  writer.complete({{"made", wall_time(Clock::now())},
                   {"what", what},
                   {"seconds", to_seconds(startup_time)},
                   {"inputs", inputs},
                   {"events", replayed},
                   {"regions", regions}});
  events.add(
      0, event_type::kCheckpointMade,
      {{"key", checkpoint_key(inputs)}, {"what", what}, {"seconds", to_seconds(Clock::now() - begun)}});
} catch (const std::exception&) {
  failed_consoles_ = lab_.run_dir() / ("checkpoint-" + checkpoint_key(inputs));
  keep_consoles(writer.dir(), failed_consoles_);
  throw;
}

std::string FreshCluster::bring_up(const CaseSpec& spec, const fs::path& dir,
                                   std::optional<uint64_t> delay_seed) {
  std::optional<CheckpointStore::Found> from = std::exchange(found_, std::nullopt);
  live_.make(lab_.plan_of(spec, dir));
  if (from) {
    std::string key = from->checkpoint.dir.filename();
    const auto discard = [&] {
      from.reset();  // release the lock, which would prevent the removal
      store_.remove(key);
    };
    try {
      if (restore(spec, *from, delay_seed)) return key;
    } catch (const Error&) {
      if (!lab_.interrupted()) discard();  // the checkpoint may be damaged
      throw;
    }
    discard();
    live_.make(lab_.plan_of(spec, dir));
  }
  live_.prepare(spec);
  return {};
}

bool FreshCluster::restore(const CaseSpec& spec, const CheckpointStore::Found& found,
                           std::optional<uint64_t> delay_seed) {
  evidence_.record.set_step("restore the checkpoint");
  Cluster& cluster = live_.cluster();
  RestoreDelays delays;
  if (begins_with_disk_heartbeat(spec) && delay_seed)
    // All cases of a run share the seed, so the case name is mixed in to give each case different delays.
    delays = random_restore_delays(cluster.topology(), cluster.size(),
                                   fmt::format("{} {}.{}", *delay_seed, spec.suite, spec.name));
  const TimePoint begun = Clock::now();
  const size_t position = lab_.events().position();
  try {
    cluster.restore(found.checkpoint, delays.per_node);
    live_.o2cb().know_regions(found.checkpoint.info.at("regions").get<std::map<int, HeartbeatRegion>>());
    live_.publish(spec);
  } catch (const Error& error) {
    // A QEMU that cannot load a damaged checkpoint exits without a known cause. That is not a kernel failure.
    const auto deaths = lab_.events().since(position, [](const Event& event) {
      const std::string cause = event.is(event_type::kDeath) ? event.fields.value("cause", "") : "";
      return !cause.empty() && cause != name_of(Cause::unknown) && cause != name_of(Cause::host_power);
    });
    if (error.kind() == ErrorKind::kernel || evidence_.record.failed() || !deaths.empty()) throw;
    live_.drop();
    if (lab_.interrupted()) throw;
    report_no_checkpoint(fmt::format("{}: {}", found.checkpoint.dir.native(), error.what()));
    evidence_.reset();
    return false;
  }
  lab_.events().add(0, event_type::kCheckpointRestored,
                    {{"checkpoint", found.checkpoint.dir.filename().native()},
                     {"seconds", to_seconds(Clock::now() - begun)}});
  pass_time(lab_.hub(), "a part of a heartbeat period to pass", Clock::now() + delays.before_body);
  return true;
}

}  // namespace o2lab
