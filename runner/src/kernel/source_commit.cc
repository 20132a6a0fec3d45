// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/source_commit.h"

#include <unistd.h>

#include "base/process/process.h"
#include "base/text/strings.h"
#include "kernel/build_record.h"

namespace o2lab {

void record_source_commit(const fs::path& kernel_dir) {
  const BuildRecord record = read_build_record(kernel_dir);
  if (!record.is_valid || ::access(kernel_dir.c_str(), W_OK) != 0) return;
  const fs::path tree = record.source.path;
  std::error_code ignored;
  if (record.source.kind != "tree" || !fs::exists(tree / ".git", ignored)) return;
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
