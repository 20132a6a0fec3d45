// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/night.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>

#include "base/error.h"
#include "base/files/installed.h"
#include "base/files/paths.h"
#include "base/text/parse_json.h"
#include "base/text/pattern.h"
#include "base/text/strings.h"
#include "commands/nightly/shards/night_plan.h"
#include "kernel/cache.h"
#include "report/formats/json.h"

namespace o2lab {

Night::Night(NightOptions given, const StopFd& stop)
    : options(std::move(given)),
      children(stop, parallel_worker_count(parse_number<int>(options.jobs).value_or(0), Accel::automatic)) {
  std::error_code ignored;
  fs::create_directories(options.dir, ignored);
  if (!fs::is_directory(options.dir, ignored) || ::access(options.dir.c_str(), W_OK) != 0)
    fail(ErrorKind::environment, "{}: cannot write to this directory: choose another with --dir",
         options.dir.native());
  // night-latest.sh of earlier releases wrote the name of the requested or unfinished night to this file.
  for (const std::string& wanted : lines_of_file(options.dir / "wanted")) {
    if (fs::exists(options.dir / wanted / "plan.json"))
      replace_link(options.dir / "latest", wanted);
    else
      write_lines(options.dir / "requested", {});
    fs::remove(options.dir / "wanted");
  }
  if (fs::exists(options.dir / "plan.json"))
    dir = options.dir;
  else if (fs::exists(options.dir / "latest/shards") || fs::exists(options.dir / "latest/plan.json"))
    dir = fs::canonical(options.dir / "latest");
}

int Night::shard_count() const {
  return parse_number<int>(first_line(read_file_or_empty(dir / "shards"))).value_or(1);
}

std::string Night::base() const {
  return first_line(read_file_or_empty(dir / "base.commit"));
}

bool Night::is_selected(const Configuration& row) const {
  return options.only.empty() || std::ranges::count(options.only, row.name) > 0;
}

fs::path Night::shard_dir_of(const Configuration& row) const {
  return dir_of(row) / fmt::format("shard-{}", shard);
}

fs::path Night::shard_file(int index, const char* suffix) const {
  return dir / fmt::format("shard-{}.{}", index, suffix);
}

fs::path Night::root_of(const Configuration& row, const std::string& variant) const {
  if (row.is_planned) return repository_root();
  return options.dir / "roots" / (variant.empty() ? row.name : row.name + "+" + variant);
}

fs::path Night::history_file_of(const Configuration& row) const {
  return options.dir / "history" / row.name / "history.db";
}

void Night::start(int shards, const std::string& last_reported) {
  const std::string last = std::max(name(), last_reported);
  TimePoint time = Clock::now();
  // A name must not be used twice, even if the nights follow within a second and the older one is removed.
  while (fs::exists(options.dir / compact_utc_time(time)) ||
         (compact_utc_time(time) <= last && last < compact_utc_time(time + 10min)))
    time += 1s;
  dir = options.dir / compact_utc_time(time);
  write_lines(dir / "shards", {std::to_string(shards)});
  for (const fs::path& root : entries_matching(options.dir / "roots", "*+*")) fs::remove_all(root);
  replace_link(options.dir / "latest", name());
  fs::remove(options.dir / "requested");
  if (options.keep) prune_nights(*options.keep);
  fmt::print("== nightly run {}\n", dir.native());
}

void Night::store_table() const {
  write_file(dir / "table.json", pretty_json(table));
}

bool Night::load_table() {
  if (has_plan()) {
    load_plan(*this);
    return true;
  }
  const nlohmann::json stored = try_parse_json(read_file_or_empty(dir / "table.json"));
  if (stored.is_array()) stored.get_to(table);
  return stored.is_array();
}

std::vector<std::string> Night::kept_nights() const {
  std::vector<std::string> out;
  for (const fs::path& one : entries_matching(options.dir, "[0-9]???????T??????Z"))
    if (fs::exists(one / "shards")) out.push_back(one.filename());
  return out;
}

void Night::prune_nights(int count) const {
  const std::vector<std::string> nights = kept_nights();
  for (size_t i = 0; i + static_cast<size_t>(count) < nights.size(); ++i) {
    // The latest night is not the newest if the clock was set back.
    if (nights[i] == name()) continue;
    fmt::print("== removing the old nightly run {}\n", nights[i]);
    fs::remove_all(options.dir / nights[i]);
  }
}

void Night::prune_builds(int days) const {
  std::vector<fs::path> checkouts = entries_matching(options.dir / "roots", "*");
  checkouts.push_back(repository_root());
  if (const size_t count = prune_cache(cache_dir(), checkouts, std::chrono::days(days)).size(); count > 0)
    fmt::print("== removed {} entries from {} that were not used for {} days\n", count, cache_dir().native(),
               days);
}

void Night::require_free_space() const {
  constexpr uint64_t kMinMib = 512;
  if (const uint64_t mib = free_bytes(options.dir) >> 20; mib < kMinMib)
    fail(ErrorKind::environment,
         "{}: no space: {} MiB free, {} MiB are needed: free some, or lower --keep-nights",
         options.dir.native(), mib, kMinMib);
}

bool Night::is_any_shard_running() const {
  return std::ranges::any_of(entries_matching(options.dir, "lock-[0-9]*"),
                             [](const fs::path& file) { return !try_inherited_lock(file); });
}

ChildCommand Night::command(const Configuration& row, const fs::path& root,
                            std::vector<std::string> argv) const {
  ChildCommand out{std::move(argv), row.variables};
  out.env["O2LAB_ROOT"] = root;
  out.env["O2LAB_KEEP_CACHE"] = "yes";
  if (row.is_planned) {
    out.env["GTEST_TOTAL_SHARDS"] = std::to_string(shard_count());
    out.env["GTEST_SHARD_INDEX"] = std::to_string(shard);
  }
  if (row.source().ends_with("@latest") && fs::exists(dir_of(row) / "uses-recorded-version"))
    out.env["KERNEL_SRC"] = row.source().substr(0, row.source().rfind('@'));
  return out;
}

ChildCommand Night::o2lab(const Configuration& row, const fs::path& root,
                          std::vector<std::string> arguments) const {
  arguments.insert(arguments.begin(), o2lab_program());
  ChildCommand out = command(row, root, std::move(arguments));
  out.env["O2LAB_KEEP_BUILDS"] = "yes";
  out.stop = ChildCommand::Stop::leader;
  return out;
}

ChildCommand Night::o2lab_with_budget(const Configuration& row, const fs::path& root,
                                      std::vector<std::string> arguments) const {
  ChildCommand out = o2lab(row, root, std::move(arguments));
  out.stop = ChildCommand::Stop::itself;
  out.labs = LabUse::many;
  return out;
}

UniqueFd try_inherited_lock(const fs::path& file) {
  UniqueFd fd(::open(file.c_str(), O_RDWR | O_CREAT, 0644));
  if (!fd) fail_errno("open " + file.native());
  // Some shared file systems have no locks.
  if (::flock(fd.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) fd.reset();
  return fd;
}

std::vector<fs::path> entries_matching(const fs::path& dir, const std::string& pattern) {
  std::vector<fs::path> out;
  std::error_code ignored;
  for (const fs::directory_entry& entry : fs::directory_iterator(dir, ignored))
    if (wildcard_matches(pattern, entry.path().filename())) out.push_back(entry.path());
  std::ranges::sort(out);
  return out;
}

std::vector<std::string> lines_of_file(const fs::path& file) {
  std::vector<std::string> out = split_lines(read_file_or_empty(file));
  std::erase(out, "");
  return out;
}

void write_lines(const fs::path& file, const std::vector<std::string>& lines) {
  std::string text;
  for (const std::string& line : lines) text += line + "\n";
  fs::create_directories(file.parent_path());
  write_file(file, text);
}

void append_line(const fs::path& file, const std::string& line) {
  write_lines(file, concatenated({lines_of_file(file), {line}}));
}

void replace_link(const fs::path& link, const fs::path& target) {
  const fs::path temporary = fmt::format("{}.{}", link.native(), ::getpid());
  fs::create_directories(link.parent_path());
  fs::remove(temporary);
  fs::create_symlink(target, temporary);
  fs::rename(temporary, link);
}

std::string compact_utc_time(TimePoint time) {
  std::string out = wall_time(time).substr(0, 19) + "Z";
  std::erase_if(out, [](char c) { return c == '-' || c == ':'; });
  return out;
}

std::vector<std::string> concatenated(std::initializer_list<std::vector<std::string>> lists) {
  std::vector<std::string> out;
  for (const std::vector<std::string>& list : lists) out.insert(out.end(), list.begin(), list.end());
  return out;
}

}  // namespace o2lab
