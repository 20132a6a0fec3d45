// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/checkpoint.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <ctime>
#include <set>
#include <vector>

#include "base/error.h"
#include "base/files/archive.h"
#include "base/text/parse_json.h"
#include "base/text/valid_text.h"

namespace o2lab {

namespace {

constexpr const char* kCheckpointInfoFile = "checkpoint.json";
constexpr std::chrono::hours kMaxUnusedAge = std::chrono::days(14);

/// Returns the disk space that the files in a directory occupy. Holes do not count, and neither do hard links
/// to the files in `counted`, to which the directory's files are added.
uint64_t bytes_on_disk(const fs::path& dir, std::set<ino_t>& counted) {
  uint64_t sum = 0;
  std::error_code ignored;
  for (const auto& entry : fs::directory_iterator(dir, ignored)) {
    struct stat file {};
    if (::stat(entry.path().c_str(), &file) == 0 && counted.insert(file.st_ino).second)
      sum += static_cast<uint64_t>(file.st_blocks) * 512;
  }
  return sum;
}

}  // namespace

SavedNode Checkpoint::node(int number) const {
  return {dir / fmt::format("node{}.changes", number), dir / fmt::format("node{}.devices", number)};
}

SavedNode Checkpoint::base(int number) const {
  return {dir / fmt::format("base{}.memory", number), dir / fmt::format("base{}.devices", number)};
}

fs::path Checkpoint::disk(int volume) const {
  return dir / disk_name(volume);
}

std::string Checkpoint::disk_name(int volume) {
  return fmt::format("shared{}.img", volume);
}

nlohmann::json events_to_replay(const std::vector<Event>& timeline) {
  nlohmann::json out = nlohmann::json::array();
  for (const Event& event : timeline) {
    // Drop the guest timestamps, because they do not apply to the run that restores the node.
    if (event.source != event_source::kTrace || !event.fields.contains("guest_s") ||
        event.is(event_type::kHeartbeat) || event.is(event_type::kSyslogLine))
      continue;
    nlohmann::json fields = event.fields;
    fields.erase("guest_s");
    out.push_back({{"node", event.node}, {"kind", event.kind}, {"fields", fields}});
  }
  return out;
}

bool has_recent_failure_marker(const fs::path& mark, const std::vector<fs::path>& builds) {
  struct stat marked {};
  if (::stat(mark.c_str(), &marked) != 0) return false;
  const auto at = [](const timespec& t) { return std::pair(t.tv_sec, t.tv_nsec); };
  if (std::time(nullptr) - marked.st_mtim.tv_sec >= 30 * 60) return false;
  return std::none_of(builds.begin(), builds.end(), [&](const fs::path& build) {
    struct stat built {};
    // Compare the ctime of the build, because a build that was copied into place keeps its old mtime.
    return ::stat(build.c_str(), &built) == 0 && at(built.st_ctim) > at(marked.st_mtim);
  });
}

void replay_events(const Checkpoint& from, EventLog& log) {
  for (const nlohmann::json& event : from.info.value("events", nlohmann::json::array())) {
    nlohmann::json fields = event.at("fields");
    fields["restored"] = true;
    log.add(event.at("node"), event_source::kTrace, event.at("kind"), std::move(fields));
  }
}

UniqueFd CheckpointStore::try_lock_checkpoint(const std::string& key, int kind) const {
  std::error_code error;
  fs::create_directories(dir_, error);
  // Checkpoints contain guest memory, so only the owner may read them.
  if (!error) fs::permissions(dir_, fs::perms::owner_all, error);
  UniqueFd fd(::open(lock_file(key).c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (error || !fd)
    fail(ErrorKind::environment, "{}: cannot be created: {}: set XDG_CACHE_HOME to a writable directory",
         lock_file(key).native(), error ? error.message() : std::strerror(errno));
  if (::flock(fd.get(), kind | LOCK_NB) == 0) return fd;
  if (errno != EWOULDBLOCK) fail_errno(fmt::format("lock {}", lock_file(key).native()));
  return {};
}

std::optional<CheckpointStore::Found> CheckpointStore::find(const std::string& key) {
  UniqueFd held = try_lock_checkpoint(key, LOCK_SH);
  if (!held) return std::nullopt;
  const fs::path dir = dir_ / key;
  const auto info = try_parse_json(read_file_or_empty(dir / kCheckpointInfoFile));
  if (!info.is_object()) return std::nullopt;
  std::error_code ignored;
  fs::last_write_time(dir / kCheckpointInfoFile, fs::file_time_type::clock::now(), ignored);
  return Found{std::move(held), Checkpoint{dir, info}};
}

std::optional<CheckpointStore::Writer> CheckpointStore::begin(const std::string& key) {
  UniqueFd held = try_lock_checkpoint(key, LOCK_EX);
  if (!held) return std::nullopt;
  const fs::path target = dir_ / key;
  const fs::path partial = dir_ / (key + ".part");
  std::error_code error;
  for (const fs::path& old : {target, partial}) fs::remove_all(old, error);
  fs::create_directory(partial, error);
  if (error) fail(ErrorKind::infra, "{}: cannot be created: {}", partial.native(), error.message());
  return Writer(std::move(held), partial, target);
}

CheckpointStore::Writer::Writer(UniqueFd lock, fs::path partial, fs::path target)
    : lock_(std::move(lock)), partial_(std::move(partial)), target_(std::move(target)) {}

CheckpointStore::Writer::~Writer() {
  std::error_code ignored;
  if (lock_) fs::remove_all(partial_, ignored);
}

void CheckpointStore::Writer::complete(const nlohmann::json& info) {
  write_file(partial_ / kCheckpointInfoFile, json_text(info, 2) + "\n");
  // After a crash of the host, a file with holes would look like a kernel bug in the restored node.
  for (const auto& entry : fs::directory_iterator(partial_))
    if (::fsync(open_to_read(entry.path()).get()) != 0)
      fail_errno(fmt::format("write {}", entry.path().native()));
  std::error_code error;
  fs::rename(partial_, target_, error);
  if (error) fail(ErrorKind::infra, "{}: cannot be renamed: {}", partial_.native(), error.message());
}

void CheckpointStore::remove(const std::string& key) {
  const UniqueFd held = try_lock_checkpoint(key, LOCK_EX);
  std::error_code ignored;
  if (held) fs::remove_all(dir_ / key, ignored);
}

void CheckpointStore::remove_unused(std::chrono::hours since) const {
  const auto used = fs::file_time_type::clock::now() - since;
  std::error_code error;
  std::vector<std::pair<std::string, UniqueFd>> held;
  for (const auto& entry : fs::directory_iterator(dir_, error)) {
    if (entry.last_write_time(error) > used ||
        fs::last_write_time(entry.path() / kCheckpointInfoFile, error) > used)
      return;
    if (entry.path().extension() != ".lock") continue;
    const std::string key = entry.path().stem();
    held.emplace_back(key, try_lock_checkpoint(key, LOCK_EX));
    if (!held.back().second) return;
  }
  if (held.empty()) return;
  // Remove only files that are named like checkpoint files. A process that has just opened one of these lock
  // files finds no checkpoint and boots its nodes.
  for (const auto& [key, fd] : held)
    for (const char* what : {"", ".part", ".failed", ".lock"}) fs::remove_all(dir_ / (key + what), error);
  fs::remove(dir_, error);
}

void CheckpointStore::prune(uint64_t max_bytes) {
  struct CacheEntry {
    fs::file_time_type used;
    std::string key;
  };
  std::vector<CacheEntry> all;
  std::error_code ignored;
  for (const auto& entry : fs::directory_iterator(dir_, ignored)) {
    if (!entry.is_directory()) continue;
    const std::string key = entry.path().stem();
    if (entry.path().extension() == ".part") {
      if (const UniqueFd held = try_lock_checkpoint(key, LOCK_EX)) fs::remove_all(entry.path(), ignored);
      continue;
    }
    all.push_back({fs::last_write_time(entry.path() / kCheckpointInfoFile, ignored), key});
  }
  std::sort(all.begin(), all.end(), [](const CacheEntry& a, const CacheEntry& b) { return a.used > b.used; });
  uint64_t sum = 0;
  std::set<ino_t> counted;
  for (const CacheEntry& one : all) {
    sum += bytes_on_disk(dir_ / one.key, counted);
    // Keep the lock file. Another process may have it open, and a new file would be a different lock.
    if (sum > max_bytes) remove(one.key);
  }
  for (const auto& host : fs::directory_iterator(dir_.parent_path(), ignored)) {
    if (!host.is_directory() || host.path().filename() == dir_.filename()) continue;
    try {
      CheckpointStore(host.path()).remove_unused(kMaxUnusedAge);
    } catch (const std::exception&) {
      // The checkpoint directory of another host may belong to another user and be impossible to remove. That
      // does not affect this host's checkpoints.
    }
  }
}

}  // namespace o2lab
