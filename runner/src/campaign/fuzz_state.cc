// SPDX-License-Identifier: GPL-2.0-or-later
#include "campaign/fuzz_state.h"

#include <algorithm>

#include "base/error.h"
#include "base/text/parse_json.h"
#include "base/text/valid_text.h"

namespace o2lab {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(FuzzSettings, file_system, kernel, reference, seed, seconds,
                                                shard_index, shard_count, nodes, is_strict, has_failovers)

namespace {

constexpr const char* kFuzzStateFile = "fuzz.json";
constexpr const char* kFuzzTrialDir = "fuzz-trials";
constexpr int kFuzzStateSchema = 1;
constexpr int64_t kVolumesPerJob = 1000;

}  // namespace

FuzzJob FuzzState::next_job(const std::vector<KnownFuzzBug>& known, double seconds) {
  const int64_t first = (job_count++ * settings.shard_count + settings.shard_index) * kVolumesPerJob;
  FuzzJob job{settings.file_system, settings.seed, first, first + kVolumesPerJob, seconds, known};
  job.nodes = settings.nodes;
  job.has_failovers = settings.has_failovers;
  job.failover_lead = counters.failover_lead();
  job.known.insert(job.known.end(), learned.begin(), learned.end());
  if (!suspects.empty()) {
    job.suspects.push_back(suspects.front());
    suspects.pop_front();
  }
  return job;
}

void FuzzState::absorb(const FuzzJob& job) {
  counters += job.counters;
  suspects.insert(suspects.begin(), job.suspects.begin(), job.suspects.end());
  for (const ShrunkFinding& shrunk : job.shrunk) {
    auto bug =
        std::ranges::find_if(bugs, [&](const FuzzBug& one) { return is_duplicate_of(one.shrunk, shrunk); });
    if (bug == bugs.end()) {
      std::string name = name_of(shrunk);
      for (int suffix = 2; std::ranges::count(bugs, name, &FuzzBug::name) > 0; ++suffix)
        name = fmt::format("{}-{}", name_of(shrunk), suffix);
      bug = bugs.insert(bugs.end(), {name, shrunk});
    } else {
      ++counters.hits[bug->name];
      if (std::ranges::count(bug->other_symptoms, shrunk.finding.symptom) == 0 &&
          shrunk.finding.symptom != bug->shrunk.finding.symptom)
        bug->other_symptoms.push_back(shrunk.finding.symptom);
    }
    std::ranges::copy(predicates_for(bug->name, shrunk), std::back_inserter(learned));
  }
}

void FuzzState::save(const fs::path& run_dir) const {
  nlohmann::json all{
      {"schema", kFuzzStateSchema}, {"settings", settings},           {"elapsed_seconds", elapsed_seconds},
      {"job_count", job_count},     {"counters", counters},           {"suspects", suspects},
      {"learned", learned},         {"bugs", nlohmann::json::array()}};
  for (const FuzzBug& bug : bugs)
    all["bugs"].push_back({{"name", bug.name},
                           {"shrunk", bug.shrunk},
                           {"other_symptoms", bug.other_symptoms},
                           {"run_options", bug.run_options}});
  write_file(run_dir / kFuzzStateFile, json_text(all, 1) + "\n");
}

FuzzState FuzzState::load(const fs::path& run_dir) {
  const fs::path file = run_dir / kFuzzStateFile;
  std::error_code ignored;
  if (!fs::is_regular_file(file, ignored))
    fail(ErrorKind::input, "--resume {}: there is no {}: name the directory of a run of `o2lab fuzz`",
         run_dir.native(), kFuzzStateFile);
  try {
    const nlohmann::json all = parse_json(read_file(file));
    if (all.at("schema") != kFuzzStateSchema) fail(ErrorKind::input, "it was written by a newer o2lab");
    FuzzState out{all.at("settings").get<FuzzSettings>(),
                  all.at("elapsed_seconds").get<double>(),
                  all.at("job_count").get<int64_t>(),
                  all.at("counters").get<FuzzCounters>(),
                  all.at("suspects").get<std::deque<FuzzSuspect>>(),
                  {},
                  all.at("learned").get<std::vector<KnownFuzzBug>>()};
    for (const nlohmann::json& bug : all.at("bugs"))
      out.bugs.push_back({.name = bug.at("name").get<std::string>(),
                          .shrunk = bug.at("shrunk").get<ShrunkFinding>(),
                          .other_symptoms = bug.value("other_symptoms", std::vector<std::string>()),
                          .run_options = bug.value("run_options", "")});
    for (const fs::directory_entry& entry : fs::directory_iterator(run_dir / kFuzzTrialDir, ignored))
      if (const nlohmann::json trial = try_parse_json(read_file(entry.path())); trial.contains("job"))
        out.absorb(trial["job"].get<FuzzJob>());
    return out;
  } catch (const std::exception& error) {
    fail(ErrorKind::input, "--resume: {}: {}: start a new run", file.native(), error.what());
  }
}

fs::path fuzz_trial_file(const fs::path& run_dir, uint64_t trial_seed) {
  return run_dir / kFuzzTrialDir / fmt::format("{}.json", trial_seed);
}

}  // namespace o2lab
