// SPDX-License-Identifier: GPL-2.0-or-later
#include "fuzz/search.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/files/sha256.h"
#include "base/text/strings.h"
#include "fuzz/failover_generator.h"
#include "fuzz/shrinker.h"
#include "judge/unchecked_metrics.h"

namespace o2lab {

namespace {

/// Thrown when a candidate must run but the nodes are gone.
struct TargetLost {};

enum class Isolation { same_volume, new_volume };

constexpr int kMaxAttempts = 3;
/// The fraction of the time of a search that goes to failover programs.
constexpr double kFailoverFraction = 0.4;
constexpr int kMaxFailoverDraws = 10;

bool needs_fsck(const std::string& symptom) {
  return symptom.starts_with("fsck-") || symptom.starts_with("quota-check-") || symptom == "wrong-quota";
}

/// Returns whether the finding leaves the nodes and the rest of the volume intact.
bool is_confined_to_program(const FuzzSuspect& suspect) {
  const std::string& symptom = suspect.finding.symptom;
  return !suspect.ends_lab && !needs_fsck(symptom) && !symptom.starts_with("kernel-") &&
         !contains(symptom, "mount") && !symptom.starts_with("mkfs");
}

/// Returns whether a known bug is told from others by running the program without its trigger.
bool has_trigger_test(const FuzzSuspect& suspect) {
  return is_confined_to_program(suspect) || suspect.finding.symptom == "wrong-quota";
}

/// Returns whether the finding is a failure of a node, and not a wrong result or a complaint of fsck.
bool is_node_failure(const std::string& symptom) {
  return symptom.starts_with("kernel-") || symptom.ends_with("-hangs") || symptom == "node-failure" ||
         symptom.starts_with("umount-fails-");
}

/// A new directory on a used volume saves most of the time of a candidate.
Isolation isolation_for(const FuzzSuspect& suspect) {
  return is_confined_to_program(suspect) && !suspect.program.is_failover() ? Isolation::same_volume
                                                                           : Isolation::new_volume;
}

/// Which call hangs depends on timing, and on the operations that the shrinker has removed.
bool has_symptom_of(const FuzzFinding& finding, const FuzzSuspect& suspect) {
  const std::string& symptom = suspect.finding.symptom;
  // A cluster that is used again has other old data than the pattern.
  if (symptom == "stale-data" && finding.symptom == "wrong-data" && contains(finding.detail, "expected 0x00"))
    return true;
  return finding.symptom == symptom || (finding.symptom.ends_with("-hangs") && symptom.ends_with("-hangs"));
}

/// Estimates the time that a candidate takes, as a number of operations.
int64_t cost_of(const FuzzProgram& candidate, Isolation isolation) {
  constexpr int64_t kProgramCost = 10, kVolumeCost = 70, kPowerCutCost = 30, kKillCost = 600;
  int64_t cost = kProgramCost + (isolation == Isolation::new_volume ? kVolumeCost : 0);
  // The victim of a failover program need not return, and most of its many operations are cheap.
  constexpr int64_t kFailoverCost = 200, kFailoverOperationsPerUnit = 4;
  if (candidate.is_failover())
    return cost + (candidate.contains(Op::kill) ? kFailoverCost : 0) +
           std::ssize(candidate.operations) / kFailoverOperationsPerUnit;
  for (const FuzzOperation& one : candidate.operations)
    cost += one.kind == Op::kill ? kKillCost : one.kind == Op::power_cut ? kPowerCutCost : 1;
  return cost;
}

bool has_cost_too_much(const FuzzSuspect& suspect) {
  constexpr int64_t kMaxCost = 10000;
  constexpr double kMaxSeconds = 15 * 60;
  constexpr ptrdiff_t kMaxLostLabs = 12;
  const auto has_failed = [&](const auto& outcome) {
    return std::ranges::any_of(outcome.second,
                               [&](const FuzzFinding& one) { return has_symptom_of(one, suspect); });
  };
  return suspect.cost >= kMaxCost || suspect.seconds >= kMaxSeconds ||
         (suspect.ends_lab && std::ranges::count_if(suspect.outcomes, has_failed) >= kMaxLostLabs);
}

/// A second node, and clusters of many pages, each make a program several times slower.
int programs_for(const FuzzVolume& volume) {
  return (volume.nodes == 1 ? 36 : 18) / (volume.cluster > (128 << 10) ? 3 : 1);
}

class FuzzSearch {
 public:
  FuzzSearch(FuzzTarget& target, FuzzJob& job, const FuzzSearchOptions& options)
      : runner_(target), job_(job), options_(options) {}

  void run() {
    try {
      for (shrink_suspects(); job_.next_volume < job_.end_volume && has_time() && runner_.is_usable();
           shrink_suspects())
        is_failover_due() ? search_failover() : search_volume(job_.next_volume++);
    } catch (const TargetLost&) {
      // The suspect stays in the job, with the outcomes so far.
    }
    leave_volume();
    queue_side_findings();
    progress("");
  }

 private:
  /// A candidate or an unmount may hit another bug. Wrong results come again in the search, but a crash or a
  /// hang is too rare to ignore.
  void note_failures(const FuzzProgram& program, const std::vector<FuzzFinding>& findings,
                     const std::string& expected_symptom) {
    for (const FuzzFinding& finding : findings)
      if (is_node_failure(finding.symptom) && finding.symptom != expected_symptom &&
          !(finding.symptom.ends_with("-hangs") && expected_symptom.ends_with("-hangs")))
        side_findings_.push_back({program, runner_.history(), finding, !runner_.is_usable()});
  }

  bool is_queued(const FuzzFinding& finding) const {
    return std::ranges::any_of(job_.suspects, [&](const FuzzSuspect& one) {
      return one.finding.symptom == finding.symptom && one.finding.origin == finding.origin;
    });
  }

  void queue_side_findings() {
    for (const FuzzSuspect& suspect : std::exchange(side_findings_, {}))
      if (!is_queued(suspect.finding) && !count_if_known(suspect.program, suspect.finding))
        job_.suspects.push_back(suspect);
  }

  bool count_if_known(const FuzzProgram& program, const FuzzFinding& finding) {
    const auto known = std::ranges::find_if(
        job_.known, [&](const KnownFuzzBug& one) { return one.matches(program, finding); });
    if (known != job_.known.end()) ++job_.counters.hits[known->bug];
    return known != job_.known.end();
  }

  void leave_volume() { note_failures(runner_.history(), runner_.finish_volume(false), ""); }
  bool has_time() const {
    return job_.counters.search_seconds + job_.counters.shrink_seconds < job_.seconds &&
           (!job_.ends_at_finding || (job_.suspects.empty() && job_.shrunk.empty()));
  }

  void progress(const std::string& text) {
    const HostClock::time_point now = HostClock::now();
    (is_shrinking_ ? job_.counters.shrink_seconds : job_.counters.search_seconds) +=
        to_seconds(now - std::exchange(accounted_until_, now));
    job_.counters.calls += runner_.call_count() - std::exchange(accounted_calls_, runner_.call_count());
    for (const auto& [name, count] : runner_.take_successes())
      if (!is_shrinking_) job_.counters.successes[name] += count;
    options_.on_progress(text);
  }

  bool is_failover_due() const {
    return options_.failover_nodes > 0 && job_.failover_lead + job_.counters.failover_lead() <= 0;
  }

  /// These programs have their own random streams, so that they leave the other volumes of a seed unchanged.
  void search_failover() {
    const int64_t number = job_.counters.failovers++;
    FuzzRandom random(job_.seed, static_cast<uint64_t>((job_.end_volume << 24) + number));
    const double seconds_before = job_.counters.search_seconds;
    ++job_.counters.volumes;
    FuzzProgram program;
    // On some formats, the death itself is the trigger of a known bug.
    for (int attempt = 0; attempt < kMaxFailoverDraws && !program.contains(Op::kill); ++attempt) {
      const FuzzVolume volume = draw_failover_volume(random, job_.file_system, options_.failover_nodes);
      program = draw_failover_program(random, volume, draw_failover_plan(random, volume)).program;
      remove_triggers(program, true);
    }
    std::vector<FuzzFinding> findings = runner_.run(program);
    if (runner_.is_mounted()) ++job_.counters.programs;
    if (!runner_.can_check()) ++job_.counters.unchecked_volumes;
    std::ranges::copy(runner_.finish_volume(true), std::back_inserter(findings));
    triage(program, findings);
    leave_volume();
    progress(fmt::format("failover {}", number));
    job_.counters.failover_seconds += job_.counters.search_seconds - seconds_before;
  }

  void search_volume(int64_t number) {
    FuzzRandom random(job_.seed, static_cast<uint64_t>(number));
    FuzzVolume volume = options_.volume ? *options_.volume : draw_fuzz_volume(random, job_.file_system);
    if (!options_.volume && volume.nodes > 1) volume.nodes = options_.nodes;
    int left = options_.programs_per_volume > 0 ? options_.programs_per_volume : programs_for(volume);
    do left -= fill_and_check_volume(random, volume, left, number);
    while (options_.programs_per_volume > 0 && left > 0 && runner_.is_usable() && has_time());
    // A volume cannot be checked after disk errors, so these have one of their own.
    if (options_.mix.allows(Op::fail_reads, volume) && random.one_in(3))
      search_on_own_volume(random, volume, &FuzzMix::has_disk_errors);
    // A kill costs a boot. Among other programs, it would be repeated with every candidate of their findings.
    if (volume.nodes > 1 && options_.mix.allows(Op::kill, volume) && random.one_in(5))
      search_on_own_volume(random, volume, &FuzzMix::has_kills);
    progress(fmt::format("volume {}", number));
  }

  void search_on_own_volume(FuzzRandom& random, const FuzzVolume& volume, bool FuzzMix::*fault) {
    // The test for a known bug may have mounted a volume.
    leave_volume();
    if (!runner_.is_usable() || !has_time()) return;
    FuzzMix mix = options_.mix;
    mix.*fault = true;
    search_program(random, volume, mix);
    const std::vector<FuzzFinding> findings = runner_.finish_volume(true);
    triage(runner_.history(), findings);
  }

  /// Runs up to `max_programs` programs on a new volume, and returns their number.
  int fill_and_check_volume(FuzzRandom& random, const FuzzVolume& volume, int max_programs, int64_t number) {
    ++job_.counters.volumes;
    const int64_t volumes_before = runner_.volume_count();
    int count = 0;
    for (; count < max_programs && (count == 0 || (runner_.can_reuse(volume) && has_time())); ++count) {
      search_program(random, volume, options_.mix);
      progress(fmt::format("volume {}", number));
    }
    // The test for a known bug may have replaced the volume.
    const bool can_check = runner_.can_check() && runner_.volume_count() == volumes_before + 1;
    const std::vector<FuzzFinding> findings = runner_.finish_volume(true);
    if (!can_check || (volume.is_ocfs2() && std::ranges::any_of(findings, &FuzzFinding::is_abort_of_fsck)))
      ++job_.counters.unchecked_volumes;
    triage(runner_.history(), findings);
    return count;
  }

  void remove_triggers(FuzzProgram& program, bool costly_too) {
    const int64_t drawn = std::ssize(program.operations);
    const std::set<std::string> avoided = remove_known_triggers(program, job_.known, costly_too);
    job_.counters.drawn_operations += drawn;
    job_.counters.removed_operations += drawn - std::ssize(program.operations);
    for (const std::string& bug : avoided) ++job_.counters.avoided[bug];
    if (!avoided.empty()) ++job_.counters.steered_programs;
  }

  void search_program(FuzzRandom& random, const FuzzVolume& volume, const FuzzMix& mix) {
    FuzzProgram program{volume, draw_fuzz_program(random, volume, mix)};
    // A known crash would otherwise take most of the time. Some programs keep its trigger, which other bugs
    // may need too.
    remove_triggers(program, !random.one_in(8) || options_.always_avoids_known_crashes);
    const std::vector<FuzzFinding> findings = runner_.run(program);
    if (runner_.is_mounted()) ++job_.counters.programs;
    triage(program, findings);
  }

  /// Queues the first finding that no known bug explains. The others are mostly its consequences.
  void triage(const FuzzProgram& program, const std::vector<FuzzFinding>& findings) {
    const FuzzProgram history = runner_.history();
    // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): `program` may be the runner's own history
    const FuzzProgram failed = program;
    const bool ends_lab = !runner_.is_usable();
    bool follows_node_failure = false;
    for (const FuzzFinding& finding : findings) {
      // A crash or a hang after a file system error may be a bug of its own in the error path.
      if (follows_node_failure && !is_node_failure(finding.symptom)) continue;
      if (is_queued(finding)) return;
      job_.suspects.push_back({failed, history, finding, ends_lab});
      if (!is_known(job_.suspects.back())) return;
      job_.suspects.pop_back();
      follows_node_failure = follows_node_failure || finding.symptom.starts_with("kernel-") || ends_lab;
    }
  }

  /// Returns the findings of the candidate that have the suspect's symptom. Each candidate runs only once for
  /// each value of `attempt`.
  std::vector<FuzzFinding> try_candidate(FuzzSuspect& suspect, const FuzzProgram& candidate,
                                         Isolation isolation, int attempt = 0) {
    const std::string key = outcome_key(candidate, isolation, attempt);
    if (!suspect.outcomes.contains(key)) {
      if (is_reducing_ && has_cost_too_much(suspect)) return {};
      if (!runner_.is_usable()) throw TargetLost();
      const HostClock::time_point began = HostClock::now();
      suspect.outcomes[key] = isolation == Isolation::same_volume
                                  ? runner_.run(candidate)
                                  : runner_.run_on_new_volume(candidate, needs_fsck(suspect.finding.symptom));
      suspect.cost += cost_of(candidate, isolation);
      suspect.seconds += to_seconds(HostClock::now() - began);
      note_failures(candidate, suspect.outcomes[key], suspect.finding.symptom);
      progress(
          fmt::format("shrinking {}, {} operations", suspect.finding.symptom, candidate.operations.size()));
    }
    std::vector<FuzzFinding> out;
    for (const FuzzFinding& finding : suspect.outcomes[key])
      if (has_symptom_of(finding, suspect) && finding.origin == suspect.finding.origin)
        out.push_back(finding);
    return out;
  }

  /// Returns the suspect's finding if the candidate shows it again. A known bug with the same symptom does
  /// not count, because the shrinker would follow that bug and lose the new one.
  std::optional<FuzzFinding> reproduce(FuzzSuspect& suspect, const FuzzProgram& candidate,
                                       Isolation isolation, int attempt) {
    for (const FuzzFinding& finding : try_candidate(suspect, candidate, isolation, attempt)) {
      const auto is_other_bug = [&](const KnownFuzzBug& known) {
        return !(known.detail.empty() && known.operations.empty()) && known.matches(candidate, finding) &&
               (has_trigger_test(suspect) || !known.matches(suspect.history, suspect.finding));
      };
      // The numbers in a message of fsck become those of a known bug only when the program is small.
      if ((finding.symptom.starts_with("fsck-") && !finding.is_abort_of_fsck()) ||
          std::ranges::none_of(job_.known, is_other_bug))
        return finding;
    }
    return std::nullopt;
  }

  /// The shrinker would follow the known bug that such a candidate triggers, and lose the new one.
  bool has_avoided_trigger(const FuzzProgram& candidate) const {
    return std::ranges::any_of(split_into_parts(candidate.operations),
                               [&](const std::vector<FuzzOperation>& part) {
                                 FuzzProgram program{candidate.volume, part};
                                 return !remove_known_triggers(program, job_.known, false).empty();
                               });
  }

  static std::string outcome_key(const FuzzProgram& candidate, Isolation isolation, int attempt) {
    return sha256_of(fmt::format("{} {} {}", isolation == Isolation::new_volume, attempt, text_of(candidate)))
        .substr(0, 16);
  }

  /// A run in which a node has failed may have ended before the symptom could show, so it is repeated.
  std::vector<FuzzFinding> try_without_trigger(FuzzSuspect& suspect, const FuzzProgram& reduced) {
    const Isolation isolation = isolation_for(suspect);
    for (int attempt = 0; attempt < kMaxAttempts; ++attempt) {
      std::vector<FuzzFinding> found = try_candidate(suspect, reduced, isolation, attempt);
      if (!found.empty() ||
          std::ranges::none_of(suspect.outcomes.at(outcome_key(reduced, isolation, attempt)), is_node_failure,
                               &FuzzFinding::symptom))
        return found;
    }
    return {};
  }

  /// If the program also fails without the trigger of a known bug, the suspect continues without that
  /// trigger.
  bool is_known(FuzzSuspect& suspect) {
    for (const KnownFuzzBug& known : job_.known) {
      if (!known.matches(suspect.program, suspect.finding)) continue;
      if (!known.operations.empty() && has_trigger_test(suspect) &&
          !known.is_failure_of_trigger(suspect.finding)) {
        FuzzProgram reduced = known.without_trigger(suspect.program);
        remove_known_triggers(reduced, job_.known, false);
        if (const auto others = try_without_trigger(suspect, reduced); !others.empty()) {
          suspect.program = reduced;
          suspect.finding = others.front();
          return is_known(suspect);
        }
      }
      ++job_.counters.hits[known.bug];
      return true;
    }
    return false;
  }

  /// Returns nothing if the program does not fail again, or if its shrunk form fails only on a used volume.
  std::optional<ShrunkFinding> shrink(FuzzSuspect& suspect, const FuzzProgram& program, Isolation isolation) {
    // A time that was not updated shows only if the kernel's clock has ticked, which is the less likely the
    // shorter the program gets.
    const bool needs_tick = suspect.finding.is_wrong_time();
    const auto failing_attempt = [&](const FuzzProgram& candidate, Isolation where, int attempts) {
      for (int attempt = 0; attempt < attempts; ++attempt)
        if (reproduce(suspect, candidate, where, attempt)) return attempt;
      return -1;
    };
    const int first =
        failing_attempt(program, isolation, program.contains(Op::next_program) ? 1 : kMaxAttempts);
    if (first < 0) return std::nullopt;
    is_reducing_ = true;
    const auto fails = [&](const FuzzProgram& candidate) {
      return !has_avoided_trigger(candidate) &&
             failing_attempt(candidate, isolation, first == 0 && !needs_tick ? 1 : kMaxAttempts) >= 0;
    };
    const FuzzProgram smallest = shrink_fuzz_program(program, fails, suspect.finding);
    is_reducing_ = false;
    const int last = failing_attempt(smallest, Isolation::new_volume, (needs_tick ? 4 : 1) * kMaxAttempts);
    if (last < 0) return std::nullopt;
    ShrunkFinding out{.program = smallest,
                      .finding = *reproduce(suspect, smallest, Isolation::new_volume, last),
                      .original_length = std::ssize(program.operations),
                      .is_reproducible = true};
    out.symptoms = {out.finding.symptom};
    for (const FuzzFinding& finding : suspect.outcomes.at(outcome_key(smallest, Isolation::new_volume, last)))
      if (finding.symptom != out.finding.symptom) out.symptoms.push_back(finding.symptom);
    return out;
  }

  /// Returns the history without the triggers of known bugs that would show the symptom in another program.
  FuzzProgram history_without_known_bugs(const FuzzSuspect& suspect) const {
    if (!has_trigger_test(suspect)) return suspect.history;
    FuzzProgram out{suspect.history.volume};
    for (const std::vector<FuzzOperation>& operations : split_into_parts(suspect.history.operations)) {
      FuzzProgram part{out.volume, operations};
      for (const KnownFuzzBug& known : job_.known)
        if (!known.operations.empty() && known.has_symptom(suspect.finding.symptom) &&
            known.may_occur_in(part) && !known.may_occur_in(suspect.program))
          part = known.without_trigger(part);
      remove_known_triggers(part, job_.known, false);
      if (!part.operations.empty()) append_part(out.operations, part.operations);
    }
    return out;
  }

  ShrunkFinding shrink(FuzzSuspect& suspect) {
    std::optional<ShrunkFinding> out;
    if (isolation_for(suspect) == Isolation::same_volume)
      out = shrink(suspect, suspect.program, Isolation::same_volume);
    if (!out) out = shrink(suspect, suspect.program, Isolation::new_volume);
    if (out) return *out;
    const FuzzProgram history = history_without_known_bugs(suspect);
    return shrink(suspect, history, Isolation::new_volume)
        .value_or(ShrunkFinding{
            history, suspect.finding, {suspect.finding.symptom}, std::ssize(history.operations), false});
  }

  void shrink_suspects() {
    is_shrinking_ = true;
    queue_side_findings();
    for (; !job_.suspects.empty(); job_.suspects.pop_front()) {
      FuzzSuspect& suspect = job_.suspects.front();
      if (is_known(suspect)) continue;
      const ShrunkFinding shrunk = shrink(suspect);
      // The other programs of a history can damage the volume, but do not explain a wrong result.
      if ((shrunk.is_reproducible || !has_trigger_test(suspect)) &&
          count_if_known(shrunk.program, shrunk.finding))
        continue;
      std::ranges::copy(predicates_for(name_of(shrunk), shrunk), std::back_inserter(job_.known));
      job_.shrunk.push_back(shrunk);
    }
    // The next volume must be new, so that its programs can be repeated.
    leave_volume();
    progress("");
    is_shrinking_ = false;
  }

  FuzzRunner runner_;
  FuzzJob& job_;
  const FuzzSearchOptions& options_;
  std::vector<FuzzSuspect> side_findings_;
  bool is_shrinking_ = false;
  /// The candidates of the shrinker are limited, those that confirm a finding are not.
  bool is_reducing_ = false;
  HostClock::time_point accounted_until_ = HostClock::now();
  int64_t accounted_calls_ = 0;
};

}  // namespace

FuzzCounters& FuzzCounters::operator+=(const FuzzCounters& other) {
  volumes += other.volumes;
  programs += other.programs;
  calls += other.calls;
  search_seconds += other.search_seconds;
  shrink_seconds += other.shrink_seconds;
  for (const auto& [bug, count] : other.hits) hits[bug] += count;
  for (const auto& [name, count] : other.successes) successes[name] += count;
  for (const auto& [bug, count] : other.avoided) avoided[bug] += count;
  steered_programs += other.steered_programs;
  unchecked_volumes += other.unchecked_volumes;
  drawn_operations += other.drawn_operations;
  removed_operations += other.removed_operations;
  failovers += other.failovers;
  failover_seconds += other.failover_seconds;
  return *this;
}

double FuzzCounters::failover_lead() const {
  return failover_seconds - kFailoverFraction * search_seconds;
}

std::map<std::string, double> FuzzCounters::metrics() const {
  return {{"fuzz_programs", static_cast<double>(programs)},
          {"fuzz_calls", static_cast<double>(calls)},
          {unchecked_metric::kDrawnOperations, static_cast<double>(drawn_operations)},
          {unchecked_metric::kRemovedOperations, static_cast<double>(removed_operations)},
          {unchecked_metric::kVolumes, static_cast<double>(unchecked_volumes)}};
}

void run_fuzz_job(FuzzTarget& target, FuzzJob& job, const FuzzSearchOptions& options) {
  FuzzSearch(target, job, options).run();
}

void to_json(nlohmann::json& out, const FuzzProgram& program) {
  out = text_of(program);
}

void from_json(const nlohmann::json& in, FuzzProgram& program) {
  program = parse_fuzz_program(in.get<std::string>());
}

}  // namespace o2lab
