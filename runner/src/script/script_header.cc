// SPDX-License-Identifier: GPL-2.0-or-later
#include "script/script_header.h"

#include <algorithm>
#include <optional>

#include "base/error.h"
#include "base/text/nearest_name.h"
#include "base/text/pattern.h"
#include "base/text/strings.h"
#include "caseapi/settings.h"
#include "reproducer/reproducer_file.h"
#include "script/script_failure.h"
#include "script/unknown_setting.h"

namespace o2lab {

namespace {

/// A comment that looks like a setting.
struct SettingLine {
  const Setting* row = nullptr;
  std::string mark, key, separator;  ///< as written: "# ", "nodes", ": "
  SettingValue value;

  bool has_colon() const { return trimmed(separator) == ":"; }
  bool is_singular() const { return lower_case(key) + "s" == lower_case(value.name); }
  std::string first_word() const {
    return lower_case(value.text.substr(0, value.text.find_first_of(" \t,;")));
  }
  bool is_one_word() const { return first_word().size() == value.text.size(); }
  bool accepts(const std::string& text) const {
    return setting_error({value.name, text, "", value.directory}).empty();
  }
  bool is_well_formed() const {
    if (trimmed(mark) != "#" || !has_colon()) return false;
    // An indented line is part of a pasted block.
    return row->spelling == Setting::Spelling::exact ? key == value.name && mark.size() <= 2
                                                     : lower_case(key) == lower_case(value.name);
  }
};

enum class Meaning { comment, ambiguous, setting };

bool value_matches(const char* expression, const std::string& text) {
  return expression != nullptr && Pattern(expression).match_whole(text.substr(0, 200)).has_value();
}

/// Returns the setting that `key` spells or misspells, or null.
const Setting* find_similar_setting(const std::string& key) {
  std::string word = lower_case(key);
  std::erase_if(word, [](char c) { return c == ' ' || c == '-' || c == '_'; });
  if (word == "fstype" || word == "fss" || !nearest_name(word, {"filesystem"}).empty()) word = "fs";
  if (word == "clusterstack") word = "stack";
  std::vector<std::string> names;
  for (const Setting& row : all_settings()) {
    // Requiring the same first letter keeps words such as "Inodes" and "Code" from counting as misspellings.
    if (row.name == nullptr || lower_case(row.name).front() != word.front()) continue;
    // Capitals are pasted text, as in "CPU: 1" of an oops and "MEMORY: 16 GB" of crash(8).
    const bool is_in_capitals = std::ranges::none_of(key, [](char c) { return c >= 'a' && c <= 'z'; });
    if (row.spelling != Setting::Spelling::exact)
      names.emplace_back(row.name);
    else if (!is_in_capitals && (word == lower_case(row.name) || word + "s" == lower_case(row.name)))
      return &row;
  }
  return find_setting(nearest_name(word, names));
}

/// Removes a remark after `#` or in parentheses. Quoted text has no remarks, and parentheses may also belong
/// to a path or to the output of mount(8). A `#` may be a pasted prompt.
std::string value_without_remark(const std::string& text) {
  static const Pattern part_of_value(R"(^(\(r[wo][,)]|\([^)]*\)(/|\.\w)|# (mkfs\S*|mount) +[-/]))");
  char quote = 0;
  for (size_t i = 1; i < text.size(); ++i) {
    const char before = text[i - 1];
    if ((before == '"' || before == '\'') && (quote == 0 || quote == before))
      quote = quote == 0 ? before : '\0';
    if (quote == 0 && (before == ' ' || before == '\t') && (text[i] == '#' || text[i] == '(') &&
        !part_of_value.find_first(text.substr(i, 200)))
      return trimmed(text.substr(0, i));
  }
  return text;
}

std::optional<SettingLine> parse_setting_line(std::string comment) {
  static const Pattern with_sign(R"(^(#[#\s]*)([A-Za-z]+(?:[-_ ][A-Za-z]+)?)(\s*[:=]\s*))");
  static const Pattern without_sign(R"(^(#[#\s]*)([A-Za-z]+)(\s+)(?=\S+$))");
  constexpr std::string_view kNoBreakSpace = "\xC2\xA0";
  for (size_t at = 0; (at = comment.find(kNoBreakSpace, at)) != std::string::npos;)
    comment.replace(at, kNoBreakSpace.size(), " ");
  constexpr size_t kLongestKey = 80;
  std::optional<Pattern::Match> match = with_sign.find_first(comment.substr(0, kLongestKey));
  if (!match) match = without_sign.find_first(comment.substr(0, kLongestKey));
  const Setting* row = match ? find_similar_setting(match->groups[2]) : nullptr;
  if (row == nullptr) return {};
  const std::string rest = trimmed(comment.substr(match->groups[0].size()));
  return SettingLine{
      row,
      match->groups[1],
      match->groups[2],
      match->groups[3],
      {row->name, row->spelling == Setting::Spelling::free_text ? rest : value_without_remark(rest)}};
}

/// True for a line such as "Packages: none".
bool asks_for_nothing(const SettingLine& line) {
  static const Pattern nothing(R"(((-|n/a|no|none)\.?( .*)?|default\.?( .*)?|defaults\.?|[(#] ?none.*)?)");
  return line.row->spelling == Setting::Spelling::exact &&
         nothing.match_whole(lower_case(line.value.text.substr(0, 200))).has_value();
}

/// True if the value of a list is a sentence or a command.
bool is_prose_instead_of_list(const SettingLine& line) {
  static const Pattern prose(
      R"(the|is|are|was|were|on|of|and|with|by|to|in|not|for|from|must|should|only|see|[-/].*|.*\(.*)");
  const std::string& text = line.value.text;
  if (line.row->toml_type != TomlType::list || !contains(text, " ") || contains(text, "\"") ||
      text.starts_with("-o "))
    return false;
  // No sentence is a valid list of mount options, whereas most words could be names of packages.
  if (line.value.name == "Mount" && line.accepts(text)) return false;
  return std::ranges::any_of(split_words(text), [](const std::string& word) {
    return prose.match_whole(word.substr(0, 200)).has_value();
  });
}

Meaning meaning_of_invalid_choice(const SettingLine& line) {
  const std::vector<std::string>& choices = line.row->choices;
  const std::string word = line.first_word();
  if (!line.is_one_word())
    return line.accepts(word) && word != line.row->default_text ? Meaning::ambiguous : Meaning::comment;
  if (!value_matches("(?![0-9a-f]{4,}$)[a-z][-a-z0-9]{1,11}", word)) return Meaning::comment;
  const std::string nearest = nearest_name(word, choices);
  const bool is_misspelt =
      !nearest.empty() && (word.size() > 3 || std::ranges::is_permutation(word, nearest));
  return is_misspelt && line.value.name != "Fs" ? Meaning::setting : Meaning::ambiguous;
}

/// A mistake counts as a setting, which is then refused. As a comment, it would let the case pass without
/// what it asked for.
Meaning meaning_of_well_formed_line(const SettingLine& line) {
  const std::string& text = line.value.text;
  // An oops and many reports have a line "FS:".
  const bool may_be_pasted_fs = line.value.name == "Fs" && line.key != "Fs";
  if (!may_be_pasted_fs && value_matches(line.row->mistake, text)) return Meaning::setting;
  if (is_prose_instead_of_list(line)) return Meaning::ambiguous;
  if (line.accepts(text)) return Meaning::setting;
  if (!line.row->choices.empty()) return meaning_of_invalid_choice(line);
  const std::string list = text.starts_with("-o ") ? text.substr(3) : text;
  return line.accepts(list.substr(0, list.find_first_of(" \t,"))) ? Meaning::setting : Meaning::ambiguous;
}

bool is_typical_value(const SettingLine& line, const std::string& text) {
  return line.row->typical != nullptr ? value_matches(line.row->typical, lower_case(text))
                                      : line.accepts(text);
}

/// Classifies a line that is misspelt, or is below the first command.
Meaning meaning_of_stray_line(const SettingLine& line, bool in_header) {
  const std::string &name = line.value.name, &text = line.value.text;
  if (line.row->spelling == Setting::Spelling::exact)
    return line.has_colon() && line.accepts(text) && !is_prose_instead_of_list(line) ? Meaning::ambiguous
                                                                                     : Meaning::comment;
  if (line.row->only_reproducers) return line.has_colon() ? Meaning::ambiguous : Meaning::comment;
  if (line.row->spelling == Setting::Spelling::free_text)
    return in_header && line.has_colon() && line.key.size() <= name.size() ? Meaning::setting
                                                                           : Meaning::comment;
  if (!is_typical_value(line, text)) {
    if (!line.has_colon() || text.empty() || line.is_singular()) return Meaning::comment;
    if (is_typical_value(line, line.first_word()))
      return line.first_word() == line.row->default_text ? Meaning::comment : Meaning::ambiguous;
    const bool has_its_key = name == "Topology" || (line.key == name && name != "Stack" && name != "Mode");
    return has_its_key && line.is_one_word() ? Meaning::ambiguous : Meaning::comment;
  }
  // Lines such as "# Node 1" and "# Volume: 0" are headings for the commands below them.
  const bool has_sign = !trimmed(line.separator).empty();
  if ((!has_sign && lower_case(line.key) != lower_case(name)) || (!in_header && line.is_singular()))
    return Meaning::comment;
  // "#timeout=30" and "# timeout 30" may be commands that are commented out.
  if ((!has_sign || line.separator == "=") && line.key != name)
    return in_header ? Meaning::ambiguous : Meaning::comment;
  return Meaning::setting;
}

}  // namespace

ScriptHeader read_header(const fs::path& script, const ScriptSyntax& syntax) {
  ScriptHeader out;
  const bool is_c = script.extension() == ".c";
  const char *mark = is_c ? "//" : "#", *start = is_c ? "line of code" : "command";
  std::vector<std::pair<int, std::string>> unrecognised;
  for (const auto& [number, comment] : syntax.comments) {
    const bool in_header = syntax.first_command_line == 0 || number < syntax.first_command_line;
    std::optional<SettingLine> line = parse_setting_line(comment);
    if (!line && in_header) unrecognised.emplace_back(number, comment);
    if (!line || asks_for_nothing(*line) || (line->row->only_reproducers && !is_reproducer(script))) continue;
    SettingValue& value = line->value;
    value.directory = script.parent_path();
    const SettingValue* earlier = last_value_of(out.settings, value.name);
    const std::string in_effect = lower_case(earlier != nullptr ? earlier->text : line->row->default_text);
    // The description is accepted anywhere, because it does not affect the run.
    const bool is_description = value.name == "Guards";
    const bool is_in_place = line->is_well_formed() && (in_header || (is_description && earlier == nullptr));
    const Meaning meaning =
        is_in_place ? meaning_of_well_formed_line(*line) : meaning_of_stray_line(*line, in_header);
    if (meaning == Meaning::comment) {
      if (in_header && !is_in_place) unrecognised.emplace_back(number, comment);
      continue;
    }
    const std::string place = fmt::format("{}:{}", script.native(), number);
    if (meaning == Meaning::ambiguous) {
      std::string cause = is_in_place ? setting_error(value) : "";
      if (cause.empty())
        cause =
            fmt::format("a setting is `{} {}: VALUE` with a valid value, not indented, above the first {}",
                        mark, value.name, start);
      out.warnings.push_back(finding_at_line(script, number, "this line is only a comment: " + cause));
    } else if (is_in_place) {
      if (earlier != nullptr && !line->row->accumulates && !is_description &&
          lower_case(value.text) != in_effect)
        out.warnings.push_back(finding_at_line(
            script, number,
            fmt::format("this line replaces `{}: {}`: remove one of them", value.name, earlier->text)));
      value.place = fmt::format("{}: {}", place, value.name);
      value.is_in_header = true;
      out.settings.push_back(value);
    } else if (line->is_singular()) {
      fail(ErrorKind::input, "{}: {}: write {}", place, line->key, value.name);
    } else if (lower_case(value.text) != in_effect &&
               (value.name != "Timeout" ||
                trimmed(value.text, " seconds") != trimmed(in_effect, " seconds"))) {
      fail(ErrorKind::input, "{}: this setting would be ignored: write `{} {}: {}` above the first {}", place,
           mark, value.name, value.text, start);
    }
  }
  for (const auto& [number, comment] : unrecognised)
    if (const std::string cause = unknown_setting_warning(comment, !out.settings.empty(), mark);
        !cause.empty())
      out.warnings.push_back(finding_at_line(script, number, "this line is only a comment: " + cause));
  return out;
}

}  // namespace o2lab
