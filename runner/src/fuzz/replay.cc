// SPDX-License-Identifier: GPL-2.0-or-later
#include "fuzz/replay.h"

#include <fstream>

#include "bugs/kernel_bugs.h"
#include "fuzz/known_bugs.h"
#include "fuzz/lab_target.h"
#include "fuzz/model.h"
#include "judge/bug_effects.h"
#include "judge/unchecked_metrics.h"

namespace o2lab {

namespace {

/// Returns the latest calls that have changed the file of the last one in `calls`, each after a newline.
std::string recent_changes(std::span<const FuzzCall> calls) {
  using namespace op_trait;
  constexpr int kMaxChanges = 12;
  const FuzzOperation& last = calls.back().operation;
  std::string out;
  int count = 0;
  for (auto call = calls.rbegin() + 1; call != calls.rend() && count < kMaxChanges; ++call) {
    const FuzzOperation& one = call->operation;
    const bool is_related =
        !last.has(kNamesFile) || one.file == last.file || (one.has(kHasSource) && one.source == last.file);
    if (!is_related || !one.has(kNamesFile) || one.only_inspects()) continue;
    out.insert(0, "\n  " + text_of(one));
    ++count;
  }
  return out;
}

/// Runs one part of `program`. Returns false at the first finding, which fails the case.
bool run_and_judge_calls(Lab& lab, FuzzExecutors& executors, const FuzzProgram& program,
                         std::span<const FuzzCall> calls, std::ostream& log) {
  FuzzModel model(program.volume, /*may_be_full=*/false, /*is_stand_in=*/false);
  for (size_t done = 0; done < calls.size();) {
    std::vector<FuzzCallResult> results;
    try {
      executors.run(first_batch(calls.subspan(done)), results);
    } catch (const Error&) {
      log << trace_line(executors.unanswered_call(), nullptr);
      lab.record().set_step(text_of(executors.unanswered_call()));
      throw;
    }
    for (const FuzzCallResult& result : results) {
      const FuzzCall& call = calls[done++];
      log << trace_line(call.operation, &result);
      model.apply(call, result);
      for (const FuzzFinding& finding : model.take_findings())
        if (!excuse_known_wrong_time(lab, program, finding)) {
          lab.fail_with_data_corruption(finding.text() + recent_changes(calls.first(done)));
          return false;
        }
    }
  }
  return true;
}

}  // namespace

FuzzReplay replay_fuzz_program(Lab& lab, const FuzzProgram& program) {
  constexpr int kAttempts = 3;
  LabFuzzTarget target(lab);
  FuzzRunner runner(target);
  FuzzReplay out;
  for (int attempt = 0; attempt < kAttempts && out.findings.empty() && runner.is_usable(); ++attempt)
    out.findings = runner.run_on_new_volume(program, true);
  out.trace = runner.last_trace();
  write_file(lab.cluster().plan().log_dir / "calls.log", out.trace);
  for (const FuzzFinding& finding : out.findings) lab.fail_with_data_corruption(finding.text());
  target.leave_clean_volume();
  return out;
}

bool repeats_failure_of_lab(Lab& lab, const FuzzFinding& finding) {
  return lab.record().interrupt_error().has_value() &&
         (finding.symptom.starts_with("kernel-") || finding.symptom == "node-failure" ||
          finding.symptom.starts_with("mount-fails-"));
}

bool excuse_known_wrong_time(Lab& lab, const FuzzProgram& program, const FuzzFinding& finding) {
  if (!finding.is_wrong_time()) return false;
  for (const KnownFuzzBug& known : known_fuzz_bugs_of(possible_bugs_of(lab))) {
    // A record that does not name the call that has set the time would excuse every wrong time of the
    // program.
    if (known.detail.empty() || !known.matches(program, finding)) continue;
    lab.record().note_known_bug(known.bug, bug_effect::kExcused);
    return true;
  }
  return false;
}

void run_fuzz_program_on_mounted_volume(Lab& lab, FuzzProgram program) {
  const std::vector<KnownFuzzBug> known = known_fuzz_bugs_of(possible_bugs_of(lab));
  const size_t drawn = program.operations.size();
  for (const std::string& bug : remove_triggers_and_space_past_eof(program, known))
    lab.record().note_known_bug(bug, bug_effect::kAvoided);
  lab.record().add_metric(unchecked_metric::kDrawnOperations, static_cast<double>(drawn));
  lab.record().add_metric(unchecked_metric::kRemovedOperations,
                          static_cast<double>(drawn - program.operations.size()));
  const fs::path& dir = lab.cluster().plan().log_dir;
  write_file(dir / "program.txt", text_of(program));
  std::ofstream log(dir / "calls.log");
  FuzzExecutors executors(lab, 0);
  int64_t directory = 0;
  size_t call_count = 0;
  for (const std::vector<FuzzOperation>& part : split_into_parts(program.operations)) {
    const std::vector<FuzzCall> calls = expand_program(part, program.volume, ++directory);
    if (!run_and_judge_calls(lab, executors, program, calls, log)) return;
    call_count += calls.size();
  }
  lab.record().add_metric("fuzz_calls", static_cast<double>(call_count));
}

}  // namespace o2lab
