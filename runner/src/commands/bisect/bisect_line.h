// SPDX-License-Identifier: GPL-2.0-or-later
// The list of patches that a bisection searches, and the ways in which a user can name a place in it.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "kernel/kernel_builder.h"

namespace o2lab {

/// The patches of a series as steps of a bisection. Step k is the source with the first k patches.
class BisectLine {
 public:
  /// `series` is the path of the series. Throws an input error if there are no patches.
  BisectLine(std::string series, std::vector<SeriesPatch> patches);
  /// Reads a series file, a directory that has a file named series, a mailbox or a directory of patches. If
  /// `series` is empty, the environment variable SERIES applies, or else the lab's own fixes and series.
  static BisectLine read(const KernelBuilder& builder, const std::string& series, const std::string& flavour);

  const std::string& series() const { return series_; }
  const std::vector<SeriesPatch>& patches() const { return patches_; }
  size_t size() const { return patches_.size(); }
  /// Returns the file name of the last patch of a step, such as "0017-ocfs2-….patch"; "none" for step 0.
  std::string patch(size_t step) const;
  /// Returns the part that has the last patch of a step; empty if the series has no parts.
  const std::string& part(size_t step) const;
  /// Returns the last patch of a step with its part, such as "0017-….patch of part 06"; "none" for step 0.
  std::string name(size_t step) const;
  /// Finds a step by its number, by the name of a part (its last patch), by a prefix of a patch's file name,
  /// or by "none". Throws an input error if there is no such step.
  size_t find(const std::string& name) const;
  /// Returns the steps at which a part ends, and 0.
  std::set<size_t> part_ends() const;
  /// Returns the first step that has the whole part; size() + 1 if no part has this name.
  size_t end_of(const std::string& part) const;
  /// Returns the first step at which a case that needs this part can run. Returns 0 if `part` is empty or the
  /// series has no parts.
  size_t first_step_with(const std::string& part) const;
  /// Returns a hash of the contents and the order of the patches.
  std::string key() const;
  /// True if a bisection that stored this key searched the same patches.
  bool has_key(const std::string& stored) const;

  /// Drops all patches after this step, because they might not even compile.
  void end_at(size_t step) { patches_.resize(step); }

 private:
  std::string series_;
  std::vector<SeriesPatch> patches_;
};

}  // namespace o2lab
