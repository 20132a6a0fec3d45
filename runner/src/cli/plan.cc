// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/plan.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdlib>
#include <cstring>

#include "base/error.h"
#include "base/text/parse_json.h"
#include "base/text/user_text.h"
#include "base/text/valid_text.h"
#include "caseapi/case_spec.h"
#include "report/formats/json.h"

namespace o2lab {

namespace {

/// Version of plan.json; increase it if older readers would misread the file.
constexpr int kPlanSchemaVersion = 1;

}  // namespace

nlohmann::ordered_json plan_json(const NightlyPlan& plan) {
  using nlohmann::ordered_json;
  ordered_json out{
      {"schema", kPlanSchemaVersion}, {"id", plan.id}, {"seed", plan.seed}, {"shards", plan.shard_count}};
  for (const PlannedConfiguration& leg : plan.configurations) {
    ordered_json cases = ordered_json::array();
    for (const PlannedCase& one : leg.cases)
      cases.push_back({{"name", one.name}, {"shard", one.shard_index}, {"seconds", one.expected_seconds}});
    out["legs"].push_back({{"name", leg.name},
                           {"kernel", leg.kernel},
                           {"selection", leg.case_selection},
                           {"topology", leg.topology},
                           {"kernels", leg.input_hashes.kernel_hashes},
                           {"image", leg.input_hashes.image_hash},
                           {"cases", cases}});
  }
  return out;
}

std::string outdated_configuration_error(const PlannedConfiguration& leg, RunOptions run_options) {
  run_options.flavour = leg.kernel;
  run_options.topology = leg.topology;
  std::vector<const RegisteredCase*> all;
  for (const PlannedCase& one : leg.cases) {
    all.push_back(find_case(one.name));
    if (all.back() == nullptr)
      return fmt::format(
          "this program has no case {}: build o2lab from the source tree that created the plan", one.name);
  }
  return changed_inputs_error(leg.input_hashes, hash_run_inputs(run_options, all));
}

NightlyPlan read_plan(const fs::path& file) {
  try {
    const nlohmann::json in = parse_json(read_user_text_file(file));
    if (const nlohmann::json schema = in.value("schema", nlohmann::json(kPlanSchemaVersion));
        schema != kPlanSchemaVersion)
      fail(
          ErrorKind::input,
          "{}: the plan file has format version {}, but this o2lab reads only version {}: use the o2lab release that wrote the plan",
          file.native(), json_text(schema), kPlanSchemaVersion);
    NightlyPlan out{in.at("id"), in.at("seed"), in.at("shards"), {}};
    for (const auto& one : in.at("legs")) {
      PlannedConfiguration leg{one.at("name"),
                               one.at("kernel"),
                               one.at("selection"),
                               one.at("topology"),
                               {one.at("kernels"), one.at("image")},
                               {}};
      for (const auto& c : one.at("cases"))
        leg.cases.push_back({c.at("name"), c.at("shard"), c.at("seconds")});
      out.configurations.push_back(std::move(leg));
    }
    return out;
  } catch (const nlohmann::json::exception& bad) {
    fail(ErrorKind::input, "{}: not a plan file written by `o2lab plan`: {}", file.native(), bad.what());
  } catch (const Error& error) {
    throw Error(ErrorKind::input, error.what());
  }
}

const PlannedConfiguration& find_planned_configuration(const NightlyPlan& plan, const std::string& name) {
  std::vector<std::string> leg_names;
  for (const PlannedConfiguration& leg : plan.configurations) {
    if (leg.name == name ||
        (name.starts_with("patched") && leg.name == "stock" + name.substr(std::strlen("patched"))))
      return leg;
    leg_names.push_back(leg.name);
  }
  fail(ErrorKind::input,
       "--leg \"{}\": the nightly plan has no configuration (leg) of this name: use one of {}", name,
       fmt::join(leg_names, ", "));
}

std::vector<ExpectedCase> expected_cases_of(const NightlyPlan& plan) {
  std::vector<ExpectedCase> out;
  for (const PlannedConfiguration& leg : plan.configurations)
    for (const PlannedCase& one : leg.cases) out.push_back({leg.name, one.name, one.shard_index});
  return out;
}

std::map<std::string, Duration> expected_case_durations(const PlannedConfiguration& leg) {
  std::map<std::string, Duration> out;
  for (const PlannedCase& one : leg.cases) out[one.name] = one.duration();
  return out;
}

void apply_nightly_plan(RunArguments& options) {
  const NightlyPlan plan = read_plan(options.plan);
  const PlannedConfiguration& leg = find_planned_configuration(plan, options.leg);
  const Shard& shard = options.line.shard;
  if (shard.total != plan.shard_count)
    fail(ErrorKind::input, "--plan: the plan has {} shards, but GTEST_TOTAL_SHARDS is {}", plan.shard_count,
         shard.total);
  ::unsetenv("GTEST_TOTAL_SHARDS");
  ::unsetenv("GTEST_SHARD_INDEX");
  options.run.flavour = leg.kernel;
  options.run.topology = leg.topology;
  options.run.seed = plan.seed;
  options.selection = leg.case_selection;
  if (const std::string error = outdated_configuration_error(leg, options.run); !error.empty())
    fail(ErrorKind::environment, "--plan: {}", error);
  for (const PlannedCase& one : leg.cases)
    if (one.shard_index == shard.index) options.patterns.push_back(one.name);
  options.plan_id = plan.id;
  options.planned_durations = expected_case_durations(leg);
}

}  // namespace o2lab
