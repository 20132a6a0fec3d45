// SPDX-License-Identifier: GPL-2.0-or-later
// Collects the state of a failed case and writes it as a bundle.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/event_log.h"
#include "base/fd.h"
#include "base/files/temporary_dir.h"
#include "bugs/known_bug_policy.h"
#include "cluster/cluster.h"
#include "judge/result.h"
#include "worker/bundle.h"

namespace o2lab {

/// The inputs of a bundle, other than the state collected from the nodes.
struct BundleSource {
  const RunResult* run = nullptr;
  const CaseResult* result = nullptr;
  const KernelBuild* kernel = nullptr;        ///< the nodes' kernel, with the modules that they ran
  std::map<int, const KernelBuild*> kernels;  ///< per-node overrides of `kernel`
  /// The guest images for the bundle: the image that the nodes booted, and the default image, without which
  /// no run can start.
  std::vector<const ImageBuild*> images;
  std::map<fs::path, fs::path> layers;  ///< see LayerBuilder::directories()
  fs::path repository;                  ///< checkout with the patches of known and deliberately added bugs
  fs::path topology;                    ///< the topology's file
  std::string converted_topology;       ///< replaces that file if it is not TOML
  std::vector<Event> events;            ///< the timeline of the case
  fs::path case_dir;
  KnownBugPolicy known_bugs;
  nlohmann::ordered_json rerun_parameters;  ///< how to run the case again: see commands/repro/repro_bundle.cc
};

/// Collects the state of a failed case in a bundle (worker/bundle.h), so that it can be run again elsewhere.
/// Only the first `limit` failures of a run get a bundle, counted over all its labs. Nothing here throws: an
/// incomplete bundle does not change the verdict.
class CaseBundle {
 public:
  CaseBundle(fs::path run_dir, int limit, EventLog& events)
      : run_dir_(std::move(run_dir)), max_bundles_per_run_(limit), events_(events) {}

  /// Starts a new attempt at a case. Until the next call, clusters whose log directory is not `cluster_dir`
  /// are ignored. If `wanted` is false, as for an expected failure, nothing is saved.
  void begin(const fs::path& case_dir, const fs::path& cluster_dir, bool wanted = true);
  /// Dumps the memory of all nodes whose QEMU still exists. Injected faults stay active, but the disk
  /// requests that they block are completed.
  void save_memory(Cluster& cluster) noexcept;
  /// Saves the metadata of each volume with o2image(8). The nodes must be off.
  void save_volumes(Cluster& cluster) noexcept;
  /// Records files below case/ that could not be collected. `pieces` maps each name to the reason.
  void record_missing(Cluster& cluster, const std::map<std::string, std::string>& pieces);
  /// Discards the memory dumps, volume images and other files collected for the bundle.
  void discard_collected_files() noexcept;
  /// Writes the bundle and lists it in `result`. If there is none, prints the reason to stderr.
  void finish(const BundleSource& source, CaseResult& result) noexcept;

 private:
  /// Returns true if this failure is within the run's bundle limit, and then creates the staging directory
  /// next to the run directories. The staging directory of a killed process is deleted when the next one is
  /// created.
  bool reserve_bundle_slot();
  const fs::path& staging_dir() const { return staging_->path(); }
  void write(const BundleSource& source, CaseResult& result);

  const fs::path run_dir_;
  const int max_bundles_per_run_;
  EventLog& events_;
  fs::path case_dir_, cluster_dir_;
  std::optional<TemporaryDir> staging_;  ///< holds the collected files; unset if no bundle is due
  bool skip_bundle_ = false;
  std::map<std::string, std::string> missing_file_reasons_;  ///< the reason for each missing file, by name
};

/// Returns all files of a bundle, from `staging` and `source`. `missing` maps the names of unavailable files
/// to the reasons.
std::vector<BundleFile> list_bundle_files(const BundleSource& source, const fs::path& staging,
                                          const std::map<std::string, std::string>& missing);

/// Returns shell code that checks the host's prerequisites. If one is missing, the code prints the remedy,
/// prefixed with the name `script`, and exits with 3. The program must be `$here/bin/o2lab`.
std::string host_check_script(std::string_view script);

/// Returns the text of a bundle's repro.sh. The script checks for missing Debian packages and then runs the
/// bundled program.
std::string repro_script();

}  // namespace o2lab
