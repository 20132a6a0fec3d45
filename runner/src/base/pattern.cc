// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/pattern.h"

#include <fnmatch.h>

#include <regex>

#include "base/error.h"

namespace o2lab {

struct Pattern::Compiled {
  std::regex regex;
};

namespace {

std::optional<Pattern::Match> match_of(const std::smatch& found) {
  if (found.empty()) return std::nullopt;
  return Pattern::Match{{found.begin(), found.end()}, found.prefix(), found.suffix()};
}

}  // namespace

Pattern::Pattern(const std::string& expression) try
    : compiled_(std::make_unique<const Compiled>(Compiled{std::regex(expression)})) {
} catch (const std::regex_error& error) {
  fail(ErrorKind::input, "is not a valid regular expression: {}", error.what());
}

Pattern::~Pattern() = default;

std::optional<Pattern::Match> Pattern::match_whole(const std::string& text) const {
  std::smatch found;
  std::regex_match(text, found, compiled_->regex);
  return match_of(found);
}

std::optional<Pattern::Match> Pattern::find_first(const std::string& text) const {
  std::smatch found;
  std::regex_search(text, found, compiled_->regex);
  return match_of(found);
}

std::string Pattern::replace_all(const std::string& text, const char* by) const {
  return std::regex_replace(text, compiled_->regex, by);
}

bool wildcard_matches(const std::string& pattern, const std::string& name) {
  return ::fnmatch(pattern.c_str(), name.c_str(), FNM_NOESCAPE) == 0;
}

}  // namespace o2lab
