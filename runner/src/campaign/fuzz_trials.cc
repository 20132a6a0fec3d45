// SPDX-License-Identifier: GPL-2.0-or-later
#include "campaign/fuzz_trials.h"

#include "base/text/parse_json.h"
#include "base/text/strings.h"
#include "base/text/valid_text.h"
#include "campaign/fuzz_state.h"
#include "fuzz/lab_target.h"
#include "fuzz/replay.h"
#include "stack/file_systems.h"

namespace o2lab {

namespace {

fs::path own_trial_file(Lab& lab) {
  return fuzz_trial_file(lab.cluster().plan().log_dir.parent_path().parent_path(), lab.seed());
}

void search_case(Lab& lab) {
  const fs::path file = own_trial_file(lab);
  FuzzJob job = parse_json(read_file(file)).at("job").get<FuzzJob>();
  HostClock::time_point saved_at;
  const auto on_progress = [&](const std::string& text) {
    if (HostClock::now() - saved_at < 2s) return;
    write_file(file, json_text(nlohmann::json{{"job", job}, {"doing", text}}));
    saved_at = HostClock::now();
  };
  // Kernel reports become findings of the job.
  lab.record().tolerate_reports("");
  LabFuzzTarget target(lab);
  const int size = lab.cluster().size();
  run_fuzz_job(target, job,
               {.nodes = job.nodes > 0 ? job.nodes : size,
                .failover_nodes = job.has_failovers ? size : 0,
                .on_progress = on_progress});
  write_file(file, json_text(nlohmann::json{{"job", job}, {"finished", true}}));
}

void replay_case(Lab& lab) {
  const fs::path file = own_trial_file(lab);
  const FuzzProgram program = parse_json(read_file(file)).at("program").get<FuzzProgram>();
  const FuzzReplay replay = replay_fuzz_program(lab, program);
  write_file(
      file,
      json_text(nlohmann::json{
          {"program", program}, {"findings", replay.findings}, {"trace", replay.trace}, {"finished", true}}));
}

}  // namespace

std::string register_fuzz_cases(const std::string& file_system, int nodes) {
  const FileSystemTraits& traits = file_system_named(file_system);
  std::string suffix = file_system == kDefaultFileSystem ? "" : "_" + file_system;
  const auto add = [&](const std::string& full_name, CaseBody body, const char* guards) {
    if (find_case(full_name + suffix) != nullptr) return;
    CaseSpec spec;
    spec.suite = split_at(full_name, '.').at(0);
    spec.name = split_at(full_name, '.').at(1) + suffix;
    // The target checks each volume itself.
    register_case(spec, body,
                  {ForFuzzing(nodes), WithoutUmount(), OnFileSystem(file_system),
                   OnStack(traits.default_stack), Guards(guards)});
  };
  add(kFuzzSearchCase, search_case, "random programs run, and their findings are shrunk");
  add(kFuzzReplayCase, replay_case,
      "the results of a program that the fuzzer has shrunk agree with the model");
  return suffix;
}

}  // namespace o2lab
