// SPDX-License-Identifier: GPL-2.0-or-later
#include "help/short_help.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <string_view>

#include "base/text/strings.h"

namespace o2lab {
namespace {

struct CommonCommands {
  const char* heading;
  const char* names;
};

constexpr std::array kCommonCommands{
    CommonCommands{"Run cases", "doctor smoke list run"},
    CommonCommands{"Work on live nodes", "up exec shell fault heal down"},
    CommonCommands{"Test a kernel", "try nightly fuzz"},
    CommonCommands{"Reproduce a bug report", "triage repro"},
};

struct CommonOptions {
  std::string_view command;
  const char* names;
};

constexpr std::array kCommonOptions{
    CommonOptions{"run",
                  "--kernel --with --selection --jobs --topology --stack --fs --results --repeat --baseline "
                  "--keep --xfstests"},
    CommonOptions{"smoke", "--kernel --with --jobs --stack --fs --results --keep"},
};

}  // namespace

std::vector<CommandHelp> common_commands(const std::vector<CommandHelp>& commands) {
  std::vector<CommandHelp> out;
  for (const CommonCommands& group : kCommonCommands)
    for (const std::string& name : split_words(group.names))
      if (const auto found = std::ranges::find(commands, name, &CommandHelp::name); found != commands.end())
        out.emplace_back(*found).group = group.heading;
  return out;
}

CommandHelp with_common_options(CommandHelp command) {
  const auto* const row = std::ranges::find(kCommonOptions, command.name, &CommonOptions::command);
  if (row == kCommonOptions.end()) return command;
  const std::vector<std::string> names = split_words(row->names);
  const auto is_rare = [&](const std::string& name) { return std::ranges::find(names, name) == names.end(); };
  std::erase_if(command.options,
                [&](const OptionHelp& option) { return !option.is_positional() && is_rare(option.name()); });
  for (OptionHelp& option : command.options) {
    option.heading = "Options";
    std::erase_if(option.excludes, is_rare);
  }
  command.footer = fmt::format("  o2lab help {} --all   show all options", command.name);
  return command;
}

}  // namespace o2lab
