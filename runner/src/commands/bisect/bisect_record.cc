// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/bisect/bisect_record.h"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <nlohmann/json.hpp>

#include "base/clock.h"
#include "base/error.h"
#include "report/json.h"

namespace o2lab {

nlohmann::json BisectRecord::json() const {
  nlohmann::json out{{"asked",
                      {{"case", request_.test},
                       {"kernel", request_.kernel},
                       {"topology", request_.topology},
                       {"source", request_.source},
                       {"series", request_.series},
                       {"key", request_.key},
                       {"find", request_.fix ? "fix" : "defect"},
                       {"low", request_.low},
                       {"high", request_.high},
                       {"parts_only", request_.parts_only},
                       {"confidence", request_.confidence},
                       {"background", request_.background},
                       {"give_up", request_.give_up},
                       {"console", request_.symptom.console_regex},
                       {"verdict", request_.symptom.finding_regex},
                       {"seed", request_.seed}}},
                     {"trials", nlohmann::json::array()},
                     {"cannot_tell", nlohmann::json::array()}};
  for (const BisectTrial& trial : trials_) {
    out["trials"].push_back({{"patches", trial.step},
                             {"verdict", trial.verdict},
                             {"reason", trial.reason},
                             {"folder", trial.folder},
                             {"seconds", trial.seconds}});
    if (trial.failure) out["trials"].back()["failure"] = *trial.failure;
    if (trial.retried) out["trials"].back()["retried"] = *trial.retried;
  }
  for (const auto& [step, reason] : skipped_steps_)
    out["cannot_tell"].push_back({{"patches", step}, {"why", reason}});
  if (!result_.empty()) out["answer"] = result_;
  return out;
}

BisectRecord BisectRecord::read(const fs::path& run_dir) {
  const fs::path file = run_dir / "bisect.json";
  std::error_code error;
  if (!fs::exists(file, error))
    fail(ErrorKind::input, "{}: not found: --resume needs the run directory of a bisection", file.native());
  try {
    const nlohmann::json in = nlohmann::json::parse(read_file(file));
    const nlohmann::json& a = in.at("asked");
    BisectRequest request;
    request.test = a.at("case");
    request.kernel = a.at("kernel");
    request.topology = a.at("topology");
    request.source = a.at("source");
    request.series = a.at("series");
    request.key = a.at("key");
    request.fix = a.at("find") == "fix";
    request.low = a.at("low");
    request.high = a.at("high");
    request.parts_only = a.at("parts_only");
    request.confidence = a.at("confidence");
    request.background = a.at("background");
    request.give_up = a.at("give_up");
    request.symptom = {a.at("console"), a.at("verdict")};
    request.seed = a.at("seed");
    BisectRecord out(run_dir, request);
    for (const nlohmann::json& t : in.at("trials")) {
      BisectTrial trial{t.at("patches"), t.at("verdict"), t.at("reason"),
                        t.at("folder"),  t.at("seconds"), {}};
      if (trial.verdict == "fail") trial.failure = t.at("failure").get<FailureSignature>();
      if (t.contains("retried")) trial.retried = t.at("retried").get<FailureSignature>();
      out.add(trial);
    }
    for (const nlohmann::json& c : in.at("cannot_tell")) out.skip_step(c.at("patches"), c.at("why"));
    return out;
  } catch (const nlohmann::json::exception& invalid) {
    fail(ErrorKind::input, "{}: not a valid bisect.json: {}", file.native(), invalid.what());
  }
}

bool BisectRecord::has_trial_nearer_good_end(size_t patches) const {
  return std::ranges::any_of(trials_, [&](const BisectTrial& one) {
    return request_.fix ? one.step > patches : one.step < patches;
  });
}

void BisectRecord::save() const {
  write_file(run_dir_ / "bisect.json", pretty_json(json()));
}

void BisectRecord::log(const std::string& line) const {
  std::ofstream(run_dir_ / "bisect.log", std::ios::app) << wall_time(Clock::now()) << ' ' << line << '\n';
  fmt::print("{}\n", line);
  std::fflush(stdout);
}

}  // namespace o2lab
