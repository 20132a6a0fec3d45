// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/changed_lines.h"

#include <cctype>
#include <cstdio>
#include <map>
#include <set>

#include "base/text/strings.h"

namespace o2lab {

namespace {

/// The lines of a C file, with comments and the contents of string literals removed.
class SourceCode {
 public:
  explicit SourceCode(const std::string& text) {
    for (const std::string& line : split_lines(text)) lines_.push_back(without_comments(line));
    find_surroundings();
  }

  bool has(int line) const { return line >= 1 && line <= static_cast<int>(lines_.size()); }
  bool is_empty(int line) const { return trimmed(at(line)).empty(); }

  bool is_code(int line) const {
    const std::string text = trimmed(at(line), " \t{};");
    return !text.empty() && text != "else" && text != "do" && !text.ends_with(':') &&
           !text.starts_with("#include");
  }

  ChangedLine describe(const std::string& file, int line) const {
    const Surroundings& around = surroundings_.at(static_cast<size_t>(line - 1));
    return {
        file,         line,       around.statement, around.head == 0 ? "" : function_name_in(at(around.head)),
        around.entry, around.head};
  }

 private:
  /// The line numbers of the enclosing statement and function; see the fields of ChangedLine.
  struct Surroundings {
    int statement = 0, entry = 0, head = 0;
  };

  /// Finds the enclosing statement and function of every line in one pass. Searching backwards from each line
  /// would take quadratic time in a long table.
  void find_surroundings() {
    Surroundings around;
    int last_name = 0;  // the last line with a function name since the last empty line
    for (int line = 1; has(line); ++line) {
      if (line == 1 || !continues_on_next_line(line - 1)) around.statement = line;
      if (at(line).starts_with('{') || at(line).starts_with('}')) {
        around.head = at(line).starts_with('{') ? last_name : 0;
        around.entry = around.head == 0 ? 0 : line;
      }
      surroundings_.push_back(around);
      if (is_empty(line)) last_name = 0;
      if (!function_name_in(at(line)).empty()) last_name = line;
    }
  }

  const std::string& at(int line) const { return lines_.at(static_cast<size_t>(line - 1)); }

  /// True if the statement on this line continues on the next line.
  bool continues_on_next_line(int line) const {
    const std::string text = trimmed(at(line));
    return !text.empty() && std::string_view(",(=&|+-*/?<>\"").find(text.back()) != std::string_view::npos;
  }

  static std::string function_name_in(const std::string& head) {
    const auto in_name = [](char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_'; };
    const size_t end = head.find('(');
    if (end == std::string::npos || !in_name(head[0])) return {};
    size_t begin = end;
    while (begin > 0 && in_name(head[begin - 1])) --begin;
    const std::string name = head.substr(begin, end - begin);
    return name == "__acquires" || name == "__releases" ? "" : name;
  }

  std::string without_comments(const std::string& line) {
    std::string out;
    for (size_t i = 0; i < line.size(); ++i) {
      const std::string_view rest = std::string_view(line).substr(i);
      if (rest.starts_with(in_comment_ ? "*/" : "/*")) {
        in_comment_ = !in_comment_;
        ++i;
      } else if (!in_comment_) {
        if (rest.starts_with("//")) break;
        const char c = line[i];
        out += c;
        if (c != '"' && c != '\'') continue;
        for (++i; i < line.size() && line[i] != c; ++i)
          if (line[i] == '\\') ++i;
        out += c;
      }
    }
    return out;
  }

  std::vector<std::string> lines_;
  std::vector<Surroundings> surroundings_;
  bool in_comment_ = false;
};

struct DiffHunk {
  /// The range of lines in the patched file. If `count` is 0, `first` is the line before the removed lines.
  int first = 0, count = 1;
  bool removes_code = false;
};

std::map<std::string, std::vector<DiffHunk>> hunks_of(const std::string& diff) {
  std::map<std::string, std::vector<DiffHunk>> out;
  std::vector<DiffHunk>* hunks = nullptr;
  for (const std::string& line : split_lines(diff)) {
    if (line.starts_with("+++ ")) {
      const bool is_c = line.starts_with("+++ b/") && (line.ends_with(".c") || line.ends_with(".h"));
      hunks = is_c ? &out[line.substr(6)] : nullptr;
    } else if (hunks != nullptr && line.starts_with("@@ -")) {
      DiffHunk& hunk = hunks->emplace_back();
      std::sscanf(line.c_str() + line.find('+'), "+%d,%d", &hunk.first, &hunk.count);
    } else if (hunks != nullptr && !hunks->empty() && line.starts_with('-') && !line.starts_with("--- ")) {
      const std::string text = trimmed(line.substr(1));
      const bool within_comment = text == "*" || text.starts_with("* ") || text.starts_with("*/");
      if (!within_comment && SourceCode(text + "\n").is_code(1)) hunks->back().removes_code = true;
    }
  }
  return out;
}

}  // namespace

std::vector<ChangedLine> changed_lines(const std::string& diff,
                                       const std::function<std::string(const std::string&)>& patched) {
  std::vector<ChangedLine> out;
  for (const auto& [file, hunks] : hunks_of(diff)) {
    const SourceCode source(patched(file));
    std::set<int> lines;
    for (const DiffHunk& hunk : hunks) {
      const size_t before = lines.size();
      for (int line = hunk.first; line < hunk.first + hunk.count; ++line)
        if (source.has(line) && source.is_code(line)) lines.insert(line);
      if (lines.size() > before || !hunk.removes_code) continue;
      // The hunk only removes code. Report the lines above and below it, because one of them may be outside
      // the branch from which the code was removed.
      const int above = hunk.count == 0 ? hunk.first : hunk.first - 1;
      for (auto [line, step] : {std::pair(above, -1), std::pair(above + 1, 1)}) {
        while (source.has(line) && source.is_empty(line)) line += step;
        if (source.has(line) && source.is_code(line)) lines.insert(line);
      }
    }
    for (const int line : lines) out.push_back(source.describe(file, line));
  }
  return out;
}

}  // namespace o2lab
