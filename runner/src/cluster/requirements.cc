// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/requirements.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "base/error.h"
#include "base/text/pattern.h"
#include "base/text/strings.h"
#include "cluster/requirements_text.h"
#include "storage/mount_line.h"

namespace o2lab {

namespace {

/// x86 accepts 2048 bytes, and the lab's own parameters take about a quarter of that.
constexpr size_t kMaxCmdlineBytes = 1400;
/// Longer words are refused before they reach a regular expression, which needs stack for every character.
constexpr size_t kMaxRequirementWordBytes = 500;

/// Splits at the characters of `separators`, except between double quotes.
std::vector<std::string> split_outside_quotes(const std::string& text, std::string_view separators) {
  std::vector<std::string> words(1);
  bool is_quoted = false;
  for (const char c : text) {
    if (c == '"') is_quoted = !is_quoted;
    if (is_quoted || separators.find(c) == std::string_view::npos)
      words.back() += c;
    else
      words.emplace_back();
  }
  std::erase(words, "");
  return words;
}

/// Returns an error that ends with `remedy` unless there are words and all of them match.
std::string word_list_error(const std::vector<std::string>& words, const Pattern& pattern,
                            std::string_view remedy) {
  if (words.empty()) return fmt::format("the value is missing: {}", remedy);
  for (const std::string& word : words)
    if (word.size() > kMaxRequirementWordBytes || !pattern.match_whole(word))
      return fmt::format("\"{:.60}\": {}", word, remedy);
  return "";
}

std::string parse_required_modules(const std::string& text, Requirements& out) {
  static const Pattern name("[A-Za-z0-9][-A-Za-z0-9_]*");
  std::vector<std::string> words = split_outside_quotes(text, " \t,");
  for (std::string& word : words)
    if (word.ends_with(".ko")) word.resize(word.size() - 3);
  if (std::string error = word_list_error(words, name, "use names of modules, such as dm_multipath nfsd");
      !error.empty())
    return error;
  for (std::string& word : words) {
    std::ranges::replace(word, '-', '_');
    out.modules.insert(word);
  }
  return "";
}

std::string parse_required_packages(const std::string& text, Requirements& out) {
  static const Pattern name("[a-z0-9][-a-z0-9.+]*[a-z0-9+]");
  const std::vector<std::string> words = split_outside_quotes(text, " \t,");
  std::string error = word_list_error(words, name, "use names of Debian packages, such as lvm2 strace");
  if (error.empty()) out.packages.insert(words.begin(), words.end());
  return error;
}

std::string parse_required_cmdline(const std::string& text, Requirements& out) {
  static const Pattern parameter(R"([A-Za-z0-9][-A-Za-z0-9_.]*(=([!#-~]|"[ !#-~]*")*)?)");
  // These select what a node boots, or what the console shows, from which the lab reads kernel reports.
  static const Pattern reserved(
      R"((BOOT_IMAGE|root|rootfstype|rootflags|ro|rw|init|rdinit|console|loglevel|quiet|o2lab\.[^=]*)(=.*)?)");
  const std::vector<std::string> words = split_outside_quotes(text, " \t");
  if (std::string error = word_list_error(words, parameter, "use kernel parameters, such as preempt=full");
      !error.empty())
    return error;
  for (const std::string& word : words)
    if (reserved.match_whole(word))
      return fmt::format("\"{}\": the lab decides how a node boots and logs: remove this parameter", word);
  out.cmdline.insert(out.cmdline.end(), words.begin(), words.end());
  if (fmt::format("{}", fmt::join(out.cmdline, " ")).size() > kMaxCmdlineBytes)
    return fmt::format("the parameters are longer than {} bytes: remove some", kMaxCmdlineBytes);
  return "";
}

std::string parse_required_config(const std::string& text, Requirements& out) {
  static const Pattern option(R"(CONFIG_[A-Za-z0-9_]+=([ymn]|-?[0-9]+|0x[0-9a-fA-F]+|"[ !#-\[\]-~]*"))");
  const std::vector<std::string> words = split_outside_quotes(text, " \t,");
  if (std::string error = word_list_error(words, option, "write CONFIG_NAME=y, =m, =n, =NUMBER or =\"TEXT\"");
      !error.empty())
    return error;
  for (const std::string& word : words)
    out.config[word.substr(0, word.find('='))] = word.substr(word.find('=') + 1);
  return "";
}

std::string parse_required_mount_options(const std::string& text, Requirements& out) {
  // The options become part of shell commands and of Pacemaker's XML.
  static const Pattern option("[A-Za-z_][-A-Za-z0-9_]*(=[-A-Za-z0-9_.:/=+@]+)?");
  const std::vector<std::string> words = mount_options_in(text);
  std::string error =
      word_list_error(words, option, "use mount options with commas, such as noatime,data=writeback");
  if (error.empty()) out.mount.insert(out.mount.end(), words.begin(), words.end());
  return error;
}

template <class Words>
std::string joined_by_spaces(const Words& words) {
  return fmt::format("{}", fmt::join(words, " "));
}

std::string format_required_config(const Requirements& in) {
  std::vector<std::string> words;
  for (const auto& [name, value] : in.config) words.push_back(fmt::format("{}={}", name, value));
  return joined_by_spaces(words);
}

}  // namespace

void Requirements::add(const Requirements& more) {
  modules.insert(more.modules.begin(), more.modules.end());
  packages.insert(more.packages.begin(), more.packages.end());
  cmdline.insert(cmdline.end(), more.cmdline.begin(), more.cmdline.end());
  for (const auto& [name, value] : more.config) config[name] = value;
  mount.insert(mount.end(), more.mount.begin(), more.mount.end());
  if (more.cpus > 0) cpus = more.cpus;
  if (more.memory > 0) memory = more.memory;
  if (more.disk_size > 0) disk_size = more.disk_size;
  if (!more.disk_image.empty()) disk_image = more.disk_image;
  if (!more.heartbeat.empty()) heartbeat = more.heartbeat;
  o2cb_service |= more.o2cb_service;
}

std::string Requirements::mount_options(const std::string& first) const {
  return fmt::format("{}{}{}", first, first.empty() || mount.empty() ? "" : ",", fmt::join(mount, ","));
}

const std::vector<RequirementKey>& requirement_keys() {
  static const std::vector<RequirementKey> keys{
      {"Modules", parse_required_modules,
       [](const Requirements& in) { return joined_by_spaces(in.modules); }},
      {"Packages", parse_required_packages,
       [](const Requirements& in) { return joined_by_spaces(in.packages); }},
      {"Cmdline", parse_required_cmdline,
       [](const Requirements& in) { return joined_by_spaces(in.cmdline); }},
      {"Config", parse_required_config, format_required_config},
      {"Cpus", nullptr,
       [](const Requirements& in) { return in.cpus > 0 ? std::to_string(in.cpus) : std::string(); }},
      {"Memory", nullptr,
       [](const Requirements& in) {
         return in.memory > 0 ? fmt::format("{}M", in.memory >> 20) : std::string();
       }},
      {"Mount", parse_required_mount_options, [](const Requirements& in) { return in.mount_options(); }},
      {"DiskSize", nullptr,
       [](const Requirements& in) {
         return in.disk_size > 0 ? fmt::format("{}M", in.disk_size >> 20) : std::string();
       }},
      {"DiskImage", nullptr, [](const Requirements& in) { return in.disk_image; }},
      {"Heartbeat", nullptr, [](const Requirements& in) { return in.heartbeat; }},
      {"Service", nullptr, [](const Requirements& in) { return std::string(in.o2cb_service ? "o2cb" : ""); }},
  };
  return keys;
}

const RequirementKey* find_requirement_key(std::string_view setting) {
  for (const RequirementKey& key : requirement_keys())
    if (setting == key.setting) return &key;
  return nullptr;
}

std::map<std::string, std::string> requirements_as_text(const Requirements& requirements) {
  std::map<std::string, std::string> out;
  for (const RequirementKey& key : requirement_keys())
    if (std::string text = key.format(requirements); !text.empty()) out[key.setting] = std::move(text);
  return out;
}

}  // namespace o2lab
