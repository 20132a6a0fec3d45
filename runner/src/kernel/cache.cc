// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/cache.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <set>

#include "base/files/sha256.h"
#include "base/files/temporary_dir.h"
#include "base/text/pattern.h"
#include "base/text/strings.h"
#include "kernel/build_record.h"
#include "kernel/build_request.h"

namespace o2lab {

namespace {

struct CachePlace {
  const char* kind;
  const char* pattern;  ///< relative to the cache
};

constexpr std::array<CachePlace, 16> kCachePlaces{{
    {"kernels", "kernel/*-*"},
    {"kernel packages", "kernel/stock/*"},
    {"kernel packages", "kernel/packages/*"},
    {"kernel sources", "kernel/src/*"},
    {"kernel sources", "kernel/debian/*source*"},
    {"kernel objects", "kernel/work/*"},
    {"patches", "kernel/input/*"},
    {"patches", "kernel/fixes/*"},
    {"images", "image/*"},
    {"layers", "layer/*"},
    {"checkpoints", "checkpoints/*/*"},
    {"package lists", "apt/*"},
    {"results of try", "try/*"},
    {"compiled cases", "cases/*"},
    {"compiled cases", "reproducers/*"},
    {"ccache", "ccache"},
}};

std::vector<fs::path> sorted_children_of(const fs::path& dir) {
  std::vector<fs::path> out;
  std::error_code error;
  for (fs::directory_iterator at(dir, error), end; !error && at != end; at.increment(error))
    out.push_back(at->path());
  std::ranges::sort(out);
  return out;
}

std::vector<fs::path> cache_paths_matching(const fs::path& cache, const char* pattern) {
  std::vector<fs::path> paths{cache};
  std::error_code ignored;
  for (const std::string& component : split_at(pattern, '/'))
    for (const fs::path& dir : std::exchange(paths, {}))
      for (const fs::path& path : sorted_children_of(dir))
        // A lock file stays, because a new file of the same name would be a different lock.
        if (wildcard_matches(component, path.filename().native()) && !path.native().ends_with(".lock") &&
            !fs::is_symlink(path, ignored))
          paths.push_back(path);
  return paths;
}

/// Returns the builds that the checkouts link to, and the sources, packages and objects of those builds.
std::set<fs::path> linked_cache_paths(const fs::path& cache, const std::vector<fs::path>& checkouts) {
  std::set<fs::path> out;
  std::error_code ignored;
  for (const fs::path& checkout : checkouts)
    for (const char* links : {"build/kernel", "build/image"})
      for (const fs::path& link : sorted_children_of(checkout / links)) {
        // Commands leave a link for each variant, bug and package that has ever run, and rebuild these
        // quickly.
        static const Pattern on_demand("@|-bug-|-prefixes|^(try|bisect|binary|debian)-");
        if (on_demand.find_first(link.filename().native())) continue;
        out.insert(fs::canonical(link, ignored));
        const BuildRecord record = read_build_record(link);
        if (!record.is_valid) continue;
        // The cache has the only copy of a series that came from a pipe.
        out.insert(fs::weakly_canonical(read_build_request(checkout, link.filename())["SERIES"], ignored)
                       .parent_path());
        const BuildSource& source = record.source;
        // This is the field `key` of kernel-config/lib/source.sh.
        std::string key = source.kind == "tree" ? fmt::format("tree-{:.12}", sha256_of(source.path + "\n"))
                                                : "debian-" + source.version;
        std::ranges::replace(key, '~', '_');
        for (const std::string& input : {"src/" + key, fmt::format("src/{}-ocfs2", key),
                                         fmt::format("work/{}-{}", record.flavour.value_or(""), key),
                                         fmt::format("debian/linux-source-{}.tar.xz", source.version),
                                         "stock/" + record.release, record.all_modules})
          out.insert(cache / "kernel" / input);
      }
  return out;
}

/// Sets the size and the age. Any read or write of a file counts as a use, whichever checkout or release made
/// it.
void measure_cache_item(CacheItem& item, std::set<ino_t>& counted) {
  using std::chrono::seconds;
  // With the mount option relatime, an access time may be a day older than the last access.
  constexpr seconds kAccessTimeLag = std::chrono::days(1);
  seconds last_use{};
  const auto add = [&](const fs::path& path) {
    struct stat status {};
    if (::lstat(path.c_str(), &status) != 0) return;
    if (status.st_nlink == 1 || counted.insert(status.st_ino).second)
      item.bytes += static_cast<uint64_t>(status.st_blocks) * 512;
    last_use = std::max(last_use, seconds(status.st_mtime));
    // The runner reads checkpoint.json of unused checkpoints too, and updates its modification time at each
    // use.
    if (S_ISREG(status.st_mode) && path.filename() != "checkpoint.json")
      last_use = std::max(last_use, seconds(status.st_atime) + kAccessTimeLag);
  };
  add(item.path);
  std::error_code error;
  for (fs::recursive_directory_iterator at(item.path, error), end; !error && at != end; at.increment(error))
    add(at->path());
  const auto now = std::chrono::file_clock::to_sys(std::chrono::file_clock::now()).time_since_epoch();
  item.unused_for = std::max(seconds(0), std::chrono::duration_cast<seconds>(now) - last_use);
}

/// A build or a run locks either one item, or the directory of all items of a kind.
UniqueFd open_lock_of_cache_item(const fs::path& item) {
  for (const fs::path& file : {fs::path(item.native() + ".lock"), fs::path(item).replace_extension(".lock"),
                               item / ".lock", item.parent_path() / ".lock"})
    if (UniqueFd fd(::open(file.c_str(), O_RDWR | O_CLOEXEC)); fd) return fd;
  return {};
}

}  // namespace

std::vector<CacheItem> list_cache(const fs::path& cache, const std::vector<fs::path>& checkouts) {
  const fs::path root = fs::canonical(cache);
  const std::set<fs::path> linked = linked_cache_paths(root, checkouts);
  std::vector<CacheItem> out;
  std::set<ino_t> counted;
  for (const CachePlace& place : kCachePlaces)
    for (const fs::path& path : cache_paths_matching(root, place.pattern)) {
      out.push_back({.path = path, .kind = place.kind, .is_linked = linked.contains(path)});
      measure_cache_item(out.back(), counted);
    }
  return out;
}

std::vector<CacheItem> prune_cache(const fs::path& cache, const std::vector<fs::path>& checkouts,
                                   std::chrono::days max_age) {
  // A build takes an item for complete if it exists, so a removal that is cut short must not leave a part of
  // it.
  const TemporaryDir trash(cache / "pruned");
  std::vector<CacheItem> removed;
  for (const CacheItem& item : list_cache(cache, checkouts)) {
    if (!item.is_expired(max_age)) continue;
    const UniqueFd lock = open_lock_of_cache_item(item.path);
    if (lock && ::flock(lock.get(), LOCK_EX | LOCK_NB) != 0) continue;
    std::error_code error;
    fs::rename(item.path, trash.path() / std::to_string(removed.size()), error);
    if (!error) removed.push_back(item);
  }
  return removed;
}

void prune_cache_if_due(const fs::path& cache, const fs::path& checkout) {
  const fs::path stamp = cache / "last-pruned";
  std::error_code is_new;
  const fs::file_time_type last = fs::last_write_time(stamp, is_new);
  if (::access(cache.c_str(), W_OK) != 0 ||
      (!is_new && std::chrono::file_clock::now() - last < std::chrono::weeks(1)))
    return;
  write_file(stamp, "");
  if (is_new) return;
  if (const size_t count = prune_cache(cache, {checkout}, kDefaultCacheAge).size(); count > 0)
    fmt::print(stderr, "o2lab: removed {} entries from {} that were not used for {} days\n", count,
               cache.native(), kDefaultCacheAge.count());
}

}  // namespace o2lab
