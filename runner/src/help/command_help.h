// SPDX-License-Identifier: GPL-2.0-or-later
// Describes the commands and their options as data. The help, the manual page and the bash completion are
// all generated from these descriptions, which Args collects from the declarations of the options.
#pragma once

#include <string>
#include <vector>

namespace o2lab {

struct OptionHelp {
  /// "-j" and "--jobs", or the name of a positional argument
  std::vector<std::string> names;
  std::string value = {};  ///< the placeholder for the value, such as "N"; empty for a flag
  std::string text = {};
  std::string heading = "Options";  ///< empty if the option is hidden
  std::string default_value = {};
  std::vector<std::string> choices = {};
  std::vector<std::string> needs = {}, excludes = {};  ///< names of other options
  bool required = false;
  bool repeats = false;  ///< a positional argument that takes any number of values

  bool is_positional() const { return !names.front().starts_with('-'); }
  /// Returns the first name that is not a single letter.
  const std::string& name() const;
  /// Returns a text such as "-j, --jobs N".
  std::string synopsis() const;
  /// Returns `text`, followed by sentences on the choices, the default and the relations to other options.
  std::string description() const;
};

struct CommandHelp {
  std::string name;
  std::string summary;
  std::string group = {};  ///< the heading under which `o2lab --help` lists the command
  std::vector<OptionHelp> options = {};
  std::string footer = {};  ///< see parse_help_text()
};

/// A paragraph, or an entry of a list.
struct HelpBlock {
  std::string term;  ///< what the entry explains, such as an option or an example; empty for a paragraph
  std::string text;
  bool follows_blank_line = false;
};

struct HelpSection {
  std::string heading;  ///< may be empty
  std::vector<HelpBlock> blocks;
};

/// Splits a text into blocks that can be wrapped to any width. An indented line is an entry of a list: a
/// term, then optionally two or more spaces and its explanation. A line that is indented further continues
/// that explanation. Other lines are joined, unless the previous line ends a sentence.
std::vector<HelpBlock> parse_help_text(const std::string& text);

/// Returns a text such as "o2lab run [OPTIONS] [PATTERN...]".
std::string usage_of(const CommandHelp& command);
/// Returns the arguments, the options by heading, the footer and the examples.
std::vector<HelpSection> help_sections(const CommandHelp& command);

/// The parts of the help that are about the whole program.
extern const char* const kProgramSummary;
std::vector<HelpSection> program_help_sections();

}  // namespace o2lab
