// SPDX-License-Identifier: GPL-2.0-or-later
#include "triage/phrase_set.h"

#include <algorithm>

#include "base/text/strings.h"

namespace o2lab {

namespace {

constexpr std::string_view kNegation = " NOT ";

std::vector<std::string> alternatives_of(const std::string& pattern) {
  return split_at(pattern.substr(0, pattern.find(kNegation)) + "|", '|');
}

std::vector<std::string> phrases_of(const std::string& text) {
  std::vector<std::string> phrases = split_at(text, '*');
  for (std::string& phrase : phrases) phrase = trimmed(phrase);
  return phrases;
}

bool is_word_character(char c) {
  return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') || c == '_';
}

template <class Visitor>
void for_each_word(std::string_view text, const Visitor& visit) {
  for (size_t end = 0; end < text.size(); ++end) {
    const size_t start = end;
    while (end < text.size() && is_word_character(text[end])) ++end;
    if (end > start) visit(text.substr(start, end - start));
  }
}

bool has_phrases_in_order(std::string_view line, const std::vector<std::string>& phrases,
                          std::vector<std::string_view>* gaps = nullptr) {
  const auto splits_word = [&](size_t at) {
    return at > 0 && at < line.size() && is_word_character(line[at - 1]) && is_word_character(line[at]);
  };
  size_t at = 0;
  for (const std::string& phrase : phrases) {
    const size_t gap = at;
    at = line.find(phrase, at);
    while (at != std::string_view::npos && (splits_word(at) || splits_word(at + phrase.size())))
      at = line.find(phrase, at + 1);
    if (at == std::string_view::npos) return false;
    if (gaps != nullptr) gaps->push_back(line.substr(gap, at - gap));
    at += phrase.size();
  }
  if (gaps != nullptr) gaps->push_back(line.substr(at));
  return true;
}

}  // namespace

std::string phrase_pattern_error(const std::string& pattern) {
  if (contains(pattern, "\\") || contains(pattern, ".*"))
    return "looks like a regular expression: write plain text, with * for any text";
  for (const std::string& text : alternatives_of(pattern))
    if (std::ranges::none_of(text, is_word_character))
      return "matches too much: each alternative needs a word";
  return {};
}

size_t PhraseSet::bucket_of(std::string_view word) {
  const auto byte = [&](size_t at) -> size_t { return static_cast<unsigned char>(word[at]); };
  return (((word.size() * 131 + byte(0)) * 131 + byte(word.size() / 2)) * 131 + byte(word.size() - 1)) %
         kBuckets;
}

size_t PhraseSet::add(const std::string& pattern) {
  const size_t negation = pattern.find(kNegation);
  for (const std::string& text : alternatives_of(pattern)) {
    Alternative alternative{size_, "", phrases_of(text), {}};
    if (negation != std::string::npos)
      alternative.excluded = phrases_of(pattern.substr(negation + kNegation.size()));
    for_each_word(text, [&](std::string_view word) {
      if (word.size() > alternative.longest_word.size()) alternative.longest_word = word;
    });
    by_longest_word_[bucket_of(alternative.longest_word)].push_back(alternative);
  }
  return size_++;
}

std::vector<const PhraseSet::Alternative*> PhraseSet::alternatives_in(std::string_view line) const {
  std::vector<const Alternative*> found, tried;
  for_each_word(line, [&](std::string_view word) {
    for (const Alternative& one : by_longest_word_[bucket_of(word)]) {
      if (one.longest_word != word || std::ranges::count(tried, &one) > 0) continue;
      tried.push_back(&one);
      if (has_phrases_in_order(line, one.phrases) &&
          (one.excluded.empty() || !has_phrases_in_order(line, one.excluded)))
        found.push_back(&one);
    }
  });
  return found;
}

std::vector<size_t> PhraseSet::find_in(std::string_view line) const {
  std::vector<size_t> patterns;
  for (const Alternative* one : alternatives_in(line)) patterns.push_back(one->pattern);
  return patterns;
}

std::optional<PhraseMatch> PhraseSet::first_match(std::string_view line) const {
  const std::vector<const Alternative*> found = alternatives_in(line);
  if (found.empty()) return std::nullopt;
  const Alternative* first = std::ranges::min(found, {}, &Alternative::pattern);
  PhraseMatch match{first->pattern, {}};
  has_phrases_in_order(line, first->phrases, &match.gaps);
  return match;
}

}  // namespace o2lab
