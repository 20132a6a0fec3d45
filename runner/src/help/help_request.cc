// SPDX-License-Identifier: GPL-2.0-or-later
#include "help/help_request.h"

#include <fmt/format.h>

#include "base/error.h"
#include "base/version.h"
#include "help/help_formats.h"

namespace o2lab {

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
  if (words.size() < 2 || asks_for_help(words[1])) {
    fmt::print("{}", program_help_text(commands, stdout_columns()));
    return words.empty() ? exit_code(ErrorKind::input) : 0;
  }
  const std::string& topic = words[1];
  if (!topic.starts_with('-')) {
    fmt::print("{}", command_help_text(describe(topic), stdout_columns()));
    return 0;
  }
  if (topic != "--man" && topic != "--bash-completion")
    fail(ErrorKind::input, "help: unknown option {}: give a command, --man or --bash-completion", topic);
  for (CommandHelp& command : commands) {
    CommandHelp described = describe(command.name);
    described.group = command.group;
    command = std::move(described);
  }
  fmt::print("{}", topic == "--man" ? manual_page(commands) : bash_completion_script(commands));
  return 0;
}

}  // namespace o2lab
