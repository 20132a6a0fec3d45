// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/args.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdlib>
#include <optional>
#include <type_traits>

#include "base/error.h"
#include "base/files/installed.h"
#include "base/text/nearest_name.h"

namespace o2lab {

namespace {

/// CLI11 parses an argument in brackets as a list, and so would drop the brackets of "[ -e file ]". To
/// prevent that, Args::parse() appends this marker to every argument that ends in ']'.
constexpr std::string_view kNotAListMarker = "\x1f\x1f";

std::string without_list_markers(std::string text) {
  for (size_t at = text.find(kNotAListMarker); at != std::string::npos; at = text.find(kNotAListMarker))
    text.erase(at, kNotAListMarker.size());
  return text;
}

/// With O2LAB_PARSE_ONLY=1, a command checks its arguments and does nothing else. Files that they name need
/// not exist. tests/scripts/docs_test.sh checks the commands of the manual this way.
bool is_parse_only() {
  const char* value = std::getenv("O2LAB_PARSE_ONLY");
  return value != nullptr && std::string_view(value) == "1";
}

/// Returns the placeholder for a value of this type, or an empty string if the type says nothing.
template <class T>
const char* placeholder_for() {
  if constexpr (std::is_integral_v<T>) return "N";
  if constexpr (std::is_same_v<T, std::optional<int>> || std::is_same_v<T, std::optional<uint64_t>>)
    return "N";
  if constexpr (std::is_same_v<T, double> || std::is_same_v<T, std::optional<double>>) return "NUMBER";
  return std::is_same_v<T, fs::path> ? "PATH" : "";
}

}  // namespace

Args::Option Args::Option::one_of(const std::vector<std::string>& values,
                                  const std::vector<std::string>& unlisted) const {
  option_->check([is_listed = CLI::IsMember(values), unlisted](const std::string& value) {
    return std::ranges::count(unlisted, value) > 0 ? std::string() : is_listed(value);
  });
  help_->choices = values;
  return *this;
}
Args::Option Args::Option::in_range(int min, int max) const {
  return {option_->check(CLI::Range(min, max)), help_};
}
Args::Option Args::Option::in_range(double min, double max) const {
  return {option_->check(CLI::Range(min, max)), help_};
}
Args::Option Args::Option::existing_file() const {
  if (!is_parse_only()) option_->check(CLI::ExistingFile);
  return shows_type("FILE");
}
Args::Option Args::Option::existing_directory() const {
  if (!is_parse_only()) option_->check(CLI::ExistingDirectory);
  return shows_type("DIR");
}
Args::Option Args::Option::checked_by(std::function<std::string(std::string&)> validator,
                                      const char* type) const {
  option_->transform(CLI::Validator(std::move(validator), type))
      ->transform(without_list_markers);  // runs first
  return *type == '\0' ? *this : shows_type(type);
}
Args::Option Args::Option::accepts_size_suffix() const {
  option_->transform(CLI::AsSizeValue(false));
  return shows_type("SIZE");
}
Args::Option Args::Option::required() const {
  help_->required = true;
  return {option_->required(), help_};
}
Args::Option Args::Option::value_count(int min, int max) const {
  return {min == max ? option_->expected(min) : option_->expected(min, max), help_};
}
Args::Option Args::Option::repeatable() const {
  return {option_->allow_extra_args(false), help_};
}
Args::Option Args::Option::comma_separated() const {
  option_->delimiter(',');
  return repeatable();
}
Args::Option Args::Option::needs(Option other) const {
  help_->needs.push_back(other.help_->name());
  return {option_->needs(other.option_), help_};
}
Args::Option Args::Option::excludes(Option other) const {
  help_->excludes.push_back(other.help_->name());
  return {option_->excludes(other.option_), help_};
}
Args::Option Args::Option::shows_default() const {
  return shows_default(option_->capture_default_str()->get_default_str());
}
Args::Option Args::Option::shows_default(const std::string& text) const {
  help_->default_value = text;
  return {option_->default_str(text), help_};
}
Args::Option Args::Option::shows_type(const char* type) const {
  help_->value = type;
  return *this;
}
Args::Option Args::Option::group(const char* heading) const {
  help_->heading = heading;
  return *this;
}
bool Args::Option::was_given() const {
  return option_->count() > 0;
}

Args::Args(const char* help, const std::vector<std::pair<const char*, const char*>>& commands,
           std::vector<std::string> words, CommandLine& line)
    : root_parser_(std::make_unique<CLI::App>(help, "o2lab")),
      arguments_(std::move(words)),
      command_line_(line) {
  root_parser_->require_subcommand(1);
  const std::string typed = arguments_.empty() ? "" : arguments_.front();
  std::vector<std::string> names;
  for (const auto& [name, description] : commands) {
    names.emplace_back(name);
    CLI::App* subcommand = root_parser_->add_subcommand(name, description);
    if (name == typed) subcommand_parser_ = subcommand;
  }
  if (subcommand_parser_ != nullptr) return;
  if (typed.empty() || typed[0] == '-')
    fail(ErrorKind::input, "the command must be the first argument: see {} --help", invoked_program_name());
  const std::string nearest = nearest_name(typed, names);
  fail(ErrorKind::input, "{}: no such command: {}", typed,
       nearest.empty() ? fmt::format("see {} --help", invoked_program_name())
                       : fmt::format("did you mean {}?", nearest));
}

Args::~Args() = default;

Args::Option Args::describe(CLI::Option* option, const std::string& placeholder) {
  OptionHelp& help = option_help_[option];
  for (const std::string& letter : option->get_snames()) help.names.push_back("-" + letter);
  for (const std::string& name : option->get_lnames()) help.names.push_back("--" + name);
  if (help.names.empty()) help.names = {option->get_name()};
  help.text = option->get_description();
  help.value = placeholder;
  if (placeholder.empty()) {
    help.value = option->get_single_name();
    std::ranges::transform(help.value, help.value.begin(),
                           [](unsigned char c) { return static_cast<char>(std::toupper(c)); });
  }
  return {option, &help};
}

template <class T>
Args::Option Args::add(const char* name, T& target, const std::string& help) {
  return describe(subcommand_parser_->add_option(name, target, help)->transform(without_list_markers),
                  placeholder_for<T>());
}
template Args::Option Args::add(const char*, std::string&, const std::string&);
template Args::Option Args::add(const char*, fs::path&, const std::string&);
template Args::Option Args::add(const char*, int&, const std::string&);
template Args::Option Args::add(const char*, int64_t&, const std::string&);
template Args::Option Args::add(const char*, uint64_t&, const std::string&);
template Args::Option Args::add(const char*, double&, const std::string&);
template Args::Option Args::add(const char*, std::optional<int>&, const std::string&);
template Args::Option Args::add(const char*, std::optional<uint64_t>&, const std::string&);
template Args::Option Args::add(const char*, std::optional<double>&, const std::string&);
template Args::Option Args::add(const char*, std::vector<std::string>&, const std::string&);

template <class T>
Args::Option Args::add_callback(const char* name, std::function<void(const T&)> callback,
                                const std::string& help) {
  return describe(
      subcommand_parser_->add_option_function<T>(name, callback, help)->transform(without_list_markers),
      placeholder_for<T>());
}
template Args::Option Args::add_callback(const char*, std::function<void(const std::string&)>,
                                         const std::string&);
template Args::Option Args::add_callback(const char*, std::function<void(const int&)>, const std::string&);
template Args::Option Args::add_callback(const char*, std::function<void(const double&)>, const std::string&);

Args::Option Args::add_repeated_callback(const char* name, std::function<void(const std::string&)> callback,
                                         const std::string& help) {
  const auto each = [callback = std::move(callback)](const std::vector<std::string>& values) {
    for (const std::string& value : values) callback(value);
  };
  return add_callback<std::vector<std::string>>(name, each, help).repeatable();
}

Args::Option Args::add_flag(const char* name, bool& target, const std::string& help) {
  return describe(subcommand_parser_->add_flag(name, target, help), "").shows_type("");
}

void Args::set_help_footer(const std::string& text) {
  subcommand_parser_->footer(text);
}

Args::Option Args::declared_option(const char* name) {
  CLI::Option* option = subcommand_parser_->get_option(name);
  return {option, &option_help_.at(option)};
}

std::string Args::unexpected_argument_error() const {
  std::vector<std::string> words = root_parser_->remaining(true);
  std::erase(words, "--");
  const std::string word = words.empty() ? "" : without_list_markers(words.front());
  const std::string see_help =
      fmt::format("see {} {} --help", invoked_program_name(), subcommand_parser_->get_name());
  if (!word.starts_with('-') && subcommand_parser_->get_name() == "shell")
    return fmt::format("unexpected argument {}: to run a command, use {} exec NODE -- COMMAND", word,
                       invoked_program_name());
  if (!word.starts_with('-')) return fmt::format("unexpected argument {}: {}", word, see_help);
  std::vector<std::string> names;
  bool takes_command = false;
  for (const CLI::Option* option : subcommand_parser_->get_options()) {
    takes_command = takes_command || option->get_name() == "CMD";
    for (const std::string& name : option->get_lnames()) names.push_back("--" + name);
  }
  const std::string nearest = nearest_name(word.substr(0, word.find('=')), names);
  return fmt::format("unknown option {}: {}", word,
                     !nearest.empty() ? fmt::format("did you mean {}?", nearest)
                     : takes_command
                         ? "if it belongs to the command for the node, write -- before that command"
                         : see_help);
}

bool Args::parse() {
  std::vector<std::string> words(arguments_.rbegin(), arguments_.rend());  // CLI11 takes them from the back
  for (std::string& word : words)
    if (word.ends_with(']')) word += kNotAListMarker;
  try {
    root_parser_->parse(words);
    return !is_parse_only();
  } catch (const CLI::Success&) {
    CommandHelp help{.name = subcommand_parser_->get_name(),
                     .summary = subcommand_parser_->get_description(),
                     .footer = subcommand_parser_->get_footer()};
    for (const CLI::Option* option : subcommand_parser_->get_options())
      if (const auto found = option_help_.find(option); found != option_help_.end())
        help.options.emplace_back(found->second).repeats = option->get_expected_max() > 1;
    requested_help_ = std::move(help);
    return false;
  } catch (const CLI::ExtrasError&) {
    fail(ErrorKind::input, "{}", unexpected_argument_error());
  } catch (const CLI::ParseError& error) {
    fail(ErrorKind::input, "{}: see {} {} --help", without_list_markers(error.what()), invoked_program_name(),
         subcommand_parser_->get_name());
  }
}

}  // namespace o2lab
