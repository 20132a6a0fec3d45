// SPDX-License-Identifier: GPL-2.0-or-later
// Finds the conditions under which an operation may trigger a known bug (lab/docs/dev/fuzzer.md). A program
// must not keep a trigger by mistake. So unlike FuzzFileSketch, this class allows for operations that fail,
// and reports a condition whenever it is possible.
#pragma once

#include <map>
#include <memory>
#include <span>

#include "fuzz/program.h"

namespace o2lab {

class FuzzHazards {
 public:
  explicit FuzzHazards(FuzzVolume volume) : volume_(std::move(volume)) {}

  void apply(const FuzzOperation& one);
  /// Returns the conditions under which `one` may run next, in alphabetical order. `later` are the
  /// operations that follow it in the program.
  std::vector<std::string> conditions_of(const FuzzOperation& one,
                                         std::span<const FuzzOperation> later) const;

 private:
  struct File {
    std::set<int64_t> sizes = {0};  ///< the possible sizes
    bool is_shared = false, has_unwritten = false, has_space_past_eof = false;
    bool may_have_clusters = false;
    std::set<int> users = {};        ///< the nodes that have used the file
    std::set<int> stale_nodes = {};  ///< the nodes that may have cached an earlier size
    std::set<int> movers = {};       ///< the nodes that may have cached pages of moved unwritten extents
    std::set<int64_t> xattrs = {};

    int64_t min_size() const { return *sizes.begin(); }
  };
  using FilePtr = std::shared_ptr<File>;

  /// Returns the file that `one` reaches through this name or its descriptor; null if there is none.
  FilePtr find(const FuzzOperation& one, int name) const;
  void open(const FuzzOperation& one, int name);
  void change_names(const FuzzOperation& one);
  void change_size(const FuzzOperation& one, File& file, const File& source) const;
  bool may_copy_less(const FuzzOperation& one, const File& source) const;
  bool is_unaligned_clone(const FuzzOperation& one, const File& file, const File& source) const;

  FuzzVolume volume_;
  std::array<FilePtr, kFuzzFiles> names_;
  std::map<std::pair<int, int>, FilePtr> descriptors_;  ///< by node and name
  bool may_fail_ = false;                               ///< any change may fail or be lost
  bool follows_concurrent_ = false;
  /// The sizes before the changes of the current concurrent group, which a later operation may overtake.
  std::map<FilePtr, std::set<int64_t>> sizes_before_group_;
};

}  // namespace o2lab
