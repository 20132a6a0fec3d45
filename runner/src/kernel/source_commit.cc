// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/source_commit.h"

#include <unistd.h>

#include "base/process/process.h"
#include "base/text/parse_json.h"
#include "base/text/strings.h"

namespace o2lab {

void record_source_commit(const fs::path& kernel_dir) {
  const nlohmann::json info = try_parse_json(read_file_or_empty(kernel_dir / "build.json"));
  if (!info.is_object() || ::access(kernel_dir.c_str(), W_OK) != 0) return;
  const nlohmann::json source = info.value("source", nlohmann::json::object());
  const fs::path tree = source.value("path", "");
  std::error_code ignored;
  if (source.value("kind", "") != "tree" || !fs::exists(tree / ".git", ignored)) return;
  const ProgramResult status =
      run_program({"git", "--no-optional-locks", "-C", tree, "status", "--porcelain=v2", "--branch",
                   "--no-ahead-behind", "--untracked-files=no"},
                  Deadline::in_host_time(10min));
  std::string commit;
  bool is_dirty = false;
  for (const std::string& line : split_lines(status.out)) {
    if (line.starts_with("# branch.oid ") && !line.ends_with("(initial)")) commit = split_words(line).back();
    is_dirty = is_dirty || line.starts_with("1 ") || line.starts_with("2 ") || line.starts_with("u ");
  }
  if (is_dirty && !commit.empty()) commit += kDirtySuffix;
  if (commit != source_commit_of(kernel_dir)) write_file(kernel_dir / "commit", commit + "\n");
}

std::string source_commit_of(const fs::path& kernel_dir) {
  return first_line(read_file_or_empty(kernel_dir / "commit"));
}

}  // namespace o2lab
