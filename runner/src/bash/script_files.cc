// SPDX-License-Identifier: GPL-2.0-or-later
#include "bash/script_files.h"

#include <fnmatch.h>

#include <algorithm>
#include <cctype>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "base/error.h"
#include "base/text/pattern.h"
#include "base/text/strings.h"
#include "base/text/user_text.h"
#include "bash/script_syntax.h"

namespace o2lab {

namespace {

constexpr size_t kMaxFilesPerDirectory = 1000;
constexpr uintmax_t kMaxTotalCopiedFileBytes = 64 << 20;

std::string without_quotes(std::string word) {
  std::erase_if(word, [](char c) { return c == '"' || c == '\'' || c == '\\'; });
  return word;
}

/// Returns the length of the expansion (`$NAME`, `${…}`, `$(…)` or backquotes) at the start of `word`, or 0
/// if the word does not start with an expansion.
size_t leading_shell_expansion_length(std::string_view word) {
  if (word.starts_with('`')) return word.find('`', 1) + 1;
  if (word.size() < 2 || word[0] != '$') return 0;
  size_t end = 1;
  if (word[1] != '(' && word[1] != '{') {
    while (end < word.size() &&
           (std::isalnum(static_cast<unsigned char>(word[end])) != 0 || word[end] == '_'))
      ++end;
    return end;
  }
  for (int open = 0; end < word.size(); ++end) {
    if (word[end] == '(' || word[end] == '{') ++open;
    if ((word[end] == ')' || word[end] == '}') && --open == 0) return end + 1;
  }
  return 0;
}

/// Returns how many of the leading words of a command may name a file that is read on the host. The words
/// from a node name on belong to a command that runs on a node.
size_t count_words_that_may_name_host_files(const ScriptCommand& command) {
  static const std::set<std::string> non_reading_commands{"echo", "printf", "rm", "rmdir", "mkdir", "touch"};
  static const Pattern node("node(s|[0-9]+)");
  const std::vector<std::string>& words = command.words;
  // A command for a node (such as `node1 sync`) may also be the argument of the helpers expect, refuse and
  // wait_until.
  const auto end = std::ranges::find_if(words, [&](const std::string& word) {
    return (word == command.name && non_reading_commands.contains(word)) ||
           (word.size() <= 6 && node.match_whole(word));
  });
  const bool has_target = end == words.end() && (command.name == "copy" || command.name == "cp");
  return static_cast<size_t>(end - words.begin()) - (has_target ? 1 : 0);
}

class ScriptDependencyFinder {
 public:
  explicit ScriptDependencyFinder(const fs::path& script) : script_(script), dir_(script.parent_path()) {}

  /// Scans the text of a script or of a sourced file. `folder` is that file's directory, relative to the
  /// script.
  void scan(std::string_view text, const fs::path& folder) {
    const ScriptSyntax syntax = parse_script(text);
    // Variable assignments are collected first, because a function may use a variable that is assigned
    // further down in the script.
    for (const ScriptPipeline& pipeline : syntax.pipelines)
      for (const ScriptCommand& command : pipeline.stages)
        track_directory_variables(command, pipeline, folder);
    for (const ScriptPipeline& pipeline : syntax.pipelines)
      for (const ScriptCommand& command : pipeline.stages)
        for (size_t i = 0, count = count_words_that_may_name_host_files(command); i < count; ++i)
          scan_word(command.words[i], command.name, folder);
    for (const std::string& word : syntax.for_list_and_redirection_words) scan_word(word, "<", folder);
  }

  void add_named(const fs::path& path) { add(path, false); }

  std::vector<ScriptFile> files() const {
    std::vector<ScriptFile> out;
    for (const auto& [name, file] : files_) out.push_back(file);
    return out;
  }

 private:
  bool refers_to_script_path(std::string_view text) const {
    if (contains(text, "basename") || contains(text, "##")) return false;
    return std::ranges::any_of(script_names_, [&](const std::string& name) {
      const size_t at = text.find(name), end = at + name.size();
      return at != std::string_view::npos &&
             (end == text.size() ||
              (std::isalnum(static_cast<unsigned char>(text[end])) == 0 && text[end] != '_'));
    });
  }

  /// Returns the path relative to the script, if the word starts with the script's directory.
  std::optional<fs::path> resolve(const std::string& word, const fs::path& folder) const {
    const std::string expansion = word.substr(0, leading_shell_expansion_length(word)),
                      rest = word.substr(expansion.size());
    if (expansion.empty() || (!rest.empty() && rest.front() != '/')) return {};
    if (starts_with_reused_variable(word)) return {};
    if (const auto known = folders_.find(expansion); known != folders_.end())
      return fs::path(known->second + rest).lexically_normal();
    const bool is_folder = contains(expansion, "dirname") || contains(expansion, "%/*");
    if (!is_folder || !refers_to_script_path(expansion) || contains(expansion, ")/")) return {};
    return fs::path((contains(expansion, "BASH_SOURCE") ? folder.native() : ".") + rest).lexically_normal();
  }

  void track_directory_variables(const ScriptCommand& command, const ScriptPipeline& pipeline,
                                 const fs::path& folder) {
    for (const std::string& quoted : command.words) {
      const std::string word = without_quotes(quoted);
      if ((command.name == "cd" || command.name == "pushd") && !pipeline.in_substitution && !current_folder_)
        current_folder_ = resolve(word, folder);
      if (!is_assignment(word)) continue;
      const std::string name = word.substr(0, word.find('=')), value = word.substr(name.size() + 1);
      const std::optional<fs::path> path = resolve(value, folder);
      const bool is_one_expansion = leading_shell_expansion_length(value) == value.size();
      // An assignment such as `dir=$(realpath "$dir")` is skipped, because the variable still names the same
      // directory.
      if (value.empty() || (!path && is_one_expansion && contains(value, "$" + name))) continue;
      for (const std::string& use : {"$" + name, "${" + name + "}"}) {
        values_[use].insert(path ? (*path / "").native() : "/");
        if (path) folders_[use] = path->native();
        if (!path && is_one_expansion && refers_to_script_path(value)) script_names_.insert(use);
      }
    }
  }

  bool starts_with_reused_variable(const std::string& word) const {
    const auto values = values_.find(word.substr(0, leading_shell_expansion_length(word)));
    return values != values_.end() && values->second.size() > 1 && folders_.contains(values->first);
  }

  void scan_word(const std::string& quoted, const std::string& command, const fs::path& folder) {
    std::string word = without_quotes(quoted);
    const bool assigns = is_assignment(word), sourced = command == "source" || command == ".";
    if (assigns || word.starts_with("--")) word.erase(0, word.find('=') + 1);
    const bool only_names_folder =
        assigns || command == "cd" || command == "pushd" || command == "realpath" || command == "readlink";
    std::error_code ignored;
    if (starts_with_reused_variable(word)) {
      if (!only_names_folder)
        report_missing(
            word,
            "the variable in this path is assigned several directories: use one variable per directory");
    } else if (const std::optional<fs::path> path = resolve(word, folder)) {
      if (!only_names_folder || fs::is_regular_file(dir_ / *path, ignored)) add(*path, sourced);
    } else if (word.empty() || word.front() == '/' || word.size() > 255) {
      return;
    } else if (current_folder_) {
      const fs::path here = (*current_folder_ / word).lexically_normal();
      if (fs::is_regular_file(dir_ / here, ignored))
        add(here, sourced);
      else if (word == quoted && word.find_first_of("*?") != std::string::npos && *here.begin() != "..")
        add_matches(here);
      else if (!fs::is_directory(dir_ / here, ignored))
        return;
      else if (command == "copy" || command == "cp")
        add(here, false);
      else if (!only_names_folder && word != command)
        report_missing(
            here,
            "this directory is assumed to be output only: if the script reads it, write \"$(dirname \"$0\")/NAME\"");
    } else if ((sourced || command == "copy" || command == "<" || word.starts_with("./")) &&
               fs::is_regular_file(dir_ / word, ignored)) {
      report_missing(fs::path(word).lexically_normal(),
                     "the path is relative to the current directory: write \"$(dirname \"$0\")/NAME\"");
    }
  }

  void report_missing(const std::string& name, const char* reason) {
    files_.emplace(name, ScriptFile{name, reason});
  }

  void add(const fs::path& path, bool sourced) {
    const std::string& name = path.native();
    std::error_code ignored;
    if (name == "." || name == "./")
      return report_missing(
          "./",
          "the script refers to its whole directory, which is not copied: refer to each needed file by name");
    if (*path.begin() == "..") return report_missing(name, "the path is outside the script's directory");
    if (name.find_first_of("$`") != std::string::npos)
      return report_missing(name, "the name is computed at run time");
    if (fs::is_directory(dir_ / path, ignored)) return add_folder(path);
    if (fs::is_regular_file(dir_ / path, ignored)) return add_file(path, sourced);
    if (!add_matches(path)) report_missing(name, "there is no such file");
  }

  /// Returns the entries of a directory. They are sorted, so that the size limit always excludes the same
  /// files.
  std::set<fs::path> entries_of(const fs::path& folder) const {
    std::set<fs::path> out;
    std::error_code ignored;
    for (const fs::directory_entry& entry : fs::directory_iterator(dir_ / folder, ignored))
      out.insert(folder / entry.path().filename());
    return out;
  }

  bool add_matches(const fs::path& pattern) {
    bool found = false;
    std::error_code ignored;
    for (const fs::path& path : entries_of(pattern.parent_path()))
      if (::fnmatch(pattern.filename().c_str(), path.filename().c_str(), FNM_PERIOD) == 0) {
        if (fs::is_regular_file(dir_ / path, ignored))
          add_file(path, false);
        else
          report_missing(path, "wildcards do not include directories: name the directory");
        found = true;
      }
    return found;
  }

  void add_folder(const fs::path& path) {
    std::vector<fs::path> folders{path.has_filename() ? path : path.parent_path()}, found;
    std::error_code ignored;
    for (size_t i = 0; i < folders.size(); ++i) {
      const fs::path folder = folders[i];
      if (folder.filename().native().starts_with('.'))
        report_missing(folder, "hidden directories are not copied: name the files in it");
      else if (resolves_outside(folder) || (i > 0 && fs::is_symlink(dir_ / folder, ignored)))
        report_missing(folder, "this is a symbolic link to another directory");
      else
        for (const fs::path& entry : entries_of(folder))
          (fs::is_directory(dir_ / entry, ignored) ? folders : found).push_back(entry);
      if (found.size() > kMaxFilesPerDirectory)
        return report_missing(path, "the directory has more than 1000 files");
    }
    for (const fs::path& file : found)
      if (fs::is_regular_file(dir_ / file, ignored)) add_file(file, false);
  }

  bool resolves_outside(const fs::path& path) const {
    std::error_code ignored;
    const fs::path target =
        fs::canonical(dir_ / path, ignored).lexically_relative(fs::canonical(dir_, ignored));
    return target.empty() || *target.begin() == "..";
  }

  void add_file(const fs::path& path, bool sourced) {
    if (path == script_.filename()) return;
    ScriptFile& file = files_[path];
    if (file.name.empty() || !file.skip_reason.empty()) {
      std::error_code ignored;
      const uintmax_t size = fs::file_size(dir_ / path, ignored);
      file.name = path;
      file.skip_reason = resolves_outside(path)
                             ? "this is a symbolic link to a file outside the script's directory"
                         : size > kMaxTotalCopiedFileBytes - bytes_
                             ? "the files that the script uses exceed the limit of 64 MiB in total"
                             : "";
      if (file.skip_reason.empty()) bytes_ += size;
    }
    if (sourced && !std::exchange(file.sourced, true)) scan_sourced_file(path);
  }

  void scan_sourced_file(const fs::path& path) {
    const fs::path file = dir_ / path;
    if (++source_depth_ > kMaxNesting)
      fail(ErrorKind::input, "{}: {}", file.native(), nesting_error("sourced files"));
    check_file_size(file, size_limit::kSource);
    scan(normalize_user_text(read_file_or_empty(file)), "." / path.parent_path());
    --source_depth_;
  }

  const fs::path script_, dir_;
  /// The shell expansions that yield the path of the script itself.
  std::set<std::string> script_names_{"$0", "${0", "BASH_SOURCE"};
  std::map<std::string, std::string> folders_;  ///< variables that hold a path in the script's directory
  /// The values assigned to each shell variable. The placeholder "/" stands for a value that is not a path.
  std::map<std::string, std::set<std::string>> values_;
  std::optional<fs::path> current_folder_;
  uintmax_t bytes_ = 0;
  int source_depth_ = 0;
  std::map<std::string, ScriptFile> files_;
};

}  // namespace

std::vector<ScriptFile> files_used_by_script(const fs::path& script, std::string_view text,
                                             const std::vector<fs::path>& named) {
  ScriptDependencyFinder finder(fs::absolute(script));
  finder.scan(text, ".");
  for (const fs::path& path : named) finder.add_named(path);
  return finder.files();
}

}  // namespace o2lab
