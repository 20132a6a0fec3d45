// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/live_cluster.h"

#include <unistd.h>

#include <algorithm>

#include "base/process/process.h"
#include "base/time/real_date.h"
#include "judge/fencing/death.h"
#include "kernel/kernel_ref.h"
#include "report/text/setup_text.h"
#include "stack/stack.h"
#include "storage/user_image.h"

namespace o2lab {

namespace {

/// On the gcov kernel, saves the line counters of the cluster modules of each running node as
/// coverage-nodeN.tar.gz in `case_dir` (kernel-config/coverage.sh adds them up). Does nothing on other
/// kernels.
void save_coverage(Cluster& cluster, const fs::path& case_dir) {
  if (cluster.plan().kernel->release.find("-gcov") == std::string::npos) return;
  // Copy the files before tar reads them: debugfs reports a size of 0 until a file is read.
  constexpr const char* kGather =
      "set -e; to=$(mktemp -d); cd /sys/kernel/debug/gcov; find . -name '*.gcda' -path '*/fs/ocfs2/*' | while read -r one; do mkdir -p $to/${one%/*}; cat $one > $to/$one; done; tar -czf - -C $to .; rm -rf $to";
  on_each(cluster.running_nodes(), [&](Node& node) {
    write_file(case_dir / fmt::format("coverage-{}.tar.gz", node.name()), node.sh(kGather, 60s));
  });
}

/// On the kernel variant block-coverage, saves the basic blocks that each running node has executed as
/// blocks-nodeN.txt in `case_dir` (lab/choose-cases.sh reads them). Does nothing on other kernels.
void save_block_coverage(Cluster& cluster, const fs::path& case_dir) {
  if (KernelRef(cluster.plan().kernel->flavour).variant() != "block-coverage") return;
  // The file is missing on a node that has not loaded the modules, or that runs another kernel.
  constexpr const char* kRead = "f=/sys/kernel/debug/ocfs2_blocks; if [ -e $f ]; then cat $f; fi";
  on_each(cluster.running_nodes(), [&](Node& node) {
    write_file(case_dir / fmt::format("blocks-{}.txt", node.name()), node.sh(kRead, 60s));
  });
}

}  // namespace

LiveCluster::LiveCluster(LabContext& lab, CaseEvidence& evidence) : lab_(lab), evidence_(evidence) {
  lab_.on_domain_event([this](const DomainEvent& event) { handle_domain_event(event); });
  wait_interrupt_guards_.push_back(lab_.hub().add_interrupt([this]() -> std::optional<Error> {
    if (lab_.interrupted()) return Error(ErrorKind::infra, "interrupted");
    if (cluster_)
      for (Node* node : cluster_->nodes()) node->flush_reports();
    return evidence_.record.interrupt_error();
  }));
  wait_interrupt_guards_.push_back(lab_.hub().add_interrupt([this]() -> std::optional<Error> {
    if (auto complaint = evidence_.oracle.first_violation()) return Error(ErrorKind::check, *complaint);
    return std::nullopt;
  }));
}

LiveCluster::~LiveCluster() {
  destroy_cluster();
  lab_.on_domain_event({});
}

void LiveCluster::create_cluster(const ClusterPlan& plan) {
  destroy_cluster();
  if (const std::string error = stack_requirements_error(plan); !error.empty())
    fail(ErrorKind::environment, "{}", error);
  cluster_ = std::make_unique<Cluster>(lab_.services(), plan, lab_.leftover_record());
  o2cb_ = std::make_unique<O2cb>(*cluster_, lab_.hub());
  if (plan.record) cluster_->network().start_capture(plan.log_dir / "network.pcapng");
  std::function<std::vector<SbdMessage>()> messages;
  // sbd runs only on nodes with a watchdog.
  if (plan.record && plan.topology.watchdog)
    messages = [this, dir = plan.log_dir, nodes = plan.nodes, volumes = plan.volumes] {
      return sbd_messages_so_far(dir, nodes, volumes);
    };
  const std::lock_guard lock(domains_mutex_);
  for (Node* node : cluster_->nodes()) {
    node->on_gone([this, node, messages](const NodeGone& gone) {
      return record_node_death(gone, node->power_on_time(), messages);
    });
    nodes_for_domain_events_.push_back(node);
    node->on_report([this](int number, const KernelReport& report) {
      if (const std::lock_guard filter_lock(report_filter_mutex_);
          is_ignored_report_ && is_ignored_report_(number, report))
        return;
      evidence_.record.report(number, report);
      lab_.hub().notify();
    });
  }
}

void LiveCluster::ignore_reports(ReportFilter is_ignored) {
  const std::lock_guard lock(report_filter_mutex_);
  is_ignored_report_ = std::move(is_ignored);
}

std::map<int, HeartbeatRegion> LiveCluster::heartbeat_regions() const {
  return o2cb_ ? o2cb_->known_regions() : std::map<int, HeartbeatRegion>();
}

void LiveCluster::reset_o2cb_cache() {
  o2cb_ = std::make_unique<O2cb>(*cluster_, lab_.hub());
}

void LiveCluster::boot_to_ready_state(const CaseSpec& spec) {
  CaseRecord& record = evidence_.record;
  const std::vector<Node*> nodes = cluster_->nodes();
  if (const std::string& image = cluster_->topology().requirements.disk_image; !image.empty()) {
    record.set_step("copy the image");
    UserImage(image).copy_to(cluster_->disk(0), cluster_->volume_offset(), [this] {
      if (lab_.interrupted()) fail(ErrorKind::infra, "interrupted");
    });
  }
  record.set_step("boot");
  std::vector<Node*> off;
  std::copy_if(nodes.begin(), nodes.end(), std::back_inserter(off),
               [](const Node* node) { return !node->running(); });
  cluster_->boot(off);
  publish(spec);
  stack_of(cluster_->topology())
      .make({*cluster_, lab_.hub(), *o2cb_})
      ->bring_up(spec.ready, [&](const std::string& step) { record.set_step(step); });
}

void LiveCluster::publish(const CaseSpec& spec, bool kept) {
  LabRecord record;
  record.id = lab_.id();
  record.pid = ::getpid();
  record.start_time = process_start_ticks(record.pid);
  record.started_wall_time = real_date_now();
  record.activity = spec.manual ? "up " + spec.name : "run " + spec.suite + "." + spec.name;
  const ClusterPlan& plan = cluster_->plan();
  record.kernel = kernel_label(plan.kernel->flavour, describe(*plan.kernel, plan.kernels));
  record.cluster_description = cluster_settings(plan.topology, plan.nodes).setup();
  record.manual = spec.manual;
  record.kept_after_failure = kept;
  record.repository = fs::absolute(lab_.options().repository);
  record.timeline_file = lab_.events_file();
  record.run_dir = lab_.run_dir();
  record.log_dir = fs::absolute(plan.log_dir);
  record.ssh_user_key_file = lab_.runtime_dir() / "user_key";
  record.ssh_host_public_key = lab_.keys().host_public;
  for (const Node* node : cluster_->nodes()) record.nodes.push_back({node->number(), node->ssh_port()});
  published_.reset();  // otherwise its destructor would delete the new record
  published_ = std::make_unique<PublishedLab>(record);
}

void LiveCluster::power_off() {
  if (!cluster_) return;
  try {
    cluster_->heal();
    save_coverage(*cluster_, cluster_->plan().log_dir);
    save_block_coverage(*cluster_, cluster_->plan().log_dir);
  } catch (const Error& error) {
    lab_.record_error(error, evidence_.record);
  }
  try {
    const std::vector<Node*> running = cluster_->running_nodes();
    for (const Node* node : running) {
      if (evidence_.oracle.expects_death(node->number()))
        evidence_.oracle.stop_expecting(node->number());
      else
        evidence_.oracle.expect(node->number(), Cause::host_power, within(30s), Clock::now());
    }
    on_each(running, [](Node& node) { node.power_off(); });
    cluster_->network().stop_capture();
  } catch (const Error& error) {
    lab_.record_error(error, evidence_.record);
  }
}

void LiveCluster::destroy_cluster() {
  published_.reset();
  if (!cluster_) return;
  {
    const std::lock_guard lock(domains_mutex_);
    nodes_for_domain_events_.clear();
  }
  earlier_qemu_cpu_time_ += cluster_->cpu_time();
  o2cb_.reset();
  cluster_.reset();
}

std::vector<SbdMessage> LiveCluster::sbd_messages_so_far(const fs::path& dir, int nodes, int volumes) {
  try {
    std::vector<std::string> gaps;
    return sbd_messages(read_disk_request_logs(dir, nodes, volumes, gaps));
  } catch (const Error& error) {
    // The cause of death is then derived from the node's console alone. The audits report the same error.
    lab_.events().add(0, event_type::kDiskLogUnreadable, {{"error", error.what()}});
    return {};
  }
}

bool LiveCluster::record_node_death(const NodeGone& gone, TimePoint since,
                                    const std::function<std::vector<SbdMessage>()>& messages) {
  Death death = messages ? classify_node_death(gone, since, messages) : classify_node_death(gone);
  name_fence_requester(death, lab_.events().since(0, [&](const Event& e) {
    return e.node == gone.node && e.at >= since &&
           (e.is(event_type::kPowerRequested) || e.is(event_type::kPowerRequestCompleted) ||
            e.is(event_type::kPowerCut));
  }));
  evidence_.oracle.death(death);
  lab_.events().add(Event{
      death.at, death.node, "judge", "death", {{"cause", name_of(death.cause)}, {"detail", death.detail}}});
  lab_.hub().notify();
  return evidence_.oracle.first_violation().has_value();
}

void LiveCluster::handle_domain_event(const DomainEvent& event) {
  const std::lock_guard lock(domains_mutex_);
  const auto found = std::find_if(nodes_for_domain_events_.begin(), nodes_for_domain_events_.end(),
                                  [&](const Node* node) { return node->domain_name() == event.domain; });
  const int number = found == nodes_for_domain_events_.end() ? 0 : (*found)->number();
  lab_.events().add(
      Event{event.at,
            number,
            event_source::kLibvirt,
            name_of(event.what),
            {{"domain", event.domain}, {"reason", name_of(event.reason)}, {"detail", event.detail}}});
  if (number != 0 && event.what == DomainEvent::What::shutdown) (*found)->guest_ended(event.at);
  if (number != 0 && event.what == DomainEvent::What::watchdog) (*found)->watchdog_fired(event.at);
  lab_.hub().notify();
}

}  // namespace o2lab
