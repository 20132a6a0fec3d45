// SPDX-License-Identifier: GPL-2.0-or-later
#include "runner/mutants/draw.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "base/files/sha256.h"
#include "runner/mutants/numbers.h"

namespace o2lab::mutants {

std::map<int, std::string> read_drawn(const fs::path& file) {
  std::map<int, std::string> out;
  for (const std::string& line : split_lines(read_file_or_empty(file))) {
    if (line.empty() || line.starts_with('#')) continue;
    const size_t tab = line.find('\t');
    const int number = parse_number<int>(line.substr(0, tab)).value_or(0);
    if (number < 1 || number > kMaxMutant || !out.emplace(number, trimmed(line.substr(tab + 1))).second)
      fail(ErrorKind::input, "{}: invalid or repeated number: {}", file.native(), line);
  }
  return out;
}

void complete_draw(const Population& population, const fs::path& file) {
  const auto rank_of = [&](const std::string& key) { return sha256_of(population.seed + '\t' + key); };
  std::map<std::string, std::string> unused;
  for (const Site& site : population.sites) unused[rank_of(site.key())] = site.key();
  std::map<int, std::string> kept;
  for (const auto& [number, key] : read_drawn(file))
    if (unused.erase(rank_of(key)) > 0) kept[number] = key;
  std::string text =
      "# SPDX-License-Identifier: GPL-2.0-only\n# Written by mutants.sh draw.\n# number\tfunction\toriginal\tmutation\toccurrence\n";
  Numbers added;
  for (int number = 1; number <= population.count; ++number) {
    if (!kept.contains(number)) {
      if (unused.empty())
        fail(ErrorKind::input, "the population has only {} sites: lower the count", population.sites.size());
      kept[number] = unused.extract(unused.begin()).mapped();
      added.insert(number);
    }
    text += fmt::format("{}\t{}\n", number, kept[number]);
  }
  write_file(file, text);
  fmt::print("{} sites; newly drawn: [{}]\n", population.sites.size(), fmt::join(added, ","));
}

std::map<int, Site> locate_drawn(const Population& population, const fs::path& file) {
  std::map<int, Site> out;
  for (const auto& [number, key] : read_drawn(file)) {
    const auto site = std::ranges::find(population.sites, key, &Site::key);
    if (site == population.sites.end())
      fail(ErrorKind::input,
           "mutant {}: its site is no longer in the source: replace it with `mutants.sh draw`", number);
    out[number] = *site;
  }
  return out;
}

}  // namespace o2lab::mutants
