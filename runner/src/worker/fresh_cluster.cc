// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/fresh_cluster.h"

#include <fstream>
#include <random>
#include <set>

#include "base/files/paths.h"
#include "base/files/temporary_dir.h"
#include "base/text/valid_text.h"
#include "base/time/pass_time.h"
#include "kernel/kernel_abilities.h"
#include "stack/checkpoint_cleanup.h"
#include "stack/checkpoint_key.h"
#include "stack/stack.h"
#include "worker/checkpoint_builder.h"
#include "worker/mutant_switch.h"

namespace o2lab {

namespace {

/// The size limit for all checkpoints together.
constexpr uint64_t kMaxCheckpointBytes = 16ULL << 30;
constexpr uint64_t kMinFreeCacheBytes = 4ULL << 30;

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

/// Returns the bases from which the nodes of a case restart instead of booting. A KVM node that waits out its
/// timeouts gains little by that. The user of a manual lab expects to see a boot.
std::map<int, SavedNode> bases_for_restarts(const Checkpoint& checkpoint, const CaseSpec& spec,
                                            const ClusterPlan& plan) {
  std::map<int, SavedNode> bases;
  const bool is_worthwhile = plan.accel == Accel::tcg || plan.clock.rate == kSkippingClockRate;
  if (!is_worthwhile || spec.manual) return bases;
  for (int node = 1; node <= plan.nodes; ++node)
    if (fs::exists(checkpoint.base(node).devices)) bases[node] = checkpoint.base(node);
  return bases;
}

bool has_unfinished_restart_from_base(const EventLog& events, size_t position) {
  std::set<int> restarting;
  for (const Event& event : events.since(position, [](const Event& any) {
         return any.is(event_type::kPowerOn) || any.is(event_type::kSshReady);
       })) {
    if (event.fields.contains("from_base"))
      restarting.insert(event.node);
    else
      restarting.erase(event.node);
  }
  return !restarting.empty();
}

/// Copies the console logs of a failed checkpoint creation to the run directory, because they may contain the
/// kernel report that caused the failure.
void copy_console_logs(const fs::path& from, const fs::path& to) {
  std::error_code ignored;
  fs::create_directory(to, ignored);
  for (const auto& file : fs::directory_iterator(from, ignored))
    if (file.path().extension() == ".console")
      fs::copy_file(file.path(), to / file.path().filename(), ignored);
}

}  // namespace

FreshCluster::FreshCluster(LabContext& lab, LiveCluster& live, CaseEvidence& evidence)
    : lab_(lab), live_cluster_(live), evidence_(evidence), checkpoint_store_(checkpoint_dir()) {}

bool FreshCluster::prepare_for_case(const CaseSpec& spec) {
  failed_checkpoint_logs_.clear();
  bases_of_trial_.reset();
  next_checkpoint_ = find_or_make_checkpoint(spec);
  return !evidence_.record.failed();
}

void FreshCluster::power_off() {
  live_cluster_.destroy_cluster();
  if (restored_checkpoint_ && evidence_.record.failed() && !lab_.interrupted() &&
      !tests_mutants(lab_.options().flavour) &&
      has_unfinished_restart_from_base(lab_.events(), restore_position_)) {
    fmt::print(
        stderr,
        "o2lab: removing {} and its bases, because a node did not restart from its base; --fresh boots the nodes instead\n",
        restored_checkpoint_->checkpoint.dir.native());
    discard(restored_checkpoint_);
  }
  restored_checkpoint_.reset();
  bases_of_trial_.reset();
}

void FreshCluster::end_case(const fs::path& case_dir) {
  power_off();
  if (!failed_checkpoint_logs_.empty())
    copy_console_logs(std::exchange(failed_checkpoint_logs_, {}), case_dir);
}

std::string FreshCluster::bring_up(const CaseSpec& spec, const fs::path& case_dir, uint64_t seed) {
  return bring_up(spec, case_dir, std::optional(seed));
}

std::string FreshCluster::bring_up_without_delays(const CaseSpec& spec, const fs::path& dir) {
  return bring_up(spec, dir, std::nullopt);
}

void FreshCluster::report_no_checkpoint(const std::string& reason) {
  lab_.events().add(0, event_type::kNoCheckpoint, {{"why", reason}});
  if (std::exchange(reported_no_checkpoint_, true)) return;
  fmt::print(stderr, "o2lab: booting the nodes, because no checkpoint is available: {}\n", reason);
}

std::optional<CheckpointStore::Found> FreshCluster::find_or_make_checkpoint(const CaseSpec& spec) {
  const RunOptions& options = lab_.options();
  const std::string& flavour = effective_flavour(spec, options.flavour);
  // The gcov kernel uses no checkpoints, because every case's coverage would include the creation of the
  // checkpoint.
  if (options.without_checkpoints || spec.fresh || options.naive_disk || !options.libvirt_uri.empty() ||
      abilities_of(options.repository, flavour).has_gcov)
    return std::nullopt;
  evidence_.reset();
  fs::path failure_marker;
  std::vector<fs::path> builds;
  try {
    const ClusterPlan plan = lab_.cluster_plan_for(spec, lab_.run_dir());
    if (!stack_requirements_error(plan).empty()) return std::nullopt;  // the case reports the error
    builds = {plan.image->root, plan.kernel->boot, plan.kernel->modules};
    const nlohmann::json inputs = checkpoint_inputs(plan, spec.ready, lab_.result().host.at("hypervisor"));
    if (inputs.is_null()) return std::nullopt;
    if (is_independent_) {
      prepare_bases(spec);
      return std::nullopt;
    }
    const std::string key = checkpoint_key(inputs);
    std::optional<CheckpointStore::Found> found;
    std::optional<CheckpointStore::Writer> writer;
    lab_.hub().wait(
        "another lab to make checkpoint " + key, Deadline::in_host_time(5min),
        [&] {
          found = checkpoint_store_.find(key);
          if (found) return PredicateResult{true, ""};
          if (auto new_writer = checkpoint_store_.begin(key)) writer.emplace(std::move(*new_writer));
          return PredicateResult{writer.has_value(), "it is locked"};
        },
        100ms, WaitHub::Ask::polled);
    if (found) {
      // Mark the bases as used, so that they are still cached for the next patch.
      for (const std::string& base : base_keys(found->checkpoint)) checkpoint_store_.find(base);
      return found;
    }
    if (has_only_outdated_checkpoints(checkpoint_dir()))
      fmt::print(stderr,
                 "o2lab: rebuilding the checkpoints, because those in {} are from an earlier release\n",
                 checkpoint_dir().native());
    remove_outdated_checkpoints(checkpoint_dir());
    make_room_in_cache();
    failure_marker = checkpoint_dir() / (key + ".failed");
    if (has_recent_failure_marker(failure_marker, builds))
      fail(ErrorKind::environment, "a recent attempt to create checkpoint {} failed: {}", key,
           to_truncated_line(read_file(failure_marker)));
    make_checkpoint(spec, inputs, std::move(*writer));
    writer.reset();
    fs::remove(std::exchange(failure_marker, {}));
    checkpoint_store_.prune(kMaxCheckpointBytes);
    return checkpoint_store_.find(key);
  } catch (const std::exception& error) {
    live_cluster_.destroy_cluster();
    // After Ctrl-C, return without a checkpoint. The caller reports the interruption.
    if (lab_.interrupted()) return std::nullopt;
    if (const auto death = evidence_.oracle.first_violation(); death && !evidence_.record.failed())
      evidence_.record.fail(FailureClass::kernel, *death);
    report_no_checkpoint(error.what());
    // Record the failure. Otherwise every case that needs this checkpoint would try to create it again.
    if (!failure_marker.empty() && !has_recent_failure_marker(failure_marker, builds))
      std::ofstream(failure_marker) << error.what() << '\n';
    return std::nullopt;
  }
}

void FreshCluster::make_room_in_cache() {
  for (uint64_t max = kMaxCheckpointBytes; free_bytes(cache_dir()) < kMinFreeCacheBytes; max /= 4) {
    if (max == 0)
      fail(ErrorKind::environment, "{}: less than {} GiB free", cache_dir().native(),
           kMinFreeCacheBytes >> 30);
    checkpoint_store_.prune(max);
  }
}

void FreshCluster::prepare_bases(const CaseSpec& spec) {
  make_room_in_cache();
  const TemporaryDir logs(lab_.runtime_dir());
  try {
    bases_of_trial_.emplace(lab_, live_cluster_, evidence_, checkpoint_store_)
        .prepare_bases(spec, logs.path());
    checkpoint_store_.prune(kMaxCheckpointBytes);
  } catch (const std::exception&) {
    bases_of_trial_.reset();
    failed_checkpoint_logs_ =
        lab_.run_dir() / fmt::format("checkpoint-bases-{}", lab_.options().lab_number_in_run);
    copy_console_logs(logs.path(), failed_checkpoint_logs_);
    throw;
  }
}

void FreshCluster::make_checkpoint(const CaseSpec& spec, const nlohmann::json& inputs,
                                   CheckpointStore::Writer writer) try {
  CheckpointBuilder(lab_, live_cluster_, evidence_, checkpoint_store_).build(spec, inputs, writer);
} catch (const std::exception&) {
  failed_checkpoint_logs_ = lab_.run_dir() / ("checkpoint-" + checkpoint_key(inputs));
  copy_console_logs(writer.dir(), failed_checkpoint_logs_);
  throw;
}

std::string FreshCluster::bring_up(const CaseSpec& spec, const fs::path& dir,
                                   std::optional<uint64_t> delay_seed) {
  restored_checkpoint_.reset();
  std::optional<CheckpointStore::Found> from = std::exchange(next_checkpoint_, std::nullopt);
  ClusterPlan plan = lab_.cluster_plan_for(spec, dir);
  if (from) plan.bases = bases_for_restarts(from->checkpoint, spec, plan);
  if (bases_of_trial_ && !tests_mutants(plan.kernel->flavour))
    bases_of_trial_->start_nodes_of_case(plan);
  else
    live_cluster_.create_cluster(plan);
  if (from && tests_mutants_from_load(plan.kernel->flavour)) {
    restore_position_ = lab_.events().position();
    restored_checkpoint_ = std::move(from);  // only its bases are used
  } else if (from) {
    try {
      if (restore(spec, *from, delay_seed)) restored_checkpoint_ = std::exchange(from, std::nullopt);
    } catch (const Error&) {
      if (!lab_.interrupted()) discard(from);  // the checkpoint may be damaged
      throw;
    }
    if (restored_checkpoint_) {
      switch_mutants(live_cluster_.cluster());
      return restored_checkpoint_->checkpoint.dir.filename();
    }
    discard(from);
    live_cluster_.create_cluster(lab_.cluster_plan_for(spec, dir));
  }
  switch_mutants(live_cluster_.cluster());
  live_cluster_.boot_to_ready_state(spec);
  return {};
}

void FreshCluster::discard(std::optional<CheckpointStore::Found>& found) {
  const Checkpoint checkpoint = found.value().checkpoint;
  found.reset();  // release the lock, which would prevent the removal
  checkpoint_store_.remove(checkpoint.dir.filename());
  remove_bases_and_dependents(checkpoint_dir(), base_keys(checkpoint));
}

bool FreshCluster::restore(const CaseSpec& spec, const CheckpointStore::Found& found,
                           std::optional<uint64_t> delay_seed) {
  evidence_.record.set_step("restore the checkpoint");
  Cluster& cluster = live_cluster_.cluster();
  RestoreDelays delays;
  if (begins_with_disk_heartbeat(spec) && delay_seed)
    // All cases of a run share the seed, so the case name is mixed in to give each case different delays.
    delays = random_restore_delays(cluster.topology(), cluster.size(),
                                   fmt::format("{} {}.{}", *delay_seed, spec.suite, spec.name));
  const TimePoint begun = Clock::now();
  restore_position_ = lab_.events().position();
  try {
    cluster.restore(found.checkpoint, delays.per_node);
    live_cluster_.o2cb().set_known_regions(
        found.checkpoint.info.at("regions").get<std::map<int, HeartbeatRegion>>());
    live_cluster_.publish(spec);
  } catch (const Error& error) {
    if (!abandon_failed_restore(error, lab_, live_cluster_, evidence_, restore_position_) ||
        lab_.interrupted())
      throw;
    report_no_checkpoint(fmt::format("{}: {}", found.checkpoint.dir.native(), error.what()));
    return false;
  }
  lab_.events().add(0, event_type::kCheckpointRestored,
                    {{"checkpoint", found.checkpoint.dir.filename().native()},
                     {"seconds", to_seconds(Clock::now() - begun)}});
  sleep_interruptibly_until(lab_.hub(), "a part of a heartbeat period to pass",
                            Clock::now() + delays.before_body);
  return true;
}

}  // namespace o2lab
