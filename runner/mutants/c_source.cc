// SPDX-License-Identifier: GPL-2.0-or-later
#include "runner/mutants/c_source.h"

#include <algorithm>
#include <cctype>
#include <set>

#include "base/error.h"

namespace o2lab::mutants {

namespace {

/// Returns the length of the white space, comment or preprocessor line at the start of `rest`.
size_t skipped_length(std::string_view rest) {
  if (rest.starts_with("/*")) return std::min(rest.find("*/", 2), rest.size()) + 2;
  if (!rest.starts_with("//") && rest[0] != '#')
    return std::isspace(static_cast<unsigned char>(rest[0])) != 0 ? 1 : 0;
  size_t length = 0;
  while (length < rest.size() && rest[length] != '\n') length += rest[length] == '\\' ? 2 : 1;
  return length;
}

size_t token_length(std::string_view rest) {
  if (rest[0] == '"' || rest[0] == '\'') {
    size_t length = 1;
    while (length < rest.size() && rest[length] != rest[0]) length += rest[length] == '\\' ? 2 : 1;
    return length + 1;
  }
  for (const std::string_view symbol :
       {"<<=", ">>=", "<<", ">>", "<=", ">=", "==", "!=", "&&", "||", "--", "->"})
    if (rest.starts_with(symbol)) return symbol.size();
  const auto is_in_word = [](unsigned char c) { return std::isalnum(c) != 0 || c == '_'; };
  return std::max<size_t>(1, std::ranges::find_if_not(rest, is_in_word) - rest.begin());
}

int depth_change(std::string_view token) {
  if (token == "(" || token == "[" || token == "{") return 1;
  return token == ")" || token == "]" || token == "}" ? -1 : 0;
}

}  // namespace

CSource::CSource(std::string text) : text_(std::move(text)) {
  for (size_t at = 0; at < text_.size();) {
    const std::string_view rest = std::string_view(text_).substr(at);
    const size_t skipped = skipped_length(rest);
    if (skipped == 0) tokens_.push_back({at, at + token_length(rest)});
    at = skipped == 0 ? tokens_.back().end : at + skipped;
  }
}

std::string_view CSource::token(size_t index) const {
  if (index >= tokens_.size()) fail(ErrorKind::input, "the source ends inside a function");
  return std::string_view(text_).substr(tokens_[index].begin, tokens_[index].end - tokens_[index].begin);
}

std::string CSource::text_of(Span tokens) const {
  std::string out;
  for (size_t at = tokens.begin; at < tokens.end; ++at) {
    if (at > tokens.begin && tokens_[at].begin > tokens_[at - 1].end) out += ' ';
    out += token(at);
  }
  return out;
}

int CSource::line_of(size_t index) const {
  return 1 + static_cast<int>(std::count(text_.data(), text_.data() + tokens_.at(index).begin, '\n'));
}

size_t CSource::matching_bracket(size_t index) const {
  const int step = depth_change(token(index));
  for (int depth = step; depth != 0; depth += depth_change(token(index))) index += step;
  return index;
}

Span CSource::comparison_around(size_t index) const {
  static const std::set<std::string_view> weaker{"&&", "||", "==", "!=", "&", "|",     "^",
                                                 "?",  ":",  "=",  ",",  ";", "return"};
  Span out{index, index + 1};
  while (!weaker.contains(token(out.begin - 1)) && depth_change(token(out.begin - 1)) <= 0)
    out.begin = matching_bracket(out.begin - 1);
  while (!weaker.contains(token(out.end)) && depth_change(token(out.end)) >= 0)
    out.end = matching_bracket(out.end) + 1;
  return out;
}

Span CSource::parse_parentheses(size_t& at) const {
  const Span inside{at + 1, matching_bracket(at)};
  at = inside.end + 1;
  return inside;
}

Statement CSource::parse_statement(size_t& at) const {
  while (token(at) == "case" || token(at + 1) == ":") {
    while (token(at) != ":") ++at;
    ++at;
  }
  Statement out;
  const std::string_view first = token(at);
  if (first == "{") {
    out.kind = Statement::Kind::block;
    for (++at; token(at) != "}";) out.body.push_back(parse_statement(at));
    ++at;
  } else if (first == "do") {
    out.kind = Statement::Kind::loop;
    out.body.push_back(parse_statement(++at));
    out.tokens = parse_parentheses(++at);
    ++at;
  } else if (first == "if" || first == "while" || first == "for" || first == "switch" ||
             first.find("for_each") != std::string_view::npos) {
    out.kind = first == "if" ? Statement::Kind::branch : Statement::Kind::loop;
    out.tokens = parse_parentheses(++at);
    out.body.push_back(parse_statement(at));
    if (first == "if" && token(at) == "else") out.body.push_back(parse_statement(++at));
  } else {
    out.tokens.begin = at;
    while (token(at) != ";") ++at;
    out.tokens.end = ++at;
  }
  return out;
}

Statement CSource::body_of(const std::string& function) const {
  for (size_t at = 0; at < tokens_.size(); ++at) {
    if (token(at) != function || token(at + 1) != "(") continue;
    if (size_t body = matching_bracket(at + 1) + 1; token(body) == "{") return parse_statement(body);
  }
  fail(ErrorKind::input, "{}: no such function: correct kernel-config/mutants/population", function);
}

}  // namespace o2lab::mutants
