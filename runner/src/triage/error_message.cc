// SPDX-License-Identifier: GPL-2.0-or-later
#include "triage/error_message.h"

#include <algorithm>

#include "base/text/strings.h"
#include "triage/log_line.h"
#include "triage/phrase_set.h"

namespace o2lab {

namespace {

/// Drops the words that have a digit or are hexadecimal, such as the names of locks.
std::string without_numbered_words(std::string_view text) {
  std::string key;
  for (const std::string& word : split_words(text.substr(0, 300)))
    if (word.find_first_of("0123456789") == std::string::npos &&
        word.find_first_not_of("abcdef") != std::string::npos)
      key += word;
  return key;
}

bool has_failure_word(std::string_view message) {
  static const PhraseSet words = [] {
    PhraseSet set;
    set.add(
        "error|Error|ERROR|err|crit|CRIT|emerg|failed|Failed|cannot|Cannot|can't|Can't|could not|Could not|"
        "unable|Unable|not available|not present|mismatch|timed out|no address|no local IP|stuck NOT error 0");
    return set;
  }();
  return words.first_match(message).has_value();
}

}  // namespace

std::optional<ClusterErrorMessage> cluster_error_in(std::string_view message) {
  // OCFS2's format is "(comm,pid,cpu):function:line ERROR: text".
  if (message.starts_with('(') && contains(message, "):") && contains(message, " ERROR: ")) {
    const std::string_view text = message.substr(message.find("):") + 2, 300);
    return ClusterErrorMessage{std::string(text.substr(0, text.find(':'))), text};
  }
  static constexpr std::string_view kSubsystems[] = {
      "dlm: ",   "gfs2: ", "GFS2: ",  "GFS: ",  "gdlm_",   "lock_dlm",
      "ocfs2: ", "o2cb: ", "o2net: ", "o2hb: ", "o2dlm: ", "CMAN: "};
  if (is_from_cluster_daemon(message) && message.find_first_of(":[") != std::string_view::npos) {
    for (const std::string_view level : {" info", " notice", " debug", " trace", " INFO"})
      if (contains(message, level)) return std::nullopt;
  } else if (std::ranges::none_of(kSubsystems,
                                  [&](std::string_view name) { return message.starts_with(name); })) {
    return std::nullopt;
  }
  if (!has_failure_word(message)) return std::nullopt;
  return ClusterErrorMessage{without_numbered_words(message), message};
}

}  // namespace o2lab
