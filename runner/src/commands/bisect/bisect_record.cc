// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/bisect/bisect_record.h"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <nlohmann/json.hpp>

#include "base/clock.h"
#include "base/error.h"
#include "base/text/parse_json.h"
#include "report/formats/json.h"
#include "report/formats/terminal_text.h"

namespace o2lab {

nlohmann::json BisectRecord::json() const {
  nlohmann::json out{{"asked",
                      {{"case", request_.case_name},
                       {"kernel", request_.kernel},
                       {"topology", request_.topology},
                       {"source", request_.source},
                       {"series", request_.series},
                       {"key", request_.patches_hash},
                       {"find", request_.searches_for_fix ? "fix" : "defect"},
                       {"low", request_.min_patches},
                       {"high", request_.max_patches},
                       {"parts_only", request_.only_at_part_ends},
                       {"confidence", request_.required_confidence},
                       {"background", request_.background_failure_rate},
                       {"give_up", request_.max_passes_at_bad_end},
                       {"console", request_.symptom.console_regex},
                       {"verdict", request_.symptom.finding_regex},
                       {"seed", request_.seed}}},
                     {"trials", nlohmann::json::array()},
                     {"cannot_tell", nlohmann::json::array()}};
  add_accel_and_clock(out["asked"], request_.accel_and_clock);
  for (const BisectTrial& trial : trials_) {
    out["trials"].push_back({{"patches", trial.step},
                             {"verdict", trial.verdict},
                             {"reason", trial.reason},
                             {"folder", trial.folder},
                             {"seconds", trial.seconds}});
    if (trial.failure) out["trials"].back()["failure"] = *trial.failure;
    if (trial.retried_attempt_failure) out["trials"].back()["retried"] = *trial.retried_attempt_failure;
  }
  for (const auto& [step, reason] : skipped_steps_)
    out["cannot_tell"].push_back({{"patches", step}, {"why", reason}});
  if (!result_text_.empty()) out["answer"] = result_text_;
  return out;
}

BisectRecord BisectRecord::read(const fs::path& run_dir) {
  const fs::path file = run_dir / "bisect.json";
  std::error_code error;
  if (!fs::exists(file, error))
    fail(ErrorKind::input, "{}: not found: --resume needs the run directory of a bisection", file.native());
  try {
    const nlohmann::json in = parse_json(read_file(file));
    const nlohmann::json& asked = in.at("asked");
    BisectRequest request;
    request.case_name = asked.at("case");
    request.kernel = asked.at("kernel");
    request.topology = asked.at("topology");
    request.source = asked.at("source");
    request.series = asked.at("series");
    request.patches_hash = asked.at("key");
    request.searches_for_fix = asked.at("find") == "fix";
    request.min_patches = asked.at("low");
    request.max_patches = asked.at("high");
    request.only_at_part_ends = asked.at("parts_only");
    request.required_confidence = asked.at("confidence");
    request.background_failure_rate = asked.at("background");
    request.max_passes_at_bad_end = asked.at("give_up");
    request.symptom = {asked.at("console"), asked.at("verdict")};
    request.seed = asked.at("seed");
    request.accel_and_clock = accel_and_clock_in(asked);
    BisectRecord out(run_dir, request);
    for (const nlohmann::json& stored_trial : in.at("trials")) {
      BisectTrial trial{stored_trial.at("patches"), stored_trial.at("verdict"), stored_trial.at("reason"),
                        stored_trial.at("folder"),  stored_trial.at("seconds"), {}};
      if (trial.verdict == "fail") trial.failure = stored_trial.at("failure").get<FailureSignature>();
      if (stored_trial.contains("retried"))
        trial.retried_attempt_failure = stored_trial.at("retried").get<FailureSignature>();
      out.add(trial);
    }
    for (const nlohmann::json& skipped : in.at("cannot_tell"))
      out.skip_step(skipped.at("patches"), skipped.at("why"));
    return out;
  } catch (const nlohmann::json::exception& invalid) {
    fail(ErrorKind::input, "{}: not a valid bisect.json: {}", file.native(), invalid.what());
  }
}

bool BisectRecord::has_trial_nearer_good_end(size_t patches) const {
  return std::ranges::any_of(trials_, [&](const BisectTrial& one) {
    return request_.searches_for_fix ? one.step > patches : one.step < patches;
  });
}

void BisectRecord::save() const {
  write_file(run_dir_ / "bisect.json", pretty_json(json()));
}

void BisectRecord::log(const std::string& line) const {
  std::ofstream(run_dir_ / "bisect.log", std::ios::app) << wall_time(Clock::now()) << ' ' << line << '\n';
  print_wrapped(stdout, "{}\n", line);
  std::fflush(stdout);
}

}  // namespace o2lab
