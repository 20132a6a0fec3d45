// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/case_bundle.h"

#include <fcntl.h>
#include <sys/file.h>

#include "base/error.h"
#include "base/files/paths.h"
#include "base/process/process.h"
#include "cluster/volume_disks.h"
#include "vm/memory_dump.h"

namespace o2lab {

namespace {

constexpr uint64_t kReservedFreeBytes = 64 << 20;
constexpr Duration kO2imageTimeout = 120s;
constexpr const char* kStagingDirName = ".bundles";
/// A symlink in the case directory that points to the staging directory while the bundle is being collected.
constexpr const char* kBundleInProgressLink = "bundle.part";

/// Locks a directory with flock(2), so that only one worker of the run at a time counts the existing bundles.
UniqueFd lock_dir(const fs::path& dir) {
  UniqueFd fd(::open(dir.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!fd || ::flock(fd.get(), LOCK_EX) != 0) fail_errno(fmt::format("lock {}", dir.native()));
  return fd;
}

std::string free_space_error(const fs::path& dir, uint64_t needed_bytes) {
  const uint64_t free = free_bytes(dir);
  if (free >= needed_bytes + kReservedFreeBytes) return {};
  return fmt::format("{}: {} MiB are free, {} MiB are needed", dir.native(), free >> 20,
                     (needed_bytes + kReservedFreeBytes) >> 20);
}

}  // namespace

void CaseBundle::begin(const fs::path& case_dir, const fs::path& cluster_dir, bool wanted) {
  discard_collected_files();
  case_dir_ = case_dir;
  cluster_dir_ = cluster_dir;
  skip_bundle_ = !wanted;
  missing_file_reasons_.clear();
}

bool CaseBundle::reserve_bundle_slot() {
  if (staging_ || skip_bundle_) return staging_.has_value();
  const UniqueFd lock = lock_dir(run_dir_ / "cases");
  // The staging directory is next to the run directories, so that a later run can delete the leftovers of a
  // killed process.
  staging_.emplace(run_dir_.parent_path() / kStagingDirName);
  int existing = 0;
  for (const fs::directory_entry& one : fs::directory_iterator(run_dir_ / "cases"))
    if (fs::exists(one.path() / kBundleName) || fs::exists(one.path() / kBundleInProgressLink)) ++existing;
  skip_bundle_ = existing >= max_bundles_per_run_;
  if (skip_bundle_) {
    staging_.reset();
  } else {
    fs::remove(case_dir_ / kBundleInProgressLink);  // a killed process may have left one
    fs::create_directory_symlink(staging_dir(), case_dir_ / kBundleInProgressLink);
  }
  return staging_.has_value();
}

void CaseBundle::save_memory(Cluster& cluster) noexcept {
  try {
    if (cluster.plan().log_dir != cluster_dir_ || !reserve_bundle_slot()) return;
    std::map<int, Domain*> domains;
    uint64_t needed_bytes = 0;
    for (Node* node : cluster.nodes()) {
      if (!node->running() && !node->memory_kept()) {
        missing_file_reasons_[memory_dump_name(node->number())] =
            "the node was powered off when the case failed";
        continue;
      }
      domains.emplace(node->number(), &node->domain());
      needed_bytes += uint64_t{node->plan().memory_mib} << 20;
    }
    if (domains.empty()) return;
    if (const std::string reason = free_space_error(staging_dir(), needed_bytes); !reason.empty()) {
      for (const auto& [node, domain] : domains) missing_file_reasons_[memory_dump_name(node)] = reason;
      return;
    }
    const MemoryDumpResults dumps =
        dump_memory(domains, staging_dir(), [&](bool on) { cluster.bypass_disk_holds(on); });
    // Power off the nodes whose QEMU was stopped to preserve their memory for the dump. Those nodes have
    // panicked and would only reboot.
    for (Node* node : cluster.nodes())
      if (node->memory_kept()) node->power_off();
    uint64_t bytes = 0;
    for (const auto& [node, domain] : domains) {
      const auto reason = dumps.error_by_node.find(node);
      if (reason != dumps.error_by_node.end())
        missing_file_reasons_[memory_dump_name(node)] = reason->second;
      else
        bytes += fs::file_size(staging_dir() / memory_dump_name(node));
    }
    events_.add(0, event_type::kMemoryDumped,
                {{"nodes", domains.size() - dumps.error_by_node.size()},
                 {"bytes", bytes},
                 {"spread_s", to_seconds(dumps.pause_time_spread)},
                 {"seconds", to_seconds(dumps.total_time)}});
  } catch (const std::exception& error) {
    for (Node* node : cluster.nodes())
      missing_file_reasons_.emplace(memory_dump_name(node->number()), error.what());
  }
}

void CaseBundle::save_volumes(Cluster& cluster) noexcept {
  try {
    if (cluster.plan().log_dir != cluster_dir_ || !reserve_bundle_slot()) return;
    for (int volume = 0; volume < cluster.plan().volumes; ++volume) {
      const std::string name = fmt::format("shared{}.o2image", volume);
      try {
        const ProgramResult out = run_program(
            {"o2image", volume_image(cluster, volume).path().native(), (staging_dir() / name).native()},
            Deadline::in_host_time(kO2imageTimeout));
        if (!out.status.ok())
          missing_file_reasons_[name] = fmt::format("o2image: {}: {}", out.status.text(), out.out);
      } catch (const Error& error) {
        missing_file_reasons_[name] = error.what();
      }
      if (missing_file_reasons_.count(name) > 0) fs::remove(staging_dir() / name);
    }
  } catch (const std::exception& error) {
    missing_file_reasons_.emplace("shared0.o2image", error.what());
  }
}

void CaseBundle::record_missing(Cluster& cluster, const std::map<std::string, std::string>& pieces) {
  if (cluster.plan().log_dir == cluster_dir_) missing_file_reasons_.insert(pieces.begin(), pieces.end());
}

void CaseBundle::discard_collected_files() noexcept {
  if (!staging_) return;
  std::error_code ignored;
  fs::remove(case_dir_ / kBundleInProgressLink, ignored);
  staging_.reset();
}

void CaseBundle::finish(const BundleSource& source, CaseResult& result) noexcept {
  try {
    if (reserve_bundle_slot())
      write(source, result);
    else if (skip_bundle_ && max_bundles_per_run_ > 0)
      fmt::print(stderr, "o2lab: {}: no bundle: this run has reached its limit of {} (--bundles)\n",
                 result.full_name(), max_bundles_per_run_);
  } catch (const std::exception& error) {
    fmt::print(stderr, "o2lab: {}: no bundle: {}\n", result.full_name(), error.what());
  }
  discard_collected_files();
}

void CaseBundle::write(const BundleSource& source, CaseResult& result) {
  const TimePoint begun = Clock::now();
  write_events(staging_dir() / "events.jsonl", source.events);
  const std::vector<BundleFile> pieces = list_bundle_files(source, staging_dir(), missing_file_reasons_);
  uint64_t needed_bytes = 0;  // excludes memory dumps, which are left out if they do not fit
  for (const BundleFile& piece : pieces) {
    if (piece.file.extension() == ".vmcore") continue;
    std::error_code error;
    const uintmax_t size = piece.file.empty() ? 0 : fs::file_size(piece.file, error);
    if (!error) needed_bytes += size;
  }
  if (const std::string reason = free_space_error(case_dir_, needed_bytes); !reason.empty())
    fail(ErrorKind::infra, "{}", reason);
  BundleLimits limits;
  limits.max_total_bytes = std::min(limits.max_total_bytes, free_bytes(case_dir_) - kReservedFreeBytes);

  nlohmann::ordered_json head{{"schema", 1},
                              {"case", result.full_name()},
                              {"run", source.run->id},
                              {"verdict", name_of(result.verdict)},
                              {"reason", result.reason()},
                              {"repro", source.rerun_parameters}};
  const std::string top =
      fmt::format("{}-{}", fs::path(case_dir_name(result.full_name())).filename().native(), source.run->id);
  const fs::path made = staging_dir() / kBundleName, file = case_dir_ / kBundleName;
  const nlohmann::ordered_json manifest = write_bundle(made, top, pieces, std::move(head), limits);
  fs::rename(made, file);
  result.artefacts.push_back({"bundle", fs::relative(file, run_dir_).native()});
  size_t missing_count = 0;
  for (const auto& piece : manifest.at("pieces")) missing_count += piece.contains("missing") ? 1 : 0;
  events_.add(0, event_type::kBundleWritten,
              {{"case", result.full_name()},
               {"bytes", fs::file_size(file)},
               {"pieces", pieces.size() - missing_count},
               {"missing", missing_count},
               {"seconds", to_seconds(Clock::now() - begun)}});
}

}  // namespace o2lab
