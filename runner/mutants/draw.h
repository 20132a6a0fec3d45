// SPDX-License-Identifier: GPL-2.0-or-later
// Draws mutants from the population, and keeps them in kernel-config/mutants/drawn.tsv.
#pragma once

#include "runner/mutants/sites.h"

namespace o2lab::mutants {

/// Returns the Site::key() of each drawn mutant, by its number; empty if the file does not exist.
std::map<int, std::string> read_drawn(const fs::path& file);

/// Gives the highest-ranking unused site to each number that has none, or whose site has left the source. All
/// other mutants keep their numbers.
void complete_draw(const Population& population, const fs::path& file);

/// Throws ErrorKind::input if a drawn site has left the source.
std::map<int, Site> locate_drawn(const Population& population, const fs::path& file);

}  // namespace o2lab::mutants
