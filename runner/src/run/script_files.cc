// SPDX-License-Identifier: GPL-2.0-or-later
#include "run/script_files.h"

#include <fnmatch.h>

#include <algorithm>
#include <cctype>
#include <map>
#include <optional>
#include <set>

#include "base/user_text.h"
#include "run/script_syntax.h"

namespace o2lab {

namespace {

constexpr size_t kMaxFilesInFolder = 1000;

std::string without_quotes(std::string word) {
  std::erase_if(word, [](char c) { return c == '"' || c == '\'' || c == '\\'; });
  return word;
}

bool has_text(std::string_view text, std::string_view part) {
  return text.find(part) != std::string_view::npos;
}

/// Returns the length of the `$NAME`, `${…}`, `$(…)` or backquote with which a word starts; 0 for none.
size_t expansion_length(std::string_view word) {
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

class FileFinder {
 public:
  explicit FileFinder(const fs::path& script) : script_(script), dir_(script.parent_path()) {}

  /// `folder`: of the file with this text, relative to the script.
  void scan(std::string_view text, const fs::path& folder) {
    const ScriptSyntax syntax = parse_script(text);
    // A function may use a variable that is assigned below it.
    for (const ScriptPipeline& pipeline : syntax.pipelines)
      for (const ScriptCommand& command : pipeline.stages) note_folders(command, pipeline, folder);
    for (const ScriptPipeline& pipeline : syntax.pipelines)
      for (const ScriptCommand& command : pipeline.stages)
        for (const std::string& word : command.words) scan_word(without_quotes(word), command.name, folder);
    for (const std::string& word : syntax.other_words) scan_word(without_quotes(word), "<", folder);
  }

  std::vector<ScriptFile> files() const {
    std::vector<ScriptFile> out;
    for (const auto& [name, file] : files_) out.push_back(file);
    return out;
  }

 private:
  bool names_script(std::string_view text) const {
    return std::ranges::any_of(script_names_, [&](const std::string& name) { return has_text(text, name); });
  }

  /// Returns the path relative to the script, if the word starts with the folder of the script.
  std::optional<fs::path> resolve(const std::string& word, const fs::path& folder) const {
    const std::string expansion = word.substr(0, expansion_length(word)),
                      rest = word.substr(expansion.size());
    if (expansion.empty() || (!rest.empty() && rest.front() != '/')) return {};
    if (const auto known = folders_.find(expansion); known != folders_.end())
      return fs::path(known->second + rest).lexically_normal();
    const bool is_folder = has_text(expansion, "dirname") || has_text(expansion, "%/*");
    if (!is_folder || !names_script(expansion) || has_text(expansion, ")/")) return {};
    return fs::path((has_text(expansion, "BASH_SOURCE") ? folder.native() : ".") + rest).lexically_normal();
  }

  void note_folders(const ScriptCommand& command, const ScriptPipeline& pipeline, const fs::path& folder) {
    for (const std::string& quoted : command.words) {
      const std::string word = without_quotes(quoted);
      if ((command.name == "cd" || command.name == "pushd") && !pipeline.in_substitution && !current_folder_)
        current_folder_ = resolve(word, folder);
      if (!is_assignment(word)) continue;
      const std::string name = word.substr(0, word.find('=')), value = word.substr(name.size() + 1);
      const std::optional<fs::path> path = resolve(value, folder);
      for (const std::string& use : {"$" + name, "${" + name + "}"}) {
        if (path) folders_[use] = path->native();
        if (!path && names_script(value)) script_names_.insert(use);
      }
    }
  }

  void scan_word(std::string word, const std::string& command, const fs::path& folder) {
    const bool assigns = is_assignment(word), sourced = command == "source" || command == ".";
    if (assigns || word.starts_with("--")) word.erase(0, word.find('=') + 1);
    std::error_code none;
    if (const std::optional<fs::path> path = resolve(word, folder)) {
      const bool only_names_folder = assigns || command == "cd" || command == "pushd" || command == "echo" ||
                                     command == "realpath" || command == "readlink";
      if (!only_names_folder || fs::is_regular_file(dir_ / *path, none)) add(*path, sourced);
    } else if (word.empty() || word.front() == '/' || word.size() > 255) {
      return;
    } else if (current_folder_ && fs::is_regular_file(dir_ / *current_folder_ / word, none)) {
      add((*current_folder_ / word).lexically_normal(), sourced);
    } else if ((sourced || command == "copy" || command == "<" || word.starts_with("./")) &&
               fs::is_regular_file(dir_ / word, none)) {
      report_missing(fs::path(word).lexically_normal(),
            "the script looks for it in the current folder: write \"$(dirname \"$0\")/NAME\"");
    }
  }

  void report_missing(const std::string& name, const char* why) { files_.emplace(name, ScriptFile{name, why}); }

  void add(const fs::path& path, bool sourced) {
    const std::string& name = path.native();
    std::error_code none;
    if (name == "." || name == "./") return report_missing("*", "the script uses its whole folder: name the files");
    if (*path.begin() == "..") return report_missing(name, "it is outside the folder of the script");
    if (name.find_first_of("$`") != std::string::npos) return report_missing(name, "its name is computed");
    if (fs::is_directory(dir_ / path, none)) return add_folder(path);
    if (fs::is_regular_file(dir_ / path, none)) return add_file(path, sourced);
    bool found = false;
    for (const fs::directory_entry& entry : fs::directory_iterator((dir_ / path).parent_path(), none))
      if (entry.is_regular_file(none) &&
          ::fnmatch(path.filename().c_str(), entry.path().filename().c_str(), FNM_PERIOD) == 0) {
        add_file(path.parent_path() / entry.path().filename(), false);
        found = true;
      }
    if (!found) report_missing(name, "there is no such file");
  }

  void add_folder(const fs::path& path) {
    std::vector<fs::path> found;
    std::error_code none;
    for (const fs::directory_entry& entry :
         fs::recursive_directory_iterator(dir_ / path, fs::directory_options::skip_permission_denied, none)) {
      if (entry.is_regular_file(none)) found.push_back(entry.path().lexically_relative(dir_));
      if (found.size() > kMaxFilesInFolder) return report_missing(path, "the folder has more than 1000 files");
    }
    for (const fs::path& file : found) add_file(file, false);
  }

  void add_file(const fs::path& path, bool sourced) {
    if (path == script_.filename()) return;
    ScriptFile& file = files_[path];
    const bool is_new_source = sourced && !file.sourced;
    file = {path, "", sourced || file.sourced};
    if (is_new_source) scan(unix_text(read_file_or_empty(dir_ / path)), "." / path.parent_path());
  }

  const fs::path script_, dir_;
  std::set<std::string> script_names_{"$0", "${0", "BASH_SOURCE"};  ///< expansions with the script's path
  std::map<std::string, std::string> folders_;                      ///< variables with a path beside it
  std::optional<fs::path> current_folder_;
  std::map<std::string, ScriptFile> files_;
};

}  // namespace

std::vector<ScriptFile> files_beside(const fs::path& script, std::string_view text) {
  FileFinder finder(fs::absolute(script));
  finder.scan(text, ".");
  return finder.files();
}

}  // namespace o2lab
