// SPDX-License-Identifier: GPL-2.0-or-later
// Declares and parses the options of a subcommand. This is a thin wrapper around CLI11.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "help/command_help.h"

namespace CLI {
class App;
class Option;
}  // namespace CLI

namespace o2lab {

struct CommandLine;

/// Declares and parses the options of the subcommand that the user typed. This class hides the CLI11 library,
/// so that only args.cc has to compile CLI11's slow templates.
class Args {
 public:
  /// A handle to a declared option. The methods add constraints and can be chained.
  class Option {
   public:
    Option(CLI::Option* option, OptionHelp* help) : option_(option), help_(help) {}
    /// The values in `unlisted` are accepted too, but appear in no help and no message.
    Option one_of(const std::vector<std::string>& values,
                  const std::vector<std::string>& unlisted = {}) const;
    Option in_range(int min, int max) const;
    Option in_range(double min, double max) const;
    Option existing_file() const;
    Option existing_directory() const;
    /// Validates the option's value with `validator`, which may also modify the value. `validator` returns an
    /// error message, or an empty string if the value is valid.
    Option checked_by(std::function<std::string(std::string&)> validator, const char* type = "") const;
    /// Makes the option accept size suffixes: "64K" means 65536.
    Option accepts_size_suffix() const;
    Option required() const;
    /// Sets the number of values for each occurrence of the option. A maximum of -1 means unlimited.
    Option value_count(int min, int max) const;
    /// Makes a list option take exactly one value each time it is given: `--cases A --cases B`.
    Option repeatable() const;
    /// Makes a list option also accept several comma-separated values in one argument.
    Option comma_separated() const;
    Option needs(Option other) const;
    Option excludes(Option other) const;
    /// Makes --help show the option's default: the current value of the option's variable, or `text`.
    Option shows_default() const;
    Option shows_default(const std::string& text) const;
    /// Sets the placeholder for the value. The default is N for a whole number, PATH for a path, and the name
    /// of the option for text. The bash completion offers case names for PATTERN and CASE.
    Option shows_type(const char* type) const;
    /// Sets the heading under which the help lists the option. An empty heading hides the option.
    Option group(const char* heading) const;
    bool was_given() const;

   private:
    CLI::Option* option_;
    OptionHelp* help_;
  };

  /// `commands` has the name and description of each subcommand. `words` is the command line without the
  /// program name and without GoogleTest's flags. Throws ErrorKind::input if the subcommand is unknown.
  Args(const char* help, const std::vector<std::pair<const char*, const char*>>& commands,
       std::vector<std::string> words, CommandLine& line);
  ~Args();
  Args(const Args&) = delete;
  Args& operator=(const Args&) = delete;

  /// Declares an option that is stored in `target`. T is a string, a path, a number, an optional number or a
  /// vector of strings. A name without dashes declares a positional argument. Several names are separated by
  /// commas, as in "-j,--jobs". The names that earlier releases had are in cli/old_spellings.cc.
  template <class T>
  Option add(const char* name, T& target, const std::string& help);
  /// Declares an option whose value is passed to `callback`. T is std::string, int or double.
  template <class T>
  Option add_callback(const char* name, std::function<void(const T&)> callback, const std::string& help);
  /// Declares an option that may be given several times. `callback` gets each value.
  Option add_repeated_callback(const char* name, std::function<void(const std::string&)> callback,
                               const std::string& help);
  Option add_flag(const char* name, bool& target, const std::string& help);
  /// See parse_help_text() for the format. Entries that contain "o2lab " are shown as examples.
  void set_help_footer(const std::string& text);
  Option declared_option(const char* name);
  CommandLine& command_line() { return command_line_; }
  /// Returns the arguments that parse() will read. The caller may modify them.
  std::vector<std::string>& arguments() { return arguments_; }

  /// Parses the arguments into the declared options. Returns false if the user asked for help; the command
  /// must then return at once. Throws ErrorKind::input for invalid arguments.
  bool parse();
  /// Describes the command and its options if parse() has returned false.
  const std::optional<CommandHelp>& requested_help() const { return requested_help_; }

 private:
  Option describe(CLI::Option* option, const std::string& placeholder);
  std::string unexpected_argument_error() const;

  std::map<const CLI::Option*, OptionHelp> option_help_;
  std::optional<CommandHelp> requested_help_;
  std::unique_ptr<CLI::App> root_parser_;
  CLI::App* subcommand_parser_ = nullptr;
  std::vector<std::string> arguments_;
  CommandLine& command_line_;
};

}  // namespace o2lab
