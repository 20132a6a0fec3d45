// SPDX-License-Identifier: GPL-2.0-or-later
#include "script/script_header.h"

#include <algorithm>
#include <cctype>
#include <map>
#include <optional>
#include <sstream>

#include "base/error.h"
#include "base/nearest_name.h"
#include "base/paths.h"
#include "base/pattern.h"
#include "base/strings.h"
#include "caseapi/case_spec.h"
#include "caseapi/topology_file.h"
#include "cluster/topology.h"
#include "script/script_failure.h"
#include "script/script_requirements.h"
#include "stack/stack.h"
#include "storage/storage.h"

namespace o2lab {

namespace {

/// A comment line of a script that looks like a `# Key: value` setting.
struct SettingLine {
  std::string written_key, separator, value;
  std::string key;     ///< the known setting key that the written key equals or resembles
  bool exact = false;  ///< the line has the form `# Key: value`, ignoring case
};

/// Returns the setting keys, each with its default value, or an empty string if the default is not fixed.
const std::map<std::string, std::string>& setting_defaults() {
  static const std::map<std::string, std::string> all{{"Guards", ""},       {"Nodes", "3"},
                                                      {"Volumes", "1"},     {"Format", ""},
                                                      {"Topology", ""},     {"Kernel", ""},
                                                      {"Kernels", ""},      {"Mode", "disk"},
                                                      {"Ready", "mounted"}, {"Stack", "o2cb"},
                                                      {"Fs", "ocfs2"},      {"Selection", ""},
                                                      {"Timeout", "900"},   {"Storage", kPlainStorage}};
  return all;
}

/// Returns the known setting key that equals `written` or that `written` is a misspelling of. Returns an
/// empty string if there is none.
std::string find_similar_setting_key(std::string written) {
  std::erase_if(written, [](char c) { return c == ' ' || c == '-' || c == '_'; });
  written = lower_case(written);
  if (written == "fstype" || written == "fss" || !nearest_name(written, {"filesystem"}).empty()) return "Fs";
  if (written == "clusterstack") return "Stack";
  std::vector<std::string> keys;
  // Requiring the same first letter keeps words such as "Inodes" and "Code" from counting as misspellings.
  for (const auto& [key, default_value] : setting_defaults())
    if (lower_case(key).front() == written.front()) keys.push_back(key);
  return nearest_name(written, keys);
}

std::string with_plain_spaces(std::string comment) {
  constexpr std::string_view kNoBreakSpace = "\xC2\xA0";
  for (size_t at = 0; (at = comment.find(kNoBreakSpace, at)) != std::string::npos;)
    comment.replace(at, kNoBreakSpace.size(), " ");
  return comment;
}

std::optional<SettingLine> parse_setting(const std::string& comment) {
  static const Pattern with_sign(R"(^(#[#\s]*)([A-Za-z]+(?:[-_ ][A-Za-z]+)?)(\s*[:=]\s*))");
  static const Pattern without_sign(R"(^(#[#\s]*)([A-Za-z]+)(\s+)(?=\S+$))");
  constexpr size_t kLongestKey = 80;
  const std::string start = comment.substr(0, kLongestKey);
  std::optional<Pattern::Match> match = with_sign.find_first(start);
  if (!match) match = without_sign.find_first(start);
  if (!match) return {};
  SettingLine out{match->groups[2], match->groups[3], trimmed(comment.substr(match->groups[0].size())),
                  find_similar_setting_key(match->groups[2])};
  if (out.key.empty()) return {};
  out.exact = trimmed(match->groups[1]) == "#" && trimmed(out.separator) == ":" &&
              lower_case(out.written_key) == lower_case(out.key);
  return out;
}

/// Returns true if `value` is so characteristic of the setting `key` that the line is unlikely to be an
/// ordinary comment.
bool is_typical_value_for_setting(const std::string& key, const std::string& value) {
  static const Pattern number(R"([0-9]{1,5})"),
      kernel(R"((patched|stock|lab|debug|kasan|gcov|debian(-[0-9]\S*)?)(@\S+)?)");
  if (value.empty() || value.size() > 200) return false;
  const std::string word = lower_case(value);
  if (key == "Nodes" || key == "Volumes" || key == "Timeout") return number.match_whole(word).has_value();
  if (key == "Stack") return word == "any" || stack_error(word, "ocfs2").empty();
  if (key == "Fs") return stack_error("dlm", word).empty();
  if (key == "Storage") return storage_name_error(word).empty();
  if (key == "Ready") return ready_named(word).has_value();
  if (key == "Mode") return word == "disk" || word == "user";
  if (key == "Selection") return word == "lab-test" || word == "nightly";
  if (key == "Kernel") return kernel.match_whole(word).has_value();
  if (key == "Kernels")
    return word.starts_with("node") && word.find('=') <= std::string_view("node16").size();
  if (key == "Topology")
    return (word.find(' ') == std::string::npos && (word.ends_with("-node") || word.ends_with(".toml"))) ||
           std::ranges::count(topology_names(repository_root() / "lab"), word) > 0;
  return key == "Format" && word.size() > 1 && word[0] == '-' && word[1] != ' ';
}

/// Returns the value of a setting line without a trailing remark (in parentheses or after `#`). For the
/// setting Timeout, the unit is removed as well.
std::string value_without_remark_or_unit(const SettingLine& line) {
  static const Pattern remark(R"(\s[#(])"), seconds(R"(([0-9]+) ?(s|secs?|seconds))");
  std::string value = line.value.substr(0, 256);
  if (const auto match = remark.find_first(value))
    value = trimmed(value.substr(0, value.find(match->groups[0])));
  const auto match = seconds.match_whole(value);
  return match && line.key == "Timeout" ? match->groups[1] : value;
}

enum class Meaning { comment, ambiguous, setting };

/// Classifies a "Stack:" or "Fs:" line. Pasted bug reports contain similar lines, such as "Stack: ffff8881…",
/// "FS: OCFS2 on iSCSI" and "Stack: corosync" (crm_mon).
Meaning classify_stack_or_fs_line(const SettingLine& line) {
  if (line.written_key == "Fs") return Meaning::setting;
  std::string list = lower_case(line.value);
  std::ranges::replace(list, ',', ' ');
  std::istringstream in(list);
  std::vector<std::string> words;
  for (std::string word; in >> word && word.front() != '#';) words.push_back(word);
  if (words.empty() || words.front() == "corosync")
    return words.empty() ? Meaning::comment : Meaning::ambiguous;
  const auto typical = [&](const std::string& word) { return is_typical_value_for_setting(line.key, word); };
  if (std::ranges::all_of(words, typical)) return Meaning::setting;
  const std::string& first = words.front();
  if (words.size() > 1)
    return typical(first) && first != setting_defaults().at(line.key) ? Meaning::ambiguous : Meaning::comment;
  static const Pattern name(R"([a-z][-a-z0-9]{1,11})"), hex(R"([0-9a-f]{4,})");
  if (first.size() > 12 || !name.match_whole(first) || hex.match_whole(first)) return Meaning::comment;
  std::vector<std::string> names;
  for (const StackRow& row : stacks()) names.emplace_back(row.name);
  const bool is_misspelt = line.key == "Stack" && !nearest_name(first, names).empty();
  return is_misspelt ? Meaning::setting : Meaning::ambiguous;
}

/// Classifies a "Storage:" line. Pasted bug reports contain similar lines, such as "Storage: iSCSI, 2 TB".
Meaning classify_storage_line(const SettingLine& line) {
  const std::vector<std::string> words = split_words(lower_case(line.value));
  if (words.empty()) return Meaning::comment;
  const bool is_name = is_typical_value_for_setting(line.key, trimmed(words.front(), ",;"));
  if (words.size() > 1) return is_name ? Meaning::ambiguous : Meaning::comment;
  const bool is_misspelt = words.front().size() > 3 && !nearest_name(words.front(), storage_names()).empty();
  return is_name || is_misspelt ? Meaning::setting : Meaning::ambiguous;
}

/// Decides whether a misplaced or misspelt line is a setting or an ordinary comment, when its value is not
/// characteristic of the setting.
Meaning classify_line_with_untypical_value(const SettingLine& line, const std::string& value) {
  if (trimmed(line.separator) != ":" || value.empty() ||
      lower_case(line.written_key) + "s" == lower_case(line.key))
    return Meaning::comment;
  const std::string first = lower_case(value.substr(0, value.find_first_of(" \t,;")));
  if (is_typical_value_for_setting(line.key, first))
    return first == setting_defaults().at(line.key) ? Meaning::comment : Meaning::ambiguous;
  const bool has_its_key = line.key == "Topology" || (line.written_key == line.key && line.key != "Stack");
  return has_its_key && first.size() == value.size() ? Meaning::ambiguous : Meaning::comment;
}

Meaning classify_as_setting_or_comment(const SettingLine& line, bool in_header) {
  const std::string written = lower_case(line.written_key), key = lower_case(line.key);
  if (line.exact && (line.key == "Stack" || line.key == "Fs") && in_header)
    return classify_stack_or_fs_line(line);
  if (line.exact && line.key == "Storage" && in_header) return classify_storage_line(line);
  if (line.exact && in_header) return Meaning::setting;
  if (line.key == "Guards")
    return in_header && trimmed(line.separator) == ":" && written.size() <= key.size() ? Meaning::setting
                                                                                       : Meaning::comment;
  if (const std::string value = value_without_remark_or_unit(line);
      !is_typical_value_for_setting(line.key, value))
    return classify_line_with_untypical_value(line, value);
  // Lines such as "# Node 1" and "# Volume: 0" are not settings, but headings for the commands below them.
  const bool has_sign = !trimmed(line.separator).empty();
  if ((!has_sign && written != key) || (!in_header && written + "s" == key)) return Meaning::comment;
  // "#timeout=30" and "# timeout 30" may be commands that are commented out.
  const bool is_capitalized = line.written_key == line.key;
  if ((!has_sign || line.separator == "=") && !is_capitalized)
    return in_header ? Meaning::ambiguous : Meaning::comment;
  return Meaning::setting;
}

}  // namespace

ScriptHeader read_header(const fs::path& script, const ScriptSyntax& syntax) {
  ScriptHeader out;
  const bool is_c = script.extension() == ".c";
  const char *mark = is_c ? "//" : "#", *start = is_c ? "line of code" : "command";
  std::map<std::string, std::string> in_effect = setting_defaults();
  for (const auto& [number, comment] : syntax.comments) {
    const bool in_header = syntax.first_command_line == 0 || number < syntax.first_command_line;
    const std::string place = fmt::format("{}:{}", script.native(), number);
    if (const auto required = parse_requirement_line(with_plain_spaces(comment), in_header)) {
      if (required->warning.empty())
        out.settings.push_back({required->key, required->value, place});
      else
        out.warnings.push_back(finding_at_line(script, number, required->warning));
      continue;
    }
    const std::optional<SettingLine> line = parse_setting(with_plain_spaces(comment));
    if (!line) continue;
    const Meaning meaning = classify_as_setting_or_comment(*line, in_header);
    // The setting "Guards" is accepted anywhere in the script, because it only describes the case and does
    // not affect the run.
    const bool is_late_description = line->exact && line->key == "Guards" && in_effect["Guards"].empty();
    if ((meaning == Meaning::setting && line->exact && in_header) || is_late_description) {
      out.settings.push_back({line->key, line->value, place});
      in_effect[line->key] = lower_case(line->value);
    } else if (meaning == Meaning::ambiguous) {
      out.warnings.push_back(finding_at_line(
          script, number,
          fmt::format(
              "this line is only a comment: a setting is `{} {}: VALUE` with a valid value, above the first {}",
              mark, line->key, start)));
    } else if (meaning == Meaning::setting && lower_case(line->written_key) + "s" == lower_case(line->key)) {
      fail(ErrorKind::input, "{}: {}: write {}", place, line->written_key, line->key);
    } else if (meaning == Meaning::setting &&
               lower_case(value_without_remark_or_unit(*line)) != in_effect[line->key]) {
      fail(ErrorKind::input, "{}: this setting would be ignored: write `{} {}: {}` above the first {}", place,
           mark, line->key, value_without_remark_or_unit(*line), start);
    }
  }
  return out;
}

}  // namespace o2lab
