// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/checkpoint_builder.h"

#include <algorithm>
#include <mutex>

#include "base/text/count_text.h"
#include "base/text/strings.h"
#include "base/time/real_date.h"
#include "stack/checkpoint_cleanup.h"
#include "stack/checkpoint_key.h"
#include "stack/stack.h"

namespace o2lab {

namespace {

std::string describe_cluster(const ClusterPlan& plan, const CaseSpec& spec) {
  return fmt::format(
      "{} of {}, {}{}, kernel {}", format_count_with_noun(plan.nodes, "node"), plan.topology.name,
      name_of(spec.ready),
      spec.ready == Ready::booted ? "" : fmt::format(", {} on {}", spec.file_system, effective_stack(spec)),
      plan.kernel->flavour);
}

/// Removes the network and disk recordings of the checkpoint creation, because they belong to no case.
void remove_io_recordings(const ClusterPlan& plan) {
  std::error_code ignored;
  fs::remove(plan.log_dir / "network.pcapng", ignored);
  for (int node = 1; node <= plan.nodes; ++node)
    for (int volume = 0; volume < plan.volumes; ++volume)
      fs::remove(plan.log_dir / disk_log_name(node, volume), ignored);
}

bool has_answered_ssh(const EventLog& events, size_t position, int node) {
  const auto is_answer = [&](const Event& event) {
    return event.is(event_type::kSshReady) && event.node == node;
  };
  return !events.since(position, is_answer).empty();
}

/// Keeps the power-off of the running nodes from counting as an unexpected death.
void expect_power_off(Cluster& cluster, FenceOracle& oracle) {
  for (const Node* node : cluster.running_nodes())
    if (!oracle.expects_death(node->number()))
      oracle.expect(node->number(), Cause::host_power, within(30s), Clock::now());
}

/// The clock of this lab may be hours ahead of the lab that restores the checkpoint, and a restore must not
/// set the date back. Pacemaker would ignore a failed monitor that seems older than the last successful one.
void set_date_before_that_of_host(Cluster& cluster) {
  constexpr Duration kMaxSetUpTime = 1h;
  const Duration lead(wall_offset_ns() - current_wall_offset_ns());
  const std::string command = fmt::format("date -us @$(($(date +%s) - {}))", (lead + kMaxSetUpTime) / 1s);
  on_each(cluster.running_nodes(), [&](Node& node) { node.sh(command); });
}

}  // namespace

bool abandon_failed_restore(const Error& error, LabContext& lab, LiveCluster& live, CaseEvidence& evidence,
                            size_t position) {
  const auto has_answered = [&](int node) { return has_answered_ssh(lab.events(), position, node); };
  const std::vector<Node*> nodes = live.cluster().nodes();
  if (error.kind() == ErrorKind::kernel || evidence.record.failed() ||
      std::ranges::all_of(nodes, has_answered, &Node::number))
    return false;
  for (const Event& death :
       lab.events().since(position, [](const Event& event) { return event.is(event_type::kNodeDied); })) {
    const std::string cause = death.fields.value("cause", "");
    if (cause != name_of(Cause::host_power) && (cause != name_of(Cause::unknown) || has_answered(death.node)))
      return false;
  }
  expect_power_off(live.cluster(), evidence.oracle);
  // Closing a console completes the report that its node was printing.
  live.destroy_cluster();
  for (const Finding& lost : evidence.record.lost_lines()) evidence.record.fail(FailureClass::infra, lost);
  if (evidence.record.failed()) return false;
  evidence.reset();
  return true;
}

CheckpointBuilder::~CheckpointBuilder() {
  // After a failure, nodes may still run.
  if (live_cluster_.is_up()) expect_power_off(live_cluster_.cluster(), evidence_.oracle);
  live_cluster_.destroy_cluster();
}

void CheckpointBuilder::build(const CaseSpec& spec, const nlohmann::json& inputs,
                              CheckpointStore::Writer& writer) {
  ClusterPlan plan = lab_.cluster_plan_for(spec, writer.dir());
  plan.savable = true;
  find_or_make_bases(plan);
  const TimePoint begun = Clock::now();
  const size_t position = lab_.events().position();
  create_cluster_from_bases(plan);
  run_as_part_of_case([&] {
    Cluster& cluster = live_cluster_.cluster();
    evidence_.record.set_step("boot");
    if (bases_.empty()) cluster.boot(cluster.nodes());
    set_date_before_that_of_host(cluster);
    live_cluster_.boot_to_ready_state(spec);
  });
  expect_power_off(live_cluster_.cluster(), evidence_.oracle);
  live_cluster_.cluster().save();
  const nlohmann::json replayed = events_to_replay(
      lab_.events().since(position, [](const Event& event) { return event.source == event_source::kTrace; }));
  const nlohmann::json regions = live_cluster_.heartbeat_regions();
  live_cluster_.destroy_cluster();
  remove_io_recordings(plan);
  fail_if_kernel_reported();
  complete(writer,
           {{"what", describe_cluster(plan, spec)},
            {"inputs", inputs},
            {"events", replayed},
            {"regions", regions},
            {"bases", keys_of_bases()}},
           begun);
}

void CheckpointBuilder::prepare_bases(const CaseSpec& spec, const fs::path& log_dir) {
  ClusterPlan plan = lab_.cluster_plan_for(spec, log_dir);
  plan.savable = true;
  find_or_make_bases(plan);
}

void CheckpointBuilder::start_nodes_of_case(const ClusterPlan& plan) {
  records_failures_ = false;
  create_cluster_from_bases(plan);
}

void CheckpointBuilder::find_or_make_bases(const ClusterPlan& plan) {
  const std::map<int, nlohmann::json> inputs =
      base_checkpoint_inputs(plan, lab_.result().host.at("hypervisor"));
  // This lab never waits while it holds the writer of a base, so two labs cannot wait for each other.
  while (bases_.size() < inputs.size()) {
    Writers writers;
    const auto find_or_begin = [&] {
      for (const auto& [node, of_node] : inputs) {
        if (bases_.contains(node)) continue;
        const std::string key = checkpoint_key(of_node);
        if (auto found = store_.find(key))
          bases_.emplace(node, std::move(*found));
        else if (auto writer = store_.begin(key))
          writers.emplace(node, std::move(*writer));
      }
      return PredicateResult{!writers.empty() || bases_.size() == inputs.size(), "it is locked"};
    };
    lab_.hub().wait("another lab to make a base checkpoint", Deadline::in_host_time(5min), find_or_begin,
                    100ms, WaitHub::Ask::polled);
    if (!writers.empty()) make_bases(plan, inputs, writers);
  }
}

void CheckpointBuilder::make_bases(const ClusterPlan& plan, const std::map<int, nlohmann::json>& inputs,
                                   Writers& writers) {
  const TimePoint begun = Clock::now();
  ClusterPlan bare = without_disks_and_requirements(plan);
  // With an empty modules disk, a base cannot contain anything of the module build for which it was created.
  const fs::path empty_disk = plan.log_dir / "no-modules";
  write_file(empty_disk, "");
  for (const auto& [node, writer] : writers) {
    KernelBuild& kernel = kernels_without_modules_[node] = kernel_of(plan, node);
    kernel.modules = empty_disk;
    kernel.dir = plan.log_dir;  // has no kLineProbeScript
    bare.kernels[node] = &kernel;
  }
  live_cluster_.create_cluster(bare);
  Cluster& cluster = live_cluster_.cluster();
  std::vector<Node*> nodes;
  for (const auto& [node, writer] : writers) nodes.push_back(&cluster.node(node));
  evidence_.record.set_step("boot");
  run_as_part_of_case([&] { cluster.boot(nodes); });
  expect_power_off(cluster, evidence_.oracle);
  on_each(nodes, [&](Node& node) { cluster.save_base(node, {writers.at(node.number()).dir(), {}}); });
  live_cluster_.destroy_cluster();
  fs::remove(empty_disk);
  fail_if_kernel_reported();
  for (auto& [node, writer] : writers)
    complete(writer,
             {{"what", fmt::format("base of node{}, Linux {}", node, kernel_of(plan, node).release)},
              {"inputs", inputs.at(node)}},
             begun);
  evidence_.reset();
}

void CheckpointBuilder::create_cluster_from_bases(ClusterPlan plan) {
  for (const auto& [node, base] : bases_) plan.bases[node] = base.checkpoint.base(node);
  live_cluster_.create_cluster(plan);
  if (bases_.empty()) return;
  const size_t position = lab_.events().position();
  evidence_.record.set_step("boot");
  const std::optional<Error> error = start_nodes_from_bases();
  if (!error) return;
  if (lab_.interrupted()) throw Error(*error);
  remove_bases();  // they may be damaged
  if (!abandon_failed_restore(*error, lab_, live_cluster_, evidence_, position)) {
    record_failure_of_case(*error);
    throw Error(*error);
  }
  const std::string reason = fmt::format("they cannot start from their base checkpoints: {}", error->what());
  lab_.events().add(0, event_type::kNoCheckpoint, {{"why", reason}});
  fmt::print(stderr, "o2lab: booting the nodes, because {}\n", reason);
  plan.bases.clear();
  live_cluster_.create_cluster(plan);
}

std::optional<Error> CheckpointBuilder::start_nodes_from_bases() {
  Cluster& cluster = live_cluster_.cluster();
  const size_t position = lab_.events().position();
  std::mutex mutex;
  std::optional<Error> start_error;
  try {
    on_each(cluster.nodes(), [&](Node& node) {
      try {
        cluster.boot({&node});
      } catch (const Error& error) {
        // Modules, probes and storage are set up through SSH, so a failure there is not caused by the base.
        if (has_answered_ssh(lab_.events(), position, node.number())) throw;
        const std::lock_guard lock(mutex);
        if (!start_error || error.kind() == ErrorKind::kernel)
          start_error = error;
        else if (!contains(start_error->what(), error.what()))
          start_error = Error(start_error->kind(), fmt::format("{}; {}", start_error->what(), error.what()));
      }
    });
  } catch (const Error& error) {
    if (start_error && !lab_.interrupted()) remove_bases();
    record_failure_of_case(error);
    throw;
  }
  return start_error;
}

std::vector<std::string> CheckpointBuilder::keys_of_bases() const {
  std::vector<std::string> keys;
  for (const auto& [node, base] : bases_) keys.push_back(base.checkpoint.dir.filename());
  return keys;
}

void CheckpointBuilder::remove_bases() {
  const fs::path cache = bases_.begin()->second.checkpoint.dir.parent_path();
  const std::vector<std::string> keys = keys_of_bases();
  bases_.clear();  // release the locks, which would prevent the removal
  remove_bases_and_dependents(cache, keys);
}

void CheckpointBuilder::record_failure_of_case(const Error& error) {
  // A host that cannot run savable nodes may still run ordinary ones.
  if (records_failures_ && error.kind() != ErrorKind::environment && error.kind() != ErrorKind::infra)
    lab_.record_error(error, evidence_.record);
}

void CheckpointBuilder::run_as_part_of_case(const std::function<void()>& work) {
  try {
    work();
  } catch (const Error& error) {
    record_failure_of_case(error);
    throw;
  }
}

void CheckpointBuilder::fail_if_kernel_reported() const {
  CaseResult seen;
  evidence_.record.copy_to(seen);
  if (!seen.kernel_reports.empty() || evidence_.record.failed())
    fail(ErrorKind::kernel, "the kernel logged a warning while the cluster was starting: {}",
         seen.kernel_reports.empty() ? seen.reason() : seen.kernel_reports[0].title);
  if (!evidence_.record.lost_lines().empty())
    fail(ErrorKind::infra, "{}", evidence_.record.lost_lines().front().text);
}

void CheckpointBuilder::complete(CheckpointStore::Writer& writer, nlohmann::json info, TimePoint begun) {
  info["made"] = real_date_now();
  info["seconds"] = to_seconds(Clock::now() - begun);
  writer.complete(info);
  lab_.events().add(
      0, event_type::kCheckpointMade,
      {{"key", checkpoint_key(info["inputs"])}, {"what", info["what"]}, {"seconds", info["seconds"]}});
}

}  // namespace o2lab
