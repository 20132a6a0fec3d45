// SPDX-License-Identifier: GPL-2.0-or-later
#include "sweep/sweep_state.h"

#include <algorithm>

#include "base/error.h"
#include "base/text/parse_json.h"
#include "base/text/pattern.h"
#include "base/text/valid_text.h"
#include "sweep/point_order.h"

namespace o2lab {

void to_json(nlohmann::json& out, const SweepSettings& settings) {
  out = {{"scenarios", settings.scenarios},
         {"point_patterns", settings.point_patterns},
         {"kernel", settings.kernel},
         {"topology", settings.topology},
         {"recovery_master", settings.recovery_master},
         {"is_exhaustive", settings.is_exhaustive},
         {"is_strict", settings.is_strict},
         {"shard_index", settings.shard_index},
         {"shard_count", settings.shard_count},
         {"disturbances", settings.disturbances},
         {"functions", settings.functions}};
}

void from_json(const nlohmann::json& in, SweepSettings& settings) {
  settings = {in.at("scenarios"),
              in.at("point_patterns"),
              in.at("kernel"),
              in.at("topology"),
              in.at("recovery_master"),
              in.at("is_exhaustive"),
              in.at("is_strict"),
              in.at("shard_index"),
              in.at("shard_count"),
              in.value("disturbances", SweepSettings().disturbances),
              in.value("functions", SweepSettings().functions)};
}

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(SweepFinding, name, cause, point, text, chart, repetition,
                                                is_confirmed, accel_and_clock, earlier_points, parked_task,
                                                is_of_batch)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(SweepState, settings, recorded_events, points, findings,
                                   repeatable_scenarios, resets_omitted_for)

namespace {

constexpr const char* kSweepStateFile = "sweep.json";
/// Schema 1 has only kill points. Its readers would take any other point for one.
constexpr int kSweepStateSchema = 2;

}  // namespace

bool SweepSettings::selects(const SweepPoint& point) const {
  return static_cast<int>(stable_hash_of(point.full_name()) >> 8) % shard_count == shard_index &&
         (point_patterns.empty() || std::ranges::any_of(point_patterns, [&](const std::string& pattern) {
            return wildcard_matches(pattern, point.name) || wildcard_matches(pattern, point.full_name());
          }));
}

void SweepState::save(const fs::path& run_dir) const {
  nlohmann::json all = *this;
  all["schema"] = kSweepStateSchema;
  write_file(run_dir / kSweepStateFile, json_text(all) + "\n");
}

SweepState SweepState::load(const fs::path& run_dir) {
  const fs::path file = run_dir / kSweepStateFile;
  if (std::error_code ignored; !fs::is_regular_file(file, ignored))
    fail(ErrorKind::input, "--resume {}: there is no {}: name the directory of a run of `o2lab sweep`",
         run_dir.native(), kSweepStateFile);
  try {
    nlohmann::json all = parse_json(read_file(file));
    if (all.at("schema") == 1)
      all["repeatable_scenarios"] = nlohmann::json::array();
    else if (all.at("schema") != kSweepStateSchema)
      fail(ErrorKind::input, "it was written by a newer o2lab");
    if (all.at("settings").at("shard_count") < 1) fail(ErrorKind::input, "it has no shard");
    all.emplace("resets_omitted_for", "");
    return all.get<SweepState>();
  } catch (const std::exception& error) {
    fail(ErrorKind::input, "--resume: {}: {}: start a new run", file.native(), error.what());
  }
}

SweepPosition::SweepPosition(fs::path file) : file_(std::move(file)) {
  const nlohmann::json stored = try_parse_json(read_file_or_empty(file_));
  if (!stored.is_object()) return;
  for (const auto& [name, turn] : stored.items())
    if (turn.is_number_integer()) latest_turn_ = std::max(latest_turn_, turns_[name] = turn);
}

int64_t SweepPosition::turn_of(const SweepPoint& point) const {
  const auto found = turns_.find(point.full_name());
  return found == turns_.end() ? 0 : found->second;
}

void SweepPosition::save() const {
  write_file(file_, json_text(nlohmann::json(turns_), 1) + "\n");
}

}  // namespace o2lab
