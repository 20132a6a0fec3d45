// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/fd.h"
#include "kernel/changed_lines.h"

namespace o2lab {

using FileLine = std::pair<std::string, int>;
/// For each line the places where its statement begins, as a kprobe names them: "ocfs2:ocfs2_mknod+291". An
/// empty name stands for a place that cannot have a probe of its own.
using LinePlaces = std::map<FileLine, std::set<std::string>>;

/// Looks these lines up in the line tables of all modules below `modules`. Those without code are left out.
LinePlaces places_of(const fs::path& modules, const std::set<FileLine>& lines);

/// What the probes say of a changed line.
struct LineRun {
  ChangedLine where;
  bool measured = false;             ///< all its places had a probe, so that no hit means that it did not run
  std::vector<std::string> cases;    ///< that ran it
  std::vector<std::string> callers;  ///< cases that ran anything with a probe in its function
  bool never_called = false;         ///< the entry of its function had a probe, and there is no caller
  bool missed() const { return measured && cases.empty(); }
};

/// Measures which case runs which changed line, by a kprobe at each.
class LineProbes {
 public:
  /// Without KVM each costs 0.1 to 0.3 s at a boot, and again when a case loads the module, under its
  /// deadline.
  static constexpr size_t kMostProbes = 64;

  /// The lines to look up for these changes.
  static std::set<FileLine> wanted(const std::vector<ChangedLine>& lines);
  LineProbes(std::vector<ChangedLine> lines, LinePlaces places);

  bool empty() const { return numbers_.empty(); }
  /// What a node runs when it has booted or was restored: see kLineProbeScript.
  std::string script() const;
  /// Makes a kernel that is `kernel_dir` with these probes, beside it; returns its folder.
  fs::path add_to_kernel(const fs::path& kernel_dir) const;

  /// Adds what a node of this case has noted.
  void add(const std::string& test, const std::string& log);
  /// The same for all nodes, from the folder of the case.
  void add_case_dir(const std::string& test, const fs::path& dir);
  std::vector<LineRun> runs() const;

 private:
  /// Returns whether all places of the line had a probe.
  bool collect(const FileLine& line, std::set<std::string>& cases) const;
  FileLine probed_line(const ChangedLine& line) const;

  std::vector<ChangedLine> lines_;
  LinePlaces places_;
  std::map<std::string, size_t> numbers_;  ///< of the places that get a probe
  std::set<size_t> set_, refused_;
  std::map<size_t, std::set<std::string>> hits_;
};

}  // namespace o2lab
