// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/event_log.h"
#include "base/fd.h"
#include "base/temporary_dir.h"
#include "cluster/cluster.h"
#include "judge/result.h"
#include "worker/bundle.h"

namespace o2lab {

/// Input of a bundle besides the collected state.
struct BundleSource {
  const RunResult* run = nullptr;
  const CaseResult* result = nullptr;
  const KernelBuild* kernel = nullptr;        ///< kernel of the nodes, with the modules they ran
  std::map<int, const KernelBuild*> kernels;  ///< by node, for nodes with another kernel
  std::vector<const ImageBuild*>
      images;                 ///< images of the nodes, and the default image, without which no run can start
  fs::path repository;        ///< checkout with the patches of bugs and planted defects
  fs::path topology;          ///< the TOML file
  std::vector<Event> events;  ///< of the case
  fs::path case_dir;
  nlohmann::ordered_json repro;  ///< how to run the case again: see commands/repro/repro_bundle.cc
};

/// Collects the state of a failed case in a bundle (worker/bundle.h), so that it can be run again elsewhere.
/// Only the first `limit` failures of a run get a bundle, counted over all its labs. Nothing here throws: an
/// incomplete bundle does not change the verdict.
class CaseBundle {
 public:
  CaseBundle(fs::path run_dir, int limit, EventLog& events)
      : run_dir_(std::move(run_dir)), limit_(limit), events_(events) {}

  /// Starts a new attempt at a case. Until the next call, clusters that do not write to `cluster_dir` are
  /// ignored. `wanted`: false if the case is known to fail; then nothing is saved.
  void begin(const fs::path& case_dir, const fs::path& cluster_dir, bool wanted = true);
  /// Dumps the memory of all nodes that are still there. Injected faults stay in force, but disk requests
  /// that they hold are completed.
  void keep_memory(Cluster& cluster) noexcept;
  /// Saves the metadata of each volume with o2image(8). The nodes must be off.
  void keep_volumes(Cluster& cluster) noexcept;
  /// Adds names of further pieces (below case/) that could not be collected, each with the reason.
  void lacks(Cluster& cluster, const std::map<std::string, std::string>& pieces);
  /// Discards everything that was collected.
  void drop() noexcept;
  /// Writes the bundle and lists it in `result`. If there is none, prints the reason to stderr.
  void leave(const BundleSource& source, CaseResult& result) noexcept;

 private:
  /// Returns true if this failure may have a bundle, and creates the staging folder beside the run
  /// directories. If a runner is killed, its staging folder is deleted when the next one is created.
  bool claim();
  const fs::path& staging() const { return staging_->path(); }
  void write(const BundleSource& source, CaseResult& result);

  const fs::path run_dir_;
  const int limit_;
  EventLog& events_;
  fs::path case_dir_, cluster_dir_;
  std::optional<TemporaryDir> staging_;  ///< set if this failure may have a bundle
  bool refused_ = false;
  std::map<std::string, std::string> missing_;  ///< reason, by name of the piece
};

/// Returns all pieces of a bundle, from `staging` and `source`. `missing`: reasons why expected pieces are
/// missing.
std::vector<BundlePiece> bundle_pieces(const BundleSource& source, const fs::path& staging,
                                       const std::map<std::string, std::string>& missing);

/// Returns shell code for the script named `script`. On a host that lacks something this program needs, the
/// code prints what to do and exits with 3.
std::string host_checks(std::string_view script);

/// Returns repro.sh of a bundle, which lists missing Debian packages or, if there are none, runs the program
/// in the bundle.
std::string repro_script();

}  // namespace o2lab
