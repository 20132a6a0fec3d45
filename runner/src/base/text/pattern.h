// SPDX-License-Identifier: GPL-2.0-or-later
// Regular expressions and wildcard patterns.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"

namespace o2lab {

/// Matching would need too much memory, which takes a text of thousands of characters. The caller can put
/// the text's location in front of the message.
struct TextTooLongToMatch : Error {
  explicit TextTooLongToMatch(const std::string& text);
};

/// An ECMAScript regular expression. This wrapper confines std::regex to pattern.cc, because std::regex adds
/// seconds of compile time to each file that uses it.
class Pattern {
 public:
  /// Compiles the expression. Throws ErrorKind::input if it is invalid or too long; the caller puts the
  /// expression's name in front of the message.
  explicit Pattern(const std::string& expression);
  ~Pattern();
  Pattern(const Pattern&) = delete;
  Pattern& operator=(const Pattern&) = delete;

  struct Match {
    std::vector<std::string> groups;  ///< the whole match, then each group; empty for an unmatched group
    std::string before, after;
  };
  /// Returns the match if the expression matches the whole of `text`, like std::regex_match().
  std::optional<Match> match_whole(const std::string& text) const;
  std::optional<Match> find_first(const std::string& text) const;
  std::string replace_all(const std::string& text, const char* by) const;

 private:
  struct Compiled;
  std::unique_ptr<const Compiled> compiled_;
};

/// True if `name` matches a GoogleTest filter pattern (wildcards * and ?; here also [...]).
bool wildcard_matches(const std::string& pattern, const std::string& name);

}  // namespace o2lab
