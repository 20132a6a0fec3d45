// SPDX-License-Identifier: GPL-2.0-or-later
// Matches a line against many patterns in one pass. With std::regex, each pattern would take a pass of its
// own, which is too slow for a large log.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace o2lab {

struct PhraseMatch {
  size_t pattern = 0;
  std::vector<std::string_view> gaps;  ///< the text before the pattern, of each "*", and after the pattern
};

/// A pattern is plain text that matches whole words. "*" stands for any text, and "|" separates alternatives.
/// Spaces next to these two are ignored. "A NOT B" matches a line that has A, but not the text B.
class PhraseSet {
 public:
  /// Returns the index of the pattern, which must be valid.
  size_t add(const std::string& pattern);
  /// Returns the indices of the patterns that match.
  std::vector<size_t> find_in(std::string_view line) const;
  /// Returns the match of the pattern that was added first.
  std::optional<PhraseMatch> first_match(std::string_view line) const;

 private:
  struct Alternative {
    size_t pattern;
    std::string longest_word;
    std::vector<std::string> phrases, excluded;
  };
  static constexpr size_t kBuckets = 1021;
  static size_t bucket_of(std::string_view word);
  std::vector<const Alternative*> alternatives_in(std::string_view line) const;

  size_t size_ = 0;
  std::vector<std::vector<Alternative>> by_longest_word_{kBuckets};
};

/// Returns why the pattern is invalid, or an empty string.
std::string phrase_pattern_error(const std::string& pattern);

}  // namespace o2lab
