// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/changed_files.h"

#include <fmt/ranges.h>
#include <unistd.h>

#include <set>

#include "base/process/process.h"
#include "base/text/strings.h"
#include "kernel/build_record.h"

namespace o2lab {

namespace {

constexpr const char* kChangedFilesName = "changed-files";

std::set<std::string> files_changed_in_git_tree(const fs::path& tree) {
  const auto git = [&](std::vector<std::string> arguments) {
    // The root commit of an imported tarball adds every file.
    arguments.insert(arguments.begin(),
                     {"git", "-C", tree, "-c", "log.showRoot=false", "--no-optional-locks"});
    const ProgramResult result = run_program(arguments, Deadline::in_host_time(10min));
    // A run that knows of no change says what it omits.
    return result.status.ok() ? result.out : "";
  };
  std::vector<std::string> log{"log",          "-n1000", "--format=", "--name-only",
                               "--no-renames", "HEAD",   "--not",     "--tags"};
  // The commits of a topic branch are still the user's after a push.
  if (const std::string branch = first_line(git({"branch", "--show-current"}));
      branch != "master" && branch != "main")
    log.push_back("--exclude=*/" + branch);
  log.insert(log.end(), {"--remotes", "--"});
  std::set<std::string> out;
  for (const std::string& file : split_lines(git(log)))
    if (!file.empty()) out.insert(file);
  // Unlike `git diff`, this command does not write the index.
  for (const std::string& line :
       split_lines(git({"status", "--porcelain", "--no-renames", "--untracked-files=no"})))
    if (line.size() > 3) out.insert(line.substr(3));
  return out;
}

}  // namespace

void record_changed_files(const fs::path& kernel_dir) {
  const BuildRecord record = read_build_record(kernel_dir);
  if (!record.is_valid || ::access(kernel_dir.c_str(), W_OK) != 0) return;
  const fs::path source = record.source.path;
  if (source.empty()) return;
  // The directory of `make O=` has a link to its source.
  for (const fs::path& tree : {source / "source", source})
    if (std::error_code ignored; fs::exists(tree / ".git", ignored))
      return write_file(kernel_dir / kChangedFilesName,
                        fmt::format("{}", fmt::join(files_changed_in_git_tree(tree), "\n")));
}

std::vector<std::string> changed_files_of(const fs::path& kernel_dir) {
  const BuildRecord record = read_build_record(kernel_dir);
  if (!record.is_valid) return {};
  std::vector<std::string> out = split_lines(read_file_or_empty(kernel_dir / kChangedFilesName));
  out.insert(out.end(), record.changed_files.begin(), record.changed_files.end());
  return out;
}

bool is_cluster_code(const std::string& path) {
  return path.starts_with("fs/ocfs2/") || path.starts_with("fs/gfs2/") || path.starts_with("fs/dlm/");
}

}  // namespace o2lab
