// SPDX-License-Identifier: GPL-2.0-or-later
#include "help/help_request.h"

#include <fmt/format.h>

#include "base/error.h"
#include "base/files/installed.h"
#include "base/files/paths.h"
#include "base/version.h"
#include "help/help_formats.h"
#include "help/short_help.h"

namespace o2lab {

static fs::path manual_start_page() try {
  // The repository of an installed program is a directory of links in the cache, which help must not create.
  return (is_installed() ? path_in_program_dir("../../share/o2lab").lexically_normal() : repository_root()) /
         "README.md";
} catch (const Error&) {
  return "README.md in the source of o2lab";  // the program of a bundle has no repository
}

std::optional<int> print_requested_help(const std::vector<std::string>& words,
                                        std::vector<CommandHelp> commands,
                                        const std::function<CommandHelp(const std::string&)>& describe) {
  const auto asks_for_help = [](const std::string& word) {
    return word == "help" || word == "--help" || word == "-h";
  };
  if (!words.empty() &&
      (words.front() == "--version" || words.front() == "-V" || words.front() == "version")) {
    fmt::print("o2lab {} (commit {})\n", kVersion, kCommit);
    return 0;
  }
  if (!words.empty() && !asks_for_help(words.front())) return std::nullopt;
  std::vector<std::string> topics = words;
  std::erase_if(topics, asks_for_help);
  const bool shows_all = std::erase(topics, "--all") > 0;
  if (topics.empty()) {
    fmt::print("{}\nThe manual begins at {}\n",
               program_help_text(shows_all ? commands : common_commands(commands), stdout_columns()),
               manual_start_page().native());
    return words.empty() ? exit_code(ErrorKind::input) : 0;
  }
  const std::string& topic = topics.front();
  if (!topic.starts_with('-')) {
    const CommandHelp command = describe(topic);
    fmt::print("{}", command_help_text(shows_all ? command : with_common_options(command), stdout_columns()));
    return 0;
  }
  if (topic != "--man" && topic != "--bash-completion")
    fail(ErrorKind::input, "help: unknown option {}: give a command, --all, --man or --bash-completion",
         topic);
  for (CommandHelp& command : commands) {
    CommandHelp described = describe(command.name);
    described.group = command.group;
    command = std::move(described);
  }
  fmt::print("{}", topic == "--man" ? manual_page(commands) : bash_completion_script(commands));
  return 0;
}

}  // namespace o2lab
