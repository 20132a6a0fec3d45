// SPDX-License-Identifier: GPL-2.0-or-later
#include "script/unknown_setting.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/nearest_name.h"
#include "base/text/pattern.h"
#include "base/text/strings.h"
#include "base/text/user_text.h"
#include "caseapi/settings.h"

namespace o2lab {

namespace {

/// True for the labels of documentation, mails and tools. C reproducers have "Images: damaged".
bool is_documentation_label(const std::string& key) {
  static const Pattern label(
      "(spdx|shellcheck|copyright|step|see|expected|actual)\\b.*|.*[- ]by|link|"
      "(note|nb|todo|fixme|xxx|usage|example|author|maintainer|licen[cs]e|description|purpose|summary|title|name|"
      "date|created|from|to|cc|subject|message-id|fix|fixes|closes|commit|bug|issue|ticket|cve|report|reporter|"
      "reference|source|result|symptom|warning|error|build|compile|run|vim?)s?|images");
  return label.match_whole(key).has_value();
}

/// True for labels in an oops or in the output of stat(1), which could also be guesses.
bool is_log_label(const std::string& key) {
  static const Pattern label("cpu|code|inodes?|command line|workqueue|hardware name|tainted");
  return label.match_whole(key).has_value();
}

bool reads_as_sentence(const std::string& line) {
  static const Pattern sentence(
      R"(\s(the|an?|it|this|that|is|are|was|were|has|must|should|in|then|when|if)[\s:]|[a-z][.?!]$|://)");
  return sentence.find_first(line).has_value();
}

/// Returns the setting that `key` misspells, extends ("Mount options") or shortens ("Links"), or null.
const Setting* setting_suggested_by(std::string key) {
  std::erase_if(key, [](char c) { return c == ' ' || c == '-' || c == '_' || c == '.'; });
  std::vector<std::string> names;
  for (const Setting& row : all_settings())
    if (row.name != nullptr && !row.only_reproducers) names.emplace_back(row.name);
  if (const Setting* row = find_setting(nearest_name(key, names)); row != nullptr && key.size() > 3)
    return row;
  for (const std::string& name : names)
    if (std::min(key.size(), name.size()) > 2 &&
        (contains(key, lower_case(name)) || contains(lower_case(name), key)))
      return find_setting(name);
  return nullptr;
}

/// Any text is a description or a possible path, so such a value is no evidence.
bool takes_any_text(const Setting& row) {
  const std::string_view name = row.name;
  return name == "Guards" || name == "Topology" || name == "Kernel" || name == "DiskImage";
}

}  // namespace

std::string unknown_setting_warning(const std::string& comment, bool has_settings, const std::string& mark) {
  static const Pattern form(R"(#+\s?([A-Za-z][-.\w]*(?: [A-Za-z]\w*){0,2})\s*[:=]\s*(\S.*?)(\s+[#(].*)?\s*)");
  static const Pattern short_value_or_options(R"(\S+(\s+\S+){0,2}|(-|mkfs|\S+=).*)");
  static const Pattern capitalised("[A-Z].*[a-z].*");
  const auto match = form.match_whole(with_plain_spaces_and_quotes(comment.substr(0, 200)));
  if (!match) return "";
  const std::string &typed_key = match->groups[1], &value = match->groups[2];
  const std::string key = lower_case(typed_key);
  if (is_documentation_label(key) || (is_log_label(key) && !has_settings) ||
      reads_as_sentence(fmt::format(" {}:{}", key, value)))
    return "";
  const Setting* row = setting_suggested_by(key);
  const bool is_valid = row != nullptr && !takes_any_text(*row) && setting_error({row->name, value}).empty();
  if (!is_valid &&
      !(short_value_or_options.match_whole(value) && (has_settings || capitalised.match_whole(typed_key))))
    return "";
  if (is_valid || (row != nullptr && takes_any_text(*row) && !nearest_name(key, {row->name}).empty()))
    return fmt::format("did you mean `{} {}: {}`?", mark, row->name, value);
  return fmt::format("`{}` is not a setting: use one of lab/docs/case-requirements.md, or indent the line",
                     typed_key);
}

}  // namespace o2lab
