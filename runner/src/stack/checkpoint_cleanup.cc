// SPDX-License-Identifier: GPL-2.0-or-later
#include "stack/checkpoint_cleanup.h"

#include <algorithm>

#include "stack/checkpoint_key.h"

namespace o2lab {

namespace {

constexpr const char* kCheckpointInfoName = "checkpoint.json";

/// Returns the complete checkpoints in `dir`. Unlike CheckpointStore::find(), it does not mark them as used.
std::vector<Checkpoint> list_checkpoints(const fs::path& dir) {
  std::vector<Checkpoint> out;
  std::error_code ignored;
  for (const auto& entry : fs::directory_iterator(dir, ignored)) {
    if (entry.path().has_extension()) continue;
    auto info = nlohmann::json::parse(read_file_or_empty(entry.path() / kCheckpointInfoName), nullptr, false);
    if (info.is_object()) out.push_back({entry.path(), std::move(info)});
  }
  return out;
}

bool has_earlier_format(const Checkpoint& checkpoint) {
  return checkpoint.info.value(nlohmann::json::json_pointer("/inputs/format"), 0) < kCheckpointFormatVersion;
}

}  // namespace

std::vector<std::string> base_keys(const Checkpoint& checkpoint) {
  return checkpoint.info.value("bases", std::vector<std::string>());
}

void remove_bases_and_dependents(const fs::path& dir, const std::vector<std::string>& bases) {
  CheckpointStore store(dir);
  for (const std::string& base : bases) store.remove(base);
  for (const Checkpoint& checkpoint : list_checkpoints(dir))
    if (const auto keys = base_keys(checkpoint); std::ranges::find_first_of(keys, bases) != keys.end())
      store.remove(checkpoint.dir.filename());
}

bool has_only_outdated_checkpoints(const fs::path& dir) {
  const std::vector<Checkpoint> all = list_checkpoints(dir);
  return !all.empty() && std::ranges::all_of(all, has_earlier_format);
}

void remove_outdated_checkpoints(const fs::path& dir) {
  const auto a_day_ago = fs::file_time_type::clock::now() - std::chrono::days(1);
  std::error_code ignored;
  for (const Checkpoint& checkpoint : list_checkpoints(dir))
    if (has_earlier_format(checkpoint) &&
        fs::last_write_time(checkpoint.dir / kCheckpointInfoName, ignored) < a_day_ago)
      CheckpointStore(dir).remove(checkpoint.dir.filename());
}

}  // namespace o2lab
