// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace CLI {
class App;
class Option;
}  // namespace CLI

namespace o2lab {

struct CommandLine;

/// The options of the command that was typed. CLI11 parses them, in args.cc alone: its templates take seconds
/// to compile.
class Args {
 public:
  class Option {
   public:
    explicit Option(CLI::Option* option) : option_(option) {}
    Option one_of(const std::vector<std::string>& words) const;
    Option from(int least, int most) const;
    Option from(double least, double most) const;
    Option existing_file() const;
    Option existing_folder() const;
    /// `wrong` returns what is wrong with a value, or nothing; it may change the value.
    Option checked_by(std::function<std::string(std::string&)> wrong, const char* type = "") const;
    /// Takes "64K" for 65536.
    Option is_size() const;
    Option required() const;
    /// So many values each time it is given; -1: any number.
    Option takes(int least, int most) const;
    /// A list that takes one value each time it is given.
    Option repeatable() const;
    /// A list whose values may also stand in one word, with commas.
    Option with_commas() const;
    Option needs(Option other) const;
    Option excludes(Option other) const;
    /// In the help: the value that it has now, or this text.
    Option shows_default() const;
    Option shows_default(const std::string& text) const;
    Option shows_type(const char* type) const;
    /// Its heading in the help; "": it is not shown.
    Option group(const char* heading) const;
    bool given() const;

   private:
    CLI::Option* option_;
  };

  /// `commands`: name and help of each. `words`: the command line without the program and GoogleTest's flags.
  /// Throws an input error if it begins with an unknown command.
  Args(const char* help, const std::vector<std::pair<const char*, const char*>>& commands,
       std::vector<std::string> words, CommandLine& line);
  ~Args();
  Args(const Args&) = delete;
  Args& operator=(const Args&) = delete;

  /// T: text, path, number, an optional number, or a list of texts. A name without dashes is positional.
  template <class T>
  Option add(const char* name, T& to, const std::string& help);
  /// T: text, int or double.
  template <class T>
  Option add_with(const char* name, std::function<void(const T&)> use, const std::string& help);
  Option flag(const char* name, bool& to, const std::string& help);
  void footer(const std::string& text);
  Option option(const char* name) const;
  CommandLine& line() { return line_; }
  /// What parse() will read.
  std::vector<std::string>& words() { return words_; }

  /// Returns false if it has printed help instead. Throws an input error.
  bool parse();

 private:
  std::unique_ptr<CLI::App> program_;
  CLI::App* command_ = nullptr;
  std::vector<std::string> words_;
  CommandLine& line_;
};

}  // namespace o2lab
