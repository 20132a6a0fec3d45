// SPDX-License-Identifier: GPL-2.0-or-later
#include "triage/kernel_message.h"

#include <algorithm>
#include <cctype>

#include "base/text/strings.h"
#include "console/report_rules.h"

namespace o2lab {

namespace {

/// Starts of messages of older kernels and of arm64, with their current form.
constexpr std::pair<std::string_view, std::string_view> kOlderSpellings[] = {
    {"BUG: unable to handle kernel NULL pointer", "BUG: kernel NULL pointer"},
    {"Unable to handle kernel NULL pointer", "BUG: kernel NULL pointer"},
    {"BUG: unable to handle kernel paging request", "BUG: unable to handle page fault"},
    {"Unable to handle kernel paging request", "BUG: unable to handle page fault"},
    {"WARNING: at ", "WARNING: CPU: ? at "},
    {"GFS2: fsid=", "gfs2: fsid="},
    {"Call trace:", "Call Trace:"},
    {"IP: ", "RIP: 0010:"},
    {"RIP: e030:", "RIP: 0010:"},
    {"EIP is at ", "RIP: 0010:"},
    {"pc : ", "RIP: 0010:"},
};

/// Before Linux 4.10, a symbol follows its address: "[<ffffffffa02f1b2c>] ocfs2_x+0x1c/0x70".
void erase_code_addresses(std::string& message) {
  for (size_t start = message.find("[<"); start != std::string::npos; start = message.find("[<", start)) {
    const size_t end = message.find(">]", start);
    if (end == std::string::npos) return;
    message.erase(start, message.find_first_not_of(' ', end + 2) - start);
  }
}

/// An inlined function in a decoded RIP line counts too, so that the title names the outer function.
bool looks_like_frame(std::string_view message) {
  if (message.starts_with("? ") || message.ends_with(" [inline]")) return true;
  const std::string_view word = message.substr(0, message.find(' '));
  return contains(word, "+0x") || (word.starts_with('<') && word.ends_with('>'));
}

/// The version becomes part of a suggested command, so it must have no character that a shell interprets.
bool is_version_word(const std::string& word) {
  return word.size() <= 64 && std::isdigit(static_cast<unsigned char>(word[0])) != 0 && word.find('.') <= 2 &&
         std::ranges::all_of(word, [](char c) {
           return std::isalnum(static_cast<unsigned char>(c)) != 0 || contains(".-_+~", {&c, 1});
         });
}

/// Finds the release in the kernel's command line, or in the output of `uname -r`.
std::optional<LoggedKernel> release_without_banner(std::string_view message) {
  constexpr std::string_view kImage = "vmlinuz-";
  if (message.starts_with("Command line: BOOT_IMAGE=") && contains(message, kImage)) {
    message.remove_prefix(message.find(kImage) + kImage.size());
    message = message.substr(0, message.find(' '));
  }
  if (message.size() < 2 || message[0] < '3' || message[1] != '.' || !contains(message, "-") ||
      !is_version_word(std::string(message)))
    return std::nullopt;
  return LoggedKernel{std::string(message), ""};
}

}  // namespace

void modernize_kernel_message(std::string& message) {
  erase_code_addresses(message);
  // Linux 2.6.18 prints the module first: ":ocfs2:ocfs2_x+0x1c/0x70".
  if (message.starts_with(':') && contains(message, "+0x")) message.erase(0, message.find(':', 1) + 1);
  // Older versions of lockdep put all headlines in brackets.
  if ((message.starts_with("[ INFO: ") || message.starts_with("[ BUG: ")) && message.ends_with(" ]") &&
      !headline_kind(message))
    message = "WARNING" + trimmed(message.substr(message.find(':')), " ]");
  for (const auto& [older, current] : kOlderSpellings)
    if (message[0] == older[0] && message.starts_with(older)) message.replace(0, older.size(), current);
  if (looks_like_frame(message)) message.insert(0, " ");
}

bool starts_like_kernel_message(std::string_view text, KernelStarts starts) {
  static constexpr std::string_view kDistinctive[] = {"------------[ cut here",
                                                      "kernel BUG at ",
                                                      "BUG: ",
                                                      "WARNING: CPU: ",
                                                      "WARNING: possible ",
                                                      "INFO: task ",
                                                      "INFO: rcu",
                                                      "Kernel panic - ",
                                                      "Call Trace:",
                                                      "Linux version ",
                                                      "watchdog: BUG",
                                                      "rcu: INFO",
                                                      "Oops: ",
                                                      "sysrq: ",
                                                      "OCFS2: ",
                                                      "ocfs2: ",
                                                      "o2net: ",
                                                      "o2dlm: ",
                                                      "o2cb: ",
                                                      "o2hb: ",
                                                      "dlm: ",
                                                      "gfs2: fsid=",
                                                      "GFS2: fsid=",
                                                      "[<0>] "};
  static constexpr std::string_view kOthers[] = {
      "RIP: ", "CPU: ", "Workqueue: ", "JBD2: ", "---[ end ", "[ BUG: ", "[ INFO: "};
  if (text.empty()) return false;
  const auto is_start = [&](std::string_view start) {
    return text[0] == start[0] && text.starts_with(start);
  };
  if (std::ranges::any_of(kDistinctive, is_start)) return true;
  // OCFS2's format is "(comm,pid,cpu):function:line text".
  if (const std::string_view word = text.substr(0, text[0] == '(' ? text.find(' ') : 0);
      contains(word, ",") && contains(word, "):") && !word.ends_with(':'))
    return true;
  return starts == KernelStarts::all && (std::ranges::any_of(kOthers, is_start) || headline_kind(text));
}

bool mentions_kernel_report(std::string_view message) {
  constexpr std::string_view kHeadlineParts[] = {
      "BUG at ",     "BUG: ",           "WARNING: CPU: ", "WARNING: possible ",
      "INFO: task ", "Kernel panic - ", "OCFS2: ERROR (", "OCFS2: abort (",
      "Oops: "};
  for (size_t at = 0; at < message.size(); ++at) {
    if (message[at] < 'B' || message[at] > 'W' ||
        (at > 0 && std::isalpha(static_cast<unsigned char>(message[at - 1])) != 0))
      continue;
    for (const std::string_view part : kHeadlineParts)
      if (message[at] == part[0] && message.substr(at).starts_with(part)) return true;
  }
  return false;
}

std::optional<LoggedKernel> kernel_named_in(std::string_view message) {
  size_t start = std::min(message.find("Not tainted "), message.find("Tainted: "));
  if (message.starts_with("Linux version ")) start = 0;
  if (start == std::string_view::npos && contains(message, "#")) start = message.find("Linux ");
  if (start == std::string_view::npos) return release_without_banner(message);
  const std::vector<std::string> words = split_words(message.substr(start));
  const auto release = std::ranges::find_if(words, is_version_word);
  if (release == words.end() || (words[0] == "Linux" && release - words.begin() != 2)) return std::nullopt;
  LoggedKernel kernel{*release, ""};
  // The banner has the version of Debian's compiler before the build number.
  const auto build =
      std::find_if(release, words.end(), [](const std::string& word) { return word[0] == '#'; });
  if (const auto debian = std::find(build, words.end(), "Debian");
      words.end() - debian > 1 && is_version_word(debian[1]))
    kernel.debian_version = debian[1];
  return kernel;
}

}  // namespace o2lab
