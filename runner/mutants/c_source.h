// SPDX-License-Identifier: GPL-2.0-or-later
// Splits kernel C source into tokens and statements. Macros are not expanded.
#pragma once

#include <string>
#include <vector>

namespace o2lab::mutants {

/// A half-open range of tokens or of bytes.
struct Span {
  size_t begin = 0, end = 0;
};

struct Statement {
  enum class Kind { simple, block, branch, loop };  ///< a switch counts as a loop
  Kind kind = Kind::simple;
  Span tokens;                  ///< all of a simple statement; otherwise what is between the parentheses
  std::vector<Statement> body;  ///< a branch has one statement, and a second one for its `else`
};

class CSource {
 public:
  explicit CSource(std::string text);

  /// Throws ErrorKind::input if the function is not defined.
  Statement body_of(const std::string& function) const;
  std::string_view token(size_t index) const;
  /// Returns the tokens on one line, without comments.
  std::string text_of(Span tokens) const;
  Span bytes_of(Span tokens) const {
    return {tokens_.at(tokens.begin).begin, tokens_.at(tokens.end - 1).end};
  }
  int line_of(size_t index) const;
  /// Returns the comparison whose operator is the token `index`, with both operands.
  Span comparison_around(size_t index) const;

 private:
  size_t matching_bracket(size_t index) const;
  Span parse_parentheses(size_t& at) const;
  Statement parse_statement(size_t& at) const;

  std::string text_;
  std::vector<Span> tokens_;
};

}  // namespace o2lab::mutants
