// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/shards/merged_files.h"

#include <sys/resource.h>

#include "base/error.h"

namespace o2lab {

namespace {

/// Copies the directory of a case. Uses hard links if both paths are on the same file system.
void link_or_copy_case_dir(const fs::path& from, const fs::path& to) {
  std::error_code error;
  if (!fs::exists(from, error)) return;  // a skipped case has no directory
  fs::create_directories(to.parent_path(), error);
  fs::copy(from, to, fs::copy_options::recursive | fs::copy_options::create_hard_links, error);
  if (error) {
    fs::remove_all(to, error);
    fs::copy(from, to, fs::copy_options::recursive, error);
  }
  if (error) fail(ErrorKind::infra, "{} to {}: {}", from.native(), to.native(), error.message());
}

}  // namespace

void raise_open_file_limit() {
  if (rlimit files{}; ::getrlimit(RLIMIT_NOFILE, &files) == 0) {
    files.rlim_cur = files.rlim_max;
    ::setrlimit(RLIMIT_NOFILE, &files);
  }
}

std::vector<CaseEvents> write_merged_cases(MergedRun& merged, const fs::path& dir) {
  std::error_code error;
  fs::remove_all(dir, error);
  fs::create_directories(dir / "cases", error);
  if (error) fail(ErrorKind::environment, "{}: cannot be created: {}", dir.native(), error.message());
  for (const auto& [from, to] : merged.case_dirs_to_copy) link_or_copy_case_dir(from, dir / to);
  add_missing_incidents(merged.run, merged.events);
  write_merged_verdicts(merged.run, dir);
  merged.events.write(dir / "events.jsonl", merged.run.wall_offset);
  return split_events_by_case(merged.run, std::move(merged.events));
}

}  // namespace o2lab
