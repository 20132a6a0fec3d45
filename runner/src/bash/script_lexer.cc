// SPDX-License-Identifier: GPL-2.0-or-later
#include "bash/script_lexer.h"

#include <algorithm>
#include <utility>

#include "base/input_limits.h"
#include "base/text/strings.h"

namespace o2lab {

namespace {

constexpr std::string_view kWordDelimiters = " \t\n;&|()<>";

}  // namespace

ScriptLexer::ScriptLexer(std::string_view text, std::function<void()> parse_substitution)
    : text_(text), parse_substitution_(std::move(parse_substitution)) {
  for (size_t i = 0; i < text.size(); ++i)
    if (text[i] == '\n') line_starts_.push_back(i + 1);
}

int ScriptLexer::line_of(size_t position) const {
  return static_cast<int>(std::ranges::upper_bound(line_starts_, position) - line_starts_.begin());
}

std::string ScriptLexer::consumed_text_since(size_t start) const {
  return start < last_token_end_ ? std::string(text_.substr(start, last_token_end_ - start)) : std::string();
}

void ScriptLexer::advance(size_t count) {
  last_token_end_ = position_ = std::min(position_ + count, text_.size());
}

void ScriptLexer::stop_at_excessive_nesting() {
  if (too_deep_line_ == 0) too_deep_line_ = line_of(position_);
  position_ = text_.size();
}

void ScriptLexer::skip_blanks() {
  while (peek() == ' ' || peek() == '\t' || (peek() == '\\' && peek(1) == '\n'))
    position_ += peek() == '\\' ? 2 : 1;
  if (peek() != '#') return;
  const size_t end = std::min(text_.find('\n', position_), text_.size());
  const int line = line_of(position_);
  if (text_.find_first_not_of(" \t", line_starts_[static_cast<size_t>(line - 1)]) == position_)
    comments_[line] = trimmed(text_.substr(position_, end - position_));
  position_ = end;
}

void ScriptLexer::skip_blank_and_comment_lines() {
  while (next_is("\n")) {
    ++position_;
    const size_t token_end = last_token_end_;
    for (const HereDocument& document : std::exchange(here_documents_, {})) skip_here_document(document);
    last_token_end_ = token_end;
  }
}

void ScriptLexer::skip_here_document(const HereDocument& document) {
  size_t line = position_, next = position_;
  for (; line < text_.size(); line = next) {
    const size_t end = std::min(text_.find('\n', line), text_.size());
    next = std::min(end + 1, text_.size());
    const size_t start = document.strips_tabs ? std::min(text_.find_first_not_of('\t', line), end) : line;
    if (text_.substr(start, end - start) == document.delimiter) break;
  }
  if (document.expands)
    scan_with_end_limit(line, [this] {
      while (!at_end()) scan_double_quoted_character();
    });
  position_ = next;
}

void ScriptLexer::scan_with_end_limit(size_t end, const std::function<void()>& scan) {
  const std::string_view whole = std::exchange(text_, text_.substr(0, end));
  scan();
  position_ = text_.size();
  text_ = whole;
}

bool ScriptLexer::next_is(std::string_view characters) {
  skip_blanks();
  return text_.substr(position_).starts_with(characters);
}

bool ScriptLexer::consume_if_next(std::string_view characters) {
  if (!next_is(characters)) return false;
  advance(characters.size());
  return true;
}

std::string_view ScriptLexer::next_keyword() {
  skip_blanks();
  return text_.substr(position_, text_.find_first_of(kWordDelimiters, position_) - position_);
}

bool ScriptLexer::take_keyword(std::string_view keyword) {
  return next_keyword() == keyword && consume_if_next(keyword);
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
  if (++nesting_depth_ > kMaxNesting) stop_at_excessive_nesting();
  for (int open_count = 1; !at_end();) {
    if (peek() == open) ++open_count;
    if (peek() == close && --open_count == 0) break;
    if (close == '"')
      scan_double_quoted_character();
    else
      scan_character();
  }
  advance(1);
  --nesting_depth_;
}

/// Consumes one character or one expansion, by the rules that bash applies between double quotes.
void ScriptLexer::scan_double_quoted_character() {
  if (peek() == '`') {
    const size_t start = position_ + 1;
    skip_quote(true);
    const size_t end = std::max(start, position_ - 1);
    position_ = start;
    scan_with_end_limit(end, parse_substitution_);
    advance(1);
  } else if (peek() == '$' && peek(1) == '(' && peek(2) == '(') {
    advance(2);
    scan_until(')', '(');
  } else if (peek() == '$' && peek(1) == '(') {
    advance(2);
    parse_substitution_();
    consume_if_next(")");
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
    scan_double_quoted_character();
  }
}

std::string ScriptLexer::take_word() {
  skip_blanks();
  const size_t start = position_;
  while (!at_end()) {
    const char before = position_ > start ? text_[position_ - 1] : ' ';
    if ((peek() == '<' || peek() == '>') && peek(1) == '(') {
      advance(2);
      parse_substitution_();
      consume_if_next(")");
    } else if (peek() == '(' && before == '=') {  // an array, which may contain comments
      advance(1);
      for (skip_blank_and_comment_lines(); !at_end() && !consume_if_next(")"); skip_blank_and_comment_lines())
        do scan_character();
        while (!at_end() && kWordDelimiters.find(peek()) == std::string_view::npos);
    } else if (peek() == '(' && std::string_view("@!*+?").find(before) != std::string_view::npos) {
      advance(1);
      scan_until(')', '(');
    } else if (kWordDelimiters.find(peek()) != std::string_view::npos) {
      break;
    } else {
      scan_character();
    }
  }
  return std::string(text_.substr(start, position_ - start));
}

std::string ScriptLexer::take_redirection(std::string& target) {
  skip_blanks();
  const size_t start = position_;
  const size_t sign = std::min(text_.find_first_not_of("0123456789", position_), text_.size());
  const std::string_view rest = text_.substr(sign);
  if (rest.starts_with("<(") || rest.starts_with(">(")) return {};
  for (const std::string_view known :
       {"<<<", "<<-", "&>>", "<<", ">>", "<&", ">&", "<>", ">|", "&>", "<", ">"}) {
    if (!rest.starts_with(known)) continue;
    advance(sign - start + known.size());
    std::string redirection = consumed_text_since(start);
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

bool ScriptLexer::consume_test_expression() {
  if (next_is("((")) {
    advance(1);
    scan_until(')', '(');
    return true;
  }
  if (!take_keyword("[[")) return false;
  const auto at_close = [this] {
    return peek() == ']' && peek(1) == ']' &&
           kWordDelimiters.find(text_[position_ - 1]) != std::string_view::npos;
  };
  while (!at_end() && !at_close()) scan_character();
  advance(2);
  return true;
}

}  // namespace o2lab
