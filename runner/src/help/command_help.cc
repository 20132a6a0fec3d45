// SPDX-License-Identifier: GPL-2.0-or-later
#include "help/command_help.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "base/text/strings.h"

namespace o2lab {
namespace {

/// Longer lists of choices are shown in the description instead of in the placeholder.
constexpr size_t kMaxChoicesInPlaceholder = 3;

constexpr const char* kProgramExamples =
    R"(  o2lab smoke --kernel debian   run ten short cases on Debian's kernel, without compiling
  o2lab run Fencing   run the cases of one suite
  o2lab run steps.sh --kernel debian   run a bug report's steps on Debian's kernel
  o2lab try fix.patch   find out what a patch breaks or fixes
  o2lab up three-node   boot three nodes with a mounted volume
  o2lab help run   show the options of a command
  o2lab help --all   show all commands)";

constexpr const char* kProgramExitCodes = R"(  0   all cases passed
  1   a case failed
  2   bad usage or input
  3   host or infrastructure error
  4   nothing ran)";

/// Each example appears in the help of its command, before the examples in the command's footer.
constexpr const char* kCommandExamples = R"(
  o2lab doctor --json | jq .   the same checks, for a script
  o2lab build   the default kernel and image
  o2lab build debug   a kernel with lockdep
  o2lab list Fencing   the cases of one suite
  o2lab list --selection lab-test   the cases that `o2lab run` runs by default
  o2lab smoke --kernel debian   a first verdict without compiling
  o2lab run Fencing -j 2   the cases of one suite, two at a time
  o2lab run steps.sh --kernel debian   a script, on Debian's unpatched kernel
  o2lab run --json | jq .summary   the numbers of passed and failed cases
  o2lab up three-node   three nodes with OCFS2 mounted at /mnt
  o2lab up --stack dlm --fs gfs2   GFS2 over corosync and the kernel's DLM
  o2lab shell node2
  o2lab heal 2   remove the fault with the number 2
  o2lab try fix.patch
  o2lab try thread.mbox --kernel 7.3 --cases 'Recovery.*'
  o2lab merge --plan night.json shard-*/*/latest
  o2lab new-case disk-full --script
  o2lab new-bug lost-append --from-script steps.sh
  o2lab report latest
  o2lab history 'Fencing.*')";

std::string as_sentence(const std::string& text) {
  return text.empty() || text.ends_with('.') ? text : text + ".";
}

bool is_example(const HelpBlock& block) {
  return contains(block.term, "o2lab ");
}

void add_to_section(std::vector<HelpSection>& sections, const std::string& heading, HelpBlock block) {
  auto section = std::ranges::find(sections, heading, &HelpSection::heading);
  if (section == sections.end()) section = sections.insert(section, {heading, {}});
  section->blocks.push_back(std::move(block));
}

}  // namespace

const char* const kProgramSummary =
    "o2lab boots several QEMU nodes over one shared disk and tests cluster file systems on them.";

const std::string& OptionHelp::name() const {
  return names.size() > 1 && names.front().size() == 2 ? names[1] : names.front();
}

std::string OptionHelp::synopsis() const {
  if (is_positional()) return name();
  const bool shows_choices = !choices.empty() && choices.size() <= kMaxChoicesInPlaceholder;
  return fmt::format("{}{}{}", fmt::join(names, ", "), value.empty() ? "" : " ",
                     shows_choices ? fmt::format("{}", fmt::join(choices, "|")) : value);
}

std::string OptionHelp::description() const {
  std::string out;
  const auto is_mentioned = [&](const std::string& word) { return contains(text, word); };
  if ((is_positional() || choices.size() > kMaxChoicesInPlaceholder) &&
      !std::ranges::all_of(choices, is_mentioned))
    out += fmt::format(" One of: {}.", fmt::join(choices, ", "));
  if (!default_value.empty()) out += fmt::format(" Default: {}", default_value);
  if (!std::ranges::all_of(needs, is_mentioned))
    out = as_sentence(out) + fmt::format(" Requires {}.", fmt::join(needs, " and "));
  if (!excludes.empty()) out = as_sentence(out) + fmt::format(" Not with {}.", fmt::join(excludes, ", "));
  return out.empty() ? text : as_sentence(text) + out;
}

std::vector<HelpBlock> parse_help_text(const std::string& text) {
  std::vector<HelpBlock> out;
  bool after_blank = false;
  for (const std::string& line : split_lines(text)) {
    const std::string words = trimmed(line);
    if (words.empty()) {
      after_blank = !out.empty();
      continue;
    }
    const size_t indent = line.find_first_not_of(' ');
    const bool follows = !std::exchange(after_blank, false) && !out.empty();
    const bool in_bullet = follows && out.back().term == "-";
    const bool in_sentence = follows && out.back().term.empty() && !out.back().text.ends_with('.');
    if (words.starts_with("- ")) {
      out.push_back({"-", words.substr(2), !follows});
    } else if (indent == 0 ? in_sentence : in_bullet || (follows && indent > 2)) {
      out.back().text += (out.back().text.empty() ? "" : " ") + words;
    } else if (indent == 0) {
      out.push_back({"", words, !follows});
    } else if (const size_t gap = words.find("  "); gap != std::string::npos) {
      out.push_back({words.substr(0, gap), trimmed(words.substr(gap)), !follows});
    } else {
      out.push_back(is_example({words, ""}) ? HelpBlock{words, "", !follows}
                                            : HelpBlock{"", words, !follows});
    }
  }
  return out;
}

std::string usage_of(const CommandHelp& command) {
  std::string out = "o2lab " + command.name;
  if (!std::ranges::all_of(command.options, &OptionHelp::is_positional)) out += " [OPTIONS]";
  for (const OptionHelp& option : command.options) {
    if (!option.is_positional()) continue;
    const std::string word = option.name() + (option.repeats ? "..." : "");
    out += " " + (option.required ? word : "[" + word + "]");
  }
  return out;
}

std::vector<HelpSection> help_sections(const CommandHelp& command) {
  std::vector<HelpSection> out{{"Arguments", {}}, {"Options", {}}};
  for (const OptionHelp& option : command.options)
    if (!option.heading.empty())
      add_to_section(out, option.is_positional() ? "Arguments" : option.heading,
                     {option.synopsis(), option.description()});
  const std::vector<HelpBlock> footer = parse_help_text(command.footer);
  for (const HelpBlock& block : footer)
    if (!is_example(block)) add_to_section(out, "", block);
  for (const HelpBlock& block : parse_help_text(kCommandExamples))
    if (split_words(block.term).at(1) == command.name)
      add_to_section(out, "Examples", {block.term, block.text});
  for (const HelpBlock& block : footer)
    if (is_example(block)) add_to_section(out, "Examples", {block.term, block.text});
  std::erase_if(out, [](const HelpSection& section) { return section.blocks.empty(); });
  return out;
}

std::vector<HelpSection> program_help_sections() {
  return {{"Examples", parse_help_text(kProgramExamples)},
          {"Exit codes, unless the help of a command has others", parse_help_text(kProgramExitCodes)}};
}

}  // namespace o2lab
