// SPDX-License-Identifier: GPL-2.0-or-later
#include "runner/mutants/sites.h"

#include <algorithm>
#include <list>
#include <set>

#include "base/error.h"
#include "base/text/pattern.h"
#include "base/text/strings.h"
#include "runner/mutants/numbers.h"

namespace o2lab::mutants {

namespace {

struct Rules {
  std::list<Pattern> ignored, setup;
  std::map<std::string, std::string> first_statements;  ///< by function
};

bool matches_any(const std::list<Pattern>& patterns, const std::string& text) {
  return std::ranges::any_of(patterns, [&](const Pattern& one) { return one.find_first(text).has_value(); });
}

bool is_declaration(const std::string& text) {
  static const Pattern declaration(R"(^(?!return\b|goto\b)\w+ \**\w|^DECLARE_)");
  return declaration.find_first(text).has_value();
}

/// Collects the sites of one function.
class SiteFinder {
 public:
  SiteFinder(const Rules& rules, const CSource& source, std::string file, std::string function)
      : rules_(rules), source_(source), file_(std::move(file)), function_(std::move(function)) {}

  std::vector<Site> find() {
    if (rules_.first_statements.contains(function_)) awaited_ = rules_.first_statements.at(function_);
    const Statement body = source_.body_of(function_);
    if (!body.body.empty()) last_statement_ = &body.body.back();
    visit(body, true);
    last_statement_ = nullptr;
    if (!awaited_.empty()) fail(ErrorKind::input, "{}: no statement begins with '{}'", function_, awaited_);
    return sites_;
  }

 private:
  int count_deciding(const Statement& statement) const {
    if (statement.kind == Statement::Kind::simple) {
      const std::string text = source_.text_of(statement.tokens);
      return is_declaration(text) || matches_any(rules_.ignored, text) || matches_any(rules_.setup, text) ? 0
                                                                                                          : 1;
    }
    int count = 0;
    for (const Statement& inner : statement.body) count += count_deciding(inner);
    return count;
  }

  void visit(const Statement& statement, bool may_remove) {
    if (statement.kind == Statement::Kind::simple) return visit_simple(statement, may_remove);
    const int deciding = count_deciding(statement);
    if (deciding == 0) return;
    if (!matches_any(rules_.ignored, source_.text_of(statement.tokens))) {
      add_shifts(statement.tokens);
      if (statement.kind == Statement::Kind::branch) {
        add(site_at(statement.tokens, Mutation::force_true));
        add(site_at(statement.tokens, Mutation::force_false));
        // Removing the only statement would be the same mutant as forcing the condition.
        may_remove = deciding > 1;
      }
    }
    bool follows_setup = false;
    for (const Statement& inner : statement.body) {
      if (!follows_setup || inner.kind != Statement::Kind::branch) visit(inner, may_remove);
      follows_setup = matches_any(rules_.setup, source_.text_of(inner.tokens));
    }
  }

  void visit_simple(const Statement& statement, bool may_remove) {
    const Span tokens = statement.tokens;
    const std::string text = source_.text_of(tokens);
    if (text.starts_with(awaited_)) awaited_.clear();
    if (is_declaration(text)) return record_uninitialized(tokens);
    // The first assignment completes a declaration. Without it, as without the last return, the behaviour is
    // undefined.
    const std::string_view first = source_.token(tokens.begin);
    const bool initializes = source_.token(tokens.begin + 1) == "=" && uninitialized_.erase(first) > 0;
    const bool is_last_return = &statement == last_statement_ && first == "return";
    if (count_deciding(statement) == 0) return;
    if (may_remove && !initializes && !is_last_return) add(site_at(tokens, Mutation::remove));
    add_shifts(tokens);
  }

  void record_uninitialized(Span declaration) {
    bool has_value = false;
    for (size_t at = declaration.begin; at < declaration.end; ++at) {
      const std::string_view token = source_.token(at);
      if (token == "=") has_value = true;
      if ((token == "," || token == ";") && !std::exchange(has_value, false))
        uninitialized_.insert(source_.token(at - 1));
    }
  }

  void add_shifts(Span tokens) {
    static const std::map<std::string_view, std::string> shifted{
        {"<", "<="}, {"<=", "<"}, {">", ">="}, {">=", ">"}};
    for (size_t at = tokens.begin; at < tokens.end; ++at) {
      if (!shifted.contains(source_.token(at))) continue;
      Site site = site_at(source_.comparison_around(at), Mutation::shift);
      site.operator_bytes = source_.bytes_of({at, at + 1});
      site.shifted_operator = shifted.at(source_.token(at));
      add(site);
    }
  }

  Site site_at(Span tokens, Mutation mutation) const {
    return {file_,
            function_,
            mutation,
            source_.text_of(tokens),
            1,
            source_.line_of(tokens.begin),
            source_.bytes_of(tokens)};
  }

  void add(Site site) {
    if (!awaited_.empty()) return;
    site.occurrence = ++occurrences_[site.key()];
    sites_.push_back(std::move(site));
  }

  const Rules& rules_;
  const CSource& source_;
  std::string file_, function_;
  std::string awaited_;  ///< the first statement that counts; empty once it has been seen
  const Statement* last_statement_ = nullptr;
  std::set<std::string_view> uninitialized_;
  std::map<std::string, int> occurrences_;
  std::vector<Site> sites_;
};

}  // namespace

std::string Site::mutation_text() const {
  if (mutation == Mutation::shift) return "shifted to " + shifted_operator;
  if (mutation == Mutation::remove) return "removed";
  return mutation == Mutation::force_true ? "forced true" : "forced false";
}

std::string Site::key() const {
  return fmt::format("{}\t{}\t{}\t{}", function, text, mutation_text(), occurrence);
}

Population read_population(const fs::path& rules_file, const fs::path& source_tree) {
  Population out;
  Rules rules;
  std::map<std::string, std::set<std::string>> functions;
  for (const std::string& line : split_lines(read_file(rules_file))) {
    const std::vector<std::string> words = split_words(line);
    if (words.empty() || words[0].starts_with('#')) continue;
    const std::string rule = words.size() > 1 ? words[0] : "";
    const std::string rest = trimmed(trimmed(line).substr(rule.size()));
    if (rule == "seed")
      out.seed = rest;
    else if (rule == "count")
      out.count = *parse_numbers(rest).begin();
    else if (rule == "functions")
      functions[words[1]].insert(words.begin() + 2, words.end());
    else if (rule == "from")
      rules.first_statements[words[1]] = trimmed(rest.substr(words[1].size()));
    else if (rule == "ignore" || rule == "setup")
      (rule == "ignore" ? rules.ignored : rules.setup).emplace_back(rest);
    else
      fail(ErrorKind::input, "{}: invalid rule: {}", rules_file.native(), line);
  }
  for (const auto& [file, names] : functions) {
    const CSource source(read_file(source_tree / kClusterDir / file));
    for (const std::string& name : names)
      for (Site& site : SiteFinder(rules, source, file, name).find()) out.sites.push_back(std::move(site));
  }
  return out;
}

}  // namespace o2lab::mutants
