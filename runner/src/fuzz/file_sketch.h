// SPDX-License-Identifier: GPL-2.0-or-later
// Estimates the files of a program without running it, on the assumption that its operations succeed. The
// generator aims at what exists, and known bugs are told apart by the circumstances of their operations.
#pragma once

#include <memory>

#include "fuzz/program.h"

namespace o2lab {

// lab/docs/dev/fuzzer.md explains these circumstances.
inline constexpr const char* kPastEof = "past-eof";
inline constexpr const char* kPartialCluster = "partial-cluster";
inline constexpr const char* kSmallSource = "small-source";

class FuzzFileSketch {
 public:
  explicit FuzzFileSketch(const FuzzVolume& volume) : block_(volume.block), cluster_(volume.cluster) {}

  void apply(const FuzzOperation& one);
  bool exists(int file) const { return files_.at(file) != nullptr; }
  /// Returns 0 if the file does not exist.
  int64_t size_of(int file) const { return exists(file) ? files_.at(file)->size : 0; }
  /// Returns the circumstances in which `one` would run next, in the order of their declarations.
  std::vector<std::string> circumstances_of(const FuzzOperation& one) const;

 private:
  struct File {
    int64_t size = 0;
  };

  const int64_t block_, cluster_;
  std::array<std::shared_ptr<File>, kFuzzFiles> files_;
};

}  // namespace o2lab
