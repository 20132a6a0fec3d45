// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/plan.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdlib>

#include "base/error.h"
#include "base/user_text.h"
#include "base/valid_text.h"
#include "caseapi/case_spec.h"
#include "report/json.h"

namespace o2lab {

namespace {

/// Version of plan.json; increase it if older readers would misread the file.
constexpr int kPlanSchema = 1;

}  // namespace

nlohmann::ordered_json plan_json(const NightPlan& plan) {
  using nlohmann::ordered_json;
  ordered_json out{{"schema", kPlanSchema}, {"id", plan.id}, {"seed", plan.seed}, {"shards", plan.shards}};
  for (const PlannedLeg& leg : plan.legs) {
    ordered_json cases = ordered_json::array();
    for (const PlannedCase& one : leg.cases)
      cases.push_back({{"name", one.name}, {"shard", one.shard}, {"seconds", one.seconds}});
    out["legs"].push_back({{"name", leg.name},
                           {"kernel", leg.kernel},
                           {"selection", leg.selection},
                           {"topology", leg.topology},
                           {"kernels", leg.inputs.kernels},
                           {"image", leg.inputs.image},
                           {"cases", cases}});
  }
  return out;
}

std::string outdated_leg_error(const PlannedLeg& leg, RunOptions run_options) {
  run_options.flavour = leg.kernel;
  run_options.topology = leg.topology;
  std::vector<const RegisteredCase*> all;
  for (const PlannedCase& one : leg.cases) {
    all.push_back(find_case(one.name));
    if (all.back() == nullptr)
      return fmt::format(
          "this program has no case {}: build o2lab from the source tree that created the plan", one.name);
  }
  return differs(leg.inputs, run_inputs(run_options, all));
}

NightPlan read_plan(const fs::path& file) {
  try {
    const nlohmann::json in = nlohmann::json::parse(read_text(file));
    if (const nlohmann::json schema = in.value("schema", nlohmann::json(kPlanSchema)); schema != kPlanSchema)
      fail(
          ErrorKind::input,
          "{}: the plan file has format version {}, but this o2lab reads only version {}: use the o2lab release that wrote the plan",
          file.native(), json_text(schema), kPlanSchema);
    NightPlan out{in.at("id"), in.at("seed"), in.at("shards"), {}};
    for (const auto& one : in.at("legs")) {
      PlannedLeg leg{one.at("name"),
                     one.at("kernel"),
                     one.at("selection"),
                     one.at("topology"),
                     {one.at("kernels"), one.at("image")},
                     {}};
      for (const auto& c : one.at("cases"))
        leg.cases.push_back({c.at("name"), c.at("shard"), c.at("seconds")});
      out.legs.push_back(std::move(leg));
    }
    return out;
  } catch (const nlohmann::json::exception& bad) {
    fail(ErrorKind::input, "{}: not a plan file written by `o2lab plan`: {}", file.native(), bad.what());
  } catch (const Error& error) {
    throw Error(ErrorKind::input, error.what());
  }
}

const PlannedLeg& planned_leg(const NightPlan& plan, const std::string& name) {
  std::vector<std::string> leg_names;
  for (const PlannedLeg& leg : plan.legs) {
    if (leg.name == name) return leg;
    leg_names.push_back(leg.name);
  }
  fail(ErrorKind::input,
       "--leg \"{}\": the nightly plan has no configuration (leg) of this name: use one of {}", name,
       fmt::join(leg_names, ", "));
}

std::vector<ExpectedCase> expected_of(const NightPlan& plan) {
  std::vector<ExpectedCase> out;
  for (const PlannedLeg& leg : plan.legs)
    for (const PlannedCase& one : leg.cases) out.push_back({leg.name, one.name, one.shard});
  return out;
}

std::map<std::string, Duration> durations_of(const PlannedLeg& leg) {
  std::map<std::string, Duration> out;
  for (const PlannedCase& one : leg.cases) out[one.name] = one.length();
  return out;
}

void apply_plan(RunArguments& options) {
  const NightPlan plan = read_plan(options.plan);
  const PlannedLeg& leg = planned_leg(plan, options.leg);
  const Shard& shard = options.line.shard;
  if (shard.total != plan.shards)
    fail(ErrorKind::input, "--plan: the plan has {} shards, but GTEST_TOTAL_SHARDS is {}", plan.shards,
         shard.total);
  ::unsetenv("GTEST_TOTAL_SHARDS");
  ::unsetenv("GTEST_SHARD_INDEX");
  options.run.flavour = leg.kernel;
  options.run.topology = leg.topology;
  options.run.seed = plan.seed;
  options.selection = leg.selection;
  if (const std::string error = outdated_leg_error(leg, options.run); !error.empty())
    fail(ErrorKind::environment, "--plan: {}", error);
  for (const PlannedCase& one : leg.cases)
    if (one.shard == shard.index) options.patterns.push_back(one.name);
  options.plan_id = plan.id;
  options.planned = durations_of(leg);
}

}  // namespace o2lab
