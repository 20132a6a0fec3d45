// SPDX-License-Identifier: GPL-2.0-or-later
#include "bash/script_lexer.h"

#include <algorithm>
#include <utility>

#include "base/strings.h"

namespace o2lab {

namespace {

constexpr std::string_view kWordEnds = " \t\n;&|()<>";
constexpr int kMaxQuoteDepth = 200;  ///< limits recursion, to prevent a stack overflow

}  // namespace

ScriptLexer::ScriptLexer(std::string_view text, std::function<void()> parse_substitution)
    : text_(text), parse_substitution_(std::move(parse_substitution)) {
  for (size_t i = 0; i < text.size(); ++i)
    if (text[i] == '\n') line_starts_.push_back(i + 1);
}

int ScriptLexer::line_of(size_t position) const {
  return static_cast<int>(std::ranges::upper_bound(line_starts_, position) - line_starts_.begin());
}

std::string ScriptLexer::text_from(size_t start) const {
  return start < token_end_ ? std::string(text_.substr(start, token_end_ - start)) : std::string();
}

void ScriptLexer::advance(size_t count) {
  token_end_ = at_ = std::min(at_ + count, text_.size());
}

void ScriptLexer::skip_blanks() {
  while (peek() == ' ' || peek() == '\t' || (peek() == '\\' && peek(1) == '\n'))
    at_ += peek() == '\\' ? 2 : 1;
  if (peek() != '#') return;
  const size_t end = std::min(text_.find('\n', at_), text_.size());
  const int line = line_of(at_);
  if (text_.find_first_not_of(" \t", line_starts_[static_cast<size_t>(line - 1)]) == at_)
    comments_[line] = trimmed(text_.substr(at_, end - at_));
  at_ = end;
}

void ScriptLexer::skip_lines() {
  while (next_is("\n")) {
    ++at_;
    const size_t token_end = token_end_;
    for (const HereDocument& document : std::exchange(here_documents_, {})) skip_here_document(document);
    token_end_ = token_end;
  }
}

void ScriptLexer::skip_here_document(const HereDocument& document) {
  size_t line = at_, next = at_;
  for (; line < text_.size(); line = next) {
    const size_t end = std::min(text_.find('\n', line), text_.size());
    next = std::min(end + 1, text_.size());
    const size_t start = document.strips_tabs ? std::min(text_.find_first_not_of('\t', line), end) : line;
    if (text_.substr(start, end - start) == document.delimiter) break;
  }
  if (document.expands)
    scan_bounded(line, [this] {
      while (!at_end()) scan_in_quotes();
    });
  at_ = next;
}

void ScriptLexer::scan_bounded(size_t end, const std::function<void()>& scan) {
  const std::string_view whole = std::exchange(text_, text_.substr(0, end));
  scan();
  at_ = text_.size();
  text_ = whole;
}

bool ScriptLexer::next_is(std::string_view characters) {
  skip_blanks();
  return text_.substr(at_).starts_with(characters);
}

bool ScriptLexer::take(std::string_view characters) {
  if (!next_is(characters)) return false;
  advance(characters.size());
  return true;
}

std::string_view ScriptLexer::next_keyword() {
  skip_blanks();
  return text_.substr(at_, text_.find_first_of(kWordEnds, at_) - at_);
}

bool ScriptLexer::take_keyword(std::string_view keyword) {
  return next_keyword() == keyword && take(keyword);
}

void ScriptLexer::skip_quote(bool has_escapes) {
  const char quote = peek();
  advance(1);
  while (!at_end() && peek() != quote) advance(has_escapes && peek() == '\\' ? 2 : 1);
  advance(1);
}

/// Consumes the rest of a bracketed construct, up to the matching `close` character. Each `open` character
/// starts a nested construct.
void ScriptLexer::scan_until(char close, char open) {
  if (++depth_ > kMaxQuoteDepth) at_ = text_.size();
  for (int open_count = 1; !at_end();) {
    if (peek() == open) ++open_count;
    if (peek() == close && --open_count == 0) break;
    if (close == '"')
      scan_in_quotes();
    else
      scan_character();
  }
  advance(1);
  --depth_;
}

/// Consumes one character or one expansion, by the rules that bash applies between double quotes.
void ScriptLexer::scan_in_quotes() {
  if (peek() == '`') {
    const size_t start = at_ + 1;
    skip_quote(true);
    const size_t end = std::max(start, at_ - 1);
    at_ = start;
    scan_bounded(end, parse_substitution_);
    advance(1);
  } else if (peek() == '$' && peek(1) == '(' && peek(2) == '(') {
    advance(2);
    scan_until(')', '(');
  } else if (peek() == '$' && peek(1) == '(') {
    advance(2);
    parse_substitution_();
    take(")");
  } else if (peek() == '$' && peek(1) == '{') {
    advance(2);
    scan_until('}');
  } else {
    advance(peek() == '\\' ? 2 : 1);
  }
}

/// Consumes one unit of an unquoted word: a character, an expansion or a whole quoted string.
void ScriptLexer::scan_character() {
  if (peek() == '$' && peek(1) == '\'') {
    advance(1);
    skip_quote(true);
  } else if (peek() == '\'') {
    skip_quote(false);
  } else if (peek() == '"') {
    advance(1);
    scan_until('"');
  } else {
    scan_in_quotes();
  }
}

std::string ScriptLexer::take_word() {
  skip_blanks();
  const size_t start = at_;
  while (!at_end()) {
    const char before = at_ > start ? text_[at_ - 1] : ' ';
    if ((peek() == '<' || peek() == '>') && peek(1) == '(') {
      advance(2);
      parse_substitution_();
      take(")");
    } else if (peek() == '(' && before == '=') {  // an array, which may contain comments
      advance(1);
      for (skip_lines(); !at_end() && !take(")"); skip_lines()) do
          scan_character();
        while (!at_end() && kWordEnds.find(peek()) == std::string_view::npos);
    } else if (peek() == '(' && std::string_view("@!*+?").find(before) != std::string_view::npos) {
      advance(1);
      scan_until(')', '(');
    } else if (kWordEnds.find(peek()) != std::string_view::npos) {
      break;
    } else {
      scan_character();
    }
  }
  return std::string(text_.substr(start, at_ - start));
}

std::string ScriptLexer::take_redirection(std::string& target) {
  skip_blanks();
  const size_t start = at_;
  const size_t sign = std::min(text_.find_first_not_of("0123456789", at_), text_.size());
  const std::string_view rest = text_.substr(sign);
  if (rest.starts_with("<(") || rest.starts_with(">(")) return {};
  for (const std::string_view known :
       {"<<<", "<<-", "&>>", "<<", ">>", "<&", ">&", "<>", ">|", "&>", "<", ">"}) {
    if (!rest.starts_with(known)) continue;
    advance(sign - start + known.size());
    std::string redirection = text_from(start);
    target = take_word();
    if (known == "<<" || known == "<<-") {
      std::string delimiter = target;
      const bool quoted =
          std::erase_if(delimiter, [](char c) { return c == '\'' || c == '"' || c == '\\'; }) > 0;
      here_documents_.push_back({delimiter, known == "<<-", !quoted});
    }
    return redirection;
  }
  return {};
}

bool ScriptLexer::take_test() {
  if (next_is("((")) {
    advance(1);
    scan_until(')', '(');
    return true;
  }
  if (!take_keyword("[[")) return false;
  const auto at_close = [this] {
    return peek() == ']' && peek(1) == ']' && kWordEnds.find(text_[at_ - 1]) != std::string_view::npos;
  };
  while (!at_end() && !at_close()) scan_character();
  advance(2);
  return true;
}

}  // namespace o2lab
