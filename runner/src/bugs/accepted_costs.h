// SPDX-License-Identifier: GPL-2.0-or-later
// Reads cases/cost/accepted.toml, which lists the costs that a fix needs for correctness.
#pragma once

#include <string>
#include <vector>

#include "base/fd.h"
#include "kernel/builds.h"
#include "stats/cost_comparison.h"

namespace o2lab {

class AcceptedCosts {
 public:
  AcceptedCosts() = default;
  /// Reads cases/cost/accepted.toml in `repository`, if that file exists. Throws ErrorKind::input, naming the
  /// file and line, for an invalid entry.
  explicit AcceptedCosts(const fs::path& repository);

  /// Drops the entries whose fix cannot explain a difference between the two kernels, because `kernel` lacks
  /// the fix or `base` has it too.
  void keep_fixes_added_by(const KernelBuild& kernel, const KernelBuild& base);
  /// Sets CostComparison::accepted_for_fix if the cost has grown, but not beyond the limit of an entry.
  void apply_to(CostComparison& cost) const;

 private:
  struct Entry {
    std::string case_name;
    std::string metric_key;
    std::string fix;   ///< the number with which the file name of the patch begins, such as "0062"
    double limit = 0;  ///< the highest accepted value of a count, or the highest factor of a timing
  };
  std::vector<Entry> entries_;
};

}  // namespace o2lab
