// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <cstdio>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/fd.h"
#include "cluster/module_swap.h"

namespace o2lab {

/// Kernel of the nodes at one step.
struct StepKernel {
  std::string name;   ///< FLAVOUR@PATCH
  std::string build;  ///< name in build/kernel
  ModulePrefix prefix;
};

/// Returns the name in build/kernel for a build of a bisection in this process. A killed process leaves its
/// links there; remove_dead_links() deletes those of processes that no longer exist.
std::string bisect_link(const std::string& name);
void remove_dead_links(const fs::path& builds);

/// The patches of a series as steps of a bisection. Step k is the source with the first k patches.
class BisectLine {
 public:
  /// `series`: a file, a folder with a file named series, or patches as read_posting() takes
  /// them. Empty: from the environment variable SERIES, otherwise that of the repository. `dir`: folder for
  /// generated series files.
  BisectLine(fs::path repository, const std::string& series, std::string flavour, fs::path dir,
             const StopFd& stop);
  /// Deletes the links to its builds from build/kernel; the builds stay in the cache.
  ~BisectLine();
  BisectLine(const BisectLine&) = delete;
  BisectLine& operator=(const BisectLine&) = delete;

  /// Number of patches.
  size_t size() const { return patches_.size(); }
  /// File name of the last patch of a step, "0017-ocfs2-….patch"; "none" for step 0.
  std::string patch(size_t step) const;
  /// Part that the last patch of the step belongs to; empty if the series has no parts.
  const std::string& part(size_t step) const;
  /// Last patch of a step with its part, if any: "0017-….patch of part 06"; "none" for step 0.
  std::string name(size_t step) const;
  /// Finds a step by its number, the name of a part (its last patch), the name of a patch or the beginning of
  /// it, or "none". Throws an input error if there is no such step.
  size_t find(const std::string& name) const;
  /// Steps at which a part ends, and 0.
  std::set<size_t> part_ends() const;
  /// First step with the whole part; size() + 1 if no part has this name.
  size_t end_of(const std::string& part) const;
  /// First step at which a case that needs this part can give a result. 0 if the case needs no part, or if
  /// the series has no parts, so that this is unknown.
  size_t first_for(const std::string& part) const;
  /// A key that changes with the patches and their order.
  std::string key() const;
  /// Whether a bisection that has stored this key was about these patches.
  bool has_key(const std::string& stored) const;

  /// Drops all patches after this step, which may not even build.
  void end_at(size_t step) { patches_.resize(step); }

  /// Builds the modules of a step, which takes seconds if it was built before. Throws as run_build_script().
  const StepKernel& build(size_t step, std::FILE* say);
  bool is_built(size_t step) const { return kernels_.count(step) > 0; }
  const std::string& series() const { return series_; }

 private:
  struct Patch {
    fs::path file;
    std::string part;
  };
  void ask_series();
  void read_series(const fs::path& file);

  const fs::path repository_;
  const std::string flavour_;
  const fs::path dir_;
  const StopFd& stop_;
  std::string series_;
  std::vector<Patch> patches_;
  std::map<size_t, StepKernel> kernels_;
  std::vector<fs::path> links_;
};

}  // namespace o2lab
