// SPDX-License-Identifier: GPL-2.0-or-later
// Finds all mutations that the file kernel-config/mutants/population allows.
#pragma once

#include <map>

#include "base/fd.h"
#include "runner/mutants/c_source.h"

namespace o2lab::mutants {

inline constexpr const char* kClusterDir = "fs/ocfs2/cluster";

enum class Mutation { remove, force_true, force_false, shift };

struct Site {
  std::string file, function;
  Mutation mutation = Mutation::remove;
  std::string text;    ///< the original statement, condition or comparison
  int occurrence = 1;  ///< distinguishes the sites of a function that have the same text and mutation
  int line = 0;
  Span bytes;
  Span operator_bytes{};  ///< only for a shift
  std::string shifted_operator{};

  /// Identifies the site without its line, as tab-separated fields.
  std::string key() const;
  std::string mutation_text() const;
};

struct Population {
  std::string seed;
  int count = 0;  ///< the number of mutants to draw
  std::vector<Site> sites;
};

Population read_population(const fs::path& rules_file, const fs::path& source_tree);

}  // namespace o2lab::mutants
