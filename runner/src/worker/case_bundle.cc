// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/case_bundle.h"

#include <fcntl.h>
#include <sys/file.h>

#include "base/error.h"
#include "base/paths.h"
#include "base/process.h"
#include "vm/memory_dump.h"

namespace o2lab {

namespace {

constexpr uint64_t kReserve = 64 << 20;
constexpr Duration kImageLimit = 120s;
constexpr const char* kStagingName = ".bundles";
/// A symlink in the case directory that points to the staging directory while the bundle is being collected.
constexpr const char* kClaimName = "bundle.part";

/// Locks a directory with flock(2), so that only one worker of the run at a time counts the existing bundles.
UniqueFd lock_dir(const fs::path& dir) {
  UniqueFd fd(::open(dir.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!fd || ::flock(fd.get(), LOCK_EX) != 0) fail_errno(fmt::format("lock {}", dir.native()));
  return fd;
}

std::string free_space_error(const fs::path& dir, uint64_t needed_bytes) {
  const uint64_t free = free_bytes(dir);
  if (free >= needed_bytes + kReserve) return {};
  return fmt::format("{}: {} MiB are free, {} MiB are needed", dir.native(), free >> 20,
                     (needed_bytes + kReserve) >> 20);
}

}  // namespace

void CaseBundle::begin(const fs::path& case_dir, const fs::path& cluster_dir, bool wanted) {
  drop();
  case_dir_ = case_dir;
  cluster_dir_ = cluster_dir;
  refused_ = !wanted;
  missing_.clear();
}

bool CaseBundle::claim() {
  if (staging_ || refused_) return staging_.has_value();
  const UniqueFd lock = lock_dir(run_dir_ / "cases");
  // The staging directory is next to the run directories, so that a later run can delete the leftovers of a
  // killed process.
  staging_.emplace(run_dir_.parent_path() / kStagingName);
  int existing = 0;
  for (const fs::directory_entry& one : fs::directory_iterator(run_dir_ / "cases"))
    if (fs::exists(one.path() / kBundleName) || fs::exists(one.path() / kClaimName)) ++existing;
  refused_ = existing >= limit_;
  if (refused_) {
    staging_.reset();
  } else {
    fs::remove(case_dir_ / kClaimName);  // a killed process may have left one
    fs::create_directory_symlink(staging(), case_dir_ / kClaimName);
  }
  return staging_.has_value();
}

void CaseBundle::keep_memory(Cluster& cluster) noexcept {
  try {
    if (cluster.plan().log_dir != cluster_dir_ || !claim()) return;
    std::map<int, Domain*> domains;
    uint64_t needed_bytes = 0;
    for (Node* node : cluster.nodes()) {
      if (!node->running() && !node->memory_kept()) {
        missing_[memory_dump_name(node->number())] = "the node was powered off when the case failed";
        continue;
      }
      domains.emplace(node->number(), &node->domain());
      needed_bytes += uint64_t{node->plan().memory_mib} << 20;
    }
    if (domains.empty()) return;
    if (const std::string reason = free_space_error(staging(), needed_bytes); !reason.empty()) {
      for (const auto& [node, domain] : domains) missing_[memory_dump_name(node)] = reason;
      return;
    }
    const MemoryDumps dumps = dump_memory(domains, staging(), [&](bool on) { cluster.lift_disks(on); });
    // Power off the nodes whose QEMU was stopped to preserve their memory for the dump. Those nodes have
    // panicked and would only reboot.
    for (Node* node : cluster.nodes())
      if (node->memory_kept()) node->power_off();
    uint64_t bytes = 0;
    for (const auto& [node, domain] : domains) {
      const auto reason = dumps.missing.find(node);
      if (reason != dumps.missing.end())
        missing_[memory_dump_name(node)] = reason->second;
      else
        bytes += fs::file_size(staging() / memory_dump_name(node));
    }
    events_.add(0, event_type::kMemoryDumped,
                {{"nodes", domains.size() - dumps.missing.size()},
                 {"bytes", bytes},
                 {"spread_s", to_seconds(dumps.spread)},
                 {"seconds", to_seconds(dumps.took)}});
  } catch (const std::exception& error) {
    for (Node* node : cluster.nodes()) missing_.emplace(memory_dump_name(node->number()), error.what());
  }
}

void CaseBundle::keep_volumes(Cluster& cluster) noexcept {
  try {
    if (cluster.plan().log_dir != cluster_dir_ || !claim()) return;
    for (int volume = 0; volume < cluster.plan().volumes; ++volume) {
      const std::string name = fmt::format("shared{}.o2image", volume);
      try {
        const RunOutput out =
            run_program({"o2image", cluster.disk(volume).path().native(), (staging() / name).native()},
                        Deadline::of_host(kImageLimit));
        if (!out.status.ok()) missing_[name] = fmt::format("o2image: {}: {}", out.status.text(), out.out);
      } catch (const Error& error) {
        missing_[name] = error.what();
      }
      if (missing_.count(name) > 0) fs::remove(staging() / name);
    }
  } catch (const std::exception& error) {
    missing_.emplace("shared0.o2image", error.what());
  }
}

void CaseBundle::lacks(Cluster& cluster, const std::map<std::string, std::string>& pieces) {
  if (cluster.plan().log_dir == cluster_dir_) missing_.insert(pieces.begin(), pieces.end());
}

void CaseBundle::drop() noexcept {
  if (!staging_) return;
  std::error_code ignored;
  fs::remove(case_dir_ / kClaimName, ignored);
  staging_.reset();
}

void CaseBundle::leave(const BundleSource& source, CaseResult& result) noexcept {
  try {
    if (claim())
      write(source, result);
    else if (refused_ && limit_ > 0)
      fmt::print(stderr, "o2lab: {}: no bundle: this run has reached its limit of {} (--bundles)\n",
                 result.full_name(), limit_);
  } catch (const std::exception& error) {
    fmt::print(stderr, "o2lab: {}: no bundle: {}\n", result.full_name(), error.what());
  }
  drop();
}

void CaseBundle::write(const BundleSource& source, CaseResult& result) {
  const TimePoint begun = Clock::now();
  write_events(staging() / "events.jsonl", source.events);
  const std::vector<BundlePiece> pieces = bundle_pieces(source, staging(), missing_);
  uint64_t needed_bytes = 0;  // excludes memory dumps, which are left out if they do not fit
  for (const BundlePiece& piece : pieces) {
    if (piece.file.extension() == ".vmcore") continue;
    std::error_code error;
    const uintmax_t size = piece.file.empty() ? 0 : fs::file_size(piece.file, error);
    if (!error) needed_bytes += size;
  }
  if (const std::string reason = free_space_error(case_dir_, needed_bytes); !reason.empty())
    fail(ErrorKind::infra, "{}", reason);
  BundleLimits limits;
  limits.total = std::min(limits.total, free_bytes(case_dir_) - kReserve);

  nlohmann::ordered_json head{{"schema", 1},
                              {"case", result.full_name()},
                              {"run", source.run->id},
                              {"verdict", name_of(result.verdict)},
                              {"reason", result.reason()},
                              {"repro", source.repro}};
  const std::string top =
      fmt::format("{}-{}", fs::path(case_dir_name(result.full_name())).filename().native(), source.run->id);
  const fs::path made = staging() / kBundleName, file = case_dir_ / kBundleName;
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
