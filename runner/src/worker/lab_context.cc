// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/lab_context.h"

#include <unistd.h>

#include <random>

#include "base/files/paths.h"
#include "base/text/strings.h"
#include "base/time/real_date.h"
#include "base/timeout_error.h"
#include "caseapi/case_stacks.h"
#include "caseapi/settings.h"
#include "caseapi/topology_file.h"
#include "judge/clock_lag.h"
#include "judge/failure/finding_id.h"
#include "kernel/build_record.h"
#include "kernel/custom_kernels.h"
#include "kernel/kernel_abilities.h"
#include "stack/mkfs_command.h"
#include "stack/o2cb_script.h"
#include "vm/kvm_approval.h"
#include "vm/libvirt_hypervisor.h"
#include "worker/host_info.h"
#include "worker/kvm_choice.h"
#include "worker/race_checks.h"

namespace o2lab {

namespace {

constexpr uint64_t kMinFreeDiskBytes = 4 << 20;

void make_dir(const fs::path& dir) {
  std::error_code error;
  fs::create_directories(dir, error);
  if (error) fail(ErrorKind::environment, "{}: cannot be created: {}", dir.native(), error.message());
}

FailureClass failure_class_of_error(const Error& error) {
  switch (error.kind()) {
    case ErrorKind::kernel:
    case ErrorKind::node_gone:
      return FailureClass::kernel;
    case ErrorKind::timeout:
      return FailureClass::timeout;
    case ErrorKind::check:
    case ErrorKind::input:
      return FailureClass::expectation;
    case ErrorKind::environment:
    case ErrorKind::infra:
      return FailureClass::infra;
  }
  return FailureClass::infra;
}

void fit_plan_to_kernels(ClusterPlan& plan, Ready ready) {
  Topology& topology = plan.topology;
  std::set<const KernelBuild*> kernels{plan.kernel};
  for (const auto& [node, build] : plan.kernels) kernels.insert(build);
  topology.hz.clear();
  for (const KernelBuild* kernel : kernels) {
    KernelAbilities abilities = abilities_of(*kernel);
    if (ready != Ready::booted && abilities.lacks_file_system(topology.file_system))
      fail(ErrorKind::environment, "the cluster {}",
           missing_file_system_reason(*kernel, topology.file_system));
    topology.hz.merge(abilities.possible_hz);
    if (topology.file_system == "gfs2" && !abilities.mounts_gfs2_format_1802 &&
        !contains(topology.format, "format="))
      append_mkfs_options(topology.format, fmt::format("-o {}", kOldGfs2FormatOption));
  }
}

}  // namespace

std::string new_run_id() {
  std::random_device random;
  const std::string stamp = real_date_now();  // 2026-11-22T15:50:03.123456Z
  return fmt::format("{}{}{}T{}{}{}Z-{:04x}", stamp.substr(0, 4), stamp.substr(5, 2), stamp.substr(8, 2),
                     stamp.substr(11, 2), stamp.substr(14, 2), stamp.substr(17, 2), random() & 0xffff);
}

LabContext::LabContext(const RunOptions& options, const StopFd& stop, const MakeHypervisor& make)
    : options_(options), stop_(stop) {
  result_.started = Clock::now();
  result_.wall_offset = wall_offset_ns();
  result_.id = options.run_id.empty() ? new_run_id() : options.run_id;
  result_.command = options.command;
  result_.seed = options.seed;
  result_.topology = stored_topology_name(options.topology);
  if (!options.topology.empty()) result_.topology_values = find_topology(result_.topology);
  // Find all errors in the input before anything is started or written.
  const KernelBuild& build = kernel(options.flavour);
  const bool has_default = options.topology.empty() || image_is_built(options.repository, "default");
  const ImageBuild& first_image = image(has_default ? "default" : find_topology(result_.topology).image);
  const ResolvedAccel accel = options.probed_accel ? *options.probed_accel : resolve(options.accel);
  accel_ = accel.accel;
  kvm_skips_time_ = accel_ == Accel::kvm && skips_time_under_kvm(options);
  if (const std::string missing = kvm_skips_time_ ? missing_kvm_clock_feature() : ""; !missing.empty())
    fail(ErrorKind::environment, "KVM cannot skip idle time: {}: use --accel tcg", missing);
  if (!accel.notice.empty() && options.lab_number_in_run <= 1)
    fmt::print(stderr, "o2lab: {}\n", accel.notice);

  run_dir_ = options.results_dir / result_.id;
  make_dir(run_dir_ / "cases");
  if (options.lab_number_in_run <= 1) update_latest_run_link(options.results_dir, result_.id);
  runtime_dir_ = make_runtime_dir();
  leftovers_ = std::make_unique<LeftoverRecord>(id(), runtime_dir_);
  events_ = std::make_unique<EventLog>(events_file());
  events_->add(0, event_type::kRunStarted, {{"id", result_.id}, {"command", options.command}});

  stoppable_clock_.emplace(runtime_dir_);
  keys_ = make_run_keys();
  write_file(runtime_dir_ / "ssh_host_key", keys_.host_key, 0600);
  write_file(runtime_dir_ / "authorized_keys", keys_.authorized_keys, 0600);
  write_user_key(keys_, runtime_dir_ / "user_key");
  std::string hosts = "127.0.0.1 localhost\n";
  for (int node = 1; node <= 16; ++node)
    hosts += fmt::format("{} node{}\n", o2cb_script::address(node), node);
  write_file(runtime_dir_ / "hosts", hosts);

  readers_ = std::make_unique<ReaderLoop>();
  hypervisor_ = make ? make(runtime_dir_) : make_libvirt_hypervisor({options.libvirt_uri, runtime_dir_, {}});
  if (options.kvm_cases) accel_ = Accel::tcg;
  const ClockSpeed pace = default_clock_pace(accel_);
  set_accel_and_clock(accel_, pace);
  hypervisor_->on_event([this](const DomainEvent& event) {
    const std::lock_guard lock(listener_mutex_);
    if (domain_listener_) domain_listener_(event);
  });
  result_.host = host_info();
  result_.host["hypervisor"] = hypervisor_->version();
  if (!pace.is_real_time()) result_.host["clock"] = text_of(pace);
  result_.kernel = kernel_info(build);
  result_.image_hash = image_record_of(first_image).hash;
  result_.accel = options.kvm_cases ? "kvm+tcg" : name_of(accel_);
}

LabContext::~LabContext() {
  hypervisor_.reset();
  readers_.reset();
  leftovers_.reset();
  std::error_code ignored;
  if (!runtime_dir_.empty()) fs::remove_all(runtime_dir_, ignored);
}

void LabContext::on_domain_event(Hypervisor::Listener listener) {
  const std::lock_guard lock(listener_mutex_);
  domain_listener_ = std::move(listener);
}

AccelAndClock LabContext::accel_and_clock(const CaseSpec& spec) const {
  if (spec.real_time) return {name_of(accel_)};
  // With "auto", KVM nodes would skip time only on an approved host.
  return {name_of(accel_),
          accel_ == Accel::kvm && !clock_speed_.is_constant() ? "skip" : text_of(clock_speed_)};
}

Accel LabContext::accel_for(const CaseSpec& spec) const {
  if (!options_.kvm_cases) return accel_;
  if (spec.real_time || options_.kvm_cases->contains(spec.suite + "." + spec.name)) return Accel::kvm;
  try {
    // Only KVM runs the CPUs of a node in parallel, which is the purpose of having several.
    return topology_for(spec).vcpus > 1 ? Accel::kvm : Accel::tcg;
  } catch (const Error&) {
    return Accel::tcg;  // the attempt reports the error
  }
}

ClockSpeed LabContext::default_clock_pace(Accel accel) const {
  if (kvm_skips_time_) return parse_clock_speed("auto");
  return options_.clock.value_or(default_clock_speed(accel, options_.libvirt_uri));
}

void LabContext::set_accel_and_clock(Accel accel, const ClockSpeed& wanted) {
  const ClockSpeed pace = kvm_skips_time_ ? wanted : speed_for_accel(wanted, accel, load_per_cpu());
  if (accel == accel_ && pace == clock_speed_) return;
  accel_ = accel;
  clock_speed_ = pace;
  clock_.reset();
  clock_ = make_lab_clock(runtime_dir_ / "clock", pace, accel_, options_.libvirt_uri);
}

std::string LabContext::id() const {
  return options_.lab_number_in_run == 0 ? result_.id
                                         : fmt::format("{}-{}", result_.id, options_.lab_number_in_run);
}

fs::path LabContext::events_file() const {
  return run_dir_ / (options_.lab_number_in_run == 0
                         ? "events.jsonl"
                         : fmt::format("events-{}.jsonl", options_.lab_number_in_run));
}

const KernelBuild& LabContext::kernel(const std::string& flavour) {
  for (const auto& known : kernels_)
    if (known->flavour == flavour) return *known;
  kernels_.push_back(std::make_unique<KernelBuild>(load_kernel(options_.repository, flavour)));
  return *kernels_.back();
}

const ImageBuild& LabContext::image(const std::string& flavour) {
  for (const auto& known : images_)
    if (known->flavour == flavour) return *known;
  images_.push_back(std::make_unique<ImageBuild>(load_image(options_.repository, flavour)));
  return *images_.back();
}

Topology LabContext::topology_for(const CaseSpec& spec) const {
  return topology_of_case(spec, options_.topology);
}

ClusterPlan LabContext::cluster_plan_for(const CaseSpec& spec, const fs::path& log_dir, bool record) {
  ClusterPlan plan;
  plan.topology = topology_for(spec);
  plan.nodes = spec.nodes;
  plan.volumes = std::max(spec.volumes, 1);
  plan.kernel = &kernel(effective_flavour(spec, options_.flavour));
  for (const auto& [node, flavour] : kernels_in(spec, plan.topology, options_.flavour))
    plan.kernels[node] = &kernel(flavour);
  fit_plan_to_kernels(plan, spec.ready);
  plan.image = &image(plan.topology.image);
  add_required_layers(plan);
  plan.accel = accel_;
  plan.clock = node_clock(clock_.get(), accel_);
  plan.run_id = result_.id.substr(result_.id.size() - 4) + fmt::format("{:x}", ::getpid());
  plan.runtime_dir = runtime_dir_;
  plan.disk_dir = log_dir;
  plan.log_dir = log_dir;
  plan.naive_disk = options_.naive_disk;
  plan.extra_cmdline = kernel_parameters_of_case(spec, plan.topology.requirements.cmdline);
  plan.record = record;
  return plan;
}

void LabContext::add_required_layers(ClusterPlan& plan) try {
  const Requirements& required = plan.topology.requirements;
  plan.image = &layers_.with_packages(*plan.image, required.packages);
  const auto add_modules = [&](const KernelBuild*& build) {
    for (const std::string& reason :
         {unmet_option_reason(*build, required.config), too_many_cpus_reason(*build, required.cpus)})
      if (!reason.empty()) fail(ErrorKind::environment, "the case {}", reason);
    build = &layers_.with_mountable_disks(layers_.with_modules(*build, required.modules), *plan.image);
  };
  add_modules(plan.kernel);
  for (auto& [node, build] : plan.kernels) add_modules(build);
} catch (const Error& error) {
  // Any other kind would count as a failure of the case, or of the kernel.
  throw Error(error.kind() == ErrorKind::infra ? ErrorKind::infra : ErrorKind::environment, error.what());
}

std::map<fs::path, fs::path> LabContext::layer_directories(const Topology& topology,
                                                           const std::vector<const KernelBuild*>& kernels) {
  LayerBuilder layers(options_.repository, stop_, nullptr);
  const ImageBuild& root = layers.with_packages(image(topology.image), topology.requirements.packages);
  for (const KernelBuild* build : kernels)
    layers.with_mountable_disks(layers.with_modules(*build, topology.requirements.modules), root);
  return layers.directories();
}

void LabContext::check_free_disk_space() {
  if (unusable_reason_.empty() && free_bytes(run_dir_) < kMinFreeDiskBytes)
    unusable_reason_ = fmt::format(
        "{}: no space is left for the results: free some, or choose another directory with --results",
        run_dir_.native());
}

void LabContext::record_error(const Error& error, CaseRecord& record, std::optional<TimePoint> at) {
  if (stop_.raised()) record.mark_interrupted();
  // The case's record already has the kernel report or node death. The error from the wait that it aborted
  // would only repeat it.
  if (error.kind() == ErrorKind::kernel && record.failed()) return;
  // A wait that expires after another failure may only be its consequence.
  if (const Duration waited = waited_before(error); waited > Duration::zero() && !record.failed())
    record.add_metric(kHangMetric, to_seconds(waited));
  const FailureClass failure = failure_class_of_error(error);
  record.fail(failure, Finding{.text = error.what(), .kind = default_finding_kind(failure), .at = at});
  if (error.kind() == ErrorKind::environment) unusable_reason_ = error.what();
}

}  // namespace o2lab
