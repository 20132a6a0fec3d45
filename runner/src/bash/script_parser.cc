// SPDX-License-Identifier: GPL-2.0-or-later
// Implements parse_script() as a recursive descent parser for the grammar of bash. Each parsing function
// returns the pipelines whose exit status can become the exit status of the parsed construct. The caller then
// decides whether bash uses or ignores that exit status.
#include <algorithm>
#include <utility>

#include "base/input_limits.h"
#include "base/text/strings.h"
#include "bash/script_lexer.h"
#include "bash/script_syntax.h"

namespace o2lab {

namespace {

/// True if the text expands `$?` or PIPESTATUS outside single quotes.
bool references_exit_status(std::string_view text) {
  char quote = 0;
  for (; !text.empty(); text.remove_prefix(1)) {
    const char c = text.front();
    if (quote != '\'' &&
        (text.starts_with("$?") || text.starts_with("${?") || text.starts_with("PIPESTATUS")))
      return true;
    if (quote != '\'' && c == '\\' && text.size() > 1)
      text.remove_prefix(1);
    else if ((c == '\'' || c == '"') && (quote == 0 || quote == c))
      quote = quote == 0 ? c : '\0';
  }
  return false;
}

class ScriptParser {
 public:
  explicit ScriptParser(std::string_view text) : text_(text), lexer_(text, [this] { substitution(); }) {}

  ScriptSyntax parse() {
    lexer_.skip_blank_and_comment_lines();
    if (!lexer_.at_end()) out_.first_command_line = lexer_.line_of(lexer_.position());
    // The status of the last command is the status of the script.
    for (list(); !lexer_.at_end(); list()) lexer_.skip_character();
    out_.comments = lexer_.comments();
    out_.too_deep_line = lexer_.too_deep_line();
    for (const Read& read : reads_) out_.lines_with_read_outside_loop.insert(read.line);
    for (const Read& read : reads_)
      if (read.uses_stdin && (read.loop_depth > 0 || loop_conditions_.contains(read.function)))
        out_.lines_with_read_outside_loop.erase(read.line);
    return std::move(out_);
  }

 private:
  struct Status {
    size_t pipeline;
    /// True if the command runs in a subshell, where `set -e` sees only the exit status of the whole
    /// subshell.
    bool in_subshell = false;
    std::optional<ScriptPipeline::AndList> and_list = {};
    /// True if the `&&` list ends in continue, break, return or exit, and so serves as a condition.
    bool guards_jump = false;
  };
  using Statuses = std::vector<Status>;
  struct Read {
    int line;
    bool uses_stdin;
    int loop_depth;
    std::string function;
  };

  static void append(Statuses& to, const Statuses& more) { to.insert(to.end(), more.begin(), more.end()); }

  void mark_conditions(const Statuses& statuses) {
    for (const Status& status : statuses) out_.pipelines[status.pipeline].is_condition = true;
  }

  void mark_conditional_from(size_t first) {
    for (size_t i = first; i < out_.pipelines.size(); ++i) out_.pipelines[i].is_conditional = true;
  }

  void mark_ignored(const Statuses& statuses) {
    for (const Status& status : statuses) {
      if (status.in_subshell) continue;
      ScriptPipeline& pipeline = out_.pipelines[status.pipeline];
      // `[ $i = 2 ] && continue` is the short form of `if`.
      const std::string& name = pipeline.stages.back().name;
      const bool is_test = name == "[" || name == "[[" || name == "test" || name == "((";
      if (!is_test || !status.guards_jump) pipeline.unchecked_and_list = status.and_list;
      const bool is_first = out_.first_ineffective_negation_line == 0 ||
                            pipeline.first_line < out_.first_ineffective_negation_line;
      if (pipeline.negated && !status.and_list && is_first)
        out_.first_ineffective_negation_line = pipeline.first_line;
    }
  }

  /// Marks the exit statuses of a background job as ignored where bash does not use them. Only `wait PID`
  /// receives the exit status of a job, and bash drops the `!` of a plain `! COMMAND &`.
  void mark_job_ignored(Statuses statuses) {
    const bool waits =
        std::ranges::any_of(std::initializer_list<std::string_view>{"wait $", "wait \"$", "wait -n"},
                            [&](auto call) { return contains(text_, call); });
    for (Status& status : statuses) {
      const bool plain = statuses.size() == 1 && status.pipeline + 1 == out_.pipelines.size();
      status.in_subshell = waits && !plain && !status.and_list;
    }
    mark_ignored(statuses);
  }

  bool at_list_end() {
    static const std::set<std::string_view> ends{"then", "elif", "else", "fi", "do", "done", "esac", "}"};
    return ends.contains(lexer_.next_keyword()) || lexer_.at_end() || lexer_.next_is(")") ||
           lexer_.next_is(";;") || lexer_.next_is(";&");
  }

  /// The list of the script itself is not nested, but counts in `depth_`.
  bool is_too_deep() {
    if (depth_ > kMaxNesting) lexer_.stop_at_excessive_nesting();
    return depth_ > kMaxNesting;
  }

  Statuses list() {
    Statuses last;
    if (is_too_deep()) return last;
    ++depth_;
    for (lexer_.skip_blank_and_comment_lines(); !at_list_end(); lexer_.skip_blank_and_comment_lines()) {
      const size_t start = lexer_.position(), first_command = command_ends_.size();
      const Statuses before = std::exchange(last, and_or());
      const size_t end = first_command < command_ends_.size() ? command_ends_[first_command] : start;
      const std::string_view first = text_.substr(start, std::max(start, end) - start);
      if (references_exit_status(first) || first == "return" || first == "exit")
        for (const Status& status : before) out_.pipelines[status.pipeline].exit_status_is_read = true;
      else
        mark_ignored(before);
      if (lexer_.consume_if_next("&"))
        mark_job_ignored(std::exchange(last, {}));
      else if (!at_list_end() && !lexer_.consume_if_next(";") && lexer_.position() == start)
        lexer_.skip_character();
    }
    --depth_;
    return last;
  }

  Statuses and_or() {
    const size_t start = lexer_.position();
    Statuses all = pipeline();
    for (;;) {
      const bool is_and = lexer_.consume_if_next("&&");
      if (!is_and && !lexer_.consume_if_next("||")) return all;
      lexer_.skip_blank_and_comment_lines();
      static const std::set<std::string> tests{"[", "[[", "test", "grep"};
      const size_t first = out_.pipelines.size();
      const bool may_be_skipped = !is_and || out_.pipelines.back().is_conditional ||
                                  tests.contains(out_.pipelines.back().stages.back().name);
      const Statuses next = pipeline();
      if (may_be_skipped) mark_conditional_from(first);
      const ScriptPipeline& second = out_.pipelines.back();
      const bool simple =
          std::ranges::any_of(second.stages, [](auto& stage) { return !stage.words.empty(); });
      static const std::set<std::string> jumps{"continue", "break", "return", "exit"};
      if (!is_and) mark_conditions(std::exchange(all, {}));
      for (Status& status : all) {
        status.in_subshell = false;
        status.guards_jump = jumps.contains(out_.pipelines[next.back().pipeline].stages.front().name);
        if (!status.and_list) status.and_list = {start, simple ? second.last_line : 0};
      }
      append(all, next);
    }
  }

  Statuses pipeline() {
    lexer_.skip_blanks();
    const size_t start = lexer_.position();
    ScriptPipeline out;
    for (;;) {
      if (lexer_.take_keyword("!"))
        out.negated = !out.negated;
      else if (lexer_.take_keyword("time"))
        lexer_.take_keyword("-p");
      else
        break;
    }
    Statuses inner;
    for (;;) {
      const size_t first_read = reads_.size();
      append(inner, command(out.stages.emplace_back()));
      if (out.stages.size() > 1) redirect_reads(first_read);
      if (lexer_.next_is("||") || !(lexer_.consume_if_next("|&") || lexer_.consume_if_next("|"))) break;
      lexer_.skip_blank_and_comment_lines();
    }
    for (Status& status : inner) status.in_subshell = status.in_subshell || out.stages.size() > 1;
    if (out.negated) inner.clear();
    out.text = lexer_.consumed_text_since(start);
    out.first_line = lexer_.line_of(start);
    out.last_line = lexer_.line_of(start + out.text.size());
    out.in_substitution = in_substitution_;
    if (inner.empty() || out.stages.size() > 1) inner.push_back({out_.pipelines.size()});
    out_.pipelines.push_back(std::move(out));
    return inner;
  }

  Statuses command(ScriptCommand& out) {
    lexer_.skip_blanks();
    const size_t start = lexer_.position(), first_read = reads_.size(),
                 first_pipeline = out_.pipelines.size();
    Statuses statuses;
    if (lexer_.consume_test_expression()) {
      out.name = text_.substr(start, 2);
      out.words = {out.name};
      command_ends_.push_back(lexer_.position());
    } else if (lexer_.consume_if_next("(")) {
      statuses = list();
      lexer_.consume_if_next(")");
      for (Status& status : statuses) status.in_subshell = true;
    } else if (lexer_.take_keyword("{")) {
      statuses = list();
      lexer_.take_keyword("}");
    } else if (lexer_.take_keyword("if")) {
      statuses = if_branches();
      mark_conditional_from(first_pipeline);
    } else if (lexer_.take_keyword("case")) {
      statuses = case_branches();
      mark_conditional_from(first_pipeline);
    } else if (const std::string_view word = lexer_.next_keyword();
               word == "while" || word == "until" || word == "for" || word == "select") {
      loop(word);
    } else {
      simple_command(out);
    }
    for (std::string sign, target; !(sign = lexer_.take_redirection(target)).empty();) {
      if (sign.ends_with('<')) out_.for_list_and_redirection_words.push_back(target);
      if (sign.starts_with('<') || sign.starts_with("0<")) redirect_reads(first_read);
    }
    out.text = lexer_.consumed_text_since(start);
    return statuses;
  }

  /// Marks the `read` commands from index `first` on as no longer using the script's stdin, because their
  /// input is redirected. Reads in a loop or function inside the redirected command are left unchanged.
  void redirect_reads(size_t first) {
    for (size_t i = first; i < reads_.size(); ++i)
      if (reads_[i].loop_depth == loop_depth_ && reads_[i].function == function_)
        reads_[i].uses_stdin = false;
  }

  Statuses if_branches() {
    Statuses out;
    do {
      mark_conditions(list());
      if (lexer_.take_keyword("then")) append(out, list());
    } while (lexer_.take_keyword("elif"));
    if (lexer_.take_keyword("else")) append(out, list());
    lexer_.take_keyword("fi");
    return out;
  }

  Statuses case_branches() {
    Statuses out;
    lexer_.take_word();
    lexer_.skip_blank_and_comment_lines();
    lexer_.take_keyword("in");
    for (lexer_.skip_blank_and_comment_lines(); !lexer_.take_keyword("esac");
         lexer_.skip_blank_and_comment_lines()) {
      lexer_.consume_if_next("(");
      do lexer_.take_word();
      while (lexer_.consume_if_next("|"));
      if (!lexer_.consume_if_next(")")) break;
      append(out, list());
      if (!lexer_.consume_if_next(";;&") && !lexer_.consume_if_next(";;")) lexer_.consume_if_next(";&");
    }
    return out;
  }

  void loop(std::string_view keyword) {
    ++loop_depth_;
    if (keyword == "while" || keyword == "until") {
      lexer_.consume_if_next(keyword);
      const size_t first = out_.pipelines.size();
      mark_conditions(list());
      for (size_t i = first; i < out_.pipelines.size(); ++i)
        if (const std::string& name = out_.pipelines[i].stages.front().name; !name.empty())
          loop_conditions_.insert(name);
    } else {
      while (lexer_.next_keyword() != "do" && !lexer_.consume_test_expression()) {
        std::string word = lexer_.take_word();
        if (word.empty()) break;
        out_.for_list_and_redirection_words.push_back(std::move(word));
      }
      lexer_.consume_if_next(";");
      lexer_.skip_blank_and_comment_lines();
    }
    // The exit statuses in a loop body are treated as ignored, because bash could use only the status of the
    // last iteration.
    if (lexer_.take_keyword("do") || lexer_.take_keyword("{")) mark_ignored(list());
    if (!lexer_.take_keyword("done")) lexer_.take_keyword("}");
    --loop_depth_;
  }

  void simple_command(ScriptCommand& out) {
    const int line = lexer_.line_of(lexer_.position());
    const bool is_function = lexer_.take_keyword("function");
    bool uses_stdin = true;
    for (;;) {
      std::string target;
      if (const std::string sign = lexer_.take_redirection(target); !sign.empty()) {
        uses_stdin = uses_stdin && !sign.starts_with('<') && !sign.starts_with("0<");
        out.hides_stderr = out.hides_stderr || sign.starts_with("2>") || sign.starts_with("&>");
        if (sign.ends_with('<')) out_.for_list_and_redirection_words.push_back(target);
        continue;
      }
      const size_t first_nested = out_.pipelines.size();
      std::string word = lexer_.take_word();
      if (word.empty()) break;
      if (out.name.empty() && !is_assignment(word)) out.name = word;
      // Bash uses the exit status of a `$(…)` only in a plain variable assignment, not in the arguments of a
      // command.
      if (!out.name.empty() && out_.pipelines.size() > first_nested) mark_ignored(substitution_negations_);
      if (out.words.empty() && (is_function || lexer_.next_is("(")))
        return function_body(std::exchange(out.name, {}));
      uses_stdin = uses_stdin && !(word.starts_with('-') && word.find('u') != std::string::npos);
      out.words.push_back(std::move(word));
    }
    command_ends_.push_back(lexer_.last_token_end());
    if (out.name == "read") reads_.push_back({line, uses_stdin, loop_depth_, function_});
  }

  /// Parses a function body. The exit status of its last command counts as used, because the function returns
  /// it.
  void function_body(std::string name) {
    if (lexer_.consume_if_next("(")) lexer_.consume_if_next(")");
    lexer_.skip_blank_and_comment_lines();
    if (is_too_deep()) return;
    ++depth_;
    out_.functions.insert(name);
    const std::string outer = std::exchange(function_, std::move(name));
    const int loop_depth = std::exchange(loop_depth_, 0);
    ScriptCommand body;
    const size_t first = out_.pipelines.size();
    command(body);
    mark_conditional_from(first);
    loop_depth_ = loop_depth;
    function_ = outer;
    --depth_;
  }

  /// Parses a command substitution. Only its `! COMMAND` pipelines are checked for an ignored exit status,
  /// because an `&&` list as in `$(test -e FILE && echo yes)` is a deliberate condition.
  void substitution() {
    const bool outer = std::exchange(in_substitution_, true);
    substitution_negations_ = list();
    std::erase_if(substitution_negations_, [](const Status& status) { return status.and_list.has_value(); });
    in_substitution_ = outer;
  }

  const std::string_view text_;
  ScriptLexer lexer_;
  ScriptSyntax out_;
  std::vector<size_t> command_ends_;  ///< end positions of the simple commands parsed so far
  std::vector<Read> reads_;
  /// names of the commands that are used as the condition of a `while` or `until` loop
  std::set<std::string> loop_conditions_;
  /// The `! COMMAND` pipelines that can determine the exit status of the most recently parsed `$(…)`.
  Statuses substitution_negations_;
  std::string function_;
  bool in_substitution_ = false;
  int depth_ = 0, loop_depth_ = 0;
};

}  // namespace

ScriptSyntax parse_script(std::string_view text) {
  return ScriptParser(text).parse();
}

}  // namespace o2lab
