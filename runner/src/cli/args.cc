// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/args.h"

#include <CLI/CLI.hpp>
#include <optional>

#include "base/error.h"
#include "base/installed.h"
#include "base/nearest_name.h"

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

}  // namespace

Args::Option Args::Option::one_of(const std::vector<std::string>& values) const {
  return Option(option_->check(CLI::IsMember(values)));
}
Args::Option Args::Option::from(int min, int max) const {
  return Option(option_->check(CLI::Range(min, max)));
}
Args::Option Args::Option::from(double min, double max) const {
  return Option(option_->check(CLI::Range(min, max)));
}
Args::Option Args::Option::existing_file() const {
  return Option(option_->check(CLI::ExistingFile));
}
Args::Option Args::Option::existing_folder() const {
  return Option(option_->check(CLI::ExistingDirectory));
}
Args::Option Args::Option::checked_by(std::function<std::string(std::string&)> validator,
                                      const char* type) const {
  return Option(option_->transform(CLI::Validator(std::move(validator), type))
                    ->transform(without_list_markers));  // runs first
}
Args::Option Args::Option::is_size() const {
  return Option(option_->transform(CLI::AsSizeValue(false)));
}
Args::Option Args::Option::required() const {
  return Option(option_->required());
}
Args::Option Args::Option::takes(int min, int max) const {
  return Option(min == max ? option_->expected(min) : option_->expected(min, max));
}
Args::Option Args::Option::repeatable() const {
  return Option(option_->allow_extra_args(false));
}
Args::Option Args::Option::with_commas() const {
  return Option(option_->delimiter(',')).repeatable();
}
Args::Option Args::Option::needs(Option other) const {
  return Option(option_->needs(other.option_));
}
Args::Option Args::Option::excludes(Option other) const {
  return Option(option_->excludes(other.option_));
}
Args::Option Args::Option::shows_default() const {
  return Option(option_->capture_default_str());
}
Args::Option Args::Option::shows_default(const std::string& text) const {
  return Option(option_->default_str(text));
}
Args::Option Args::Option::shows_type(const char* type) const {
  return Option(option_->type_name(type));
}
Args::Option Args::Option::group(const char* heading) const {
  return Option(option_->group(heading));
}
bool Args::Option::given() const {
  return option_->count() > 0;
}

Args::Args(const char* help, const std::vector<std::pair<const char*, const char*>>& commands,
           std::vector<std::string> words, CommandLine& line)
    : program_(std::make_unique<CLI::App>(help, "o2lab")), words_(std::move(words)), line_(line) {
  program_->require_subcommand(1);
  const std::string typed = words_.empty() ? "" : words_.front();
  std::vector<std::string> names;
  for (const auto& [name, description] : commands) {
    names.emplace_back(name);
    CLI::App* subcommand = program_->add_subcommand(name, description);
    if (name == typed) command_ = subcommand;
  }
  if (command_ != nullptr || typed.empty() || typed[0] == '-') return;
  const std::string nearest = nearest_name(typed, names);
  fail(ErrorKind::input, "{}: no such command: {}", typed,
       nearest.empty() ? fmt::format("see {} --help", typed_program())
                       : fmt::format("did you mean {}?", nearest));
}

Args::~Args() = default;

template <class T>
Args::Option Args::add(const char* name, T& target, const std::string& help) {
  return Option(command_->add_option(name, target, help)->transform(without_list_markers));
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
Args::Option Args::add_with(const char* name, std::function<void(const T&)> callback,
                            const std::string& help) {
  return Option(command_->add_option_function<T>(name, callback, help)->transform(without_list_markers));
}
template Args::Option Args::add_with(const char*, std::function<void(const std::string&)>,
                                     const std::string&);
template Args::Option Args::add_with(const char*, std::function<void(const int&)>, const std::string&);
template Args::Option Args::add_with(const char*, std::function<void(const double&)>, const std::string&);

Args::Option Args::flag(const char* name, bool& target, const std::string& help) {
  return Option(command_->add_flag(name, target, help));
}

void Args::footer(const std::string& text) {
  command_->footer(text);
}

Args::Option Args::option(const char* name) const {
  return Option(command_->get_option(name));
}

bool Args::parse() {
  std::vector<std::string> words(words_.rbegin(), words_.rend());  // CLI11 takes them from the back
  for (std::string& word : words)
    if (word.ends_with(']')) word += kNotAListMarker;
  try {
    program_->parse(words);
    return true;
  } catch (const CLI::Success& help_request) {
    program_->exit(help_request);
    return false;
  } catch (const CLI::ParseError& error) {
    fail(ErrorKind::input, "{}: see {} {}--help", without_list_markers(error.what()), typed_program(),
         command_ == nullptr ? "" : command_->get_name() + " ");
  }
}

}  // namespace o2lab
