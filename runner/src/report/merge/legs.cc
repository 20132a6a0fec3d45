// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/merge/legs.h"

#include <fmt/format.h>

#include <algorithm>

#include "report/formats/json.h"

namespace o2lab {

std::vector<MergedRunPart> parts_of_merged_run(const RunResult& run) {
  std::vector<MergedRunPart> out;
  if (!run.statistics.contains("parts")) return out;
  for (const auto& in : run.statistics["parts"]) {
    out.push_back({in.at("id"),
                   in.at("leg"),
                   in.at("host"),
                   in.at("kernel").get<KernelInfo>(),
                   in.at("accel"),
                   in.at("topology"),
                   {in.at("shard").at(0), in.at("shard").at(1)},
                   in.at("seed"),
                   in.at("command"),
                   in.at("cases")});
  }
  return out;
}

std::string leg_name_of(const CaseResult& result) {
  const std::string folder = result.folder();
  const size_t at = folder.find('@');  // a leg's name may contain '@' too, as in stock@none
  return at == std::string::npos ? "" : folder.substr(at + 1);
}

std::string display_name(const CaseResult& result) {
  const std::string leg = leg_name_of(result);
  return result.full_name() + (leg.empty() ? "" : fmt::format(" ({})", leg));
}

std::vector<MergedRunLeg> split_into_legs(const RunResult& run) {
  RunResult without_cases = run;
  without_cases.cases.clear();
  std::vector<MergedRunLeg> legs;
  for (const MergedRunPart& part : parts_of_merged_run(run)) {
    if (std::any_of(legs.begin(), legs.end(),
                    [&](const MergedRunLeg& one) { return one.name == part.leg_name; }))
      continue;
    MergedRunLeg& leg = legs.emplace_back(MergedRunLeg{part.leg_name, without_cases, {}, true});
    leg.run.kernel = part.kernel;
    leg.run.accel = part.qemu_accelerator;
    leg.run.topology = part.topology;
    leg.run.seed = part.seed;
    leg.run.command = part.command;
  }
  if (legs.empty()) legs.push_back({"", without_cases, {}, true});
  // In a merged run, the name of a case directory ends in "@LEG". In any other run, an "@" in the name does
  // not denote a leg.
  const bool merged = run.statistics.contains("parts");
  for (size_t at = 0; at < run.cases.size(); ++at) {
    const std::string name = merged ? leg_name_of(run.cases[at]) : "";
    auto leg =
        std::find_if(legs.begin(), legs.end(), [&](const MergedRunLeg& one) { return one.name == name; });
    if (leg == legs.end()) leg = legs.insert(leg, {name, without_cases, {}, false});
    leg->run.cases.push_back(run.cases[at]);
    leg->case_indices.push_back(at);
  }
  std::erase_if(legs, [](const MergedRunLeg& leg) { return leg.case_indices.empty(); });
  return legs;
}

std::vector<CaseKey> case_keys_of(const RunResult& run) {
  std::vector<CaseKey> out(run.cases.size());
  for (const MergedRunLeg& leg : split_into_legs(run))
    for (size_t i = 0; i < leg.case_indices.size(); ++i) {
      const CaseResult& one = leg.run.cases[i];
      out[leg.case_indices[i]] = {one.full_name(), one.flavour, leg.run.topology};
    }
  return out;
}

std::vector<Suite> group_cases_by_suite(const MergedRunLeg& leg) {
  std::vector<Suite> suites;
  for (const CaseResult& c : leg.run.cases) {
    const std::string name = c.suite + (leg.name.empty() ? "" : "@" + leg.name);
    auto suite = std::find_if(suites.begin(), suites.end(), [&](const Suite& s) { return s.name == name; });
    if (suite == suites.end()) suite = suites.insert(suite, Suite{name, {}});
    suite->cases.push_back(c);
  }
  return suites;
}

}  // namespace o2lab
