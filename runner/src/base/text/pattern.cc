// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/text/pattern.h"

#include <fnmatch.h>

#include <regex>

#include "base/input_limits.h"
#include "base/text/counted_iterator.h"
#include "base/text/strings.h"

namespace o2lab {

struct Pattern::Compiled {
  std::regex regex;
};

namespace {

using RegexMatch = std::match_results<CountedIterator>;

std::optional<Pattern::Match> match_of(const RegexMatch& found) {
  if (found.empty()) return std::nullopt;
  return Pattern::Match{{found.begin(), found.end()}, found.prefix(), found.suffix()};
}

std::regex compile_regex(const std::string& expression) try {
  if (expression.size() > kMaxRegexBytes)
    fail(ErrorKind::input, "is longer than {} bytes, the limit for regular expressions: shorten it",
         kMaxRegexBytes);
  return std::regex(expression);
} catch (const std::regex_error& error) {
  fail(ErrorKind::input, "is not a valid regular expression: {}", error.what());
}

/// Calls `algorithm` with the begin and the end of the text.
template <class Algorithm>
void run_regex_on(const std::string& text, const Algorithm& algorithm) try {
  algorithm(CountedIterator(text.data()), CountedIterator(text.data() + text.size()));
} catch (const TooManyPositions&) {
  throw TextTooLongToMatch(text);
}

}  // namespace

TextTooLongToMatch::TextTooLongToMatch(const std::string& text)
    : Error(ErrorKind::input,
            fmt::format("\"{}...\": a text of {} bytes is too long for a regular expression: shorten it",
                        first_line(text.substr(0, 40)), text.size())) {}

Pattern::Pattern(const std::string& expression)
    : compiled_(std::make_unique<const Compiled>(Compiled{compile_regex(expression)})) {}

Pattern::~Pattern() = default;

std::optional<Pattern::Match> Pattern::match_whole(const std::string& text) const {
  RegexMatch found;
  run_regex_on(text, [&](const auto& begin, const auto& end) {
    std::regex_match(begin, end, found, compiled_->regex);
  });
  return match_of(found);
}

std::optional<Pattern::Match> Pattern::find_first(const std::string& text) const {
  RegexMatch found;
  run_regex_on(text, [&](const auto& begin, const auto& end) {
    std::regex_search(begin, end, found, compiled_->regex);
  });
  return match_of(found);
}

std::string Pattern::replace_all(const std::string& text, const char* by) const {
  std::string out;
  run_regex_on(text, [&](const auto& begin, const auto& end) {
    std::regex_replace(std::back_inserter(out), begin, end, compiled_->regex, by);
  });
  return out;
}

bool wildcard_matches(const std::string& pattern, const std::string& name) {
  return ::fnmatch(pattern.c_str(), name.c_str(), FNM_NOESCAPE) == 0;
}

}  // namespace o2lab
