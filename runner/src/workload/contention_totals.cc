// SPDX-License-Identifier: GPL-2.0-or-later
#include "workload/contention_totals.h"

#include "base/error.h"
#include "base/text/strings.h"

namespace o2lab {

static int parse_contention_count(const std::string& word) {
  const std::optional<int> number = parse_number<int>(word);
  if (!number) fail(ErrorKind::check, "the contending workload: \"{}\" is not a number", word);
  return *number;
}

void ContentionTotals::add(const std::string& output) {
  for (const std::string& line : split_lines(output)) {
    const std::vector<std::string> words = split_words(line);
    if (words.size() != 3)
      fail(ErrorKind::check, "the contending workload printed \"{}\", expected ROLE STEPS INCREMENTS", line);
    steps_ += parse_contention_count(words[1]);
    increments_[words[0]] += parse_contention_count(words[2]);
  }
}

std::string ContentionTotals::mismatch_error(const std::string& role, const std::string& numbers) const {
  int64_t stored = 0;
  for (const std::string& word : split_words(numbers)) stored += parse_contention_count(word);
  const int64_t made = increments_.contains(role) ? increments_.at(role) : 0;
  if (made == 0) fail(ErrorKind::check, "the contending workload made no increment of the file {}", role);
  return stored == made
             ? ""
             : fmt::format("the file {} has {} increments, but the nodes made {}", role, stored, made);
}

}  // namespace o2lab
