// SPDX-License-Identifier: GPL-2.0-or-later
// `o2lab cache` shows what the cache holds, and removes what has not been used for some days.
#include "kernel/cache.h"

#include <fmt/format.h>

#include <map>
#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/text/valid_text.h"
#include "cli/command.h"
#include "worker/lab_record.h"

namespace o2lab {

namespace {

struct CacheTotals {
  size_t count = 0;
  uint64_t bytes = 0, expired_bytes = 0;

  void add(const CacheItem& item, std::chrono::days max_age) {
    ++count;
    bytes += item.bytes;
    if (item.is_expired(max_age)) expired_bytes += item.bytes;
  }
  void print(const std::string& kind) const {
    fmt::print("{:<16} {:>7} {:>8} {:>13}\n", kind, count, bytes >> 20, expired_bytes >> 20);
  }
};

void print_cache_table(const std::vector<CacheItem>& items, std::chrono::days max_age) {
  std::map<std::string, CacheTotals> by_kind;
  CacheTotals all;
  for (const CacheItem& item : items) {
    by_kind[item.kind].add(item, max_age);
    all.add(item, max_age);
  }
  fmt::print("{}\n{:<16} {:>7} {:>8} {:>13}\n", cache_dir().native(), "kind", "entries", "MiB",
             "MiB to prune");
  for (const auto& [kind, totals] : by_kind) totals.print(kind);
  all.print("total");
}

void print_cache_json(const std::vector<CacheItem>& items, std::chrono::days max_age) {
  nlohmann::ordered_json out = nlohmann::ordered_json::array();
  for (const CacheItem& item : items)
    out.push_back({{"path", item.path.native()},
                   {"kind", item.kind},
                   {"bytes", item.bytes},
                   {"unused_days", std::chrono::floor<std::chrono::days>(item.unused_for).count()},
                   {"linked", item.is_linked},
                   {"expired", item.is_expired(max_age)}});
  fmt::print("{}\n", json_text(out, 2));
}

}  // namespace

int cache_command(Args& args) {
  bool prune = false, json = false;
  int days = static_cast<int>(kDefaultCacheAge.count());
  std::vector<std::string> others;
  args.add_flag(
      "--prune", prune,
      "Remove the entries that have not been used for --days. The current flavours and images of this checkout stay, with their sources");
  args.add("--days", days, "Number of days after which an unused entry expires")
      .in_range(0, 1000000)
      .shows_default();
  args.add("--checkout", others, "Also keep the current builds of this checkout. May be repeated")
      .shows_type("DIR")
      .existing_directory()
      .repeatable();
  args.add_flag("--json", json, "Print each entry as JSON; with --prune, each removed entry");
  if (!args.parse()) return 0;
  if (prune && days == 0 && !running_labs().empty())
    fail(ErrorKind::input,
         "--days 0 could remove the kernel of a running lab: stop the lab, or use --days 1");
  std::vector<fs::path> checkouts(others.begin(), others.end());
  checkouts.push_back(repository_root());
  const std::chrono::days max_age(days);
  const std::vector<CacheItem> items =
      prune ? prune_cache(cache_dir(), checkouts, max_age) : list_cache(cache_dir(), checkouts);
  if (json)
    print_cache_json(items, max_age);
  else if (prune)
    fmt::print("removed {} entries from {} that were not used for {} days\n", items.size(),
               cache_dir().native(), days);
  else
    print_cache_table(items, max_age);
  return 0;
}

}  // namespace o2lab
