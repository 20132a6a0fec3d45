// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/mkfs_options.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <optional>

#include "base/shell_words.h"
#include "base/text/strings.h"
#include "base/text/user_text.h"

namespace o2lab {

namespace {

/// The two programs have no letter that takes a value in one of them and none in the other.
constexpr std::string_view kMkfsLettersWithValue = "bCLNJMTUcjoprt";

struct MkfsLongOption {
  std::string_view name, short_form;
  bool has_value;
};
constexpr MkfsLongOption kMkfsLongOptions[] = {
    {"--block-size", "-b", true}, {"--cluster-size", "-C", true},     {"--label", "-L", true},
    {"--node-slots", "-N", true}, {"--journal-options", "-J", true},  {"--mount", "-M", true},
    {"--fs-features", "", true},  {"--fs-feature-level", "", true},   {"--cluster-stack", "", true},
    {"--cluster-name", "", true}, {"--global-heartbeat", "", false},  {"--dry-run", "-n", false},
    {"--version", "-V", false},   {"--heartbeat-device", "-H", false}};

/// Finds an option by its name or by an unambiguous start of it, as getopt_long() does.
const MkfsLongOption* find_mkfs_long_option(std::string_view name) {
  const auto matches = [&](const MkfsLongOption& option) { return option.name.starts_with(name); };
  return std::ranges::count_if(kMkfsLongOptions, matches) == 1
             ? std::ranges::find_if(kMkfsLongOptions, matches)
             : nullptr;
}

/// Undoes what web pages and mail programs do to spaces, quotes and dashes.
std::string without_typography(std::string text) {
  text = with_plain_spaces_and_quotes(std::move(text));
  for (const std::string_view continuation : {" \\ ", "\\\n"})
    for (size_t at = 0; (at = text.find(continuation, at)) != std::string::npos;)
      text.replace(at, continuation.size(), " ");
  // A dash stands for one hyphen before a letter, and for two before a word.
  for (const std::string_view dash : {"\u2013", "\u2014"})
    for (size_t at = 0; (at = text.find(dash, at)) != std::string::npos; ++at) {
      const size_t second = at + dash.size() + 1;
      const bool is_word =
          second < text.size() && std::islower(static_cast<unsigned char>(text[second])) != 0;
      if (at == 0 || text[at - 1] == ' ') text.replace(at, dash.size(), is_word ? "--" : "-");
    }
  return text;
}

struct MkfsWord {
  std::string text;
  bool needs_shell = false;  ///< a shell would expand the word, or end the command at it
};

/// Returns nothing if a quote is not closed.
std::optional<std::vector<MkfsWord>> split_mkfs_words(const std::string& text) {
  std::vector<MkfsWord> words;
  char quote = 0;
  bool is_in_word = false;
  for (const char c : text) {
    if (quote == 0 && std::isspace(static_cast<unsigned char>(c)) != 0) {
      is_in_word = false;
      continue;
    }
    if (!std::exchange(is_in_word, true)) words.emplace_back();
    if (quote == 0 ? c == '"' || c == '\'' : c == quote) {
      quote = quote == 0 ? c : '\0';
      continue;
    }
    words.back().text += c;
    const std::string_view special = quote == 0 ? "$`\\;&|<>()" : quote == '"' ? "$`\\" : "";
    if (special.find(c) != std::string_view::npos) words.back().needs_shell = true;
  }
  return quote == 0 ? std::optional(words) : std::nullopt;
}

uint64_t mkfs_number(const std::string& text) {
  char* unit = nullptr;
  const uint64_t number = std::strtoull(text.c_str(), &unit, 0);
  const size_t power =
      std::string_view("kmg").find(static_cast<char>(std::tolower(static_cast<unsigned char>(*unit))));
  return power == std::string_view::npos ? number : number << (10 * (power + 1));
}

class MkfsParser {
 public:
  explicit MkfsParser(std::vector<MkfsWord> words) : words_(std::move(words)) {}

  MkfsOptions parse() {
    while (next_ < words_.size()) {
      const std::string& word = words_[next_].text;
      if (word.starts_with("--"))
        read_long_option(take_word());
      else if (word.size() > 1 && word.front() == '-')
        read_short_options(take_word());
      else if (!read_command())
        read_operand();
    }
    return out_;
  }

 private:
  void reject(const std::string& error) {
    if (out_.error.empty()) out_.error = error;
  }

  std::string take_word() {
    const MkfsWord& word = words_[next_++];
    if (word.needs_shell)
      reject(fmt::format(
          "mkfs options may contain only literal text, but {:.60} needs a shell: write its value, or use single quotes",
          word.text));
    return word.text;
  }

  std::string take_value(const std::string& option) {
    if (next_ < words_.size()) return take_word();
    reject(fmt::format("the mkfs option {} needs a value", option));
    return "";
  }

  /// Skips the name of the command with what precedes it, as in "root@db1:~# yes | sudo mkfs -t ocfs2".
  bool read_command() {
    for (size_t at = next_; at < words_.size() && !words_[at].text.starts_with('-'); ++at) {
      const std::string name = words_[at].text.substr(words_[at].text.find_last_of("/|#") + 1);
      if (name.starts_with("mkfs.")) {
        out_.file_system = name.substr(name.find('.') + 1);
        next_ = at + 1;
        return true;
      }
      if (name == "mkfs" && at + 2 < words_.size() && words_[at + 1].text == "-t") {
        out_.file_system = words_[at + 2].text;
        next_ = at + 3;
        return true;
      }
    }
    return false;
  }

  void read_operand() {
    const std::string word = words_[next_].text;
    // The lab has its own device, so a placeholder such as $DEV or <device> needs no value.
    if (word.starts_with('/') || (!out_.file_system.empty() && word.find_first_of("$<") == 0)) {
      has_device_ = true;
      ++next_;
    } else if (const auto blocks = parse_number<uint64_t>(take_word()); blocks && has_device_) {
      out_.blocks = *blocks;
    } else {
      reject(fmt::format(
          "{:.60} is not an option: use options of mkfs.ocfs2, such as -b 1024 -C 65536, or one whole mkfs command",
          word));
    }
  }

  void read_long_option(const std::string& word) {
    const size_t equals = word.find('=');
    const MkfsLongOption* known = find_mkfs_long_option(word.substr(0, equals));
    if (known == nullptr) return out_.options.push_back({word, ""});
    const std::string value = equals != std::string::npos ? word.substr(equals + 1)
                              : known->has_value          ? take_value(word)
                                                          : "";
    out_.options.push_back({std::string(known->short_form.empty() ? known->name : known->short_form), value});
  }

  void read_short_options(const std::string& word) {
    for (size_t at = 1; at < word.size(); ++at) {
      const std::string name{'-', word[at]};
      if (contains(kMkfsLettersWithValue, name.substr(1)))
        return out_.options.push_back({name, at + 1 < word.size() ? word.substr(at + 1) : take_value(name)});
      out_.options.push_back({name, ""});
    }
  }

  const std::vector<MkfsWord> words_;
  size_t next_ = 0;
  bool has_device_ = false;
  MkfsOptions out_;
};

/// Merges all lists of features, of which mkfs.ocfs2 would read only the last. A later entry wins.
std::vector<std::string> merged_features(const MkfsOptions& in) {
  std::vector<std::string> features;
  for (const auto& [name, list] : in.options)
    for (const std::string& feature : split_at(name == "--fs-features" ? list : "", ',')) {
      std::erase(features, feature.starts_with("no") ? feature.substr(2) : "no" + feature);
      features.push_back(feature);
    }
  return features;
}

std::string features_for_mkfs(const MkfsOptions& in) {
  std::vector<std::string> features = merged_features(in);
  // Only `o2info --mkfs` prints this feature. Its list is complete, so the other defaults of mkfs are off.
  if (in.has_feature("strict-journal-super"))
    for (const std::string preset :
         {"backup-super", "sparse", "unwritten", "inline-data", "xattr", "indexed-dirs", "refcount",
          "discontig-bg", "append-dio", "extended-slotmap"})
      if (!in.has_feature(preset)) features.push_back("no" + preset);
  // mkfs.ocfs2 sets these features itself, and refuses their names.
  for (const char* implied : {"strict-journal-super", "userspace-stack", ""}) std::erase(features, implied);
  return fmt::format("{}", fmt::join(features, ","));
}

}  // namespace

MkfsOptions parse_mkfs_options(const std::string& text) {
  if (auto words = split_mkfs_words(without_typography(text))) return MkfsParser(std::move(*words)).parse();
  MkfsOptions out;
  out.error = "a quote in the mkfs options is not closed";
  return out;
}

bool MkfsOptions::has(std::string_view name) const {
  return std::ranges::count(options, name, &Option::name) > 0;
}

std::string MkfsOptions::value(std::string_view name) const {
  std::string last;
  for (const Option& option : options)
    if (option.name == name) last = option.value;
  return last;
}

uint64_t MkfsOptions::number(std::string_view name) const {
  return mkfs_number(value(name));
}

uint64_t MkfsOptions::gfs2_size(std::string_view name) const {
  return std::strtoull(value(name).c_str(), nullptr, 10) << 20;
}

bool MkfsOptions::has_feature(std::string_view feature) const {
  return std::ranges::count(merged_features(*this), feature) > 0;
}

uint64_t MkfsOptions::journal_bytes() const {
  uint64_t bytes = gfs2_size("-J");
  for (const Option& option : options)
    for (const std::string& part : split_at(option.value, ','))
      if (option.name == "-J" && part.starts_with("size="))
        bytes = mkfs_number(part.substr(part.find('=') + 1));
  return bytes;
}

VolumeIdentity MkfsOptions::identity() const {
  VolumeIdentity out{.file_system = file_system,
                     .stack = value("--cluster-stack"),
                     .cluster = value("--cluster-name"),
                     .heartbeat = has("--global-heartbeat") ? "global" : "",
                     .lock_protocol = value("-p"),
                     .is_local = has("-M") ? lower_case(value("-M")) == "local" : has_feature("local"),
                     .slots = number(has("-j") ? "-j" : "-N")};
  if (out.stack.empty() && has_feature("userspace-stack")) out.stack = "pcmk";
  if (has("-t")) out.set_lock_table(value("-t"));
  return out;
}

std::string MkfsOptions::shell_text() const {
  std::vector<std::string> words;
  for (const auto& [name, given] : options) {
    words.push_back(name);
    if (name == "--fs-features")
      words.back() += "=" + features_for_mkfs(*this);
    else if (name.starts_with("--"))
      words.back() += given.empty() ? "" : "=" + given;
    else if (contains(kMkfsLettersWithValue, name.substr(1)))
      words.push_back(given);
  }
  return shell_line(words);
}

}  // namespace o2lab
