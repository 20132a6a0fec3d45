// SPDX-License-Identifier: GPL-2.0-or-later
#include "script/script_requirements.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/pattern.h"
#include "base/strings.h"
#include "cluster/requirements_text.h"

namespace o2lab {

namespace {

/// Returns the key that `written` spells in lower case or in the singular. Capitals, as in "CPU: 1" of an
/// oops and "MEMORY: 16 GB" of crash(8), match no key.
const RequirementKey* find_similar_requirement_key(std::string written) {
  written[0] = static_cast<char>(std::toupper(static_cast<unsigned char>(written[0])));
  const RequirementKey* key = find_requirement_key(written);
  return key != nullptr ? key : find_requirement_key(written + "s");
}

/// Returns the value without a remark after `#` or in parentheses. Quoted text has no remarks.
std::string requirement_without_remark(const std::string& rest) {
  bool is_quoted = false;
  for (size_t i = 1; i < rest.size(); ++i) {
    if (rest[i] == '"') is_quoted = !is_quoted;
    if (!is_quoted && (rest[i - 1] == ' ' || rest[i - 1] == '\t') && (rest[i] == '#' || rest[i] == '('))
      return trimmed(rest.substr(0, i));
  }
  return trimmed(rest);
}

bool is_valid_requirement(const RequirementKey& key, const std::string& value) {
  Requirements scratch;
  return key.parse(value, scratch).empty();
}

/// True if the value says that nothing is required.
bool is_empty_requirement(const std::string& value) {
  static const Pattern nothing(R"((-|n/a|no|none|defaults?)([ .].*)?)");
  return value.empty() || nothing.match_whole(lower_case(value.substr(0, 200))).has_value();
}

/// True if a value is a sentence or a command.
bool is_prose_instead_of_list(const std::string& value) {
  static const Pattern prose(
      R"(the|is|are|was|were|on|of|and|with|by|to|in|not|for|from|must|should|only|see|[-/].*|.*\(.*)");
  if (!contains(value, " ") || contains(value, "\"") || value.starts_with("-o ")) return false;
  return std::ranges::any_of(split_words(value), [](const std::string& word) {
    return prose.match_whole(word.substr(0, 200)).has_value();
  });
}

/// True if an invalid value is a mistake in a requirement. As a comment, the line would let the case pass
/// without what it asked for.
bool is_mistaken_requirement(const RequirementKey& key, const std::string& value) {
  static const Pattern number("-?[0-9.]+ ?[A-Za-z]{0,3}( .*)?"), option(R"(CONFIG_.*|\w+=[ymn])");
  const std::string start = value.substr(0, 200), setting = key.setting;
  if (setting == "Cpus" || setting == "Memory") return number.match_whole(start).has_value();
  if (setting == "Config") return option.match_whole(start).has_value();
  if (setting == "Packages" && !contains(start, " ") && is_valid_requirement(key, lower_case(start)))
    return true;
  const std::string list = start.starts_with("-o ") ? start.substr(3) : start;
  return is_valid_requirement(key, list.substr(0, list.find_first_of(" \t,")));
}

}  // namespace

std::optional<RequirementLine> parse_requirement_line(const std::string& comment, bool in_header) {
  static const Pattern start(R"(^#([ \t]*)([A-Za-z]+)[ \t]*:)");
  const auto match = start.find_first(comment.substr(0, 80));
  const RequirementKey* key = match ? find_similar_requirement_key(match->groups[2]) : nullptr;
  if (key == nullptr) return std::nullopt;
  RequirementLine line{key->setting, requirement_without_remark(comment.substr(match->groups[0].size())), ""};
  if (is_empty_requirement(line.value)) return std::nullopt;
  Requirements scratch;
  std::string error = key->parse(line.value, scratch);
  const bool is_prose = line.key != "Cpus" && line.key != "Memory" && line.key != "Config" &&
                        is_prose_instead_of_list(line.value);
  if (is_prose && error.empty()) error = "the value reads as a sentence: list only names";
  // An indented line is part of a pasted block.
  if (in_header && match->groups[2] == line.key && match->groups[1].size() <= 1) {
    if (!error.empty() && (is_prose || !is_mistaken_requirement(*key, line.value)))
      line.warning = fmt::format("this line is only a comment: {}: {}", line.key, error);
    return line;
  }
  if (!error.empty()) return std::nullopt;
  line.warning = fmt::format(
      "this line is only a comment: a setting is `{}: VALUE`, in this spelling, not indented, above the first command",
      line.key);
  return line;
}

}  // namespace o2lab
